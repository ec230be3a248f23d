#include "edge/core/alerts/offline_alert_reader.h"

#include "common/base/vec.h"
#include "edge/core/node/rows.h"

#include <errno.h>

struct own_state {
    int64_t starts_wall_ms;
    bool firing;
};

static int read_own(struct stored_alerts *s, struct str key, struct str value, struct err *err)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    struct alert_row row;
    uint64_t fp = 0;
    int r = alert_row_read(value, scratch, &row, err);

    if (r == 0 && !str_to_hex_u64(key, &fp))
        r = err_set(err, -EINVAL, "the record key is not a valid alert fingerprint");
    if (r == 0) {
        *VEC_PUSH(&s->states) = (struct own_state){row.in.starts_wall_ms, row.firing};
        id_map_add(&s->own, fp, s->states.n);
        s->on_alert(fp, &row, false, s->arg);
    }
    return r;
}

static void on_logged(uint64_t fp, struct alert_row *row, void *arg)
{
    struct stored_alerts *s = arg;
    const struct id_slot *found = id_map_next(&s->own, fp, NULL);
    const struct own_state *own = found != NULL ? &s->states.v[found->value - 1] : NULL;

    if (own == NULL || alert_log_is_newer(row, own->firing, own->starts_wall_ms))
        s->on_alert(fp, row, true, s->arg);
}

int stored_alerts_read(struct stored_alerts *s, uint32_t kind, struct str key, struct str value,
                       struct err *err)
{
    if (kind == EDGE_ROW_ALERT)
        return read_own(s, key, value, err);
    return kind == EDGE_ROW_ALERT_LOG ? alert_log_read(&s->reader, value, on_logged, s, err) : 0;
}

void stored_alerts_clear(struct stored_alerts *s)
{
    alert_log_reader_clear(&s->reader);
    id_map_clear(&s->own);
    VEC_CLEAR(&s->states);
}
