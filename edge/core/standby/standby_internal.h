/* The state of standby and of its incidents. Only the files in this directory include it. */
#pragma once

#include "common/core/model/link_rate_limit.h"
#include "common/core/notify/outbox.h"
#include "edge/core/config/config.h"
#include "edge/core/standby/alert_set.h"
#include "edge/core/standby/global_state.h"
#include "edge/core/standby/notes.h"
#include "edge/core/standby/page_log.h"
#include "edge/core/standby/record.h"
#include "edge/core/standby/site_key.h"

struct edge;
struct standby_known;
struct standby_refused;
struct standby_told;

#define STANDBY_INCIDENTS_MAX 20000         /* beyond, alerts join one incident */
#define STANDBY_SILENCE_MS (10 * MS_PER_S)  /* no global node has answered for so long */
#define STANDBY_PATIENCE_MS (60 * MS_PER_S) /* for one that answers to get the duty */
#define STANDBY_GRANT_MS (15 * MS_PER_S)    /* … after the last term: edges take turns to grant */
#define STANDBY_OWED_MS (10 * MS_PER_S)     /* another edge has so long to have its page accepted */
#define STANDBY_REFUSED_MS (30 * MS_PER_S)  /* when all have refused, the next step is due */
#define STANDBY_PAUSE_MS (3 * MS_PER_S)     /* for another edge that is about to grant the duty */
#define STANDBY_PAUSES_MS (10 * MS_PER_S)   /* … and no other pause for so long */
#define STANDBY_LISTEN_MS (2 * MS_PER_S)    /* to the others, before the first step */
#define STANDBY_REVIEW_MS MS_PER_S          /* between two looks at all that fires */
#define STANDBY_REPEATED_MS (2 * MS_PER_MIN) /* Prometheus repeats what fires within */
#define STANDBY_REOPEN_MS (5 * MS_PER_MIN)   /* reopen_window, while no global node has told it */
#define STANDBY_KEPT_MS MS_PER_H             /* records, once a global node has the duty */
#define STANDBY_HAND_OVER_MS (8 * MS_PER_S)  /* a page on its way holds up a grant no longer */
#define STANDBY_POSITION_UNKNOWN UINT64_MAX
#define STANDBY_LONG_AGO (INT64_MIN / 2) /* mono: nothing was done yet */

struct standby_incident {
    struct standby_record r;
    char *title;
    struct {
        uint64_t *v;
        size_t n, cap;
    } firing; /* alerts, as of the last review */
    size_t unsuppressed;
    int64_t oldest_mono_ms; /* when the first of them began */
    bool covers;            /* an ack does, one of them at least */
    bool was_due;           /* some of them, while a global node may have had the duty */
    bool covers_more;       /* … than the others know, as of the last review */
    const struct standby_known_ack *global_ack; /* that tier's, for some of it; NULL */
    bool resumed;                               /* not reviewed since a global node had the duty */
    uint64_t position;   /* where the global nodes were with it before that, if this life knows */
    int64_t ack_mono_ms; /* when r.ack was given */
    bool ack_timed_out;  /* As of the last review, r.ack covers nothing. */
    int64_t covered_mono_ms;      /* r.covered_wall_ms by this clock, or STANDBY_LONG_AGO */
    struct standby_names covered; /* somebody has acknowledged these, whenever they were heard */
    struct standby_names held;    /* of these a global node has paged */
    int64_t held_until_mono_ms;   /* … and is to take its next step then */
    unsigned held_told;           /* times that the other edges have been sent that */
    int64_t anew_mono_ms;         /* what was done by then is of a former generation */
    int64_t due_mono_ms;   /* when a global node would take its next step; the past: at once */
    int64_t since_mono_ms; /* that it is due here; 0: there is nothing unsuppressed */
    char known_as[STANDBY_ID_N + 1]; /* the global nodes' name for it; "" when it has none */
    bool known;                      /* … of what fires, as of the last review */
    int64_t over_mono_ms;            /* since when nothing fires; 0: something does */
    int64_t again_mono_ms;           /* … and does again, after all acks; 0: it was not over */
    bool restored;                   /* … and nothing has, in this life */
    int64_t step_mono_ms;            /* r.step_wall_ms by our clock */
    int64_t heard_mono_ms;           /* when we learned of that step */
    const char *cause;               /* why its pages may be repetitions; "" */
    bool refused;                    /* all whom the step names have refused for good */
    unsigned told;                   /* times that the other edges have been sent this record */
    unsigned receipts;               /* BIT(node): that global node has this record */
    unsigned under_way;              /* BIT(node): it is in a journal on its way there */
    uint64_t txn;                    /* of its row */
    struct {
        struct standby_note *v;
        size_t n, cap;
    } notes; /* oldest first */
    struct {
        struct standby_paged *v;
        size_t n, cap;
    } paged; /* the same */
    TAILQ_HEAD(, standby_page) pages;
    TAILQ_ENTRY(standby_incident) link;
    UT_hash_handle hh;
};

struct standby {
    bool started, on;
    bool by_link; /* the request that is being answered has the key of a page's link */
    char key[STANDBY_SEAL_N + 1];    /* the site's; "": no global node has given one */
    int64_t reopen_ms;               /* what fires again within is the same incident */
    bool answered;                   /* some global node is there to be granted the duty */
    int64_t turned_mono_ms;          /* since when that holds */
    int64_t begun_mono_ms;           /* … `on` */
    int64_t paused_until_mono_ms;    /* no step before: another edge is about to grant the duty */
    int64_t ended_mono_ms;           /* when it was `on` last */
    int64_t lapsed_mono_ms;          /* when the last term had ended by then */
    int64_t handed_mono_ms;          /* a global node has had the duty since; 0: none */
    struct standby_known *known;     /* while `on` */
    struct standby_refused *refused; /* … alerts for which the spool has no room */
    struct standby_told *told;       /* standby_told.h */
    struct standby_incident *by_id;
    TAILQ_HEAD(, standby_incident) incidents; /* oldest first */
    uint64_t reviewed_high;                   /* of the spool; 0: everything is to be looked at */
    int64_t review_mono_ms;                   /* not before */
    int64_t acks_end_mono_ms;                 /* … and then at the latest */
    int64_t due_mono_ms;                      /* when the next step of any incident is */
    bool untold;                              /* the other edges are to be sent some record */
    unsigned asked; /* times that they were asked for theirs, since the start, or since `on` */
    int64_t tell_mono_ms;         /* … and once more then */
    size_t peers_n;               /* of them, this one included */
    struct link_tries link_tries; /* rate limit for links with a wrong key */
    struct outbox pages;
    struct rand rand;
    struct {
        uint64_t acks, notes, begun, steps, takeovers, records_bad, forged;
        uint64_t links_refused;
    } count;
};

/* What people call it: by its name at the global nodes, if it has one. */
static inline const char *standby_called(const struct standby_incident *i)
{
    return i->known_as[0] != '\0' ? i->known_as : i->r.id;
}

/* Something was done about it: there is a row. */
static inline bool standby_is_kept(const struct standby_incident *i)
{
    return i->r.steps > 0 || i->r.ack.id[0] != '\0' || i->notes.n > 0;
}

struct standby_incident *standby_find(const struct standby *s, struct str id); /* NULL */

struct standby_incident *standby_make(struct standby *s, struct str id, struct str title);

/* When it will begin, if nothing changes until then. */
int64_t standby_begins_mono(const struct edge *e, const struct standby *s);

/* When its next step is due here, without the wait for edges that come first. */
int64_t standby_next_mono(const struct edge *e, const struct standby_incident *i);
