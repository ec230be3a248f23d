/* Resolves the targets of escalation steps and responder requests to recipients, using the current
 * configuration and on-call schedules.
 *
 * The module maintains two lists in the incident. A mark records that one target must be paged for
 * one reason, and whether that page was accepted. There is at most one mark per target and reason,
 * and pages.c creates the pages from the marks. The `notified` list records the targets that have
 * been paged in the current lap. */
#pragma once

#include "common/base/json/json.h"
#include "common/base/json/json_arena_tree.h"

/* Appended to a page reason, followed by a number, when a person's notification rules use the same
 * receiver more than once. */
#define REMINDER_SUFFIX ":reminder:"

struct global;
struct global_config;
struct incident;
struct mark;
struct notified;
struct person;
struct position;
struct receiver;
struct team;

/* Removes redundant reminders. If several reminders of one page are due together, for example after
 * a receiver outage or after an acknowledgement has ended, only the last is kept. If a page was
 * permanently rejected, its later reminders are marked as failed too. */
void marks_prune_reminders(const struct global *g, struct incident *i);

/* Returns the receiver of a target, or NULL if it is not in the configuration. A target is either a
 * receiver name or USER/RECEIVER. Unless `ret_person` is NULL, *ret_person is set to the user, or
 * to NULL if the target has no user. */
const struct receiver *target_receiver(const struct global_config *c, struct str target,
                                       const struct person **ret_person);

/* Returns whether pages to the target may have to wait for a digest. */
bool target_gets_digests(const struct global_config *c, struct str target);
/* Returns whether a page of the policy is due, has not been sent, and may be waiting for a digest.
 */
bool marks_may_await_digest(const struct global *g, const struct incident *i);

/* Returns whether this node has claimed the step, but has not tried to send any of its pages. */
bool marks_step_is_untried(const struct incident *i);
/* Returns whether the page is unsent at this node, or may be waiting for another node's digest. */
bool mark_awaits_first_try(const struct global *g, const struct mark *m);
/* A request can come long after its step, whose monotonic age differs between nodes. Its
 * `tried_after_ms` therefore counts from `step_wall_ms`. Returns how much that adds. */
int64_t mark_time_offset_ms(const struct global *g, const struct incident *i, const struct mark *m);
/* Returns how long after the beginning of the step its delay starts. That is when each of its
 * recipients has had a first attempt, but within 65 seconds of `from_ms`. */
int64_t marks_first_try_ms(const struct global *g, const struct incident *i, bool of_assignee,
                           int64_t from_ms);
/* Returns the user of a target, or "" if the target is a shared receiver. */
struct str target_user(const char *text);
/* Returns false if the target is a contact method that its user reserves for high urgency. */
bool target_suits_low_urgency(const struct global_config *c, struct str target);
bool target_is_only_for_low_urgency(const struct global_config *c, struct str target);
/* Returns a user who is now a recipient of a step that was already taken, but has not been paged
 * in this lap. Returns NULL if there is none. */
const struct person *targets_find_successor(const struct global *g, const struct incident *i);

void marks_clear(struct incident *i);
void mark_remove(struct incident *i, size_t n);
/* Removes the pending marks of the policy when an acknowledgement ends, so that the pages that it
 * canceled do not resume. They are not removed earlier, because paging must continue if the
 * acknowledgement cannot be stored. */
void marks_cancel_pending(struct incident *i);
/* Removes the marks of the current step before the next step is taken. The marks of added
 * responders are kept. If the policy continues, the marks for users' pending notification rules are
 * kept too. The same applies to pages that may be waiting for a digest, and to pages that another
 * node or an earlier process left unsent. */
void marks_leave_step(const struct global *g, struct incident *i, bool policy_continues);
/* Returns when the mark's page is due, or 0 if it has no delay. */
int64_t mark_due_mono(const struct global *g, struct mark *m);
/* Returns the mark for this target and reason, or NULL if there is none. */
struct mark *mark_find(struct incident *i, struct str target, struct str reason);
/* Returns the mark for this target and reason, and creates it if necessary. Returns NULL if the
 * list is full. `own` means that this process is responsible for sending the page. */
