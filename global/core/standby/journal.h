/* The records of what a site's edges did on standby, as their journals report it. */
#pragma once

#include "common/base/map.h"
#include "common/core/escalation/standby_id.h"
#include "common/core/model/cert_identity.h"

struct global;
struct json_object;
struct member;
struct site;
struct stream;

/* A page that one of them sent. */
struct standby_told {
    char id[17], to[129];
    char as[STANDBY_ID_N + 1]; /* the incident's id in its text */
    char edge[IDENTITY_NAME_MAX + 1];
    int64_t at_wall_ms;
    uint64_t step;
    bool refused;
    bool told; /* it is in a timeline */
};

/* The last step that they took for what fires under one alertname and service. */
struct standby_done {
    char id[STANDBY_ID_N + 1];
    uint64_t generation, steps;
    int64_t step_wall_ms, next_ms;
    bool paged;
    int64_t step_mono_ms;  /* by our clock */
    int64_t taken_mono_ms; /* when a journal brought it */
    struct {               /* somebody has acknowledged it at an edge; id "": nobody */
        char id[33], by[129], comment[201];
        int64_t at_wall_ms;
        char stream[37]; /* it covers what this one had told by then */
        uint64_t epoch, seq;
        int64_t mono_ms;    /* at_wall_ms by our clock */
        int64_t timeout_ms; /* 0 if it does not time out at the edges */
    } ack;
    struct {
        uint64_t *v;
        size_t n, cap;
    } covered;   /* alerts that the ack is for, by standby_name_of; none: it does not say */
    char *notes; /* a JSON array of what people noted there; NULL: nothing */
    struct {
        struct standby_told *v;
        size_t n, cap;
    } pages;
    struct member *member; /* standby_tell's own */
    UT_hash_handle hh;
};

/* The `standby` of a journal; NULL: there is none. -EINVAL: nothing of it was taken. */
MUST_CHECK int standby_take_journal(struct global *g, const struct stream *s,
                                    struct json_object *list, struct err *err);
void standby_forget(struct site *site);                                          /* all of it */
struct standby_done *standby_done_find(const struct site *site, const char *id); /* NULL */

bool standby_done_covers(const struct standby_done *d, const struct member *m); /* by its name */

/* For the site's edges while they stand by: `"reopen_window_ms":…`, and `"site_key":…`, by which
 * they know each other's messages. */
void standby_write_key(const struct global *g, const struct site *site, struct json_writer *w);
