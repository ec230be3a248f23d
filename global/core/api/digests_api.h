/* The endpoints that show and acknowledge the incidents of a digest. */
#pragma once

struct engine_request;
struct global;
struct out;

void digest_show(struct global *g, const struct engine_request *r, struct out *out);
void digest_post_ack(struct global *g, const struct engine_request *r, struct out *out);
