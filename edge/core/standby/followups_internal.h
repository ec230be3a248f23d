/* Types and functions shared by the followups*.c files. */
#pragma once

#include "common/core/escalation/reopen.h"
#include "common/core/escalation/standby_id.h"
#include "common/core/integrations/notice_alert_selection.h"
#include "common/core/integrations/pinned_destination.h"
#include "common/core/notify/outbox.h"
#include "edge/core/standby/decision.h"
#include "edge/core/standby/followups.h"
#include "edge/core/standby/record_store_merge.h"
#include "edge/core/standby/standby_internal.h"

struct arena;
struct edge;
struct out;

#define FOLLOWUP_ALERTS_MAX 10 /* Maximum number of alerts listed in a follow-up. */
#define FOLLOWUP_KEY_N 32

/* The part of a tracked page that is stored in the database. */
struct tracked_page_row {
    char id[17];
    char incident[STANDBY_ID_N + 1];
    char shown_id[STANDBY_ID_N + 1]; /* The incident ID that the page showed. */
    char title[201];
    char receiver[129];   /* The recipient's target (roster/recipients.h). */
    char integration[41]; /* The receiver's integration, for example "webhook[0]". */
    /* Key of the alert that the page opened in a service such as PagerDuty, or "" if there is
     * none. */
    char key[FOLLOWUP_KEY_N + 1];
    int64_t at_wall_ms, opened_wall_ms;
    uint64_t step, generation;
    uint64_t alerts[FOLLOWUP_ALERTS_MAX];
    size_t alerts_n;
    /* The last follow-up that was completed, and the one whose sending has started. Each is an enum
     * notice_event, with NOTICE_PAGE for none. */
    unsigned last_sent, sending;
    /* When the incident resolved, for the latest NOTICE_RESOLVED that was scheduled or sent. */
    int64_t resolved_wall_ms;
    /* Where in the service the page was sent (see pinned_destination.h). */
    char address[PAGE_ADDRESS_MAX + 1];
    char handle[MESSAGE_HANDLE_MAX + 1]; /* The Slack message that follow-ups update, or "". */
    /* Until this time, a repeated page continues the open alert in the service instead of opening a
     * new one. */
    int64_t open_until_wall_ms;
    /* The recipient's app repeats the page until a follow-up cancels it, or follow-ups update the
     * page in place. Either way, they are not combined into digests. */
    bool self_repeating;
    unsigned reopens; /* Number of times that NOTICE_REOPENED was sent. */
    bool flapping;    /* The incident has reopened after its resolved notification. */
    /* When a user force-resolved the incident at the global tier, or 0 if that has not happened. */
    int64_t forced_wall_ms;
    bool is_from_peer; /* Another edge sent the page, and this edge follows up only in its absence.
                        */
};

/* A page that was sent to one integration and may still need follow-ups. */
struct followup_message {
    struct tracked_page_row r;
    struct standby_incident *incident;
    struct sent_page *fact;
    int64_t at_mono_ms;
    int64_t resolved_mono_ms; /* r.resolved_wall_ms on the monotonic clock. */
    /* The follow-up that is scheduled or being sent, or NOTICE_PAGE if there is none. */
    enum notice_event event;
    int64_t due_mono_ms;
    /* A copy of the user from the roster, which may be replaced while the follow-up waits. */
    const struct user *person;
    struct arena *arena; /* Holds `person`, or is NULL. */
    struct outbox_message outgoing;
};

static inline struct followup_message *tracked_page_of(struct outbox_message *m)
{
    return CONTAINER_OF(m, struct followup_message, outgoing);
}

/* ---- followups.c ---- */

/* Stops tracking the page, deletes its database row and frees it. `out` is NULL at shutdown, in
 * which case the row is kept. */
void tracked_page_drop(struct standby_followups *t, struct followup_message *p, struct out *out);
void tracked_page_store(const struct followup_message *p, struct out *out);
/* Gives `r` the messages of `p` that follow-ups must still update once `to` has posted another one.
 */
void tracked_page_keep_messages(struct tracked_page_row *r, const struct followup_message *p,
                                const struct receiver_integration *to);
/* Saves the handle of the message that `sent` has posted, if follow-ups can update that message. */
void tracked_page_save_handle(struct tracked_page_row *r, const struct attempt *sent);
/* Adds the incident's firing alerts to the list of alerts in the page's follow-ups. */
void tracked_page_add_alerts(const struct edge *e, const struct standby_incident *i,
                             struct tracked_page_row *r);
/* Returns the row for a page that is sent at `wall_ms`, with the alerts that are firing now. */
struct tracked_page_row tracked_page_new_row(const struct edge *e, const struct standby_incident *i,
                                             const struct standby_recipient *r,
                                             const struct receiver_integration *to,
                                             int64_t wall_ms);
/* Copies into the row what the request and any response say about the page in the service. */
void tracked_page_describe(const struct standby_incident *i, const struct outbox_message *message,
                           struct tracked_page_row *r);
/* Starts tracking a page that an integration has accepted or may have received. */
void tracked_page_add(struct standby *s, struct standby_incident *i,
                      const struct tracked_page_row *r, int64_t at_mono_ms, struct out *out);
/* Writes the row's members into an open object. */
void tracked_page_write(struct json_writer *w, const struct tracked_page_row *r);
/* Returns false if the row is malformed. *ret must be zeroed. */
bool tracked_page_read(const struct json_view *o, struct tracked_page_row *ret);
/* Records that the receiver has received the follow-up p->event, or may have received it. */
void tracked_page_record_sent(struct followup_message *p, struct now now, struct out *out);

/* ---- followups_content.c ---- */

/* Builds the notice for the follow-up p->event, allocated in the arena. */
const struct notice *tracked_page_notice(const struct edge *e, const struct followup_message *p,
                                         struct now now, struct arena *a);
/* Builds the digest of the follow-ups that these pages need. */
const struct notice *tracked_pages_digest(const struct edge *e, struct outbox_message *const *v,
                                          size_t n, struct arena *a, struct now now);
