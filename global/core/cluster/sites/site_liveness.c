#include "global/core/cluster/sites/site_liveness.h"

#include "common/base/json/json.h"
#include "global/core/cluster/node/events.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/node/rows.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/cluster/sites/site_liveness_internal.h"
#include "global/core/cluster/sites/stale_reports.h"
#include "global/core/cluster/sites/stream_site_tables.h"
#include "global/core/config/config.h"

/* Interval between updates of a site's row. Its timestamp is only for display, so it may be this
 * old. */
#define SITE_ROW_EVERY_MS MS_PER_H
#define OUTAGE_MS (30 * MS_PER_S) /* Three missed heartbeats count as an outage. */

/* An edge sends a heartbeat at least every 10 seconds. */
#define DISCONNECTED_AFTER_MS (15 * MS_PER_S)
/* A probe ends the edge's long poll, which the edge repeats after a second. The probe is delayed,
 * because a connected edge has usually received the same update and is about to send it. */
#define PROBE_DELAY_MS 500
#define PROBE_TIMEOUT_MS 2500
/* Within this time, a returning edge exchanges its state with a peer, and Prometheus repeats its
 * resolves. */
#define REJOIN_MS (70 * MS_PER_S)

bool stream_connected(const struct stream *s)
{
    return s->contact != CONTACT_LOST;
}

bool stream_is_direct(const struct stream *s)
{
    return stream_connected(s) && !s->is_relayed;
}

bool stream_live(const struct stream *s)
{
    return !s->silent;
}

bool group_silent(const struct stream *of)
{
    const struct stream *s;

    TAILQ_FOREACH (s, &of->site->streams, site_link) {
        if (stream_live(s) && stream_same_group(s, of))
            return false;
    }
    return true;
}

bool stream_is_replaced(const struct stream *of)
{
    const struct stream *s;

    TAILQ_FOREACH (s, &of->site->streams, site_link) {
        if (s->last_heard_mono_ms > of->last_heard_mono_ms && stream_same_edge(s, of))
            return true;
    }
    return false;
}

bool site_lacks_edge(const struct site *site)
{
    const struct stream *s;

    TAILQ_FOREACH (s, &site->streams, site_link) {
        if (!stream_connected(s) && !stream_is_replaced(s))
            return true;
    }
    return false;
}

int64_t silent_after_ms(const struct global *g)
{
    return node_config(g) != NULL && node_config(g)->silent_after_ms > 0
               ? node_config(g)->silent_after_ms
               : SILENT_AFTER_MS;
}

/* The other global nodes need some of silent_after to report whether they are in contact. */
int64_t disconnected_after_ms(const struct global *g)
{
    return min_i64(DISCONNECTED_AFTER_MS, silent_after_ms(g) * 3 / 4);
}

bool site_connected(const struct global *g, const struct site *site)
{
    return site->last_heard_mono_ms >= 0 &&
           node_now(g).mono_ms - site->last_heard_mono_ms < disconnected_after_ms(g);
}

static void site_put(const struct site *site, struct out *out)
{
    struct buf b CLEARED = BUF_EMPTY;
    struct json_writer w = {.out = &b};

    JSON_OBJECT(&w, KV("heard_ms", site->last_heard_wall_ms));
    out_put(out, GLOBAL_ROW_SITE, str_from(site->name), buf_str(&b));
}

static void set_contact(struct global *g, struct stream *s, enum contact_state state,
                        int64_t for_ms)
{
    s->contact = state;
    heap_set(&node_modules(g)->streams->contact, &s->contact_timer, node_now(g).mono_ms + for_ms);
}

void sites_watch(struct global *g, struct stream *s)
{
    heap_set(&node_modules(g)->streams->silence, &s->silence,
             node_now(g).mono_ms + silent_after_ms(g));
    set_contact(g, s, stream_connected(s) ? CONTACT_CONNECTED : CONTACT_LOST,
                stream_connected(s) ? disconnected_after_ms(g) : 0);
}

