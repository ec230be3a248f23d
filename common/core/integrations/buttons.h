/* Defines the buttons of a page, and the data that a chat service sends back for a press. Global
 * nodes handle the presses (global/core/api/webhooks/button_press.h). */
#pragma once

#include "common/core/integrations/integration.h"

#define BUTTON_DATA_MAX 64 /* Telegram's limit, in bytes. */
#define BUTTONS_SLACK_BLOCK_ID "tocsin"

enum button_action { BUTTON_ACK, BUTTON_SNOOZE, BUTTON_ESCALATE, BUTTON_ACTIONS };

struct button {
    enum button_action action;
    struct str label, data;
};

/* Stores the message's buttons in `ret`, and returns their number. */
size_t buttons_of(const struct integration_call *c, struct button ret[BUTTON_ACTIONS]);
/* Splits a button's data into its action and token. */
MUST_CHECK bool button_data_parse(struct str data, enum button_action *ret, struct str *ret_token);

/* Returns whether the notice is about a single incident and must attract attention. It is then sent
 * as a new message, which later follow-ups can update. */
bool notice_starts_message(const struct notice *n);
/* Returns the handle of the message that this follow-up updates, or "" to send a new message. */
struct str message_to_update(const struct integration_call *c);
