/* The Message facts of each recipient, compacted to what its follow-ups need. */
#pragma once

#include "common/core/escalation/facts/fact.h"
#include "common/core/model/cert_identity.h"
#include "common/core/model/notice.h"

#define DEDUP_KEY_N 32
/* Limit per incident. Beyond it, the oldest record of a closed page is dropped, or else the oldest
 * record, which then gets no more follow-ups. */
#define SENT_PAGES_MAX 128
/* The first character of a stored address says how the rest is encoded. A plain address is not
 * replicated. */
#define ADDRESS_ENCRYPTED 'e'
#define ADDRESS_PLAIN 'p'
#define STORED_ADDRESS_MAX 800

struct followup_message;

struct sent_page {
    FACT char *FACT target;      /* Receiver name or USER/RECEIVER, as in struct step_page. */
    FACT char *FACT integration; /* The receiver's integration, such as "webhook[0]". */
    /* Key under which the service keeps the page open, or "" if the integration keeps no pages open
     * and one follow-up covers all of them. */
    FACT char key[DEDUP_KEY_N + 1];
    FACT char by[IDENTITY_NAME_MAX + 1]; /* The node that sent the page. */
    FACT uint64_t page_count;            /* Number of pages that the integration has accepted. */
    FACT uint64_t owner;                 /* Value of shared.owner.n at the last page. */
    /* The last follow-up (an enum notice_event) sent since the last page, or NOTICE_PAGE if there
     * was none. */
    FACT unsigned last_sent;
    /* The page count when the incident last reopened after NOTICE_RESOLVED, or 0 if it never
     * did. */
    FACT uint64_t reopened_n;
    /* Wall time until which plain repeats reuse the open page instead of opening a new one. */
    FACT uint64_t open_until_s;
    /* Sum of the incident's run number and severity when the page was opened. If that sum rises, a
     * new page is opened. */
    FACT uint64_t level;
    /* When the service last ended an acknowledgement of this page, according to the service's
     * clock. */
    FACT int64_t triggered_wall_ms;
    /* Destination of the page as encoded by open_service_pages.c, or NULL if none is stored. */
    FACT char *FACT address;
    /* The recipient's app repeats the page until a follow-up cancels it, or follow-ups update the
     * page in place. Either way, they are not combined into digests. */
    FACT bool self_repeating;
    FACT int64_t sent_wall_ms; /* When the last page left, or 0 if that is not known. */
    /* The page count when another node may have sent NOTICE_RESOLVED, or 0. Not stored. */
    FACT uint64_t maybe_resolved_n;
    FACT uint64_t
        before_reopen_n; /* The page count when this process last reopened the incident. */

    /* The remaining members are the sender's notes, which no decision uses. */
    uint64_t polled_n;                /* The page count when the receipt's handle was last read. */
    struct followup_message *message; /* The follow-up that is scheduled or in flight, or NULL. */
};

struct sent_page_list {
    FACT_LIST(struct sent_page *); /* Sorted by the time of their first page. */
};

struct sent_page *sent_page_find(const struct sent_page_list *l, const char *target,
                                 const char *entry, const char *key);
/* Returns the record that a new one would replace, or NULL if the list has room. */
struct sent_page *sent_page_to_evict(const struct sent_page_list *l);
/* Returns whether a later page to the same integration has replaced `p`. */
bool sent_page_is_replaced(const struct sent_page_list *l, const struct sent_page *p);
/* Returns whether a recipient of the latest firing's pages has been notified of its resolve. */
bool sent_pages_show_resolved(const struct sent_page_list *l);
/* Returns whether the incident has reopened after a resolved notification, which makes it flapping.
 */
bool sent_pages_have_reopened(const struct sent_page_list *l);
/* Returns whether `a` wins in a merge with `b`. */
bool sent_page_supersedes(const struct sent_page *a, const struct sent_page *b);
