/* The event that every sender protocol is translated to, and the alert that a trigger becomes. All
 * strings are valid UTF-8, and are borrowed or allocated in the arena. */
#pragma once

#include "common/core/alerts/alert_text.h"
#include "edge/core/config/senders_load.h"

#define SENDER_DEDUP_KEY_MAX 1024 /* bytes */
#define SENDER_ALERT_ID_CHARS 36
/* With the sender's own labels, these limits stay within those of the global tier. */
#define SENDER_FIELDS_MAX 40
#define SENDER_FIELDS_BYTES_MAX KIB(32)

enum sender_action {
    SENDER_TRIGGER, /* also the action of an event that could not be parsed */
    SENDER_RESOLVE,
    SENDER_UPDATE, /* changes the text or severity of an alert only if it is open */
    SENDER_IGNORE, /* valid, but without an effect, such as a note */
    SENDER_ACKNOWLEDGE,
    SENDER_UNACKNOWLEDGE,
    SENDER_PING /* a heartbeat, whose name is in `summary` */
};

struct sender_fields {
    struct label v[SENDER_FIELDS_MAX];
    size_t n, bytes;
};

struct sender_event {
    enum sender_action action;
    struct str dedup_key; /* The edge generates a key for a trigger that has none. */
    struct str alert_id;  /* identifies the alert if there is no dedup_key */
    struct str summary, url;
    struct str severity; /* in the sender's terms, such as "P3" */
    int64_t starts_wall_ms,
        ends_wall_ms; /* the period of the firing, or 0 if the format has none */
    struct sender_fields labels, annotations;
};

/* These functions truncate long values and replace invalid characters in the name. They skip a
 * field that is empty, already set, or beyond the limits, because that must not prevent a page. */
void sender_event_label(struct sender_event *ev, struct str name, struct str value,
                        struct arena *a);
void sender_event_annotate(struct sender_event *ev, struct str name, struct str value,
                           struct arena *a);

/* Returns the ID of an alert, which has the form of a UUID and is the same at every edge. */
struct str sender_alert_id(struct str sender, struct str dedup_key, struct arena *a);
bool sender_alert_id_valid(struct str id);

/* Returns the `severity` label for the event's alert. */
struct str sender_event_severity(const struct sender_event *ev, const struct sender_config *s);

/* Returns the alert for the first trigger of a key. */
struct alert_strings sender_event_alert(const struct sender_event *ev,
                                        const struct sender_config *s, struct arena *a);

/* What the edge already knows about an event's key. */
struct sender_history {
    const struct alert_strings *open; /* the open alert, or NULL */
    struct labels labels;      /* those of the open or recently resolved alert, if there is one */
    struct labels annotations; /* those of the same alert */
    const struct matchers *forward; /* NULL if the edge forwards nothing */
    int64_t wall_ms; /* the time of this event, which is later than that of the previous one */
};

/* Returns the alert after an event. It keeps the labels from its first event, because different
 * labels would open another incident. Only the severity, the configured labels and the labels that
 * mark a new firing can change, and a repeated trigger never lowers the severity. */
struct alert_strings sender_event_apply(const struct sender_event *ev,
                                        const struct sender_config *s,
                                        const struct sender_history *h, struct arena *a);
/* Returns whether a trigger begins a later firing than that of the open alert. */
bool sender_event_is_new_firing(const struct sender_event *ev, const struct sender_history *h);
/* Returns whether an alert has a later start or a higher severity than before, according to its
 * sender. Only the annotations show that if the labels are the same. */
bool sender_alert_is_new_firing(struct labels annotations, struct labels before);
/* Returns whether a resolve is about an earlier firing than that of the open alert. */
bool sender_event_is_outdated(const struct sender_event *ev, const struct alert_strings *open);
/* Returns a number that orders the alerts of one key by severity. */
unsigned sender_alert_rank(const struct alert_strings *alert, const struct matchers *forward);
