/* Sends a group's alerts to its receiver. For each integration the log is asked whether there is a
 * reason (notifier_dedup.h); the message is built, and sent again until the flush's deadline
 * (attempt.h); the log has it once the receiver has accepted it. Integrations of a receiver are
 * independent; the flush has succeeded when all of them have.
 *
 * In a cluster a flush waits for its turn (turns.h); its deadline is that much later. It ends when
 * the log says that another peer has sent all of it.
 *
 * A receiver with a fallback: when one of its integrations gives up, or has not accepted anything
 * for the fallback's time, the fallback is sent the same, by the same rules and with log entries of
 * its own; once the alerts have ended it is notified of that, too. The flush has failed all the
 * same. */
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

/* Who is notified when a receiver gives up, or has failed for so long. */
struct notifier_fallback {
    const struct receiver *to; /* of the same configuration; NULL: nobody */
    int64_t after_ms;
};

/* What an integration has accepted; lent for the call. */
struct notifier_accepted {
    const struct group *group;
    const struct notice *notice; /* as it was sent */
    const struct receiver_integration *to;
    enum notify_reason reason;
    const struct notice_alert *alerts; /* of the flush; the notice may lack those that have ended */
    size_t alerts_n;
    const uint64_t *muted; /* the notification log's hashes of alerts that were left out */
    size_t muted_n;
};

struct notifier_options { /* texts are copied */
    struct str external_url, version;
    struct str host; /* this machine's name, for Message-Id */
    struct template_zones zones;
    const struct aws_environment *aws; /* NULL: none; outlives the notifier */
    uint64_t seed;
    bool keep_muted_resolved; /* an end is owed of what is muted when the others are sent */
    /* The flush is over; called inside the notifier's functions below, last of all. */
    void (*on_done)(struct flush *f, bool success, struct now now, void *arg);
    void (*on_accepted)(const struct notifier_accepted *accepted, void *arg); /* may be NULL */
    /* Lifetime of the configuration that the receivers' settings lie in. */
    void (*config_ref)(void *config);
    void (*config_unref)(void *config, void *arg);
    const struct template_set *(*config_templates)(void *config);
    struct notifier_fallback (*config_fallback)(void *config, const struct receiver *r);
    /* A hash of all that a receiver of it is notified by: for refused_by of a flush that fails. */
    uint64_t (*config_settings)(void *config, const struct receiver *r);
    struct turns *turns; /* lent; NULL: nobody else notifies */
    /* With turns: what the other peers are to hear of our attempts, at once. */
    void (*announce)(uint64_t turn_group, enum turn_event event, void *arg);
    /* The same: Alertmanagers are to be asked what they have sent. It comes as
     * notifier_sent_by_peer. */
    void (*ask)(void *arg);
    void *arg;
};

struct notifier *notifier_new(const struct notifier_options *options, struct nflog *log);
void notifier_free(struct notifier *n); /* flushes under way are forgotten, without on_done */

/* Another configuration, which the groups' routes are of already. Flushes that wait for their turn
 * take it, those that have begun keep theirs; but when their receiver has other settings now they
 * try nothing again, and answers are waited for no longer than NOTIFIER_OUTDATED_MS. What receivers
 * remember of answers (tokens) may be wrong, and is forgotten. */
#define NOTIFIER_OUTDATED_MS (5 * MS_PER_S)
void notifier_set_config(struct notifier *n, void *config, struct now now);
/* What the files that receivers name hold from now on. Lent until the next call. Forgets, too. */
void notifier_set_files(struct notifier *n, const struct secret_files *files);

/* Starts to notify. config is what the group's route is of, and kept (config_ref) as long as it is
 * needed. */
void notifier_flush(struct notifier *n, struct flush *f, void *config, struct now now,
                    struct out *out);
/* Stops notifying of a group (its flush, if any); its sends are cancelled. No on_done. */
void notifier_cancel(struct notifier *n, struct group *group, struct out *out);
/* True when the send was one of ours. */
bool notifier_delivered(struct notifier *n, const struct engine_delivery *d, struct now now,
                        struct out *out);
/* The alert has ended, and the store is to have that with what this step puts out. config: what its
 * groups' routes are of. */
void notifier_alert_ended(struct notifier *n, const struct alert *a, void *config, struct out *out);
/* It fires again: before the groups know. What nobody was notified of has its verdict in the
 * ledger. */
void notifier_alert_refired(const struct alert *a, struct out *out);
/* Something has changed about whose turn it is: of anything (the peers have), or of one group (by
 * turns_group: what another peer announced). */
void notifier_turns_changed(struct notifier *n, struct now now, struct out *out);
void notifier_turn_event(struct notifier *n, uint64_t turn_group, struct now now, struct out *out);
/* The log has a new entry of another peer for that group and receiver. */
void notifier_sent_by_peer(struct notifier *n, struct str group_key, struct str receiver,
                           struct now now, struct out *out);
size_t notifier_sending(const struct notifier *n); /* requests without an answer */
void notifier_tick(struct notifier *n, struct now now, struct out *out);
int64_t notifier_next_ms(const struct notifier *n);
bool notifier_reaches_nobody(const struct notifier *n); /* as slots_reach_nobody */

/* From now on metrics of notifications have the receiver's name. These receivers have series of
 * their own, as far as that are NOTIFIER_NAMED_MAX with their integrations; all others share those
 * without a name. To be called again with every configuration: who is still there counts on. */
#define NOTIFIER_NAMED_MAX 2000
void notifier_count_receivers(struct notifier *n, const struct receivers *all, const bool *used);
void notifier_metrics(const struct notifier *n, struct metrics *m);
uint64_t notifier_digest(const struct notifier *n);
