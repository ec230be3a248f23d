/* Loads the `receivers` section of alertmanager.yml and global.yml. Each receiver has a name and a
 * list of integrations, kept in the order in which Alertmanager constructs them. */
#pragma once

#include "common/core/model/notice.h"
#include "common/core/receivers/message_limits.h"
#include "common/core/schema/am_global_section.h"

struct integration;
struct template_set;

struct receiver_integration {
    const struct integration *integration;
    const void *config; /* Validated settings, integration->section.size bytes long. */
    bool send_resolved;
    bool send_acknowledged; /* Whether to send a follow-up when a page is acknowledged. */
    /* Value of retrigger_after, or 0 if the service does not escalate by itself. */
    int64_t retrigger_ms;
    bool is_call;     /* The integration makes phone calls. */
    bool has_buttons; /* Recipients can respond from the message (integrations/buttons.h). */
    struct message_limits limits; /* They do not apply to Alertmanager notifications. */
    /* The templates of the team file that defines the receiver, or NULL for the main set. */
    const struct template_set *templates;
    /* Set for the receivers of a team file, which share it. Their messages wait until this time, so
     * that the team's templates cannot use more than a share of the CPU. */
    int64_t *templates_ready_mono_us;
    /* Index among the receiver's integrations of the same type, such as 0 in "webhook[0]". */
    size_t index;
};

struct receiver {
    struct str name;
    size_t index; /* Index in struct receivers. */
    int line;
    struct labels labels; /* Configured labels plus the implicit `name` label. */
    /* May be empty, in which case the receiver sends nothing. */
    const struct receiver_integration *v;
    size_t n;
    /* Hash of all integration settings, including inherited values and secrets. */
    uint64_t settings_hash;
};

struct receivers {
    const struct receiver *v; /* In file order. */
    size_t n;
    const struct receiver *const *by_name; /* Pointers to all n receivers, sorted by name. */
};

#define RECEIVERS_MAX 100000

/* Loads the receivers into the loader's arena. The result is empty if `node` is NULL. Integrations
 * inherit unset values from l->global, or from the default `global` section if l->global is
 * NULL. */
void receivers_load(struct config_loader *l, const struct yaml_node *node, struct receivers *ret);
const struct receiver *receivers_find(const struct receivers *r, struct str name);

/* Returns whether every integration of the receiver makes phone calls. */
bool receiver_only_calls(const struct receiver *r);

/* Returns whether the integration combines messages. `to_user` is true if it is used as a contact
 * method of a user. */
static inline bool integration_sends_digests(const struct receiver_integration *to, bool to_user)
{
    return to->limits.digest == DIGEST_ALWAYS || (to->limits.digest == DIGEST_FOR_USER && to_user);
}

/* Returns whether the integration should be sent a follow-up for this event. Any event that closes
 * a page in the service counts as a resolve and is controlled by send_resolved. */
bool notice_is_wanted(const struct receiver_integration *to, enum notice_event event);
