/* A fact that `decide` has derived, and that facts_add can record. */
#pragma once

#include "common/core/escalation/facts/facts.h"

enum fact_kind {
    /* These kinds use `page`. */
    FACT_PAGE,          /* The page is owed. */
    FACT_PAGE_ADVANCED, /* A delayed page is due now. */
    FACT_PAGE_CANCELED,
    FACT_PAGE_FAILED,
    FACT_PAGE_SKIPPED, /* The run leaves the target out on purpose. */
    FACT_FAILURE_HANDLED,
    /* These kinds use `index`, in the list that their name refers to. */
    FACT_DELIVERY_HANDLED,
    FACT_REQUEST_PAGED,
    FACT_REQUEST_ANNOUNCED,
    FACT_REQUEST_ANSWERED,
    FACT_REQUEST_UNANSWERED,
    FACT_ANSWER_ENDED,
    FACT_SENT_PAGE_REOPENED, /* A step has followed the recipient's resolved notification. */
    /* These kinds use the member of the same name. */
    FACT_STEP,
    FACT_SHIFT,
    FACT_EXTENT,
    FACT_RESTART, /* The answers have ended, so a new run is due. */
    FACT_RESET,   /* The incident is before the first step of its team's policy again. */
    /* This kind has no data. */
    FACT_SPACED_PAGE, /* New firings get a page within the run, which counts for the spacing. */
};

struct page_fact {
    struct str target;
    struct reason reason;
    int64_t after_ms;
    bool is_delayed;       /* The page does not start the step's delay, even if it is due now. */
    bool done, maybe_sent; /* The outcome that it inherits from an earlier page. */
    uint64_t skipped_integrations;
    bool is_announcement; /* Another sender is expected to send the page. */
    bool leaves_run; /* The recipient of the canceled or failed page no longer counts as paged. */
};

struct step_fact {
    struct position at;
    /* For each step page, whether it stays pending. NULL if the step does not continue the
     * policy. */
    const bool *carried;
    unsigned empty_steps;
    bool is_low_urgency, is_last_silent_round;
    bool is_spaced; /* The step begins a run for new firings, which counts for the spacing of M2. */
};

struct new_fact {
    enum fact_kind kind;
    union {
        struct page_fact page;
        size_t index;
        struct step_fact step;
        struct {
            struct str schedule, users;
            unsigned changes;
        } shift;
        struct {
            unsigned severity;
            uint64_t sites;
        } extent; /* Only a later increase pages again. */
        struct {
            struct str skip;
        } restart;
        struct {
            bool begins_run;
        } reset;
    };
};
