/* Who has been paged, and what they hear next, once each: that somebody has acknowledged, that the
 * incident is another team's, that it is over.
 *
 * What is owed follows from the incident's state, as steps do (escalate.h): no message is queued
 * that the next change could make wrong. The resolved notification is sent after RESOLVED_DELAY_MS.
 * firing_again.h describes what happens if the incident reopens after that.
 *
 * Services that wake people by themselves keep each page under a key of its own. A page with a new
 * reason takes the place of the one before, which is then closed (open_page.h).
 *
 * The node that paged tells the rest, too; when it is gone, another one does, and says so. The list
 * travels with the incident's row and mirror. */
#pragma once

#include "common/base/json/json_view.h"
#include "common/core/notify/attempt.h"
#include "common/core/notify/outbox.h"
#include "global/core/incident/incident.h"

#define PAGED_MAX 128 /* of an incident; beyond, the one that was paged first hears no more */
#define PAGED_TAKEOVER_MS MS_PER_MIN /* after a node that may only be cut off */
#define PAGED_LAST_MS MS_PER_H       /* then a message that nobody takes is given up */

struct global;
struct page;
struct paged_message;
struct paged_state; /* of a node */

struct paged {
    char *target;                   /* as a mark's */
    char *entry;                    /* which integration of it: "webhook[0]" */
    char key[DEDUP_KEY_N + 1];      /* of the page; "": one message will do for all */
    char by[IDENTITY_NAME_MAX + 1]; /* the node that paged */
    uint64_t n;                     /* pages that it took */
    uint64_t owner;                 /* incident.owner.n at the last one */
    unsigned heard;                 /* since that one: an enum notice_event */
    uint64_t reopened_n;   /* `n` when the incident last reopened after NOTICE_RESOLVED; 0: never */
    uint64_t open_until_s; /* wall clock; plain repeats leave the page alone until then */
    uint64_t level;        /* the incident's lap plus its severity when the page was opened */
    int64_t triggered_wall_ms; /* when the service last ended any acknowledgement, by its clock */
    char *address;             /* in the stored form of open_page.c; NULL: none */
    struct paged_message *message; /* due or under way; NULL */
};

extern const struct outbox_kind followup_kind;

struct paged_state *paged_state_new(void);
void paged_state_free(struct global *g);

/* A page was accepted there, or may have been. */
void paged_add(struct global *g, struct incident *i, struct str target,
               const struct receiver_integration *to, struct str key, struct out *out);
/* The same for a page that this process has sent. */
void paged_add_sent(struct global *g, const struct page *page, struct out *out);
/* After any change of the incident: what is owed becomes due, what no longer is goes. */
void paged_review(struct global *g, struct incident *i, struct out *out);
/* What another node, or the row, says. True: it is news. */
bool paged_merge(struct incident *i, const struct paged_list *said);
/* Whether a later page to the same integration has taken the place of `p`. */
bool paged_is_replaced(const struct incident *i, const struct paged *p);
/* NULL if the configuration does not have it. */
const struct receiver_integration *paged_integration(const struct global *g, const struct paged *p);
bool paged_wants_resolved(const struct global *g, const struct paged *p);
/* Is there anybody who wants to hear of the end, and has not? */
bool paged_await_end(const struct global *g, const struct paged_list *l);
void paged_drop(struct global *g, struct incident *i, struct out *out); /* what is due or leaves */
void paged_clear(struct paged_list *l);                                 /* after that */

/* "paged":[…]; nothing when there are none. */
void paged_write(struct json_writer *w, const struct paged_list *l, bool for_mirror);
void paged_read(const struct json_view *list, struct paged_list *ret);
