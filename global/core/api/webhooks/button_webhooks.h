/* The endpoints that receive button presses. They need no login. Each authenticates the request,
 * identifies the user and passes the press to button_press.h. */
#pragma once

#define NTFY_BODY_MAX KIB(1)

struct chat_press;
struct engine_request;
struct global;
struct http_config;
struct out;

void ntfy_button_post(struct global *g, const struct engine_request *r, struct out *out);
void slack_button_post(struct global *g, const struct engine_request *r, struct out *out);
void telegram_button_post(struct global *g, const struct engine_request *r, struct out *out);

/* The following functions require the section buttons.slack. */

/* Handles a press that is known to come from Slack. */
void slack_press_handle(struct global *g, const struct chat_press *in, struct out *out);
/* Returns the settings for requests to Slack, or NULL for the defaults. */
const struct http_config *slack_http_config(const struct global *g);
