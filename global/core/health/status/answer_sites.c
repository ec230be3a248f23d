#include "common/base/vec.h"
#include "common/core/alerts/replica_reports.h"
#include "common/core/model/cert_identity.h"
#include "common/core/monitoring/post_sample.h"
#include "global/core/cluster/sites/clock_skew.h"
#include "global/core/health/status/answer_internal.h"
#include "global/core/health/status/drill_status.h"

/* What one global node has reported about one edge. The strings are NUL-terminated. */
struct sighting {
    struct str site, group, name, holder;
    size_t node; /* An index into answer.reports, or SIZE_MAX for an edge that is only expected. */
    unsigned contact;
    bool duty, built, no_alerts;
    bool rejected; /* The probe is late because that node cannot store the edge's batches. */
    uint64_t monitors;
    int64_t quiet_ms, latency_ms, ahead_ms;
    const struct json_view *probe;
    struct str standby_url;
};

/* An edge group has its own paging duty, so the answer treats it as a site. */
struct group {
    const char *name, *pager;
    struct str holder; /* The paging node according to the edges, or "". */
    size_t edges, down, no_alerts, monitored;
    int64_t latency_ms; /* The slowest probe that reached the paging node, or -1. */
};

struct totals {
    size_t edges, up, groups, with_duty, probed, monitored;
    const char *pager; /* The node that pages for all groups so far, or NULL if there are more. */
    const char *slowest;
    int64_t slowest_ms;
};

static int by_group(const struct sighting *a, const struct sighting *b)
{
    int order = str_cmp(a->site, b->site);

    return order != 0 ? order : str_cmp(a->group, b->group);
}

/* An edge's best sighting comes first. Only the paging node has tried to build the pages. */
static int by_edge(const void *x, const void *y)
{
    const struct sighting *a = x, *b = y;
    int order = by_group(a, b) != 0 ? by_group(a, b) : str_cmp(a->name, b->name);

    if (order != 0)
        return order;
    if (a->contact != b->contact || a->built != b->built)
        return a->contact != b->contact ? (int)b->contact - (int)a->contact : b->built - a->built;
    return (a->quiet_ms > b->quiet_ms) - (a->quiet_ms < b->quiet_ms);
}

static void add_expected(struct answer *t, struct str edge)
{
    struct str site = str_sub(edge, 0, str_find_char(edge, '/'));
    struct str name = str_sub(edge, site.n + 1, edge.n);

    VEC_EACH (&t->edges, const struct sighting, s) {
        if (str_eq(s->site, site) && str_eq(s->name, name))
            return;
    }
    *VEC_PUSH(&t->edges) = (struct sighting){.site = arena_str(t->a, site),
                                             .group = STR(IDENTITY_GROUP_DEFAULT),
                                             .name = arena_str(t->a, name),
                                             .node = SIZE_MAX,
                                             .quiet_ms = TIME_NEVER};
}

void answer_read_edges(struct answer *t, struct str expected)
{
    struct str edge;

    for (size_t i = 0; i < t->reports->n; i++) {
        const struct json_view *list = json_view_find(t->reports->v[i].json, STR("edges"));

        JSON_VIEW_EACH (list, it) {
            struct sighting s = {STR_EMPTY, STR_EMPTY, STR_EMPTY,
                                 STR_EMPTY, i,         .quiet_ms = TIME_NEVER};

            if (JSON_GET(
                    it, NULL, INTO("site", &s.site), INTO("group", &s.group), INTO("name", &s.name),
                    INTO("holder", &s.holder), INTO("contact", &s.contact), INTO("duty", &s.duty),
                    INTO("rejected", &s.rejected), INTO("quiet_ms", &s.quiet_ms),
                    INTO("latency_ms", &s.latency_ms), INTO("ahead_ms", &s.ahead_ms),
                    INTO("standby_url", &s.standby_url), INTO_OBJECT("probe", &s.probe)) == 0 &&
                JSON_GET(s.probe, NULL, INTO("built", &s.built), INTO("no_alerts", &s.no_alerts),
                         INTO("monitors", &s.monitors)) == 0 &&
                s.contact <= EDGE_PROBED)
                *VEC_PUSH(&t->edges) = s;
        }
    }
    while (expected.n > 0 && str_split(&expected, ',', &edge))
        add_expected(t, edge);
    if (t->edges.n > 1)
        qsort(t->edges.v, t->edges.n, sizeof(*t->edges.v), by_edge);
}

static struct str error_of(const struct sighting *s, struct str node)
{
    const struct json_view *error = json_view_find(json_view_find(s->probe, STR("errors")), node);

    return json_view_is(error, JSON_STRING) ? error->text : STR_EMPTY;
}

