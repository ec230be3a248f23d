/* A notice is the content of one notification, before an integration formats it for its service. */
#pragma once

#include "common/core/model/labels.h"
#include "common/core/model/user.h"

/* An alert as shown in a notification. */
struct notice_alert {
    struct labels labels, annotations;
    int64_t starts_wall_ms;
    int64_t ends_wall_ms; /* WALL_ABSENT while the alert is firing. */
    bool resolved;
    /* These flags are set only in pages and their follow-ups. */
    bool suppressed; /* The alert is firing, and is silenced, inhibited or muted. */
    bool expired;    /* The alert is resolved only because its sender stopped reporting it. */
    struct str generator_url;
    uint64_t fp;
};

/* The kinds of notification for an incident. NOTICE_PAGE is the page itself. The others are
 * follow-ups, which report that the page was replaced or that the incident was acknowledged,
 * reassigned or resolved. NOTICE_REOPENED reports that the incident is firing again after
 * NOTICE_RESOLVED.
 *
 * Do not renumber these values, because they are stored and replicated. */
enum notice_event {
    NOTICE_PAGE,
    NOTICE_ACKNOWLEDGED,
    NOTICE_REPLACED,
    NOTICE_REASSIGNED,
    NOTICE_RESOLVED,
    NOTICE_REOPENED
};

/* The incidents of a digest, which replaces several pages or follow-ups (notify/digest.h). */
struct notice_digest {
    uint64_t id;
    unsigned code;                           /* Reply code for text messages. */
    size_t count;                            /* Number of incidents. */
    size_t counts[NOTICE_REOPENED + 1];      /* Number of incidents for each event. */
    const struct notice_page *const *listed; /* The most important incidents, in that order. */
    size_t listed_n;
    /* The unacknowledged page that began the series of digests, or NULL. It is not counted, but an
     * answer covers it. */
    const struct notice_page *opener;
};

/* How a digest describes an incident, because it does not have all its alerts (page_wording.h). */
struct notice_listing {
    struct str detail, subject;
    struct str both; /* The detail, followed by the rest of the subject. */
};

/* Incident details that pages and follow-ups add to a notice. */
struct notice_page {
    enum notice_event event;
    struct str incident; /* Incident ID. */
    struct str title;
    /* Label values that distinguish the incident from others with the same title, or "". */
    struct str detail;
    struct str url;        /* URL at which a person can view and act on the incident. */
    int64_t opened_wall_ms;
    int64_t ended_wall_ms; /* 0 if the incident is not resolved. */
    int clock_offset_s;    /* Offset east of UTC of the time zone used to display times. */
    struct str clock;      /* Abbreviation of the display time zone, or "" for UTC. */
    struct str by;         /* User who acknowledged, reassigned or resolved the incident, or "". */
    struct str by_name;    /* That user's full name, or "". */
    struct str comment;    /* Comment left by the user in `by`. */
    struct str caveats;    /* Sentences about what an acknowledgement does not cover, or "". */
    struct str also_open;  /* A sentence that names the outages at the sites of a page, or "". */
    size_t unanswered_alerts; /* Number of alerts that an acknowledgement does not cover. */
    uint64_t generation;
    const struct str *affected_sites;
    size_t affected_sites_n;
    /* The sites that people see, most important first. If there are none, they see all sites. */
    const struct str *shown_sites;
    size_t shown_sites_n;
    size_t recovered_sites;   /* Number of sites that are not shown because they have recovered. */
    size_t suppressed_alerts; /* Number of suppressed alerts that notice.alerts omits (M9). */
    /* Number of alerts that have only expired (M1). A digest has one alert for each incident. */
    size_t expired_alerts;
    /* If a page is about new alerts, their number and earliest start. They are listed first. */
    size_t new_alerts;
    int64_t new_since_wall_ms;
    struct notice_listing listing; /* Set only for the incidents of a digest. */
    struct str team;               /* Team that owns the incident. */
    unsigned phase, round, step;
    unsigned first_round; /* Round at which the current pass through the policy started. */
    struct str target;    /* Name of the receiver. */
    struct str reason;    /* Why the page is sent, such as "step", "threshold" or "severity". */
    struct str cause;     /* A sentence that is more specific than `reason`, or "". */
    /* Deduplication key of the page. It is the same on every retry and every node. */
    struct str dedup_key;
    /* For a follow-up, the dedup_key of the original page. For a page, "" unless repeats_open is
     * set. */
    struct str key;
    struct str
        address; /* Where the original page was sent. See integrations/pinned_destination.h. */
    /* True if the sender encrypts stored addresses, so they may include statically configured
     * keys. */
    bool stores_keys;
    /* True if this follow-up uses the currently configured key instead of the stored one. */
    bool to_current_key;
    /* True if this page only repeats an open page that the service is still escalating. `key` and
     * `address` are copied from the open page. */
    bool repeats_open;
    struct str possible_duplicate; /* Why the page may be a duplicate, or "" if it is not. */
    struct str severity;
    struct str ack_url; /* URL for acknowledging the incident, or "" if unknown. */
    bool low_urgency;
    bool needs_reply_id; /* A text reply of "1" could be rejected as ambiguous. */
    bool follows_wait;   /* The only earlier step was a `wait`, which paged no one. */
    const struct notice_digest *digest; /* NULL if the notice is about one incident. */
};

