/* A typed key-value pair, used for the fields of log records and JSON objects (see JSON_PUT). */
#pragma once

#include "common/base/str.h"

struct kv {
    const char *key;
    enum { KV_STR, KV_I64, KV_U64, KV_BOOL, KV_HEX, KV_TIME } kind;
    union {
        struct str s;
        int64_t i; /* Also holds the wall_ms of a KV_TIME, which is written in RFC 3339 format. */
        uint64_t u;
        bool b;
    };
};

static inline struct kv kv_str(const char *key, struct str v)
{
    return (struct kv){.key = key, .kind = KV_STR, .s = v};
}

static inline struct kv kv_cstr(const char *key, const char *v)
{
    return kv_str(key, str_from(v));
}

static inline struct kv kv_i64(const char *key, int64_t v)
{
    return (struct kv){.key = key, .kind = KV_I64, .i = v};
}

static inline struct kv kv_u64(const char *key, uint64_t v)
{
    return (struct kv){.key = key, .kind = KV_U64, .u = v};
}

static inline struct kv kv_bool(const char *key, bool v)
{
    return (struct kv){.key = key, .kind = KV_BOOL, .b = v};
}

#define KV(key, value) \
    _Generic((value),                                                                                                  \
        struct str: kv_str,                                                                                        \
        char *: kv_cstr,                                                                                           \
        const char *: kv_cstr,                                                                                     \
        bool: kv_bool,                                                                                             \
        int: kv_i64,                                                                                               \
        long: kv_i64,                                                                                              \
        long long: kv_i64,                                                                                         \
        unsigned: kv_u64,                                                                                          \
        unsigned long: kv_u64,                                                                                     \
        unsigned long long: kv_u64)(key, value)
/* KV_HEX writes a number as a string of 16 hex digits. KV_TIME writes an RFC 3339 timestamp. */
#define KV_HEX(name, value) ((struct kv){.key = (name), .kind = KV_HEX, .u = (value)})
#define KV_TIME(name, wall_ms) ((struct kv){.key = (name), .kind = KV_TIME, .i = (wall_ms)})