struct str answer_edges_error(const struct answer *t, struct str node)
{
    struct str error = STR_EMPTY;

    VEC_EACH (&t->edges, const struct sighting, s) {
        if (s->probe != NULL && (error = error_of(s, node)).n == 0)
            break;
    }
    return error;
}

/* ---- edges ---- */

static const char *last_contact(struct answer *t, const struct sighting *s)
{
    if (s->quiet_ms != TIME_NEVER)
        return arena_fmt(t->a, "The last contact was %s ago.", findings_duration(t->a, s->quiet_ms))
            .p;
    return s->node == SIZE_MAX ? "It has never connected."
                               : "It has not connected since the global nodes started.";
}

/* Checks that an edge that is up reaches all nodes that are. */
static void check_links(struct answer *t, const char *name, const struct sighting *s,
                        const struct sighting *end)
{
    for (size_t i = 0; i < t->reports->n; i++) {
        struct str node = t->reports->v[i].name, error = error_of(s, node);
        bool reaches = t->reports->v[i].json == NULL;

        for (const struct sighting *it = s; it < end; it++)
            reaches |= it->node == i && it->contact != EDGE_DOWN;
        if (!reaches)
            findings_add(&t->f, CHECK_EDGES, CHECK_WARNING,
                         "Check the network, and uplink.globals in the edge's federation file.",
                         "Global node %s has no contact with %s.%s%s", node.p, name,
                         error.n > 0 ? " The edge reports: " : "", error.p);
    }
}

/* [s, end) are the sightings of one edge. */
static void check_edge(struct answer *t, const struct sighting *s, const struct sighting *end,
                       const struct group *p)
{
    const char *name = arena_fmt(t->a, "edge %s/%s", s->site.p, s->name.p).p;
    const char *id = name + strlen("edge ");
    uint64_t missing = 0;

    if (s->contact == EDGE_DOWN && p->down < p->edges)
        findings_add(
            &t->f, CHECK_EDGES, CHECK_WARNING,
            arena_fmt(t->a,
                      "Check that tocsin-edge is running, and see its log for connection "
                      "errors. If the edge was removed, run \"tocsinctl sites retire %s\".",
                      id)
                .p,
            "Edge %s is not responding. %s", id, last_contact(t, s));
    else if (s->contact == EDGE_SLOW && !s->rejected)
        findings_add(&t->f, CHECK_PROBE, CHECK_WARNING,
                     "Check the latency of the edge's disk and network.",
                     "Edge %s is connected, but its probe did not arrive within 2s.", id);
    if (s->contact != EDGE_DOWN)
        check_links(t, name, s, end);
    if (JSON_GET(s->probe, NULL, INTO("peers_missing", &missing)) == 0 && missing > p->down)
        findings_add(&t->f, CHECK_EDGES, CHECK_WARNING,
                     "Check that all edges of the site are running, that their cluster port is "
                     "open, and that peers.expected is correct.",
                     "The cluster of %s lacks %lu of the expected edges.", name, missing);
    if (llabs(s->ahead_ms) > EARLY_RESOLVE_MAX_MS)
        findings_add(&t->f, CHECK_CLOCKS,
                     llabs(s->ahead_ms) >= CLOCKS_AGREE_MS ? CHECK_WARNING : CHECK_OK,
                     "Repair the time synchronization on the machine whose clock is wrong.",
                     "The clock of %s is %s %s that of global node %s.", name,
                     findings_duration(t->a, llabs(s->ahead_ms) + MS_PER_S / 2),
                     s->ahead_ms > 0 ? "ahead of" : "behind", t->reports->v[s->node].name.p);
    findings_read(&t->f, s->probe);
    answer_note_paths(t, s->site, s->probe);
    answer_note_severity(t, json_view_text(s->probe, "severity"));
    json_open_object(&t->w);
    JSON_PUT(&t->w, KV("name", s->name), KV("state", s->contact == EDGE_DOWN ? "down" : "up"));
    answer_note_node(t, name, p->name, s->name, s->probe);
    json_close_object(&t->w);
}

/* ---- sites ---- */

static const char *state_of_node(const struct answer *t, struct str node)
{
    for (size_t i = 0; i < t->reports->n; i++) {
        if (str_eq(t->reports->v[i].name, node))
            return t->node_states[i];
    }
    return node.n > 0 ? "unknown" : "down";
}

