/* Edges that escalate because they reach no global node (edge/core/standby/standby.h): what they
 * have to know of an incident beforehand, and what they did for it meanwhile.
 *
 * A site's edges bring that back before they grant the duty (docs/formats/federation.md,
 * "Journal"). It is kept in memory only: to a node that starts anew they bring it again. */
#pragma once

#include "common/base/json/json.h"
#include "common/base/map.h"
#include "common/core/model/cert_identity.h"
#include "common/core/model/standby_id.h"

struct arena;
struct global;
struct incident;
struct member;
struct out;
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
struct standby_done *standby_done_of(const struct member *m);                    /* the same */

/* The pages of a record that this edge has brought: standby_paged.c */
void standby_keep_pages(struct global *g, const struct stream *s, struct json_object *record);
/* Those that are due go into the timelines. Returns the next wake-up (mono). */
int64_t standby_tell(struct global *g, struct out *out);

/* What people noted at the edges joins the timeline; m: for what fired by then, NULL: whenever. */
void standby_tell_notes(struct global *g, struct incident *i, const struct member *m,
                        const struct standby_done *d, struct out *out);
/* The ack that an edge has taken, for the timeline. */
void standby_tell_ack(struct global *g, struct incident *i, const struct standby_done *d,
                      struct out *out);
/* Is it in the timeline of the incident, or of the one before? */
bool standby_is_told(const struct global *g, const struct incident *i, struct str id);

bool standby_done_covers(const struct standby_done *d, const struct member *m); /* by its name */

/* For the site's edges while they stand by: `"reopen_window_ms":…`, and `"site_key":…`, by which
 * they know each other's messages. */
void standby_write_key(const struct global *g, const struct site *site, struct json_writer *w);

/* The incidents that the site had open when it was heard last: its edges go on with them alone. ""
 * for none. */
struct str standby_open_at(const struct global *g, const struct site *site, struct arena *a);

/* What people acknowledged at the site's edges, as a journal has brought it, holds here. */
void standby_acknowledge(struct global *g, const struct site *site, struct out *out);
/* When the edges' own next step would be due, if they have paged every alert of the incident that
 * is to be paged since its last step here; no step comes before. 0: it is not so, or the step must
 * not wait, because it is the first one for the owning team or a person has requested it. */
int64_t standby_until_mono(const struct global *g, const struct incident *i);
/* A step is due. True: not yet, as the edges have paged or acknowledged the incident meanwhile; it
 * comes back when it is. */
bool standby_holds(struct global *g, struct incident *i, struct out *out);
/* An edge has sent a page that may have arrived: nobody could tell before the duty came here. */
bool standby_may_have_paged(const struct global *g, const struct incident *i);
