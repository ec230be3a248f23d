/* Parses the requests in which Slack and Telegram report a button press, and writes the answers. */
#pragma once

#include "common/base/arena.h"

#define SLACK_ENVELOPE_ID_MAX 256

struct chat_press {
    struct str data;    /* The button's data, or "" if the request is not a press of our buttons. */
    struct str user_id; /* The user's ID at the service. */
    struct str reply_to; /* Slack's response URL, or the ID of Telegram's callback query. */
    struct str message, message_ts; /* Only for Slack. The message is JSON. */
};

/* A message on a Socket Mode connection. */
struct slack_message {
    enum { SLACK_OTHER, SLACK_HELLO, SLACK_DISCONNECT, SLACK_INTERACTIVE } type;
    struct str envelope_id; /* If not empty, the message must be acknowledged. */
    struct str reason;      /* For SLACK_DISCONNECT. */
    struct chat_press press;
};

/* These functions return false if the body is malformed. */
MUST_CHECK bool slack_press_parse(struct str body, struct arena *a, struct chat_press *ret);
/* ret->envelope_id is valid even if the rest of the message is malformed. */
MUST_CHECK bool slack_message_parse(struct str body, struct arena *a, struct slack_message *ret);
MUST_CHECK bool telegram_press_parse(struct str body, struct arena *a, struct chat_press *ret);

/* Returns the body for Slack's response URL. If `message` has our buttons, it is updated to show
 * the text in place of the Acknowledge button. Otherwise only the user sees the text. */
struct str slack_answer_body(struct str message, struct str text, struct arena *a);
/* Returns a webhook response that calls answerCallbackQuery. The user must dismiss an alert. */
struct str telegram_answer_body(struct str query_id, struct str text, bool is_alert,
                                struct arena *a);
