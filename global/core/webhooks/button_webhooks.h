/* The endpoints that receive button presses. They need no login. Each authenticates the request,
 * identifies the user and passes the press to button_press.h. */
#pragma once

struct engine_request;
struct global;
struct out;

void ntfy_button_post(struct global *g, const struct engine_request *r, struct out *out);
void slack_button_post(struct global *g, const struct engine_request *r, struct out *out);
void telegram_button_post(struct global *g, const struct engine_request *r, struct out *out);
