/* Tracks a button press until it is answered. The answer waits for the same confirmation as an API
 * request (lifecycle/write_confirmation.h), but never longer than BUTTON_ANSWER_MS, even if the
 * disk hangs. It then says what is not confirmed yet. */
#pragma once

#include "global/core/api/webhooks/button_actions.h"

/* This leaves half of Slack's limit of 3 seconds for the network and for a busy node. */
#define BUTTON_ANSWER_MS 1500
#define BUTTON_PRESSES_MAX 256 /* Limit for the presses that are waiting for their answer. */

struct button_presses;
struct slack_socket;

struct press_answer {
    /* An HTTP status. It is 200 or 202 only if the action is stored for all open incidents. */
    int status;
    bool is_applied; /* The press has changed something, and has skipped no open incident. */
    struct str text;
};

/* Describes how to answer a press. */
struct press_origin {
    enum button_service service;
    uint64_t request_id;
    struct str reply_to, message; /* Only `answer` reads these. */
    /* Returns the ID of the request that carries the answer, or 0 if an HTTP response does. */
    uint64_t (*answer)(struct global *g, const struct press_origin *o, const struct press_answer *a,
                       struct out *out);
};

struct button_presses *button_presses_new(void);
void button_presses_free(struct global *g);
struct slack_socket *button_presses_slack_socket(const struct global *g);

/* Applies an authenticated press and answers it. */
void button_press_handle(struct global *g, const struct button_press *p,
                         const struct press_origin *o, struct out *out);
/* Answers a press without applying it. */
void button_press_reject(struct global *g, const struct press_origin *o, enum press_result result,
                         struct str text, struct out *out);
void button_press_count(struct global *g, enum button_service service, enum press_result result);

/* Sends the answers that are due, maintains the connection to Slack, and returns the next wake-up
 * time (mono). Call it after pending_writes_confirm and before bulk_actions_collect. */
int64_t button_presses_answer(struct global *g, struct out *out);
/* Returns false if the result is neither for an answer nor for the connection to Slack. */
bool button_presses_on_delivered(struct global *g, const struct engine_delivery *d,
                                 struct out *out);
void button_presses_metrics(const struct global *g, struct metrics *m);
