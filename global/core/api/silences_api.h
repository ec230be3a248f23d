/* Alertmanager's silences API for global silences. */
#pragma once

#include "common/core/model/labels.h"

struct engine_request;
struct global;
struct out;
struct silence;

/* "silenced_by": who silences an alert of these labels, until when and why. */
void global_silences_view(struct json_writer *w, const struct global *g, struct labels l);

void global_silences_list(struct global *g, const struct engine_request *r, struct out *out);
void global_silences_post(struct global *g, const struct engine_request *r, struct out *out);
void global_silence_show(struct global *g, const struct engine_request *r, struct out *out);
void global_silence_delete(struct global *g, const struct engine_request *r, struct out *out);

/* The silence that the body of a POST describes, by its login, with compiled matchers: to be given
 * to silence_clear. Some alert may be silenced by it. False: answered, and nothing to clear. */
bool global_silence_read(struct global *g, const struct engine_request *r, struct silence *ret,
                         struct out *out);
