/* What the files standby_told*.c share. */
#pragma once

#include "common/core/escalation/reopen.h"
#include "common/core/escalation/standby_id.h"
#include "common/core/integrations/notice_alerts.h"
#include "common/core/integrations/page_address.h"
#include "common/core/notify/outbox.h"
#include "edge/core/standby/followups.h"
#include "edge/core/standby/record.h"
#include "edge/core/standby/standby_internal.h"

struct arena;
struct edge;
struct out;

#define TOLD_ALERTS_MAX 10 /* that a message names */
#define TOLD_KEY_N 32

struct told_row {
    char id[17];
    char incident[STANDBY_ID_N + 1];
    char as[STANDBY_ID_N + 1]; /* the incident's id in the page's text */
    char title[201];
    char to[129];             /* receiver */
    char entry[41];           /* which integration of it: "webhook[0]" */
    char key[TOLD_KEY_N + 1]; /* of a page that is kept there; "" */
    int64_t at_wall_ms, opened_wall_ms;
    uint64_t step, generation;
    unsigned heard, begun;    /* enum notice_event */
    int64_t resolved_wall_ms; /* the resolve that NOTICE_RESOLVED reported, or is reporting */
    char address[PAGE_ADDRESS_MAX + 1]; /* page_address.h */
    int64_t open_until_wall_ms;         /* plain repeats leave the page alone until then */
    unsigned reopens;                   /* how often NOTICE_REOPENED was sent */
    bool flapping;          /* the incident has reopened after its resolved notification */
    int64_t forced_wall_ms; /* when a person resolved the incident at the global tier; 0: never */
};

struct told_incident {
    char id[STANDBY_ID_N + 1];
    bool fires;
    bool unsuppressed; /* at least one firing alert is not silenced or inhibited */
    bool flapping;     /* as in told_row */
    int64_t
        over_mono_ms; /* since when nothing fires, as far as we have looked; 0: something does */
    int64_t acked_mono_ms;
    char by[129], comment[STANDBY_COMMENT_MAX + 1];
    TAILQ_HEAD(, told_page) pages; /* oldest first */
    UT_hash_handle hh;
};

struct told_page {
    struct told_row r;
    struct told_incident *of;
    uint64_t alerts[TOLD_ALERTS_MAX];
    size_t alerts_n;
    int64_t at_mono_ms;
    int64_t resolved_mono_ms; /* r.resolved_wall_ms on this process's clock */
    bool paged_again;         /* the current step was paged again after NOTICE_RESOLVED */
    enum notice_event event;  /* due or under way; NOTICE_PAGE: nothing */
    int64_t due_mono_ms;
    struct outbox_message outgoing;
    TAILQ_ENTRY(told_page) link, age;
};

struct standby_told {
    struct told_incident *by_id;
    TAILQ_HEAD(, told_page) pages; /* oldest first */
    size_t n;
    int64_t look_mono_ms, mirrors_mono_ms;
    int64_t reopen_ms; /* standby's, at the last look */
    uint64_t high;     /* of the spool, at the last look */
    struct outbox outbox;
    struct rand *rand;
    struct {
        uint64_t told[NOTICE_REOPENED + 1], forgotten;
    } count;
};

/* ---- standby_told.c ---- */

/* Its page needs to hear no more. out NULL: the engine ends, and the row stays. */
void told_drop(struct standby_told *t, struct told_page *p, struct out *out);
void told_put(const struct told_page *p, struct out *out);
/* Records that the recipient has received p->event, or may have. */
void told_note_sent(struct told_page *p, struct out *out);
bool told_is_same(const struct told_page *p,
                  const struct told_row *r); /* one message does for both */

/* ---- standby_told_owed.c ---- */

bool told_is_acked(const struct told_page *p); /* since that page */
/* Whether the resolve that `p` was notified of is still within reopen_window. */
bool told_can_reopen(const struct standby_told *t, const struct told_page *p, struct now now);

/* Has anybody acknowledged, does anything still fire? Sets what each is to hear, and when. */
void told_look(struct edge *e, struct standby *s, struct standby_told *t, struct now now,
               struct out *out);

/* ---- standby_told_send.c ---- */

extern const struct outbox_kind standby_followup_kind;

/* The integration that got the page, or NULL if the configuration does not have it. */
const struct receiver_integration *told_find_entry(const struct edge *e, const struct told_page *p,
                                                   struct arena *a);

/* ---- standby_told_notice.c ---- */

/* What p is told, in the arena. */
const struct notice *told_notice(const struct edge *e, const struct told_page *p, struct now now,
                                 struct arena *a);
