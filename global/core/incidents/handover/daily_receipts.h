/* Records up to which time the daily notices (daily_notices.h) are done, and which targets got one,
 * or an update, as a text message. The record is a mirror, so it is stored and reaches the other
 * nodes. */
#pragma once

#include "common/base/str.h"

struct global;
struct mirror_kind;
struct out;

struct daily_texts {
    struct daily_text {
        char *target;    /* RECEIVER or USER/RECEIVER. */
        int64_t wall_ms; /* The time of the target's latest notice. */
    } * v;
    size_t n, cap;
};

extern const struct mirror_kind daily_receipts_mirror_kind;

/* Returns the wall time up to which any node has handled the notices, or 0. */
int64_t daily_receipts_done_ms(const struct global *g);
const struct daily_texts *daily_receipts_texts(const struct global *g);

/* Records a text message that is being sent now. Call daily_receipts_publish afterward. */
void daily_receipts_add_text(struct global *g, struct str target);
void daily_receipts_publish(struct global *g, int64_t done_wall_ms, struct out *out);
