/* The records of what a site's edges did on standby, as their journals report it. */
#pragma once

#include "common/base/map.h"
#include "common/core/escalation/standby_record.h"
#include "common/core/model/cert_identity.h"

struct global;
struct json_object;
struct member;
struct site;
struct stream;

/* A page that one of them sent. */
struct standby_told {
    struct standby_paged page;
    char edge[IDENTITY_NAME_MAX + 1];
    bool told; /* it is in a timeline */
};

/* The last step that they took for what fires under one alertname and service. */
struct standby_done {
    struct standby_record r;
    int64_t step_mono_ms;  /* by our clock */
    int64_t taken_mono_ms; /* when a journal brought it */
    int64_t ack_mono_ms;   /* r.ack.at_wall_ms on the local clock */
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
