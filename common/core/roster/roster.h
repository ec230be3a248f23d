/* A roster lists the final shifts of the schedules that one site may know, and the contacts of
 * their users. A global node computes it, so an edge only looks up a time. The JSON encoding is
 * described in docs/formats/federation.md. */
#pragma once

#include "common/base/err.h"
#include "common/core/model/user.h"

#define ROSTER_DAYS 35
#define ROSTER_BYTES_MAX KIB(512)
#define ROSTER_NAME_MAX 63

struct roster_user {
    struct user user;
    bool is_listed; /* global.yml lists the user, who stays in the roster without a shift. */
};

struct roster_shift { /* It ends when the next shift begins. */
    int64_t from_wall_ms;
    const struct str *users; /* Empty for a gap. */
    size_t users_n;
};

struct roster_schedule {
    struct str name;
    int64_t until_wall_ms; /* The end of the last shift. */
    struct {
        struct roster_shift *v;
        size_t n, cap;
    } shifts; /* In ascending order. */
};

struct roster {
    struct str site;
    int64_t until_wall_ms; /* No schedule ends earlier. */
    struct {
        struct roster_schedule *v;
        size_t n, cap;
    } schedules;
    struct {
        struct roster_user *v;
        size_t n, cap;
    } users;
};

struct str roster_encode(const struct roster *r, struct arena *a);
/* The result does not point into `text`, and an error never quotes it. */
MUST_CHECK int roster_decode(struct str text, struct arena *a, struct roster *ret, struct err *err);
/* Identifies an encoded roster. The result is never 0, which stands for no roster. */
uint64_t roster_hash(struct str text);

/* These functions accept NULL for a missing roster. */
const struct roster_user *roster_find_user(const struct roster *r, struct str name);
const struct roster_schedule *roster_find_schedule(const struct roster *r, struct str name);
/* Returns the shift at that time. After the schedule's end, that is its last shift with users. */
struct roster_shift roster_shift_at(const struct roster_schedule *s, int64_t wall_ms);