static void check_paging(struct answer *t, const struct group *p, const struct sighting *first)
{
    if (p->down == p->edges) {
        findings_add(&t->f, CHECK_EDGES, CHECK_CRITICAL,
                     "Check the site's network, and its edges' logs for errors such as an expired "
                     "certificate. If the edges are running, they page on "
                     "standby. If the site was shut down, run \"tocsinctl sites retire\".",
                     "Site %s is unreachable. %s", p->name, last_contact(t, first));
        t->f.counts[CHECK_DUTY][CHECK_UNKNOWN]++;
    } else if (p->pager == NULL && strcmp(state_of_node(t, p->holder), "unknown") == 0) {
        findings_add(&t->f, CHECK_DUTY, CHECK_UNKNOWN, "Check that node with --global.url.",
                     "The paging node of site %s is %s, which has not reported.", p->name,
                     p->holder.p);
    } else if (p->pager == NULL) {
        findings_add(&t->f, CHECK_DUTY, CHECK_CRITICAL,
                     "Wait 40 seconds for a failover or a start to finish. If that does not help, "
                     "see the logs of the site's edges.",
                     "No global node has paging duty for site %s.", p->name);
    } else if (p->latency_ms < 0 && p->down < p->edges) {
        findings_add(&t->f, CHECK_PROBE, CHECK_CRITICAL,
                     "Check the disks and the network of that node and of the site's edges.",
                     "No probe from site %s was completed at its paging node %s.", p->name,
                     p->pager);
    }
    if (p->latency_ms < 0) /* One of the other findings has the cause. */
        t->f.counts[CHECK_PROBE][CHECK_UNKNOWN]++;
}

#define LIST_EVERY_EDGE \
    "List every edge under \"alerting\" in prometheus.yml, without a load balancer in front of " \
    "them."

/* Compares each edge with its neighbor in the list, which is enough to find a difference. */
static bool have_different_posts(const struct sighting *first, const struct sighting *end)
{
    struct post_sample previous = {.n = 0}, sample;

    for (const struct sighting *s = first; s < end; s++) {
        if (!post_sample_read(s->probe, &sample))
            continue;
        if (post_sample_has_missed(&sample, &previous) ||
            post_sample_has_missed(&previous, &sample))
            return true;
        previous = sample;
    }
    return false;
}

/* Finds an edge that has no alerts, although it was running while a peer received one twice, or
 * else edges that each receive only some of the posts. */
static void check_posts(struct answer *t, const struct sighting *first, const struct sighting *end)
{
    int64_t repeated_ms = TIME_NEVER, ms;
    bool has_unused_edge = false;

    for (const struct sighting *s = first; s < end; s++) {
        ms = TIME_NEVER;
        if (JSON_GET(s->probe, NULL, INTO("repeated_ms", &ms)) == 0)
            repeated_ms = min_i64(repeated_ms, ms);
    }
    for (const struct sighting *s = first; s < end; s++) {
        ms = 0;
        if (JSON_GET(s->probe, NULL, INTO("unposted_ms", &ms)) < 0 || ms <= repeated_ms)
            continue;
        has_unused_edge = true;
        findings_add(&t->f, CHECK_SENDERS, CHECK_WARNING, LIST_EVERY_EDGE,
                     "Edge %s/%s receives none of the alerts that Prometheus sends to its "
                     "peers, which can cause late or extra pages.",
                     s->site.p, s->name.p);
    }
    if (!has_unused_edge && have_different_posts(first, end))
        findings_add(&t->f, CHECK_SENDERS, CHECK_WARNING, LIST_EVERY_EDGE,
                     "Some alert updates from Prometheus do not reach every edge of site %s, which "
                     "can cause late or extra pages.",
                     first->site.p);
}

static void write_drill(struct answer *t, const struct sighting *first, const struct sighting *end)
{
    const struct json_view *latest = NULL;

    for (const struct sighting *s = first; s < end; s++) {
        const struct json_view *drill = json_view_find(s->probe, STR("drill"));

        if (drill_status_is_later(drill, latest))
            latest = drill;
    }
    drill_status_copy(latest, &t->w);
}

static void check_group(struct answer *t, const struct sighting *first, const struct sighting *end,
                        struct totals *all)
{
    struct group p = {.name =
                          str_eq_c(first->group, IDENTITY_GROUP_DEFAULT)
                              ? first->site.p
                              : arena_fmt(t->a, "%s (group %s)", first->site.p, first->group.p).p,
                      .holder = STR_EMPTY,
                      .latency_ms = -1};

