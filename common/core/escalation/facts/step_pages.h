/* The recipients of the Step fact. A step page records that one target is to be paged for one
 * reason, and the outcome. A target is the name of a receiver, or USER/RECEIVER.
 *
 * The list has the pages of the current step, the pending pages that were carried over from earlier
 * steps, and the pages of open requests. The other pages of the run are compacted to the list of
 * their targets (struct notified). */
#pragma once

#include "common/core/escalation/facts/fact.h"
#include "common/core/escalation/facts/reason.h"

#define INCIDENT_STEP_PAGES_MAX 256
#define PAGE_DELAY_MAX_MS MS_PER_DAY
/* Receivers beyond this limit are not recorded, so they may be notified again. */
#define NOTIFIED_MAX 256
/* Beyond these limits for one step, a successor is paged only if the run has not paged them yet. */
#define SHIFTS_MAX 32
#define SHIFT_CHANGES_MAX 200

struct incident_facts;

/* Why this process has just given up a page. It is reset once `decide` has reacted. */
enum page_failure { FAILURE_NONE, FAILURE_REJECTED, FAILURE_TOO_URGENT };

struct step_page {
    FACT char *FACT target;
    FACT struct reason reason;
    FACT bool done;   /* The receiver has accepted the page. */
    FACT bool failed; /* No integration has accepted the page, and it is not retried. */
    FACT enum page_failure failure;
    /* The page may have arrived already, for example because its request was canceled in flight.
     * This is sent in the mirror, but not stored in the row. */
    FACT bool maybe_sent;
    /* Earliest time to send the page under the user's notification rules, or 0 to send it
     * immediately. */
    FACT int64_t due_wall_ms, due_mono_ms;
    /* Time from the beginning of the step to the first attempt, which is at least 1, or 0 if no
     * attempt is known. */
    FACT int64_t tried_after_ms;
    FACT bool own; /* This process has recorded the page, so it knows of every attempt. */

    /* The remaining members are the sender's notes, which no decision uses. */
    bool partly_accepted; /* At least one integration has accepted the page from this process. */
    uint64_t accepted_by; /* Bit n is set if integration n has accepted the page. */
    /* Why a canceled page may have been sent by another node or process, or NULL. */
    const char *duplicate_cause;
    bool interrupted; /* The previous process of this node may have sent the page. */
};

struct step_pages {
    FACT_LIST(struct step_page);
};

struct notified_receiver {
    FACT char *name;
    bool accepted;
};

/* The targets of the current run, under any owner, and whether each has accepted a page. */
struct notified {
    FACT_LIST(FACT struct notified_receiver);
};

/* Who was last on call in a schedule that the current step or a request has reached. */
struct shift_fact {
    FACT char *schedule, *users; /* The names of the users are separated by slashes. */
    unsigned changes;            /* The logical clock of this schedule within the step. */
};

struct shift_facts {
    FACT_LIST(FACT struct shift_fact);
};

/* Returns the user of a target, or "" if the target is a shared receiver. */
struct str target_user(const char *text);
struct step_page *step_page_find(const struct step_pages *l, struct str target,
                                 const struct reason *reason);

static inline bool step_page_is_pending(const struct step_page *page)
{
    return !page->done && !page->failed;
}

static inline bool step_page_is_untried(const struct step_page *page)
{
    return page->tried_after_ms == 0 && step_page_is_pending(page);
}

/* Returns whether the page is a later notification rule, or is left over from an earlier step. */
static inline bool step_page_is_delayed(const struct step_page *page)
{
    return page->due_wall_ms != 0;
}

static inline bool step_page_is_requested(const struct step_page *page)
{
    return page->reason.kind == REASON_REQUEST;
}

/* Returns whether the page was already due when the current step began. */
bool step_page_precedes_step(const struct incident_facts *f, const struct step_page *page);
/* Returns whether the page belongs to a request that is open or has not arrived yet. */
bool step_page_outlasts_steps(const struct incident_facts *f, const struct step_page *page);

FACT struct notified_receiver *notified_find(const struct notified *t, struct str receiver);
bool notified_has_user(const struct notified *t, struct str user);
FACT struct shift_fact *shift_find(const struct shift_facts *l, struct str schedule);
bool shift_has_user(const struct shift_fact *s, struct str user);
