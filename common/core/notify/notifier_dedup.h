/* Decides which alerts of a flush to send to an integration once it is this node's turn. While the
 * flush waited for other peers, an alert may have resolved or fired again, and a peer may already
 * have sent that change. */
#pragma once

#include "common/core/notify/notifier_internal.h"

/* An alert that has resolved or started firing while the flush waited for other peers. */
struct changed_alert {
    size_t at;             /* index in content.alerts */
    uint64_t hash;         /* hash used by the notification log */
    int64_t since_mono_ms; /* when the alert entered the state that it had at the flush */
    bool was_notified;     /* an earlier flush included this firing and succeeded */
};

/* The data of one flush that all its integrations share. It is allocated in the job's arena. */
struct content {
    struct notice_alert *alerts; /* all unmuted alerts, in the state they had at the flush */
    size_t n;
    struct notice_alert *firing; /* only the firing alerts, in the same order */
    uint64_t *firing_hashes, *resolved_hashes;
    size_t firing_n, resolved_n;
    uint64_t *muted_hashes;
    size_t muted_n;
    struct changed_alert *changed_alerts; /* sorted by index in `alerts` */
    size_t changed_alerts_n;
    size_t left; /* number of alerts that are left to the next flush */
};

/* Builds the content of a flush. Everything is copied into the arena because the alerts may change
 * while the notification is being sent. */
void content_read(const struct flush *f, struct arena *a, struct content *c);
/* Adds `row` to the ledger with the fingerprints of the alerts in `c`, which may be NULL. */
void content_add_ledger_row(const struct content *c, const struct ledger_row *row, struct out *out);
bool content_fires(const struct content *c, uint64_t alert_hash);
bool content_has_resolved(const struct content *c, uint64_t alert_hash);

/* Returns the reason to notify the integration, or NOTIFY_NONE, based on the log and the current
 * state of the alerts. Sets t->content to the alerts to send. *ret_entry receives the log entry,
 * which is borrowed until the log changes, or NULL. */
enum notify_reason dedup_decide(struct notifier *n, struct notification *t, struct now now,
                                const struct nflog_entry **ret_entry, struct out *out);

/* ---- notifier_skipped.c ---- */

/* Returns the integration's name as used in the ledger and in log records, for example
 * `Receiver/webhook[0]`. */
struct str notifier_entry_name(const struct receiver *r, size_t i, struct arena *a);
/* Adds ledger rows for the alerts of the flush that will not be sent to the integration as firing,
 * because they resolved before a notification was due or were already notified. will_notify is true
 * if a notification follows. */
void skipped_add_ledger_rows(const struct job *j, size_t integration,
                             const struct nflog_entry *entry, bool will_notify, struct now now,
                             struct out *out);

/* ---- notifier_dedup.c ---- */

/* Returns true if the integration needs no notification for the alerts in `all`, based on the log
 * entry and the current state of the alerts. */
bool dedup_is_sent(const struct notifier *n, struct job *j, const struct receiver_integration *to,
                   const struct content *all, const struct nflog_entry *entry, struct arena *a);

/* Returns true if a notification that has already started has become unnecessary. Always returns
 * false if `entry` is NULL. */
bool notification_is_sent(const struct notifier *n, const struct notification *t,
                          const struct nflog_entry *entry);

/* Returns the priority order of a notice's alerts (notice.order), which decides what a message
 * keeps if not all alerts fit. Newly firing alerts alternate with the resolutions of notified
 * alerts, so that neither kind crowds out the other. In a message for people, alerts that are still
 * firing take part in the alternation too. An itemized integration (integration.h) needs only one
 * firing alert, for templates that test whether any alert is firing. */
const size_t *dedup_order(const struct notice *notice, const struct nflog_entry *entry,
                          bool itemized, struct arena *a);

/* Returns the sorted hashes of the firing alerts that the last message reported. A truncated
 * message for people counts as reporting all alerts, because it states how many were omitted. */
const uint64_t *dedup_sent_firing(const struct notification *t, size_t *ret_n);

/* Adjusts `sent` after an itemized integration got a message without room for all alerts. `sent`
 * keeps only the alerts reported in this or an earlier message, so the next flush sends the rest.
 * Returns true if the rest includes resolved alerts, which the group must then keep. */
bool dedup_leave_out(const struct notifier *n, const struct notification *t,
                     struct nflog_sent *sent);

enum dedup_review {
    DEDUP_UNCHANGED,
    DEDUP_REDUCED,  /* The notice must be built again. */
    DEDUP_POSTPONED /* The rest would resolve the whole group, so it is left to the next flush. */
};

/* Removes the resolved alerts that have fired again from a notification that had to wait. */
enum dedup_review dedup_review_resolved(const struct notifier *n, struct notification *t,
                                        const struct nflog_entry *entry);
