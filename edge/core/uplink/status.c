/* How the way to the global nodes stands: for alarms, and for people who ask. */
#include "edge/core/uplink/status.h"

#include "edge/core/spool/spool.h"
#include "edge/core/spool/spool_query.h"
#include "edge/core/uplink/paging_duty.h"
#include "edge/core/uplink/uplink_internal.h"

bool uplink_is_heard(const struct uplink *u)
{
    for (size_t i = 0; i < u->nodes_n; i++) {
        if (u->nodes[i]->reachable)
            return true;
    }
    return false;
}

bool uplink_is_known(const struct uplink *u, uint64_t seq)
{
    bool any = false;

    for (size_t i = 0; i < u->nodes_n; i++) {
        const struct uplink_node *n = u->nodes[i];

        any |= n->known;
        if (n->known && (seq <= n->cursor || seq <= n->taken ||
                         (n->window_to != 0 && seq >= n->window_from && seq <= n->window_to)))
            return true;
    }
    /* Before any has answered this process, what it was told by the last one is anybody's guess. */
    return !any && seq <= spool_start_high(u->spool);
}

/* Whoever else has the rows: the node that pages for this site lacks them. Other edges, one of
 * which may grant it, need not have been told of the same alerts. */
static int64_t holder_down_ms(const struct uplink *u)
{
    for (size_t i = 0; i < u->nodes_n; i++) {
        int64_t since_ms = u->nodes[i]->stuck_since_ms;

        if (since_ms != TIME_NEVER && strcmp(u->nodes[i]->name, u->duty.granted) == 0)
            return since_ms + UPLINK_HOLDER_STUCK_MS;
    }
    return TIME_NEVER;
}

/* Nodes that refuse an alert do not have it, whatever their cursors say. */
static int64_t refused_down_ms(const struct uplink *u)
{
    int64_t since_ms = 0;
    size_t others = u->nodes_n;

    for (size_t i = 0; i < u->nodes_n; i++) {
        if (u->nodes[i]->refused_ms == 0)
            continue;
        since_ms = max_i64(since_ms, u->nodes[i]->refused_since_ms);
        others--;
    }
    return since_ms != 0 && others < u->config->uplink.custody ? since_ms + UPLINK_DOWN_MS
                                                               : TIME_NEVER;
}

int64_t uplink_down_ms(const struct uplink *u)
{
    uint64_t cursor = uplink_custody_cursor(u);
    int64_t answered = u->started_ms, holder = min_i64(holder_down_ms(u), refused_down_ms(u));
    struct spool_row row;

    for (size_t i = 0; i < u->nodes_n; i++)
        answered = max_i64(answered, u->nodes[i]->last_answer_ms);
    if (cursor < spool_floor(u->spool)) /* a node that does not know yet where it is */
        cursor = spool_floor(u->spool);
    if (spool_pending(u->spool) == 0 || !spool_next(u->spool, cursor + 1, &row))
        return uplink_is_heard(u) ? holder : min_i64(holder, answered + UPLINK_SILENT_MS);
    /* A row is as old as the oldest that it has replaced, which those nodes may have. */
    row.kept_mono_ms = max_i64(row.kept_mono_ms, u->taken_ms);
    return min_i64(holder, min_i64(row.kept_mono_ms, answered) + UPLINK_DOWN_MS);
}

bool uplink_is_down(const struct uplink *u, struct now now)
{
    return u->started && u->config != NULL && now.mono_ms >= uplink_down_ms(u);
}

struct str uplink_why(const struct uplink *u, struct arena *a)
{
    struct str why = STR_EMPTY;

    for (size_t i = 0; i < u->nodes_n; i++) {
        const struct uplink_node *n = u->nodes[i];

        if (n->why[0] != '\0')
            why = arena_fmt(a, STR_FMT "%s%s: %s", STR_ARG(why), why.n > 0 ? "; " : "", n->name,
                            n->why);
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
                                   .answers = n->reachable && n->why[0] == '\0',
                                   .error = str_from(n->why)};
    }
    ret->uplinks = v;
    ret->uplinks_n = u->nodes_n;
}

bool uplink_spool_full(const struct uplink *u)
{
    return !spool_admits(u->spool, SPOOL_ROW_FULL_BYTES);
}

struct str uplink_holder(const struct uplink *u, struct now now)
{
    return str_from(edge_duty_holder(&u->duty, now.mono_ms));
}
