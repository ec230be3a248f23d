/* Loads the `senders` section, which lists the tools that may send events to an edge. */
#pragma once

#include "common/core/schema/schema.h"

#define SENDER_CONFIGS_MAX 1000
#define SENDER_NAME_MAX 63
#define SENDER_KEY_CHARS 32 /* PagerDuty's clients reject keys of any other length. */
#define SENDER_RESOLVED_DEFAULT 50000

/* Templates that turn a JSON document into an event. */
struct sender_mapping {
    struct str events; /* a path such as "data.alerts", not a template */
    struct str action, dedup_key, summary, severity, url;
    struct labels labels, annotations;
};

enum on_acknowledge { ACK_IS_IGNORED, ACK_ACKNOWLEDGES, ACK_RESOLVES };

struct sender_config {
    struct str name;
    struct str_list key_hashes; /* binary SHA-256 hashes */
    struct labels labels;
    struct str default_severity;
    struct labels severities;
    enum on_acknowledge on_acknowledge;
    int64_t resolve_after_ms; /* 0 if alerts never expire */
    int64_t max_events_per_minute, max_open_alerts, max_resolved_alerts;
    uint64_t max_bytes;
    const struct sender_mapping *mapping; /* may be NULL */
    int line;
};

struct sender_configs {
    struct sender_config *v;
    size_t n;
};

extern const struct config_section sender_section;

/* Parses a field of type struct sender_configs. */
void sender_configs_parse(struct config_loader *l, const struct yaml_node *n, void *ret);
/* Adds a note for each sender whose own labels keep its alerts from matching `forward`. */
void sender_configs_note_unforwarded(struct config_loader *l, const struct sender_configs *all,
                                     const struct matchers *forward);

bool sender_name_valid(struct str name);
const struct sender_config *sender_find(const struct sender_configs *all, struct str name);
const struct sender_config *sender_find_by_key(const struct sender_configs *all, struct str key);