/* What a text through an SMS gateway needs for replies. If no member is set, the reply code of a
 * page names its incident and the current time, and other notices have no code. */
struct notice_reply {
    struct str subject; /* With sent_wall_ms, this identifies the message that the code names. */
    int64_t sent_wall_ms;
    struct str test_code; /* The confirmation code of a test page. */
    struct str response;  /* The whole text, if the notice responds to a reply. */
};

/* The content and recipient of one notification. All strings are borrowed for the duration of the
 * call. */
struct notice {
    struct str receiver;
    struct str group_key;
    /* Distinguishes this notification from those that other routes or integrations send with the
     * same group key. It is set only until the group's first notification has been sent, and only
     * for integrations with has_shared_keys. Otherwise it is "". */
    struct str key_suffix;
    struct labels group_labels, common_labels, common_annotations;
    const struct notice_alert *alerts;
    size_t alerts_n;
    /* Indexes into `alerts` in priority order. A message that cannot fit all alerts keeps the first
     * ones. If NULL, firing alerts come before resolved alerts. */
    const size_t *order;
    size_t truncated_alerts;
    /* The first of page->suppressed_alerts. Only the default webhook payload lists them. */
    const struct notice_alert *suppressed;
    size_t suppressed_n;
    bool resolved; /* True if all alerts are resolved, including truncated ones. */
    struct str external_url;
    struct str reason; /* Value of notification_reason. */
    /* NULL for an ordinary alert group notification from an edge. */
    const struct notice_page *page;
    const struct user *user; /* Recipient, or NULL if the notice is not for a specific user. */
    struct notice_reply reply;
};

/* Returns the event's name, such as "acknowledged", as used in .Status, webhook payloads and
 * messages. */
const char *notice_event_name(enum notice_event event);

/* Returns the title that people see, such as "DiskFull (db)". It may be `title` itself. */
struct str notice_full_title(struct arena *a, struct str title, struct str detail);

/* Returns the sites that people see. */
static inline const struct str *notice_shown_sites(const struct notice_page *p, size_t *ret_n)
{
    *ret_n = p->shown_sites_n > 0 ? p->shown_sites_n : p->affected_sites_n;
    return p->shown_sites_n > 0 ? p->shown_sites : p->affected_sites;
}

static inline const char *notice_urgency_name(bool low_urgency)
{
    return low_urgency ? "low" : "high";
}

/* Returns whether the event closes the recipient's page. */
static inline bool notice_event_closes(enum notice_event event)
{
    return event == NOTICE_REPLACED || event == NOTICE_REASSIGNED || event == NOTICE_RESOLVED;
}

/* Returns whether the notice reports that an incident was acknowledged. */
static inline bool notice_is_ack(const struct notice *n)
{
    return n->page != NULL && n->page->event == NOTICE_ACKNOWLEDGED;
}
