#include "edge/core/node/migration.h"

#include "common/base/json/json_fields.h"
#include "edge/core/node/rows.h"

#define ROW_SENDER_CLOCK 23

/* Up to 0.4.0, a resolved update had only the sender's end time. The new member comes first,
 * because the end of the row is sent to the global nodes unchanged. */
static void add_resolve_time(struct row_migration *m, struct row_op *row)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    const struct json_view *o;
    int64_t ends_ms = 0;

    if (json_view_parse_object(row->value, a, &o, NULL) < 0 ||
        !str_eq_c(json_view_text(o, "state"), "resolved") ||
        json_view_find(o, STR("resolved_ms")) != NULL ||
        JSON_GET(o, NULL, INTO("ends_at_ms", &ends_ms)) < 0)
        return;
    row->value =
        arena_fmt(m->arena, "{\"resolved_ms\":%ld," STR_FMT, ends_ms,
                  STR_ARG(str_sub(row->value, str_find_char(row->value, '{') + 1, row->value.n)));
}

/* Up to 0.8.0, these rows recorded that all nodes support a feature. */
static bool is_capability_row(struct str key)
{
    return str_eq_c(key, "may-snooze") || str_eq_c(key, "message-links");
}

void edge_migrate_row(struct row_migration *m, struct row_op *row)
{
    if (row->kind == EDGE_ROW_SPOOL)
        add_resolve_time(m, row);
    row->remove = row->kind == ROW_SENDER_CLOCK ||
                  (row->kind == EDGE_ROW_STANDBY && is_capability_row(row->key));
}
