/* A notice is the content of one notification, before a service formats it. */
#pragma once

#include "common/core/model/labels.h"
#include "common/core/model/user.h"

/* One alert as messages show it. */
struct notice_alert {
    struct labels labels, annotations;
    int64_t starts_wall_ms;
    int64_t ends_wall_ms; /* WALL_ABSENT while firing */
    bool resolved;
    struct str generator_url;
    uint64_t fp;
};

/* The kinds of notification for an incident: a page, and the follow-ups that report that the
 * incident was acknowledged, the page was replaced, or the incident was reassigned or
 * resolved. NOTICE_REOPENED reports that the incident is firing again after NOTICE_RESOLVED.
 * The numbers are stored and replicated. */
enum notice_event {
    NOTICE_PAGE,
    NOTICE_ACKNOWLEDGED,
    NOTICE_REPLACED,
    NOTICE_REASSIGNED,
    NOTICE_RESOLVED,
    NOTICE_REOPENED
};

/* What a page, and what follows it, adds to a notice. */
struct notice_page {
    enum notice_event event;
    struct str incident; /* id */
    struct str title;
    struct str url; /* where a person sees it, and can act */
    int64_t opened_wall_ms;
    int64_t ended_wall_ms; /* 0: it has not */
    int clock_offset_s;    /* by which its times are shown, east of UTC … */
    struct str clock;      /* … and its abbreviation; "": UTC */
    struct str by;         /* who acknowledged, reassigned or resolved it; "" */
    struct str comment;    /* … and what they said */
    uint64_t generation;
    const struct str *affected_sites;
    size_t affected_sites_n;
    struct str team; /* the owning team */
    unsigned phase, round, step;
    unsigned first_round; /* of this pass through the policy */
    struct str target;    /* receiver name */
    struct str reason;    /* step, threshold, severity */
    struct str dedup_key; /* of the page tuple: stable over every retry and node */
    struct str key;       /* dedup_key of the page that this one follows; "": it is one */
    struct str address;   /* where that page went (page_address.h) */
    bool stores_keys;     /* the sender encrypts addresses, so they may include fixed keys */
    bool to_current_key;  /* this follow-up goes to the configured key, not to the stored one */
    /* This page is a plain repeat of one that the service is still escalating. `key` and `address`
     * are copied from the open page. */
    bool repeats_open;
    struct str possible_duplicate; /* "" or the cause */
    struct str severity;
    struct str ack_url; /* where to acknowledge; "" when unknown */
};

/* What is to be said, to whom. All texts are lent for the call. */
struct notice {
    struct str receiver;
    struct str group_key;
    /* Until one about this incident has been sent: what tells it from those of others with the same
     * key. "" when there are no others, or nobody asks (has_shared_keys). */
    struct str apart;
    struct labels group_labels, common_labels, common_annotations;
    const struct notice_alert *alerts;
    size_t alerts_n;
    const size_t *order; /* places of all alerts: a message without room for all has the first ones;
                            NULL: firing ones, then the others */
    size_t truncated_alerts;
    bool resolved; /* all alerts are, those that are left out, too */
    struct str external_url;
    struct str reason;              /* notification_reason */
    const struct notice_page *page; /* NULL for a DC notification */
    const struct user *user;        /* whom it is for; NULL: nobody in particular */
};

/* "acknowledged" …, as .Status, the webhook and people have it. */
const char *notice_event_name(enum notice_event event);

/* Whether the event closes the recipient's page. */
static inline bool notice_event_closes(enum notice_event event)
{
    return event == NOTICE_REPLACED || event == NOTICE_REASSIGNED || event == NOTICE_RESOLVED;
}

/* Somebody sees to what still fires. */
static inline bool notice_is_ack(const struct notice *n)
{
    return n->page != NULL && n->page->event == NOTICE_ACKNOWLEDGED;
}
