/* Each incident is stored as a GLOBAL_ROW_INCIDENT row with its ID as the key.
 * docs/formats/global-store.md specifies the format. */
#include "global/core/incidents/lifecycle/incident_rows.h"

#include "common/base/json/json_fields.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/node/rows.h"
#include "global/core/incidents/lifecycle/incident_json.h"
#include "global/core/incidents/lifecycle/incident_mirror.h"
#include "global/core/incidents/lifecycle/lifecycle_internal.h"
#include "global/core/incidents/lifecycle/retention.h"
#include "global/core/incidents/record/action_log.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/timeline.h"
#include "global/core/incidents/record/timeline_mirror.h"

/* ---- writing ---- */

static uint64_t row_hash(struct str row)
{
    return xxh64(row.p, row.n, 0) | 1;
}

void incident_put_row(struct incident *i, struct out *out)
{
    struct json_writer w;
    struct buf b CLEARED = BUF_EMPTY;
    uint64_t hash;

    json_begin(&w, &b);
    incident_write_row(&w, i);
    hash = row_hash(json_end(&w));
    /* An alert that joins or is repeated usually leaves the row unchanged. */
    if (hash != i->row_hash)
        out_put(out, GLOBAL_ROW_INCIDENT, incident_id(i), buf_str(&b));
    i->row_hash = hash;
}

void incident_put(struct global *g, struct incident *i, struct out *out)
{
    actions_publish(g, i, out); /* A request comes before the new holder that it explains. */
    /* Another node's claim is already stored in its mirror, which a restart merges again. */
    if (incident_send_mirror(g, i, out) || i->row_hash == 0)
        incident_put_row(i, out);
    timeline_publish(g, i, out);
}

/* ---- reading ---- */

static bool restore_incident(struct global *g, const struct row_op *row, struct arena *a)
{
    const struct json_view *o = NULL;
    struct str key = STR_EMPTY;
    uint64_t generation = 0;
    struct incident *i;

    if (json_view_parse_object(row->value, a, &o, NULL) < 0)
        return false;
    if (JSON_GET(o, NULL, INTO("dedup_key", &key), INTO("generation", &generation)) != 0)
        return false;
    if (key.n != DEDUP_KEY_N || generation == 0 || row->key.n != INCIDENT_ID_N)
        return false;
    if (incident_get(g, row->key) != NULL)
        return false;
    i = incident_new(g, dedup_get(g, key), generation);
    if (!incident_read_row(o, i, node_now(g)) || !str_eq(incident_id(i), row->key)) {
        /* Firing alerts will open a new incident. The generation number stays used. */
        incident_unlink(g, i);
        incident_free(i);
        return false;
    }
    i->row_hash = row_hash(row->value);
    lifecycle_bind(g, i);
    node_modules(g)->lifecycle->open_n += !i->facts.resolved;
    return true;
}

bool incident_restore_row(struct global *g, const struct row_op *row, struct out *out)
{
    struct incident *i;

    if (row->kind == GLOBAL_ROW_INCIDENT)
        return restore_incident(g, row, out_arena(out));
    i = incident_get(g, str_sub(row->key, 0, INCIDENT_ID_N));
    return row->kind == GLOBAL_ROW_TIMELINE && i != NULL &&
           timeline_restore_row(g, i, row, out_arena(out));
}
