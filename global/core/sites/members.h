/* Members: the register (site, fingerprint, stream) of one alert, as its only writer, the edge's
 * stream, last described it; ordered by (epoch, seq), so that replay and reordering are no-ops.
 *
 * Whether a member holds its incident open (member_holds_open):
 *   - resolved: no;
 *   - firing, its stream heard within silent_after: yes. But once released, and its end told by
 *     another edge, only MEMBER_CATCH_UP_MS after its stream is back: the edge has to hear first
 *     what it missed;
 *   - firing, its stream silent: yes (stale, never resolved by silence), unless
 *     a) it is *doubted*, that is another stream of the site that had the alert reported it
 * resolved and this one was not heard since, and such a stream is live, settled and wholly
 * received; or b) its node has come back with a new store: a younger stream of the same (site,
 * group, node) is so, and does not fire the alert. That is asked when all rows of a batch are in,
 * not between them, and told as MEMBER_RELEASED; it stands until the member's own stream is heard
 * again, which is told as MEMBER_HELD.
 *
 * Resolved members stay, as registers, until the incident side forgets them: with their incident,
 * or before it when the table fills; those without an incident for MEMBER_ORPHAN_MS. */
#pragma once

#include "common/base/map.h"
#include "common/base/queue.h"
#include "common/core/model/labels.h"
#include "global/core/sites/streams.h"

#define MEMBER_LABELS_MAX 64
#define MEMBER_NAME_MAX 128     /* bytes of a label's or annotation's name */
#define MEMBER_LABEL_MAX KIB(1) /* bytes of a label's value */
#define MEMBER_ANNOTATION_MAX KIB(4)
#define MEMBER_REASON_MAX 128 /* bytes of `suppressed` */
#define MEMBER_URL_MAX KIB(2)
#define MEMBER_ORPHAN_MS MS_PER_H
#define MEMBER_CATCH_UP_MS (6 * MS_PER_MIN) /* by then an edge gives up what no source repeats */

struct global;
struct incident;
struct members;

struct member_key {
    const struct stream *stream;
    uint64_t fp;
};

/* What a row says. In a member the texts are its own. */
struct member_state {
    uint64_t epoch, seq, episode;
    bool firing;
    struct str suppressed; /* "" or the cause */
    struct str reason;
    struct labels labels; /* `site` set from the certificate */
    struct labels annotations;
    struct str generator_url;
    int64_t starts_wall_ms, ends_wall_ms; /* as the edge says; for people */
    int64_t first_seen_wall_ms;
    uint64_t transitions;
};

struct member {
    struct member_key key;
    struct stream *stream; /* key.stream; its site is the member's */
    uint64_t fp;
    struct member_state s;
    char *texts;
    bool doubted;
    bool holds_open;         /* as last told; member_holds_open */
    uint64_t changed_order;  /* local count of changes at the last one: an order without a clock */
    int64_t changed_wall_ms; /* for people */
    int64_t opened_mono_ms;  /* when its episode was first heard of; 0: before this process */

    struct incident *incident; /* the incident side's; NULL: none */
    const char *incident_id;   /* borrowed from `incident`, and valid only while that is set */
    bool silenced;             /* … a silence of the organisation matches it (silences.h) */
    bool silenced_by_copy;     /* Its edge reports a silence, presumably its copy of that one. */
    struct {
        uint64_t epoch, episode;
    } joined;        /* … the first episode with which it came to that one */
    bool covered;    /* … an ack of it covers this alert */
    bool new_alerts; /* … counted in its new_alerts.n */
    bool of_former;  /* it had ended before that began, and only its own edge has yet to say so */
    TAILQ_ENTRY(member) incident_link; /* the incident side's */
    char *restored_incident; /* its id from the store, until incident_start has run; NULL: none */

