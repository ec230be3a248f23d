/* The notifier sends the alerts of a group's flush to its receiver, and owns the state of all
 * flushes that are being notified. For each integration, it checks the notification log for a
 * reason to notify (notifier_dedup.h), builds the message, and retries until the flush deadline
 * (delivery_attempt.h). A message is recorded in the log once the receiver has accepted it. The
 * integrations of a receiver are independent, and the flush succeeds if all of them succeed.
 *
 * In a cluster, a flush waits for this node's turn (peer_turns.h), and its deadline is extended by
 * the wait. The flush ends early if the log shows that another peer has sent all of it.
 *
 * A receiver can have a fallback receiver. If one of its integrations fails permanently, or has
 * accepted nothing for the fallback's delay, the same alerts are sent to the fallback. The fallback
 * follows the same rules, has separate log entries, and is also notified when the alerts resolve.
 * The flush still counts as failed. */
#pragma once

#include "common/core/engine/engine.h"
#include "common/core/group/groups.h"
#include "common/core/integrations/integration.h"
#include "common/core/notify/nflog.h"
#include "common/core/notify/peer_turns.h"

struct notifier;
struct metrics;
struct secret_files;
struct template_set;

/* The receiver to notify when another receiver fails permanently or has been failing for
 * after_ms. */
struct notifier_fallback {
    const struct receiver *to; /* from the same configuration; NULL if there is no fallback */
    int64_t after_ms;
};

/* A notification that an integration has accepted. Valid only during the on_accepted callback. */
struct notifier_accepted {
    const struct group *group;
    const struct notice *notice; /* the notice as it was sent */
    const struct receiver_integration *to;
    enum notify_reason reason;
    /* The alerts of the flush. The notice may omit the resolved ones. */
    const struct notice_alert *alerts;
    size_t alerts_n;
    const uint64_t *muted; /* notification log hashes of the muted alerts, which were omitted */
    size_t muted_n;
};

struct notifier_options { /* notifier_new copies the strings. */
    struct str external_url, version;
    struct str host; /* this machine's host name, used in Message-Id headers */
    struct template_zones zones;
    const struct aws_environment *aws; /* may be NULL; must outlive the notifier */
    uint64_t seed;
    /* Keep the resolved notification of a muted alert pending when the rest of its group is
     * notified. */
    bool keep_muted_resolved;
    /* Called when a flush has finished. The notifier functions call it as their last action on that
     * flush. */
    void (*on_done)(struct flush *f, bool success, struct now now, void *arg);
    void (*on_accepted)(const struct notifier_accepted *accepted, void *arg); /* may be NULL */
    /* Reference counting for the configuration that contains the receivers' settings. */
    void (*config_ref)(void *config);
    void (*config_unref)(void *config, void *arg);
    const struct template_set *(*config_templates)(void *config);
    struct notifier_fallback (*config_fallback)(void *config, const struct receiver *r);
    /* Returns a hash of all settings that are used to notify the receiver. A failed flush stores it
     * in refused_by. */
    uint64_t (*config_settings)(void *config, const struct receiver *r);
    struct turns *turns; /* borrowed; NULL if there is no cluster */
    /* Announces the state of a local attempt to the other peers immediately. Only used with
     * `turns`. */
    void (*announce)(uint64_t turn_group, enum turn_event event, void *arg);
    /* Asks the Alertmanager peers what they have sent. Their entries arrive through
     * notifier_sent_by_peer. Only used with `turns`. */
    void (*ask)(void *arg);
    void *arg;
};

struct notifier *notifier_new(const struct notifier_options *options, struct nflog *log);
/* Frees the notifier. Active flushes are dropped without a call to on_done. */
void notifier_free(struct notifier *n);

/* notifier_set_config switches to a new configuration, whose routes the groups must already use.
 * Flushes that are waiting for their turn adopt it, and flushes that have started keep the old one.
 * If the receiver of a started flush has changed, the flush makes no more retries and waits at most
 * NOTIFIER_OUTDATED_MS for responses. State cached from responses, such as tokens, is discarded
 * because it may be invalid. */
#define NOTIFIER_OUTDATED_MS (5 * MS_PER_S)
void notifier_set_config(struct notifier *n, void *config, struct now now);
/* Sets the contents of the secret files that receivers refer to, and discards state cached from
 * responses, such as tokens. `files` is borrowed until the next call. */
void notifier_set_files(struct notifier *n, const struct secret_files *files);

/* Starts notifying a flush. `config` is the configuration that the group's route belongs to. The
 * notifier holds a reference to it (config_ref) for as long as it is needed. */
void notifier_flush(struct notifier *n, struct flush *f, void *config, struct now now,
                    struct out *out);
/* Stops the group's active flush, if any, and cancels its requests. Does not call on_done. */
void notifier_cancel(struct notifier *n, struct group *group, struct out *out);
/* Handles the result of a request. Returns true if the request belonged to a notification. */
bool notifier_delivered(struct notifier *n, const struct engine_delivery *d, struct now now,
                        struct out *out);
/* Call this when an alert has resolved, in the step that persists the change, so that its resolved
 * notifications survive a crash. `config` is the configuration that the routes of its groups belong
 * to. */
void notifier_alert_resolved(struct notifier *n, const struct alert *a, void *config,
                             struct out *out);
/* Call this when a resolved alert fires again, in the step that persists the change. If a receiver
 * may have got a resolved notification that the log does not record, the alert is notified again.
 * That notification is either in flight, or was due before the crash that preceded this run. */
void notifier_doubt_resolved(struct notifier *n, const struct alert *a, void *config,
                             bool after_crash, struct out *out);
/* Call this when a resolved alert fires again, before its groups are updated. Adds a ledger row for
 * each integration that was never notified of the previous firing. */
void notifier_alert_refired(const struct alert *a, struct out *out);
/* These two functions re-evaluate flushes that are waiting for their turn. The first handles all
 * flushes after the peers have changed. The second handles one group (identified by turns_group)
 * after an announcement from another peer. */
void notifier_turns_changed(struct notifier *n, struct now now, struct out *out);
void notifier_turn_event(struct notifier *n, uint64_t turn_group, struct now now, struct out *out);
/* Call this when the log has a new entry from another peer for this group and receiver. Finishes
 * the waiting flush if it has nothing left to send. */
void notifier_sent_by_peer(struct notifier *n, struct str group_key, struct str receiver,
                           struct now now, struct out *out);
size_t notifier_sending(const struct notifier *n); /* Returns the number of requests in flight. */
void notifier_tick(struct notifier *n, struct now now, struct out *out);
int64_t notifier_next_ms(const struct notifier *n);
/* Returns true if all integrations appear to be down, as defined by slots_all_down. */
bool notifier_all_receivers_down(const struct notifier *n);

/* notifier_count_receivers adds the receiver's name as a label to the notification metrics. The
 * used receivers get separate series, up to NOTIFIER_NAMED_MAX pairs of receiver and integration
 * type. All others share the series with an empty name. Call it again for every new configuration.
 * Receivers that still exist keep their counts. */
#define NOTIFIER_NAMED_MAX 2000
void notifier_count_receivers(struct notifier *n, const struct receivers *all, const bool *used);
void notifier_metrics(const struct notifier *n, struct metrics *m);
uint64_t notifier_digest(const struct notifier *n);
