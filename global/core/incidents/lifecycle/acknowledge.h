/* Acknowledges an incident on behalf of a user of this node or of an external service. */
#pragma once

#include "common/base/err.h"
#include "common/base/str.h"
#include "global/core/incidents/lifecycle/write_confirmation.h"
#include "global/core/incidents/paging/answers.h"

struct digest_members;
struct global;
struct incident;
struct out;

/* An ack that was given in an external service, which also determines its ID. */
struct external_ack {
    struct str id, user, comment;
    int64_t at_wall_ms;
    int64_t snooze_ms; /* 0 for a plain ack. */
    /* The ack is reported late, so without a Message fact it covers only the alerts that people
     * have been paged for, not all alerts received so far. */
    bool late;
    struct answer_scope scope;
};

void incident_acknowledge(struct global *g, struct incident *i, struct str user, struct str comment,
                          struct out *out);
void incident_acknowledge_external(struct global *g, struct incident *i,
                                   const struct external_ack *f, struct out *out);

/* Returns whether the message named a firing that no answer covers. The incident shows as
 * acknowledged while such a firing is suppressed or in a gap, but it would page afterward. */
bool answer_covers_more(const struct global *g, const struct incident *i,
                        struct answer_scope scope);
/* Returns whether the user's acknowledgement would stop pages, or renew one from before the
 * incident reopened. */
bool incident_awaits_ack(const struct global *g, const struct incident *i, struct str user);
/* Acknowledges the incidents of a digest that await it, and answers the request with `answer`. */
void digest_acknowledge(struct global *g, const struct digest_members *members, struct str user,
                        struct str comment, uint64_t request_id, acks_answer_fn answer,
                        struct out *out);

/* Acknowledges the firings in the scope. `snooze_ms` is 0 for a plain ack. */
void incident_answer(struct global *g, struct incident *i, struct str user, struct str comment,
                     int64_t snooze_ms, struct answer_scope scope, struct out *out);

struct new_answer {
    const char *id_prefix;
    struct str user, comment;
    int64_t snooze_ms;
    struct answer_scope scope;
};

/* Works like incident_answer. Returns the recorded answer, or NULL if the list has rejected it. */
const struct ack *incident_add_answer(struct global *g, struct incident *i,
                                      const struct new_answer *answer, struct out *out);