    TAILQ_ENTRY(member) stream_link;
    TAILQ_ENTRY(member) orphan_link;
    int64_t orphan_mono_ms; /* -1: not in the list */
    TAILQ_ENTRY(member) ended_link;
    bool ended; /* in that list */
    UT_hash_handle hh;
    TAILQ_ENTRY(member) holding_link; /* the incident side's, as long as `held` */
    bool held;
};

/* A walk over all members that goes on in a later step: it survives the end of its next one. */
struct member_cursor {
    struct member *next;
    TAILQ_ENTRY(member_cursor) link;
};

struct members *members_new(void);
void members_free(struct global *g);

struct member *member_find(const struct global *g, const struct stream *s, uint64_t fp);
/* Walk: all of them, in order of their first row. */
struct member *member_first(const struct global *g);
struct member *member_next(const struct member *m);
void member_cursor_init(struct global *g, struct member_cursor *c); /* at the first one */
void member_cursor_clear(struct global *g, struct member_cursor *c);
size_t member_count(const struct global *g);
/* Returns a number that increases whenever a member changes or members_note_change is called. */
uint64_t members_version(const struct global *g);
void members_note_change(struct global *g);
/* Returns the first member in the eviction queue, which holds the resolved members, or NULL. */
struct member *member_first_ended(const struct global *g);
/* Moves a resolved member to the end of that queue. */
void member_requeue_ended(struct global *g, struct member *m);

/* Takes a row over (copying), tells the incidents, puts the row. False when the register is as new:
 * a no-op. The caller has checked the bounds. */
bool member_apply(struct global *g, struct stream *s, uint64_t fp, const struct member_state *row,
                  struct out *out);

bool member_holds_open(const struct global *g, const struct member *m);
/* Nothing of what the stream's edge had to say at its last heartbeat is still on its way. */
bool stream_is_whole(const struct stream *s);
/* Another edge of the site, which is heard, has told of the end of what this member still says.
 * That one has heard nothing of the alert for a while (`timeout`) ends nothing at the others. */
const struct member *member_ended_elsewhere(const struct global *g, const struct member *m);
/* An edge of the site before m's holds the same alert open, too, in the incident `of` unless that
 * is NULL: lists show an alert of a site once. */
bool member_repeats(const struct global *g, const struct member *m, const struct incident *of);
/* An edge of the site says that the alert of m fires; m, which is resolved, may deny it. */
bool member_is_denial(const struct global *g, const struct member *m);
bool member_stale(const struct member *m); /* firing, and its stream is silent */
/* Nobody is paged for an alert that its edge or a global silence suppresses. An unreachable edge
 * cannot report the end of its copy of a global silence, so only the original counts then. */
static inline bool member_suppressed(const struct member *m)
{
    bool is_outdated = m->silenced_by_copy && m->stream->site->unreachable_pager[0] != '\0';

    return m->silenced || (m->s.suppressed.n > 0 && !is_outdated);
}

static inline void member_set_silenced(struct member *m, bool silenced)
{
    m->silenced = silenced;
    m->silenced_by_copy =
        (silenced || m->silenced_by_copy) && str_starts(m->s.suppressed, STR("silence:"));
}

struct str member_site(const struct member *m); /* the name under which it counts; lent */

void member_put(struct member *m, struct out *out); /* when m->incident changed outside a hook */
/* Ends a resolved member and its row; the incident side calls it when it purges. */
void member_forget(struct global *g, struct member *m, struct out *out);
/* A firing member goes over to another stream of its site, which has no register of the alert. Any
 * row of that one is newer. */
void member_move(struct global *g, struct member *m, struct stream *to, struct out *out);

bool member_restore(struct global *g, const struct row_op *row, struct arena *a);
void members_start(struct global *g);
/* holds_open anew, for the silent streams of the site: something about its live ones has changed.
 */
void members_review_site(struct global *g, struct site *site, struct out *out);
void members_on_heard(struct global *g, struct stream *s, bool was_silent, struct out *out);
void members_on_silent_stream(struct global *g, struct stream *s, struct out *out);
int64_t members_tick(struct global *g, struct out *out); /* purges orphans; next wake-up */
