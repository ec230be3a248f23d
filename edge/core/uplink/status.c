#include "edge/core/uplink/status.h"

#include "edge/core/spool/spool.h"
#include "edge/core/spool/spool_query.h"
#include "edge/core/uplink/paging_duty_grant.h"
#include "edge/core/uplink/uplink_internal.h"

bool uplink_is_reachable(const struct uplink *u)
{
    for (size_t i = 0; i < u->nodes_n; i++) {
        if (u->nodes[i]->reachable)
            return true;
    }
    return false;
}

uint64_t uplink_holder_cursor(const struct uplink *u)
{
    size_t holder = edge_duty_granted_index(&u->duty);
    const struct uplink_node *n = holder < u->nodes_n ? u->nodes[holder] : NULL;

    if (n == NULL || !n->known)
        return spool_floor(u->spool);
    return n->taken > n->cursor ? n->taken : n->cursor;
}

bool uplink_row_is_delivered(const struct uplink *u, uint64_t seq)
{
    bool any = false;

    for (size_t i = 0; i < u->nodes_n; i++) {
        const struct uplink_node *n = u->nodes[i];

        any |= n->known;
        if (n->known && (seq <= n->cursor || seq <= n->taken ||
                         (n->window_to != 0 && seq >= n->window_from && seq <= n->window_to)))
            return true;
    }
    /* No node has reported its position since startup, so the rows of the previous run may all have
     * been delivered. */
    return !any && seq <= spool_start_high(u->spool);
}

/* Returns when the uplink counts as down because the duty holder accepts no rows, or TIME_NEVER. It
 * does not help that other nodes have the rows, because only the holder pages. The edge that grants
 * the duty may not notice the problem, because it may not have received the same alerts. */
static int64_t holder_down_ms(const struct uplink *u)
{
    for (size_t i = 0; i < u->nodes_n; i++) {
        int64_t since_ms = u->nodes[i]->stuck_since_ms;

        if (since_ms != TIME_NEVER && strcmp(u->nodes[i]->name, u->duty.granted) == 0)
            return since_ms + UPLINK_HOLDER_STUCK_MS;
    }
    return TIME_NEVER;
}

/* Returns when the uplink counts as down because too many nodes reject rows, or TIME_NEVER. Cursors
 * do not show this, because they advance past a rejected row. */
static int64_t rejected_down_ms(const struct uplink *u)
{
    int64_t since_ms = 0;
    size_t others = u->nodes_n;

    for (size_t i = 0; i < u->nodes_n; i++) {
        if (u->nodes[i]->rejected_ms == 0)
            continue;
        since_ms = max_i64(since_ms, u->nodes[i]->rejected_since_ms);
        others--;
    }
    return since_ms != 0 && others < u->config->uplink.custody ? since_ms + UPLINK_DOWN_MS
                                                               : TIME_NEVER;
}

int64_t uplink_down_ms(const struct uplink *u)
{
    uint64_t cursor = uplink_custody_cursor(u);
    int64_t answered = u->started_ms, holder = min_i64(holder_down_ms(u), rejected_down_ms(u));
    struct spool_row row;

    for (size_t i = 0; i < u->nodes_n; i++)
        answered = max_i64(answered, u->nodes[i]->last_answer_ms);
    /* a node whose position is still unknown counts as cursor 0 */
    if (cursor < spool_floor(u->spool))
        cursor = spool_floor(u->spool);
    if (spool_pending(u->spool) == 0 || !spool_next(u->spool, cursor + 1, &row))
        return uplink_is_reachable(u) ? holder : min_i64(holder, answered + UPLINK_SILENT_MS);
    /* A row inherits the age of the rows that it replaced, but those may have been delivered
     * already. Count from the last time at which enough nodes had every row. */
    row.kept_mono_ms = max_i64(row.kept_mono_ms, u->delivered_until_ms);
    return min_i64(holder, min_i64(row.kept_mono_ms, answered) + UPLINK_DOWN_MS);
}

bool uplink_is_down(const struct uplink *u, struct now now)
{
    return u->started && u->config != NULL && now.mono_ms >= uplink_down_ms(u);
}

struct str uplink_errors(const struct uplink *u, struct arena *a)
{
    struct str why = STR_EMPTY;

    for (size_t i = 0; i < u->nodes_n; i++) {
        const struct uplink_node *n = u->nodes[i];

        if (n->last_error[0] != '\0')
            why = arena_fmt(a, STR_FMT "%s%s: %s", STR_ARG(why), why.n > 0 ? "; " : "", n->name,
                            n->last_error);
    }
    return why;
}

void uplink_status(const struct uplink *u, struct arena *a, struct api_status *ret)
{
    struct api_uplink *v = ARENA_ARRAY(a, struct api_uplink, u->nodes_n + 1);

    for (size_t i = 0; i < u->nodes_n; i++) {
        const struct uplink_node *n = u->nodes[i];

        v[i] = (struct api_uplink){.name = str_from(n->name),
                                   .url = n->url,
                                   .reachable = n->reachable && n->last_error[0] == '\0',
                                   .error = str_from(n->last_error)};
    }
    ret->uplinks = v;
    ret->uplinks_n = u->nodes_n;
}

struct str uplink_take_probe_request(struct uplink *u, struct arena *a)
{
    struct str request;

    if (u->probe_request == NULL)
        return STR_EMPTY;
    request = arena_str(a, str_from(u->probe_request));
    free(u->probe_request);
    u->probe_request = NULL;
    return request;
}

void uplink_write_probes(const struct uplink *u, struct json_writer *w)
{
    json_key_object(w, "probes");
    for (size_t i = 0; i < u->nodes_n; i++)
        JSON_PUT(w, KV_HEX(u->nodes[i]->name, u->nodes[i]->probe));
    json_close_object(w);
    json_key_object(w, "errors");
    for (size_t i = 0; i < u->nodes_n; i++)
        json_put_str(w, u->nodes[i]->name, str_from(u->nodes[i]->last_error));
    json_close_object(w);
}

static bool has_backlog(const struct uplink *u, const struct uplink_node *n)
{
    return n->boundary > n->cursor || spool_high(u->spool) > n->cursor + UPLINK_BATCH_ROWS;
}

bool uplink_accepts_snapshots(const struct uplink *u, size_t node, struct now now)
{
    const struct uplink_node *n = u->nodes[node];

    /* All nodes share the site's link, but a node that accepts no rows does not occupy it. */
    for (size_t i = 0; i < u->nodes_n; i++) {
        const struct channel *c = &u->nodes[i]->channels[CHANNEL_BACKLOG];

        if (u->nodes[i]->channels[CHANNEL_RENEWAL].send_id != 0)
            return false;
        if (c->send_id != 0 && c->fails == 0 && has_backlog(u, u->nodes[i]))
            return false;
    }
    return n->accepts_snapshots && n->reachable && !has_backlog(u, n) &&
           now.mono_ms >= n->overloaded_until_ms;
}

bool uplink_spool_full(const struct uplink *u)
{
    return !spool_admits(u->spool, SPOOL_ROW_FULL_BYTES);
}

struct str uplink_holder(const struct uplink *u, struct now now)
{
    return str_from(edge_duty_holder(&u->duty, now.mono_ms));
}
