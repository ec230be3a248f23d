#include "global/core/cluster/sites/paging_duty_lease.h"

#include "global/core/cluster/node/events.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/site_liveness.h"
#include "global/core/cluster/sites/site_liveness_internal.h"
#include "global/core/cluster/sites/stream_site_tables.h"

bool duty_for_stream(const struct global *g, const struct stream *s)
{
    return !node_context(g)->stopping && s->duty_until_mono_ms > node_now(g).mono_ms;
}

int64_t duty_until(const struct global *g, const struct site *site)
{
    const struct stream *s;
    int64_t until = 0;

    TAILQ_FOREACH (s, &site->streams, site_link) {
        if (duty_for_stream(g, s))
            until = max_i64(until, s->duty_until_mono_ms);
    }
    return until;
}

int64_t duty_until_for_group(const struct global *g, const struct stream *of)
{
    const struct stream *s;
    int64_t until = 0;

    TAILQ_FOREACH (s, &of->site->streams, site_link) {
        if (duty_for_stream(g, s) && stream_same_group(s, of))
            until = max_i64(until, s->duty_until_mono_ms);
    }
    return until;
}

bool duty_allows_send(const struct global *g, const struct stream *of)
{
    const struct stream *s;

    TAILQ_FOREACH (s, &of->site->streams, site_link) {
        if (duty_for_stream(g, s) && s->send_until_mono_ms > node_now(g).mono_ms &&
            stream_same_group(s, of))
            return true;
    }
    return false;
}

bool duty_offers_short_lease(const struct stream *asking)
{
    const struct stream *s;

    TAILQ_FOREACH (s, &asking->site->streams, site_link) {
        if (!s->reported.short_lease && stream_live(s) && stream_same_group(s, asking))
            return false;
    }
    return true;
}

bool duty_is_vacant(const struct global *g, const struct stream *asking)
{
    const struct stream *s;

    TAILQ_FOREACH (s, &asking->site->streams, site_link) {
        bool has_valid_token = s->last_heard_mono_ms >= 0 &&
                               node_now(g).mono_ms - s->last_heard_mono_ms < DUTY_LEASE_MS;

        if (duty_for_stream(g, s) ||
            (s != asking && has_valid_token && strcmp(s->node, asking->node) == 0))
            return false;
    }
    return true;
}

void duty_note_holder(const struct global *g, struct stream *s, struct str holder,
                      struct str granter)
{
    str_copy(s->holder, sizeof(s->holder), holder);
    str_copy(s->granter, sizeof(s->granter), granter);
    s->site->had_holder |= holder.n > 0 && !str_eq_c(holder, node_name(g));
}

bool duty_reported_lately(const struct global *g, const struct stream *s)
{
    return s->holder[0] != '\0' && s->last_heard_mono_ms >= 0 &&
           node_now(g).mono_ms - s->last_heard_mono_ms < DUTY_LEASE_MS;
}

struct str duty_possible_holder(const struct global *g, const struct stream *s)
{
    if (duty_reported_lately(g, s))
        return str_from(s->holder);
    return node_now(g).mono_ms < s->former_until_mono_ms ? str_from(s->former_holder) : STR_EMPTY;
}

struct str duty_holder(const struct global *g, const struct site *site)
{
    const struct stream *s;

    if (duty_until(g, site) > node_now(g).mono_ms)
        return str_from(node_name(g));
    TAILQ_FOREACH (s, &site->streams, site_link) {
        if (duty_reported_lately(g, s) && strcmp(s->holder, node_name(g)) != 0)
            return str_from(s->holder);
    }
    return STR_EMPTY;
}

bool duty_recognized_by_edge(const struct global *g, const struct stream *s)
{
    if (duty_for_stream(g, s))
        return true;
    if (node_context(g)->stopping || strcmp(s->holder, node_name(g)) != 0)
        return false;
    /* The edge names this node as the holder, which counts only after recent direct contact. */
    return s->direct_mono_ms != 0 && node_now(g).mono_ms - s->direct_mono_ms < DUTY_LEASE_MS;
}