void stream_probe(struct global *g, struct stream *s)
{
    if (s->contact != CONTACT_CONNECTED || !heap_has(&s->contact_timer))
        return;
    /* The ordinary timeout will decide at least as soon. */
    if (s->contact_timer.at_ms <= node_now(g).mono_ms + PROBE_DELAY_MS + PROBE_TIMEOUT_MS)
        return;
    set_contact(g, s, CONTACT_PROBE_DUE, PROBE_DELAY_MS);
}

void stream_review_by(struct global *g, struct stream *s, int64_t mono_ms)
{
    if (mono_ms < (heap_has(&s->contact_timer) ? s->contact_timer.at_ms : TIME_NEVER))
        heap_set(&node_modules(g)->streams->contact, &s->contact_timer, mono_ms);
}

void sites_watch_all(struct global *g)
{
    for (struct stream *s = stream_first(g); s != NULL; s = stream_next(s)) {
        if (!s->silent)
            sites_watch(g, s);
    }
}

static void site_changed(struct global *g, struct site *site, bool silent, struct out *out)
{
    int64_t ago_ms = silent && site->last_heard_mono_ms >= 0
                         ? node_now(g).mono_ms - site->last_heard_mono_ms
                         : 0;

    site->silent = silent;
    site->since_wall_ms = node_now(g).wall_ms - ago_ms; /* An outage begins at the last contact. */
    if (silent)
        node_modules(g)->streams->silent_sites++;
    else
        node_modules(g)->streams->silent_sites--;
    out_ledger(out, &(struct ledger_row){.verdict = LEDGER_SITE,
                                         .site = str_from(site->name),
                                         .until_mono_ms = ago_ms > 0 ? site->last_heard_mono_ms : 0,
                                         .cause = silent ? STR("silent") : STR("heard")});
    OUT_LOG(out, silent ? LOG_WARN : LOG_INFO, "sites",
            silent ? "site is unreachable" : "site is reachable again", KV("site", site->name));
    if (silent)
        reports_review_site(g, site, out);
    node_events(g)->on_contact_change(g);
}

/* A site sends its backlog within minutes of reconnecting, so the outage is irrelevant once
 * reopen_window has passed. */
int64_t site_backlog_since(const struct global *g, const struct site *site)
{
    bool recently_reconnected =
        site->outage_end_mono_ms > 0 &&
        node_now(g).mono_ms - site->outage_end_mono_ms < node_config(g)->reopen_window_ms;

    /* Another node may relay news of a site that has not reconnected to this node yet. */
    if (site->last_heard_mono_ms < 0)
        return node_context(g)->started_mono_ms - MS_PER_DAY;
    if (node_now(g).mono_ms - site->last_heard_mono_ms >= OUTAGE_MS)
        return site->last_heard_mono_ms;
    return recently_reconnected ? site->outage_start_mono_ms : node_now(g).mono_ms;
}

static void record_contact(struct global *g, struct stream *s, int64_t mono_ms, bool is_relayed,
                           struct out *out)
{
    struct site *site = s->site;
    bool was_silent = s->silent, returns = !stream_connected(s) || s->last_heard_mono_ms < 0;

