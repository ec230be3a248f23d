/* Whom a step names, by the present configuration, and what follows from that: the marks of the
 * step, and who has been notified. */
#pragma once

#include "common/base/json/json.h"
#include "common/base/json/json_view.h"

/* Behind a reason, with a number: by their own rules the person hears of it there once more. */
#define REMINDER ":reminder:"

struct global;
struct global_config;
struct incident;
struct mark;
struct notified;
struct person;
struct position;
struct receiver;
struct team;

/* Of several that are due at the same time, after an ack that has ended or a while without the
 * receiver, the last one will do. None is waited for where the page was refused for good. */
void reminders_thin(const struct global *g, struct incident *i);

/* A target is a receiver's name, or USER/RECEIVER for a person by one of their receivers. NULL: it
 * is not in that configuration any more. *ret_person (may be NULL) is NULL for a receiver. */
const struct receiver *target_receiver(const struct global_config *c, struct str target,
                                       const struct person **ret_person);

void marks_clear(struct incident *i);
void mark_remove(struct incident *i, size_t n);
/* Removes the pages that an acknowledgement has canceled, so that they do not resume when it ends.
 * They are kept until then, because an acknowledgement that cannot be stored never counts. */
void marks_cancel_pending(struct incident *i);
/* Another step is about to be taken: what people are still owed by their own rules stays, and
 * whoever was called besides the steps. The latter alone when the policy does not go on. */
void marks_leave_step(const struct global *g, struct incident *i, bool goes_on);
int64_t mark_due_mono(const struct global *g, struct mark *m);                    /* 0: at once */
struct mark *mark_find(struct incident *i, struct str target, struct str reason); /* NULL */
/* The one that is there, or a new one; own: this process owes it. NULL: no room. */
struct mark *mark_add(struct incident *i, struct str target, const char *reason, bool own);

void notified_clear(struct notified *t);
void notified_add(struct notified *t, struct str receiver, bool accepted);
/* {"<receiver>":accepted}; reading adds to what is there. */
void notified_write(struct json_writer *w, const char *key, const struct notified *t);
void notified_read(const struct json_view *o, struct notified *t);

/* Would the steps taken so far have sent somebody else under the present owner, or leave nothing of
 * its policy? Else that one goes on where the last one was. */
bool targets_owe_new_owner(const struct global *g, const struct incident *i);
/* The step that is about to be claimed at `at` is the first one of an owner that came later. */
bool targets_handed_over(const struct incident *i, const struct position *at);
/* Which step that is: those whose people all know are passed. */
size_t targets_first_step(const struct global *g, const struct incident *i,
                          const struct team *team);
/* Does any step of the team's policy name this receiver? */
bool targets_name(const struct global *g, const struct team *team, struct str target);
/* Returns the first step that pages anyone other than `user`, or 0 if there is no such step. */
size_t targets_first_step_without(const struct global *g, const struct team *team, struct str user);
/* Starts the notification rules of one person. */
void targets_bind_person(const struct global *g, struct incident *i, const struct person *p,
                         const char *reason);
/* The marks of the present step. Handed over, those who have accepted a page before need none. */
void targets_bind(const struct global *g, struct incident *i, const char *reason, bool handed_over);
/* A receiver is owed a page of the present step and no longer there: whoever the step names instead
 * is notified. False: nobody who has not been. */
bool targets_replace(const struct global *g, struct incident *i, struct str gone,
                     struct str reason);
/* Whoever the present step names is owed another page, for this reason or, if they had one for it,
 * the other one. */
void targets_again(const struct global *g, struct incident *i, const char *reason,
                   const char *reason_again);
/* Whom somebody wants to be paged besides the steps: a `user`, whoever a `schedule` has on call, or
 * those whom the first step of a `team` names. False: nobody. reason NULL: it only looks. */
bool targets_call(const struct global *g, struct incident *i, const char *whom, struct str name,
                  const char *reason, bool own);
/* Returns whether the same request, made now, would page this target. */
bool targets_call_names(const struct global *g, const char *whom, struct str name,
                        struct str target);
bool targets_exist(const struct global_config *c, const char *whom, struct str name);
/* The names of those whom the step at `at` pages, as an array under this key. */
void targets_put(struct json_writer *w, const char *key, const struct global *g,
                 const struct incident *i, const struct position *at);
