/* Records and merges the facts of an incident. These functions change only the facts, and make no
 * paging decision. A bool result is true if the facts have changed. */
#pragma once

#include "common/base/now.h"
#include "common/core/escalation/facts/new_fact.h"

void facts_clear(struct incident_facts *f);
/* Overwrites *ret with a deep copy. */
void facts_copy(struct incident_facts *ret, const struct incident_facts *f);
/* Merges another node's facts, and returns the SHARED_* changes. The order and the repetition of
 * merges have no effect on a decision. */
unsigned facts_merge(struct incident_facts *f, const struct incident_facts *other, struct now now);

bool facts_add(struct incident_facts *f, const struct new_fact *fact, struct now now);

/* ---- holders, requests and steps ---- */

struct owner_change {
    struct str team, user;
    struct str by; /* The node that makes the change, or "" for the first team. */
    unsigned run;  /* As in struct incident_owner. */
};

void facts_set_owner(struct incident_facts *f, struct owner_change change);
/* Gives new facts the holder of another copy. */
void facts_adopt_owner(struct incident_facts *f, const struct incident_facts *other);
/* Adds the action, or merges its flags if it is known. */
bool facts_add_action(struct incident_facts *f, const struct incident_action *d);
/* Records the position before the policy, which the pages of a request use if no step has been
 * taken. */
void facts_begin_before_policy(struct incident_facts *f, int64_t wall_ms, unsigned severity,
                               uint64_t sites);
/* Records that a step or a forced resolve was about these rows. */
void facts_add_known_rows(struct incident_facts *f, const struct stream_cursors *rows);
void facts_raise_rounds(struct incident_facts *f, uint64_t rounds);
/* M2: the spacing starts again if there was no new firing in the hour before this one. */
void facts_note_new_firing(struct incident_facts *f, int64_t wall_ms);

/* ---- answers ---- */

/* Adds a copy of the answer, or extends the answer that has its ID. A full list rejects an answer
 * that is older than all others. */
bool facts_add_answer(struct incident_facts *f, const struct ack *a, struct now now);
/* In these functions, `a` is one of the incident's answers. */
bool facts_extend_answer(struct incident_facts *f, const struct ack *a,
                         const struct firing_set *firings);
bool facts_answer_follows(struct incident_facts *f, const struct ack *a, unsigned gaps);
/* Records that the answers in effect have ended the current run. */
void facts_answers_end_run(struct incident_facts *f);
void facts_age_answer(struct incident_facts *f, const struct ack *a, bool outlived, bool lapsed);
void facts_answer_is_by_user(struct incident_facts *f, const struct ack *a);
void facts_end_answer(struct incident_facts *f, const struct ack *a);
/* Drops the answers that have ended, so that facts_add_answer accepts their IDs again. */
void facts_forget_ended_answers(struct incident_facts *f);
/* Cancels the policy's pending pages when an answer ends, so that they do not resume. They are kept
 * until then, because paging must continue if the answer cannot be stored. */
void facts_cancel_pending_pages(struct incident_facts *f);

/* ---- ends ---- */

struct gap_fact {
    bool is_known; /* This is more information about the last gap. */
    bool notified; /* The resolved notification was due during the gap. */
    int64_t ended_wall_ms;
    struct str stream; /* The episode that ended the gap, or "". */
    struct episode_id episode;
    int64_t starts_wall_ms; /* The start time of that episode on the sender's clock, or 0. */
};

void facts_add_gap(struct incident_facts *f, const struct gap_fact *gap);
/* Record that the current run, or a message and its run, are about the firings after all gaps so
 * far. */
void facts_run_follows_gaps(struct incident_facts *f);
void facts_message_follows_gaps(struct incident_facts *f, const struct message_fact *m);
/* Drops the gaps of an incident that has no other facts, so that a new incident can have its ID. */
void facts_forget_gaps(struct incident_facts *f);
void facts_set_resolved(struct incident_facts *f, bool resolved);
void facts_set_forced(struct incident_facts *f, bool forced);

/* ---- the outcomes of pages ---- */

void facts_page_tried(struct step_page *page, int64_t after_ms);
void facts_page_in_doubt(struct step_page *page);
/* A mail server has accepted the page for only some addresses, so it is pending again. */
void facts_page_deferred(struct step_page *page);
/* The last integration has finished. The page has failed only if no integration has accepted it. */
void facts_page_finished(struct step_page *page, enum page_failure failure);

struct page_outcome {
    struct str key;
    const char *target;
    struct reason reason;
    unsigned integration;
};

enum delivery_report { REPORTED_DELIVERED, REPORTED_UNDELIVERED, REPORTED_BUSY };

void facts_page_accepted(struct incident_facts *f, const struct page_outcome *page,
                         bool expects_report);
void facts_page_reported(struct incident_facts *f, const struct page_outcome *page,
                         enum delivery_report report, struct now now);
/* Records that none of the pages to the target has reached anyone, including those without a
 * delivery record. Returns whether that is new. */
bool facts_target_unreachable(struct incident_facts *f, const struct page_outcome *page,
                              struct now now);

/* ---- what each recipient has received ---- */

/* See struct sent_page for the meaning of each field. */
struct sent_page_fact {
    const char *target, *integration, *key, *by;
    int64_t sent_wall_ms;
    bool self_repeating;
};

/* Records a page that may have arrived. A new record replaces sent_page_to_evict, whose follow-up
 * must have been canceled. */
struct sent_page *facts_page_sent(struct incident_facts *f, const struct sent_page_fact *page);
/* Frees a record that needs no more follow-ups. Its `message` must be NULL. */
void facts_forget_sent_page(struct incident_facts *f, struct sent_page *p);
/* Records that the page is open, and is later than all messages in `other`, which may be `p`. */
void facts_page_follows(struct sent_page *p, const struct sent_page *other);
void facts_followup_sent(struct sent_page *p, enum notice_event event);
void facts_resolved_in_doubt(struct sent_page *p);
/* NOTICE_REOPENED already mentions any acknowledgement, so most recipients need no separate one. A
 * service such as PagerDuty opens a new alert for it, so it still needs NOTICE_ACKNOWLEDGED. */
void facts_reopening_sent(struct sent_page *p, const char *by, bool is_answered, struct now now);
/* Record where a service such as PagerDuty keeps the page, and for how long repeats reuse it. */
void facts_service_address(struct sent_page *p, struct str address);
void facts_service_open(struct sent_page *p, uint64_t until_s, uint64_t level);
/* Records when the service has ended an acknowledgement of the page, by its own clock. */
bool facts_service_triggered(struct sent_page *p, int64_t wall_ms);
