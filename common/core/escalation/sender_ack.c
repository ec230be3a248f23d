#include "common/core/escalation/sender_ack.h"

#include "common/base/text/time_text.h"

int64_t annotation_wall_ms(struct labels annotations, const char *name)
{
    struct str text = labels_get(annotations, str_from(name));
    int64_t wall_ms;

    return text.n > 0 && time_parse(text, &wall_ms, NULL) == 0 ? max_i64(wall_ms, 0) : 0;
}

int64_t sender_ack_wall_ms(struct labels annotations)
{
    int64_t wall_ms = annotation_wall_ms(annotations, SENDER_ACKED_ANNOTATION);

    return wall_ms > annotation_wall_ms(annotations, SENDER_UNACKED_ANNOTATION) ? wall_ms : 0;
}

struct str sender_ack_id(int64_t wall_ms, struct arena *a)
{
    return arena_fmt(a, SENDER_ACK_PREFIX "%ld", wall_ms);
}
