/* Connects the incidents that match the source side of an inhibition rule with those that match its
 * target side, so that a change to one incident affects only the incidents that depend on it.
 *
 * Sources and targets meet in a slot, which stands for one rule and one set of values for its
 * `equal` labels. As at an edge (common/core/mute/inhibit.h), an alert that matches both sides of a
 * rule is never inhibited by another such alert. In addition, an incident is never its own source.
 *
 * The index does not decide which sources count. Its caller gives each source a rank, and names the
 * ranks that a query considers. */
#pragma once

#include "common/core/escalation/stale_state.h"
#include "global/core/config/config.h"

/* Rules see this additional label on an incident about tocsin itself, with the value of its `site`
 * label. An alert from another site has its own `site` label, so `equal` needs a different name. */
#define TARGET_SITE_LABEL "target_site"

struct global;
struct incident;
struct rule_index;
struct silence;
struct source_link;
struct target_link;

/* A source is shadowed if other sources match all of its own alerts. See inhibition.h. */
enum source_rank {
    RANK_NONE,
    RANK_ACTIVE,
    RANK_ACTIVE_SHADOWED,
    RANK_STARTING,
    RANK_STARTING_SHADOWED,
    RANKS
};

/* One incident in the index. Set `incident` and zero the rest, which belongs to the index. */
struct index_entry {
    struct incident *incident;
    enum source_rank rank;
    struct {
        struct source_link **v;
        size_t n, cap;
    } sources;
    struct {
        struct target_link *v;
        size_t n, cap;
    } targets;
    bool is_whole_target; /* Every unsuppressed alert matches the target side of a rule. */
    bool is_symptom;      /* One of its alerts has a source. See rule_index_note_symptoms. */
};

struct index_match {
    const struct index_entry *entry;
    const struct global_inhibit_rule *rule;
};

struct index_matches { /* Must be zero-initialized, and freed with VEC_CLEAR. */
    struct index_match *v;
    size_t n, cap;
};

/* Creates an index that borrows the configuration. */
struct rule_index *rule_index_new(const struct global_config *c);
/* Frees the index. All entries must have been removed. Accepts NULL. */
void rule_index_free(struct rule_index *ix);
/* Makes later updates leave out the alerts that the silence would cover. The index borrows it. */
void rule_index_assume_silence(struct rule_index *ix, const struct silence *s);

/* Adds or updates the entry from its incident's unsuppressed alerts. If `may_be_target` is false,
 * the incident is never covered as a whole. Manual incidents, and alerts that another edge of their
 * site has resolved, are never sources. */
void rule_index_update(const struct global *g, struct rule_index *ix, struct index_entry *e,
                       bool may_be_target);
void rule_index_remove(struct rule_index *ix, struct index_entry *e);
void rule_index_set_rank(struct rule_index *ix, struct index_entry *e, enum source_rank rank);
/* Calls on_target for each entry for which the result of rule_index_covers may have changed since
 * the last call, because of a change to its sources. The callback must not change the index. */
void rule_index_take_changes(struct rule_index *ix,
                             void (*on_target)(struct index_entry *e, void *arg), void *arg);

/* Returns whether each of the entry's alerts has a source whose rank is in the bit mask `ranks`.
 * Unless `ret` is NULL, appends one source for each alert to it. */
bool rule_index_covers(const struct index_entry *e, unsigned ranks, struct index_matches *ret);
/* Records whether any alert of the entry has a source of any rank. */
void rule_index_note_symptoms(struct index_entry *e);
/* Returns the active source, if any, that inhibits this alert of the incident, which needs no
 * entry. If the alert is a source too, incidents with symptoms do not count, so that a cycle hides
 * no alert.
 */
struct index_match rule_index_source_of(struct rule_index *ix, const struct incident *i,
                                        struct labels l);
/* Appends one target for each alert that has the entry as a source. */
void rule_index_targets(const struct index_entry *e, struct index_matches *ret);
bool rule_index_has_target(const struct index_entry *e);
