/* A bounded set of alerts, identified in a way that all edges of a site agree on. */
#pragma once

#include "common/base/now.h"

struct alert;
struct json_object;
struct json_writer;

struct standby_names { /* alerts of an incident, oldest first */
    struct standby_name {
        uint64_t name; /* of one firing */
        bool alert;    /* else: the fingerprint, for all firings while the incident goes on. The
                          others are not told: they would not know of which incident it was said */
        int64_t heard_mono_ms; /* when it was added */
        int64_t since_mono_ms; /* when it began to fire here; STANDBY_LONG_AGO: it has not yet */
    } * v;
    size_t n, cap;
};

bool standby_names_add(struct standby_names *l, const struct alert *a,
                       struct now now); /* false: it is there, or there is no room */
/* since_mono_ms: when we first heard of it. */
bool standby_names_have(struct standby_names *l, const struct alert *a, int64_t since_mono_ms);
/* An earlier firing of it is among them. */
bool standby_names_have_again(const struct standby_names *l, const struct alert *a);
void standby_names_forget_again(struct standby_names *l); /* each firing counts for itself */
void standby_names_write(struct json_writer *w, const char *key, const struct standby_names *l);
/* False: all are known. */
bool standby_names_take(struct standby_names *l, struct json_object *o, const char *key,
                        struct now now);