bool duty_has_lapsed(const struct global *g, const struct site *site)
{
    const struct stream *s;

    TAILQ_FOREACH (s, &site->streams, site_link) {
        if (!site->duty && duty_recognized_by_edge(g, s))
            return true;
    }
    return false;
}

bool duty_granted_by_other_edge(const struct stream *s)
{
    return s->granter[0] != '\0' && strcmp(s->granter, s->node) != 0;
}

/* Prefers an edge that names itself as the granter over reports from other edges. */
struct str duty_granter(const struct site *site)
{
    struct str reported = STR_EMPTY;
    const struct stream *s;

    TAILQ_FOREACH (s, &site->streams, site_link) {
        if (!stream_live(s) || s->granter[0] == '\0')
            continue;
        if (!duty_granted_by_other_edge(s))
            return str_from(s->granter);
        if (reported.n == 0)
            reported = str_from(s->granter);
    }
    return reported;
}

/* Returns when the named global node last responded to an edge, or -1. Stops searching as soon as
 * it finds a time of `enough_mono_ms` or later. */
static int64_t find_last_heard(const struct global *g, struct str name, int64_t enough_mono_ms)
{
    int64_t heard = -1;

    for (const struct stream *s = stream_first(g); s != NULL && heard < enough_mono_ms;
         s = stream_next(s)) {
        for (size_t i = 0; i < s->peers_n && s->last_heard_mono_ms >= 0; i++) {
            if (str_eq_c(name, s->peers[i].name))
                heard = max_i64(heard, s->peers[i].heard_mono_ms);
        }
    }
    return heard;
}

int64_t peer_heard_mono(const struct global *g, struct str name)
{
    return find_last_heard(g, name, TIME_NEVER);
}

bool peer_heard_lately(const struct global *g, struct str name)
{
    int64_t since_mono_ms = max_i64(node_now(g).mono_ms - PEER_ALIVE_MS, 0);

    return find_last_heard(g, name, since_mono_ms) >= since_mono_ms;
}

/* An edge that does not grant the duty itself only repeats an earlier decision of the granting
 * edge. */
bool duty_is_shared(const struct global *g)
{
    for (const struct stream *s = stream_first(g); s != NULL; s = stream_next(s)) {
        struct str holder = duty_for_stream(g, s) ? STR_EMPTY : duty_possible_holder(g, s);

        if (holder.n == 0)
            continue;
        if (duty_until_for_group(g, s) == 0
                ? s->site->had_holder
                : !str_eq_c(holder, node_name(g)) && !duty_granted_by_other_edge(s))
            return true;
    }
    return false;
}

size_t duty_count(const struct global *g)
{
    size_t n = 0;

    for (const struct stream *s = stream_first(g); s != NULL; s = stream_next(s))
        n += duty_for_stream(g, s);
    return n;
}

/* Notifies the incident code if this node has gained or lost the duty of the stream's edge group.
 * `had_duty` is whether it had that duty before the stream's term changed. */
static void report_duty_change(struct global *g, const struct stream *s, bool had_duty,
                               struct out *out)
{
    struct site *site = s->site;
    bool duty = duty_until_for_group(g, s) > node_now(g).mono_ms, had_site = site->duty;

    site->duty = duty_until(g, site) > node_now(g).mono_ms;
    if (site->duty == had_site && (duty == had_duty || !site->has_groups))
        return;
    if (duty) {
        site->duty_since_mono_ms = node_now(g).mono_ms;
        site->took_over = site->had_holder || site->standby != NULL;
    }
    site->had_holder |= !duty;
    if (site->duty != had_site)
        OUT_LOG(out, LOG_INFO, "duty", duty ? "paging duty acquired" : "paging duty ended",
                KV("site", site->name));
    node_events(g)->on_duty_change(g, site, out);
}