    if (site->last_heard_mono_ms >= 0 &&
        node_now(g).mono_ms - site->last_heard_mono_ms >= OUTAGE_MS) {
        site->outage_start_mono_ms = site->last_heard_mono_ms;
        site->outage_end_mono_ms = node_now(g).mono_ms;
    } else if (site->last_heard_mono_ms < 0 && site->last_heard_wall_ms != 0) {
        /* This node has restarted, and does not know how long it was down. */
        site->outage_start_mono_ms = node_context(g)->started_mono_ms - MS_PER_DAY;
        site->outage_end_mono_ms = node_now(g).mono_ms;
    }
    s->last_heard_mono_ms = mono_ms;
    site->last_heard_mono_ms = max_i64(site->last_heard_mono_ms, mono_ms);
    heap_set(&node_modules(g)->streams->silence, &s->silence, mono_ms + silent_after_ms(g));
    if (s->is_relayed != is_relayed)
        node_events(g)->on_contact_change(g);
    s->is_relayed = is_relayed;
    if (site->last_heard_wall_ms == 0 ||
        node_now(g).wall_ms - site->last_heard_wall_ms >= SITE_ROW_EVERY_MS ||
        node_now(g).wall_ms < site->last_heard_wall_ms) {
        site->last_heard_wall_ms = node_now(g).wall_ms;
        site_put(site, out);
    }
    if (!stream_connected(s))
        s->returned_wall_ms = node_now(g).wall_ms;
    s->silent = false;
    set_contact(g, s, CONTACT_CONNECTED, mono_ms + disconnected_after_ms(g) - node_now(g).mono_ms);
    node_events(g)->on_site_heard(g, s, out);
    if (was_silent) {
        s->reconnected_mono_ms = node_now(g).mono_ms;
        /* `high` is outdated, because the edge may have written more rows since. */
        s->high_epoch = 0;
        stream_put(s, out);
    }
    if (site->silent)
        site_changed(g, site, false, out);
    reports_on_heard(g, s, was_silent, out);
    if (returns) {
        s->catch_up_until_mono_ms = node_now(g).mono_ms + REJOIN_MS;
        reports_review_stream(g, s, out);
        node_events(g)->on_contact_change(g);
    }
    if (was_silent) /* Run any step that became due during the silence. */
        node_events(g)->on_duty_change(g, site, out);
}

void site_heard(struct global *g, struct stream *s, struct out *out)
{
    s->direct_mono_ms = node_now(g).mono_ms;
    stream_revise(g, s);
    record_contact(g, s, node_now(g).mono_ms, false, out);
}

bool site_heard_by_peer(struct global *g, struct stream *s, int64_t mono_ms, struct out *out)
{
    if (node_now(g).mono_ms - mono_ms >= disconnected_after_ms(g))
        return false;
    record_contact(g, s, mono_ms, true, out);
    return true;
}

static bool site_has_live_stream(const struct site *site)
{
    const struct stream *s;

    TAILQ_FOREACH (s, &site->streams, site_link) {
        if (stream_live(s))
            return true;
    }
    return false;
}

void site_start(struct global *g, struct site *site)
{
    site->was_long_unheard =
        node_now(g).wall_ms - site->last_heard_wall_ms > SITE_ROW_EVERY_MS + silent_after_ms(g);
    site->silent = !site_has_live_stream(site);
    node_modules(g)->streams->silent_sites += site->silent;
    site->since_wall_ms = site->silent ? site->last_heard_wall_ms : node_now(g).wall_ms;
}

void site_retire(struct global *g, struct site *site)
{
    node_modules(g)->streams->silent_sites--;
    site->silent = false;
    node_events(g)->on_contact_change(g);
}

static void on_contact_timer(struct global *g, struct stream *s, struct out *out)
{
    if (s->contact == CONTACT_PROBE_DUE) {
        if (s->poll_request != 0)
            stream_poll_set_due(g, s, node_now(g).mono_ms);
        set_contact(g, s, CONTACT_PROBED, PROBE_TIMEOUT_MS);
        return;
    }
    heap_remove(&node_modules(g)->streams->contact, &s->contact_timer);
    s->contact = CONTACT_LOST;
    reports_review_site(g, s->site, out);
    node_events(g)->on_contact_change(g);
}

void sites_tick(struct global *g, struct out *out)
{
    struct heap *h = &node_modules(g)->streams->silence;
    struct heap_node *n;

    while ((n = heap_first(&node_modules(g)->streams->contact)) != NULL &&
           n->at_ms <= node_now(g).mono_ms)
        on_contact_timer(g, CONTAINER_OF(n, struct stream, contact_timer), out);
    while ((n = heap_first(h)) != NULL && n->at_ms <= node_now(g).mono_ms) {
        struct stream *s = CONTAINER_OF(n, struct stream, silence);

        heap_remove(h, n);
        if (!s->silent) {
            s->silent = true;
            s->silence_order = ++node_modules(g)->streams->silences;
            stream_put(s, out);
        }
        reports_on_silent_stream(g, s, out);
        if (!s->site->silent && !site_has_live_stream(s->site))
            site_changed(g, s->site, true, out);
    }
}
