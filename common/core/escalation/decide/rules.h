/* The rules and helpers that the files of `decide` share. */
#pragma once

#include "common/core/escalation/decide/run_state.h"

/* Adds the rule's facts to an empty list. Once they are recorded, the rule no longer returns them.
 */
typedef void fact_rule(const struct decide_input *in, struct new_facts *ret);

/* new_facts.c */
struct arena *new_facts_arena(struct new_facts *l);
struct new_fact *add_fact(struct new_facts *l, enum fact_kind kind);
void add_indexed(struct new_facts *l, enum fact_kind kind, size_t index);
struct page_fact *add_page(struct new_facts *l, struct str target, struct reason reason);
/* Adds the contact's page in the series of notification rules that `reason` belongs to. */
struct page_fact *add_contact(struct new_facts *l, const struct contact *c,
                              const struct reason *reason);
struct page_fact *change_page(struct new_facts *l, enum fact_kind kind,
                              const struct step_page *page);

/* recipients.c */
/* Returns an empty list for the pages of the current urgency. */
struct contacts no_contacts(const struct decide_input *in);
void add_recipients(const struct decide_input *in, struct addressee who, struct contacts *ret);
void add_position(const struct decide_input *in, const struct position *at, struct contacts *ret);
void add_step(const struct decide_input *in, unsigned phase, int step, struct contacts *ret);
/* Adds the first step of the team's policy that has recipients. */
void add_first_paging_step(const struct decide_input *in, struct contacts *ret);
/* Adds the first `steps_n` steps of the phase's policy, or all of them if it has fewer. */
void add_steps(const struct decide_input *in, unsigned phase, int steps_n, struct contacts *ret);
/* Adds the step `at`, and all steps that lead to it. */
void add_steps_up_to(const struct decide_input *in, const struct position *at,
                     struct contacts *ret);
/* Adds all steps of the policies that the run has entered. */
void add_policies(const struct decide_input *in, struct contacts *ret);
bool contacts_have(const struct contacts *l, const char *target);
bool contacts_have_user(const struct contacts *l, struct str user);
bool contact_has_step_page(const struct decide_input *in, const struct contact *c,
                           const struct reason *reason);
/* Returns the position's index in the current policy, which may have fewer steps. */
int step_index(const struct decide_input *in, const struct position *at);
/* Returns the last acknowledger if that is a configured user, and otherwise "". */
struct str last_acker(const struct decide_input *in);
/* M4: returns whether the user is the assignee or a recipient of the first paging step, and is not
 * absent. Only such an acknowledger is paged before the policy. */
bool user_may_go_first(const struct decide_input *in, struct str user);
/* Returns whether the run has paged the user, or has left them out on purpose. */
bool run_knows_user(const struct decide_input *in, struct str user);
/* Returns whether `at` is the first step after the configuration has moved a running escalation. */
bool follows_team_change(const struct incident_facts *f, const struct position *at);
int first_step_of_new_team(const struct decide_input *in);
struct decide_holder holder_of(const struct decide_input *in, const char *skip);

/* outcomes.c */
struct decide_outcome outcome_of(const struct decide_input *in);
/* Works like decide_first_try_ms, but returns at least `from_ms`. */
int64_t first_try_ms(const struct decide_input *in, bool of_assignee, int64_t from_ms);
/* Returns whether an accepted page no longer counts, because the resolved notification has followed
 * it or its recipient has gone off call. */
bool step_page_is_outdated(const struct decide_input *in, const struct step_page *page);

/* answers.c */
fact_rule rule_missed_answer;
fact_rule rule_removed_user;
fact_rule rule_end_outlived_answers;
fact_rule rule_end_expired_answers;

/* requests.c */
fact_rule rule_request_answered;
fact_rule rule_request_cancels;
fact_rule rule_request_pages;
struct decide_request request_of(const struct decide_input *in);
/* Returns the user who has asked for the next run, or "". */
const char *restarting_user(const struct incident_facts *f);

/* escalations.c */
/* Records the users whom an escalation to `at` leaves out. */
void skip_recipients(const struct decide_input *in, const struct position *at,
                     struct new_facts *ret);
/* Returns whether the user has escalated the current run. */
bool has_escalated(const struct incident_facts *f, struct str user);

/* failures.c */
fact_rule rule_reminders;
fact_rule rule_rejected_page;
fact_rule rule_undelivered_page;

/* shifts.c */
fact_rule rule_successors;
fact_rule rule_replaced_recipient;
fact_rule rule_off_call;
fact_rule rule_removed_receiver;

/* pages.c */
fact_rule rule_severity;
fact_rule rule_threshold;
fact_rule rule_unnamed_firings;

/* followups.c */
/* Returns whether the recipient wrongly believes that the incident is resolved. */
bool believes_resolved(const struct decide_input *in, const struct sent_page *p);
/* Returns whether a recipient of the current step believes that the incident is resolved. */
bool step_is_misinformed(const struct decide_input *in);

static inline bool target_is(const struct decide_input *in, const char *target,
                             enum target_trait trait)
{
    return in->lookups->target_is(in->of, target, trait);
}

static inline bool user_is(const struct decide_input *in, struct str user, enum user_trait trait)
{
    return in->lookups->user_is(in->of, user, trait);
}

static inline bool is_answered(const struct decide_input *in)
{
    return answers_stop_run(&in->facts->shared);
}

/* Returns whether the current step is about to be repeated, or its firings have ended. */
static inline bool is_interrupted(const struct decide_input *in)
{
    return in->firings.resumed_ms != 0 || run_has_lost_firings(&in->facts->shared);
}

static inline bool is_due(const struct decide_input *in, const struct step_page *page)
{
    return page->due_mono_ms <= in->now_ms;
}