static void record_term(const struct global *g, const struct stream *s, int64_t until,
                        struct out *out)
{
    out_ledger(
        out, &(struct ledger_row){.verdict = LEDGER_DUTY,
                                  .site = str_from(s->site->name),
                                  .stream = str_from(s->uuid),
                                  .node = str_from(node_name(g)),
                                  .cause = s->duty_until_mono_ms == 0 ? STR("yielded") : STR_EMPTY,
                                  .until_mono_ms = until});
}

static bool accept_lease(struct global *g, struct stream *s, struct str boot, int64_t token_mono_ms,
                         int64_t lease_ms, int64_t send_margin_ms, struct out *out)
{
    bool had_duty = duty_until_for_group(g, s) > node_now(g).mono_ms;
    int64_t until;

    if (!str_eq_c(boot, node_context(g)->boot) || token_mono_ms < s->yielded_mono_ms ||
        token_mono_ms > node_now(g).mono_ms || node_context(g)->stopping)
        return false;
    until = token_mono_ms + lease_ms;
    if (until <= node_now(g).mono_ms)
        return false;
    s->send_until_mono_ms = max_i64(s->send_until_mono_ms, until - send_margin_ms);
    if (until <= s->duty_until_mono_ms)
        return true; /* A newer echo has already extended the term. */
    s->duty_until_mono_ms = until;
    heap_set(&node_modules(g)->streams->duty, &s->duty, until);
    record_term(g, s, until, out);
    report_duty_change(g, s, had_duty, out);
    return true;
}

bool duty_grant(struct global *g, struct stream *s, struct str node, struct str boot,
                int64_t token_mono_ms, struct out *out)
{
    return str_eq_c(node, node_name(g)) &&
           accept_lease(g, s, boot, token_mono_ms, DUTY_LEASE_MS, PAGE_TERM_MS, out);
}

bool duty_grant_short(struct global *g, struct stream *s, struct str boot, int64_t token_mono_ms,
                      struct out *out)
{
    return accept_lease(g, s, boot, token_mono_ms, DUTY_SHORT_LEASE_MS, PAGE_SHORT_TERM_MS, out);
}

bool duty_yield(struct global *g, struct stream *s, struct out *out)
{
    const struct stream *other;

    TAILQ_FOREACH (other, &s->site->streams, site_link) {
        if (stream_same_group(other, s) && duty_for_stream(g, other) != (other == s))
            return false;
    }
    s->duty_until_mono_ms = s->send_until_mono_ms = 0;
    s->yielded_mono_ms = node_now(g).mono_ms;
    heap_remove(&node_modules(g)->streams->duty, &s->duty);
    record_term(g, s, node_now(g).mono_ms, out);
    report_duty_change(g, s, true, out);
    return true;
}

void duty_make_permanent(struct global *g, struct stream *s)
{
    s->duty_until_mono_ms = s->send_until_mono_ms = TIME_NEVER;
    heap_remove(&node_modules(g)->streams->duty, &s->duty);
    heap_remove(&node_modules(g)->streams->silence, &s->silence);
    heap_remove(&node_modules(g)->streams->contact, &s->contact_timer);
}

void duty_tick(struct global *g, struct out *out)
{
    struct heap *h = &node_modules(g)->streams->duty;
    struct heap_node *n;

    while ((n = heap_first(h)) != NULL && n->at_ms <= node_now(g).mono_ms) {
        struct stream *s = CONTAINER_OF(n, struct stream, duty);

        heap_remove(h, n);
        s->duty_until_mono_ms = 0;
        report_duty_change(g, s, true, out);
    }
}

void duty_release(struct global *g, struct out *out)
{
    for (struct stream *s = stream_first(g); s != NULL; s = stream_next(s)) {
        bool had_duty = s->duty_until_mono_ms > 0;

        heap_remove(&node_modules(g)->streams->duty, &s->duty);
        s->duty_until_mono_ms = 0;
        report_duty_change(g, s, had_duty, out);
    }
}