struct mark *mark_add(struct incident *i, struct str target, const char *reason, bool own);

void notified_clear(struct notified *t);
bool notified_has_user(const struct notified *t, struct str user);
void notified_add(struct notified *t, struct str receiver, bool accepted);
/* Forgets a receiver whose page was canceled, unless it has accepted another page. */
void notified_withdraw(struct notified *t, struct str receiver);
/* Writes the list as the JSON object {"<receiver>": accepted, ...}. notified_read merges such an
 * object into an existing list. */
void notified_write(struct json_writer *w, const char *key, const struct notified *t);
void notified_read(const struct json_view *o, struct notified *t);

/* Returns whether any page of the current lap has reached its recipient. */
bool targets_any_reached(const struct incident *i);
/* Returns whether the policy must restart after a change of owner. It must if the steps taken so
 * far would have paged someone else under the new owner's policy, or if that policy would have no
 * rounds left. Otherwise the new policy continues from the current position. */
bool targets_new_owner_needs_restart(const struct global *g, const struct incident *i);
/* Returns whether the step at `at`, which is about to be claimed, is the first step after a change
 * of owner. */
bool targets_owner_changed(const struct incident *i, const struct position *at);
/* Returns the step at which a new owner's policy starts. Steps whose targets have all been reached
 * already are skipped, except for the last step. */
size_t targets_first_step(const struct global *g, const struct incident *i,
                          const struct team *team);
/* Returns whether any step of the team's policy currently pages this target. */
bool targets_policy_includes(const struct global *g, const struct team *team, struct str target);
/* Returns the first step that pages anyone other than `user`, or 0 if there is no such step. */
size_t targets_first_step_without(const struct global *g, const struct team *team, struct str user);
/* Adds a mark for each of the person's notification rules. */
void targets_bind_person(const struct global *g, struct incident *i, const struct person *p,
                         const char *reason);
/* Adds the marks for the current step. If `owner_changed` is true, this is the first step of a new
 * owner, and targets that have already been reached are not paged again. */
void targets_bind(const struct global *g, struct incident *i, const char *reason,
                  bool owner_changed);
/* Replaces a pending page whose receiver is no longer configured, by adding marks for the step's
 * current targets. Returns false if all of those targets already have a mark. */
bool targets_replace(const struct global *g, struct incident *i, struct str gone,
                     struct str reason);
/* Adds marks to page the targets of the current step again, without their delayed notification
 * rules. The marks use `reason`, or `reason_again` for a target that already has a mark for
 * `reason`. */
void targets_page_again(const struct global *g, struct incident *i, const char *reason,
                        const char *reason_again);
/* Adds the marks for a responder request. `target_kind` is "user", "schedule" (the person on call)
 * or "team" (the targets of its first step). Returns false if there is no one to page. */
bool targets_bind_request(const struct global *g, struct incident *i, const char *target_kind,
                          struct str name, const char *reason, bool own);
/* Returns whether a responder request for `target_kind` and `name` would page this target if it
 * were made now. */
bool targets_request_includes(const struct global *g, const char *target_kind, struct str name,
                              struct str target);
bool targets_exist(const struct global_config *c, const char *target_kind, struct str name);
/* Writes the names of the users and receivers that the step at `at` pages, as a JSON array under
 * `key`. */
void targets_put(struct json_writer *w, const char *key, const struct global *g,
                 const struct incident *i, const struct position *at);

struct planned_pages {
    struct planned_page {
        struct str user, receiver; /* `user` is "" for a shared receiver. */
    } * v;
    size_t n;
};
/* Returns the pages that the step at `at` would send if it were taken now. */
struct planned_pages targets_plan(const struct global *g, const struct incident *i,
                                  const struct position *at, struct arena *a);
/* Returns the first pages that a high-urgency incident of the team would cause now. They come from
 * the first step that has someone to page. */
struct planned_pages targets_plan_first(const struct global *g, const struct team *team,
                                        struct arena *a);
/* Returns the pages that a responder request would send now. */
struct planned_pages targets_plan_request(const struct global *g, const struct incident *i,
                                          const char *target_kind, struct str name,
                                          struct arena *a);
