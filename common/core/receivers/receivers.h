/* The `receivers` of a configuration: names, and under each its integrations in Alertmanager's
 * order of construction. The same block serves alertmanager.yml and global.yml. */
#pragma once

#include "common/core/model/notice.h"
#include "common/core/schema/am_global.h"

struct integration;

struct receiver_integration {
    const struct integration *integration;
    const void *config; /* integration->section.size bytes, checked */
    bool send_resolved;
    bool send_acknowledged; /* of pages: tell that somebody has, too */
    int64_t retrigger_ms;   /* retrigger_after; 0 if the service does not escalate by itself */
    size_t index; /* among this receiver's integrations of the same name: 0 in "webhook[0]" */
};

struct receiver {
    struct str name;
    size_t index; /* in struct receivers */
    int line;
    struct labels labels;                 /* as written, and name */
    const struct receiver_integration *v; /* may be empty: a receiver that says nothing */
    size_t n;
    uint64_t settings_hash; /* of its integrations' settings, inherited ones and secrets included */
};

struct receivers {
    const struct receiver *v; /* in file order */
    size_t n;
    const struct receiver *const *by_name; /* n of them */
};

#define RECEIVERS_MAX 100000

/* node NULL gives none. What entries do not say comes from l->global; without that, from its
 * defaults. Everything lies in l's arena. */
void receivers_load(struct config_loader *l, const struct yaml_node *node, struct receivers *ret);
const struct receiver *receivers_find(const struct receivers *r, struct str name);

/* Whether the entry is told. What closes a page there is an end, whatever the reason. */
bool notice_is_wanted(const struct receiver_integration *to, enum notice_event event);