    for (const struct sighting *s = first; s < end; s++) {
        if (s == first || !str_eq(s->name, s[-1].name)) {
            p.edges++;
            p.down += s->contact == EDGE_DOWN;
            p.no_alerts += s->no_alerts;
            p.monitored += s->monitors > 0;
        }
        p.pager = s->duty ? t->reports->v[s->node].name.p : p.pager;
        p.holder = s->contact != EDGE_DOWN && s->holder.n > 0 ? s->holder : p.holder;
        p.latency_ms = s->built ? max_i64(p.latency_ms, s->latency_ms) : p.latency_ms;
    }
    p.pager = p.down < p.edges ? p.pager : NULL;
    check_paging(t, &p, first);
    check_posts(t, first, end);
    if (p.no_alerts == p.edges)
        findings_add(&t->f, CHECK_SENDERS, CHECK_WARNING,
                     "Add the site's edges to \"alerting\" in prometheus.yml, and add the rule "
                     "Watchdog, which always fires.",
                     "Site %s has never received an alert.", p.name);
    json_open_object(&t->w);
    JSON_PUT(&t->w, KV("site", first->site), KV("group", first->group),
             KV("paging_node", str_from(p.pager)));
    if (p.latency_ms >= 0)
        json_put_i64(&t->w, "probe_ms", p.latency_ms);
    write_drill(t, first, end);
    json_key_array(&t->w, "edges");
    for (const struct sighting *s = first, *next = first; s < end; s = next) {
        while (next < end && str_eq(next->name, s->name))
            next++;
        check_edge(t, s, next, &p);
    }
    json_close_array(&t->w);
    json_close_object(&t->w);

    all->groups++;
    all->monitored += p.monitored > 0;
    all->edges += p.edges;
    all->up += p.edges - p.down;
    if (p.pager != NULL)
        all->pager = all->with_duty++ == 0 || all->pager == p.pager ? p.pager : NULL;
    if (p.latency_ms >= 0 && (all->probed++ == 0 || p.latency_ms > all->slowest_ms)) {
        all->slowest = p.name;
        all->slowest_ms = p.latency_ms;
    }
}

struct site_url {
    struct str url, site;
};

static int by_url(const void *x, const void *y)
{
    const struct site_url *a = x, *b = y;
    int order = str_cmp(a->url, b->url);

    return order != 0 ? order : str_cmp(a->site, b->site);
}

/* Edges that are down are skipped, because they may have moved to another site. */
static void check_shared_urls(struct answer *t)
{
    struct site_url *v = ARENA_ARRAY(t->a, struct site_url, t->edges.n + 1);
    size_t n = 0;

    VEC_EACH (&t->edges, const struct sighting, s) {
        if (s->contact != EDGE_DOWN && s->standby_url.n > 0)
            v[n++] = (struct site_url){s->standby_url, s->site};
    }
    qsort(v, n, sizeof(*v), by_url);
    for (size_t i = 1; i < n; i++) {
        if (str_eq(v[i - 1].url, v[i].url) && !str_eq(v[i - 1].site, v[i].site))
            findings_add(&t->f, CHECK_STANDBY, CHECK_WARNING,
                         "Give each site its own URL, with web_url in the federation file or with "
                         "--web.external-url.",
                         "Sites %s and %s have the same edge URL %s, so the links in standby pages "
                         "can lead to the wrong site.",
                         v[i - 1].site.p, v[i].site.p, v[i].url.p);
    }
}

void answer_check_sites(struct answer *t)
{
    struct totals all = {.edges = 0};

    json_key_array(&t->w, "sites");
    for (size_t i = 0, next = 0; i < t->edges.n; i = next) {
        while (next < t->edges.n && by_group(&t->edges.v[i], &t->edges.v[next]) == 0)
            next++;
        check_group(t, &t->edges.v[i], &t->edges.v[next], &all);
    }
    json_close_array(&t->w);
    check_shared_urls(t);
    if (all.groups == 0) {
        findings_add(&t->f, CHECK_EDGES, CHECK_CRITICAL,
                     "Start the edges, and see their logs for connection errors.",
                     "No edge has connected to the global tier.");
        t->unchecked_name = t->unchecked++ == 0 ? "any edge" : t->unchecked_name;
        t->f.counts[CHECK_DUTY][CHECK_UNKNOWN] = t->f.counts[CHECK_PROBE][CHECK_UNKNOWN] = 1;
    }
    t->summaries[CHECK_EDGES] = arena_fmt(t->a, "%zu of %zu up", all.up, all.edges);
    t->summaries[CHECK_SENDERS] =
        arena_fmt(t->a, "monitored by heartbeats at %zu of %zu sites", all.monitored, all.groups);
    t->summaries[CHECK_DUTY] =
        arena_fmt(t->a, "assigned for %zu of %zu sites%s%s", all.with_duty, all.groups,
                  all.pager != NULL ? ", to " : "", all.pager != NULL ? all.pager : "");
    t->summaries[CHECK_PROBE] = arena_fmt(
        t->a, "completed for %zu of %zu sites%s", all.probed, all.groups,
        all.probed > 0 ? arena_fmt(t->a, ", slowest %s in %ld ms", all.slowest, all.slowest_ms).p
                       : "");
}
