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
    SENDER_IGNORE, /* valid, but without an effect, such as an acknowledgement */
    SENDER_PING    /* a heartbeat, whose name is in `summary` */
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

/* Returns the alert for a trigger or an update. `open` is the open alert with the same key, and may
 * be NULL for a trigger. An open alert keeps the labels from its first event, because different
 * labels would open another incident. Only the severity and the configured labels can change. */
struct alert_strings sender_event_alert(const struct sender_event *ev,
                                        const struct sender_config *s,
                                        const struct alert_strings *open, struct arena *a);
