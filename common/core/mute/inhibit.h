/* Inhibition mutes target alerts while a source alert with the same values for a rule's `equal`
 * labels is firing. This module does no I/O. Callers report alerts with inhibit_put and
 * inhibit_drop, and the module copies the data it needs.
 *
 * The semantics are Alertmanager's, with one fix. All firing sources with the same `equal` values
 * are tracked, so a target stays inhibited until the last of them resolves.
 *
 * Both sides of the rules are indexed (match_index.h), rules without a firing source are skipped,
 * and each rule's sources are grouped by their `equal` values. A lookup therefore costs only as
 * much as the few rules that match. The full values are compared instead of a hash, because a
 * collision would suppress a page.
 *
 * An alert that matches both sides of a rule is called two-sided. It is never muted by another
 * two-sided source, so an alert cannot inhibit itself and two such alerts cannot inhibit each
 * other.
 *
 * Each source has an origin, which is either this node or another node that reported the alert.
 * Alerts from different origins are separate sources even if their fingerprints are equal, so the
 * inhibition lasts until all of them resolve. */
#pragma once

#include "common/core/model/matcher.h"

/* Maximum number of (alert, rule) pairs. Sources beyond the limit inhibit nothing. */
#define INHIBIT_SOURCES_MAX 4000000
/* Maximum number of (alert, rule) pairs that originate from other nodes. */
#define INHIBIT_REMOTE_SOURCES_MAX 1000000
#define INHIBIT_CHANGES_KEPT 64 /* Number of recent changes kept for inhibit_changed. */
#define INHIBIT_ORIGIN_LOCAL 0  /* Origin of this node's alerts. Other nodes use other numbers. */

struct inhibit_rule {
    struct str name;                /* May be empty. */
    struct matchers source, target; /* An empty list matches every alert. */
    const struct str *equal;
    size_t equal_n;
    /* True for a null item in the list of rules, which is accepted but has no effect. */
    bool never;
};

struct inhibit;

/* Creates an inhibitor that borrows `rules` until inhibit_free. After a configuration reload,
 * create a new inhibitor and add every firing alert again. */
struct inhibit *inhibit_new(const struct inhibit_rule *rules, size_t n);
void inhibit_free(struct inhibit *ih);

/* Records that an alert is firing. Repeating the call is cheap and has no effect. Returns true if
 * the set of sources changed, in which case other alerts may have become inhibited. */
bool inhibit_put(struct inhibit *ih, uint64_t origin, uint64_t fp, struct labels l);
/* Removes an alert that has resolved or been deleted. Returns true if it was a source. */
bool inhibit_drop(struct inhibit *ih, uint64_t origin, uint64_t fp);

/* Returns whether the alert is a source of any rule. */
bool inhibit_has(const struct inhibit *ih, uint64_t origin, uint64_t fp);
/* Calls on_alert for each source alert, oldest first, until it returns false. The callback must not
 * add or remove alerts. */
void inhibit_each(const struct inhibit *ih,
                  bool (*on_alert)(uint64_t origin, uint64_t fp, void *arg), void *arg);
/* Calls on_rule for each rule that has the alert as a firing source. */
void inhibit_each_rule(const struct inhibit *ih, uint64_t origin, uint64_t fp,
                       void (*on_rule)(const struct inhibit_rule *rule, void *arg), void *arg);

struct inhibit_result {
    uint64_t source_fp;
    size_t rule; /* Index into the array of rules. */
};

/* Returns whether an alert with these labels is inhibited. The alert need not be firing. If it is
 * inhibited, sets *ret to the first applicable rule and that rule's oldest applicable source.
 * Otherwise *ret is unchanged. */
bool inhibit_decide(struct inhibit *ih, struct labels l, struct inhibit_result *ret);

/* Returns the number of changes so far that may have inhibited or uninhibited any alert. */
uint64_t inhibit_changes(const struct inhibit *ih);
/* Sets *ret to the label values of the alerts affected by change number n, counting from 0. An
 * empty value stands for a missing label. The result is allocated in the arena. Returns false if
 * the change is not among the last INHIBIT_CHANGES_KEPT. */
bool inhibit_changed(const struct inhibit *ih, uint64_t n, struct arena *a, struct labels *ret);

struct inhibit_stats {
    size_t alerts;         /* Alerts that are a source of at least one rule. */
    size_t sources;        /* Number of (alert, rule) pairs. */
    size_t remote_sources; /* Number of (alert, rule) pairs that originate from other nodes. */
    /* Rules whose target matchers cannot be indexed and are checked for every alert. */
    size_t unkeyed;
    uint64_t rejected; /* Alerts rejected because of INHIBIT_SOURCES_MAX or
                          INHIBIT_REMOTE_SOURCES_MAX. */
};
struct inhibit_stats inhibit_stats(const struct inhibit *ih);
/* Returns a hash of the current sources that does not depend on the order they were added in. */
uint64_t inhibit_digest(const struct inhibit *ih);
