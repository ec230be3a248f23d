#include "global/core/views/sharing/local_alerts.h"

#include "common/base/hash.h"
#include "common/base/json/json_output.h"
#include "common/base/vec.h"
#include "common/core/page_text/alert_links.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/cluster/sites/stream_site_tables.h"
#include "global/core/config/config.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/silences/silence_teams.h"
#include "global/core/views/sharing/site_union.h"

#define COST_PER_ALERT 5
#define PREFETCH_RECORDS 4
#define INCIDENT_ALERTS_MAX 10000 /* The alerts of an incident whose hosts are looked up. */
#define COMPARISONS_MAX 50000     /* A silence is compared with the alerts in a single step. */

/* ---- hosts ---- */

static const struct str host_labels[] = {STR_INIT("host"), STR_INIT("hostname"),
                                         STR_INIT("instance"), STR_INIT("node")};

static struct str without_port(struct str address)
{
    size_t colon = str_starts(address, STR("[")) ? str_find_char(address, ']') + 1
                                                 : str_find_char(address, ':');
    uint64_t port;

    return str_to_u64(str_sub(address, colon + 1, address.n), &port) ? str_sub(address, 0, colon)
                                                                     : address;
}

/* Returns 0 if the alert lacks the label. In Kubernetes, one instance reports on many pods, so it
 * identifies a host only together with the pod. */
static uint64_t host_key(struct labels l, struct str name)
{
    struct str host = without_port(labels_get(l, name));
    struct str pod = str_eq(name, STR("instance")) ? labels_get(l, STR("pod")) : STR_EMPTY;

    return host.n == 0 ? 0
                       : hash_mix(hash_mix(str_hash(host), str_hash(pod)),
                                  str_hash(labels_get(l, STR("site"))));
}

static void add_key(struct local_walk *w, uint64_t key)
{
    if (key != 0 && id_map_find(&w->hosts, key) == 0)
        id_map_add(&w->hosts, key, 1);
}

void local_walk_init(struct local_walk *w, const struct global *g, const struct overview_query *q)
{
    const struct incident *i = q->hosts_of.n > 0 ? incident_find(g, q->hosts_of) : NULL;
    const struct report *report = i != NULL ? TAILQ_FIRST(&i->reports) : NULL;

    *w = (struct local_walk){0};
    for (size_t n = 0; report != NULL && n < INCIDENT_ALERTS_MAX; n++) {
        for (size_t k = 0; k < ARRAY_SIZE(host_labels); k++)
            add_key(w, host_key(report->s.labels, host_labels[k]));
        add_key(w, str_hash(report_site(report)));
        add_key(w, str_hash(report_reporting_site(report)));
        report = TAILQ_NEXT(report, incident_link);
    }
}

void local_walk_clear(struct local_walk *w)
{
    id_map_clear(&w->hosts);
}

bool local_walk_selects(const struct local_walk *w, const struct overview_query *q,
                        const struct team *team, struct labels l)
{
    bool has_host = q->hosts_of.n == 0;

    for (size_t k = 0; k < ARRAY_SIZE(host_labels) && !has_host; k++)
        has_host = id_map_find(&w->hosts, host_key(l, host_labels[k])) != 0;
    if (q->filter.receiver != NULL && !regex_match(q->filter.receiver, team->name))
        return false;
    while (q->team.n > 0 && team != NULL && !str_eq(team->name, q->team))
        team = team->parent;
    return has_host && team != NULL;
}

/* ---- the overview ---- */

static bool needs_team(const struct overview_query *q)
{
    return q->team.n > 0 || q->filter.receiver != NULL;
}

/* Omitted alerts count only if the few labels that are known of them decide the query. */
static bool decides_omitted(const struct overview_query *q, struct labels known)
{
    VEC_EACH (&q->filter.labels, const struct matcher, m) {
        if (labels_get(known, m->name).n == 0)
            return false;
    }
    return !needs_team(q) && !q->is_completion && q->words_n == 0;
}

static struct str instance_of(const void *record)
{
    return labels_get(((const struct snapshot_record *)record)->labels, STR("instance"));
}

static void count_record(const struct global *g, const struct local_walk *w,
                         const struct overview_query *q, struct overview_tally *t,
                         const struct site_record *at)
{
    const struct global_config *c = node_config(g);
    struct unpacked_record unpacked;
    const struct snapshot_record *r = snapshot_entry_unpack(at->entry, &unpacked);
    struct overview_item item = {.ref = {{r->key, at->stream->number}},
                                 .severity = at->entry->severity,
                                 .starts_wall_ms = r->starts_wall_ms,
                                 .active = r->state == SNAPSHOT_ACTIVE,
                                 .local = true,
                                 .omitted = r->omitted,
                                 .word = instance_of,
                                 .of = r};
    unsigned n = r->omitted > 0 ? r->omitted : 1;

    if ((r->omitted > 0 && !decides_omitted(q, r->labels)) ||
        !api_filter_labels(&q->filter.labels, r->labels) ||
        !overview_finds(q, r->labels, r->text) ||
        !local_walk_selects(w, q, needs_team(q) ? team_owner(c, r->labels) : c->root, r->labels))
        return;
    t->alerts += n;
    t->local += n;
    t->active += item.active ? n : 0;
    if (q->is_completion)
        overview_count_texts(t, q, r->labels);
    else
        overview_count_by(t, q, r->labels, &item);
}

static bool selects_site(const struct global *g, const struct local_walk *w,
                         const struct overview_query *q, const struct site *site)
{
    return site_may_match(g, site, &q->filter.labels) &&
           (q->hosts_of.n == 0 || id_map_find(&w->hosts, str_hash(str_from(site->name))) != 0);
}

bool local_alerts_count(const struct global *g, struct local_walk *w,
                        const struct overview_query *q, struct overview_tally *t, size_t *cost)
{
    const struct api_filter *f = &q->filter;
    const bool states[SNAPSHOT_STATES] = {f->active, f->silenced, f->inhibited, f->muted};
    struct arena *a CLEARED_ARENA = arena_new(0);
    const struct site *site = site_first(g);
    struct site_union u;
    size_t n = 0;

    for (; site != NULL && (n < w->sites_done || !selects_site(g, w, q, site)); n++)
        site = site_next(site);
    if (site == NULL)
        return true;
    w->sites_done = n + 1;
    u = site_union_of(site, a);
    VEC_EACH (&u, const struct site_record, it) {
        const struct snapshot_entry *e = it->entry;

        if (u.v + u.n - it > PREFETCH_RECORDS)
            snapshot_entry_prefetch(it[PREFETCH_RECORDS].entry);
        if ((e->kind == SNAPSHOT_ALERT || e->kind == SNAPSHOT_OMITTED_ALERTS) && states[e->state] &&
            (!q->one || e->key == q->fp))
            count_record(g, w, q, t, it);
    }
    *cost += u.n * (COST_PER_ALERT + q->words_n * OVERVIEW_COST_WORD);
    return site_next(site) == NULL;
}

/* The entry is NULL if it has been removed since it was counted. */
static struct site_record find_record(const struct global *g, struct overview_ref ref)
{
    for (const struct stream *s = stream_first(g); s != NULL; s = stream_next(s)) {
        if (s->number == ref.v[1] && s->snapshot != NULL)
            return (struct site_record){edge_snapshot_find(s->snapshot, ref.v[0]), s};
    }
    return (struct site_record){0};
}

bool local_alert_open_group(const struct global *g, const struct overview_query *q,
                            struct overview_ref ref, struct json_writer *w)
{
    struct site_record at = find_record(g, ref);
    struct unpacked_record unpacked;

    if (at.entry != NULL)
        overview_open_by(w, q, snapshot_entry_unpack(at.entry, &unpacked)->labels);
    return at.entry != NULL;
}

/* The edge decides whether the alert is silenced, because it may lack a global silence. */
static void put_global_silences(struct json_writer *w, const struct global *g,
                                const struct snapshot_record *r)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    const struct silence *const *v;
    size_t n = r->state == SNAPSHOT_SILENCED
                   ? global_silences_match(g, r->labels, ALERT_FROM_EDGE, NULL, a, &v)
                   : 0;

    json_key_array(w, "silenced_by");
    for (size_t i = 0; i < n; i++) {
        if (global_silence_applies_at_edges(g, v[i]))
            overview_add_silence(w, v[i]);
    }
    json_close_array(w);
}

void local_silence_put(struct json_writer *w, const struct stream *of, struct str id)
{
    const struct stream *s;

    TAILQ_FOREACH (s, &of->site->streams, site_link) {
        const struct snapshot_entry *e =
            s->snapshot != NULL && id.n > 0
                ? edge_snapshot_find(s->snapshot, snapshot_silence_key(id))
                : NULL;
        struct unpacked_record unpacked;
        const struct snapshot_record *r;

        if (e == NULL || e->kind != SNAPSHOT_SILENCE)
            continue;
        r = snapshot_entry_unpack(e, &unpacked);
        json_key(w, "local_silence");
        JSON_OBJECT(w, KV("id", r->id), KV("created_by", snapshot_text(r->created_by)),
                    KV("comment", r->text), KV_TIME("ends_at", r->ends_wall_ms),
                    KV("edge_url", edge_web_url(s)));
        return;
    }
}

/* Writes the summary and the links as those of a forwarded alert. An edge's URLs are checked again.
 */
static void put_annotations(struct json_writer *w, const struct stream *s,
                            const struct snapshot_record *r)
{
    const struct snapshot_entry *carrier = r->link_set != 0 && r->links.n == 0
                                               ? edge_snapshot_find_links(s->snapshot, r->link_set)
                                               : NULL;
    struct unpacked_record unpacked;
    const struct labels links =
        carrier != NULL ? snapshot_entry_unpack(carrier, &unpacked)->links : r->links;
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct str source = STR_EMPTY;

    json_key_object(w, "annotations");
    json_put_nonempty(w, "summary", r->text);
    LABELS_EACH (&links, it) {
        if (str_eq(it->name, STR(SNAPSHOT_SOURCE_LINK)))
            source = it->value;
        else if (!str_eq(it->name, STR("summary")))
            json_put_nonempty(w, arena_str(a, it->name).p, alert_link_url(a, it->value));
    }
    json_close_object(w);
    json_put_nonempty(w, "generator_url", alert_link_url(a, source));
}

bool local_alert_write(const struct global *g, struct overview_ref ref, struct json_writer *w)
{
    struct site_record at = find_record(g, ref);
    struct unpacked_record unpacked;
    const struct snapshot_record *r;

    if (at.entry == NULL)
        return false;
    r = snapshot_entry_unpack(at.entry, &unpacked);
    json_open_object(w);
    JSON_PUT(w, KV_HEX("fingerprint", r->key), KV_TIME("starts_at", r->starts_wall_ms),
             KV("team", team_owner(node_config(g), r->labels)->name));
    labels_put_json(w, "labels", r->labels);
    put_annotations(w, at.stream, r);
    put_global_silences(w, g, r);
    local_silence_put(w, at.stream, r->id);
    json_key(w, "local");
    JSON_OBJECT(w, KV("state", snapshot_state_name(r->state)),
                KV("edge_url", edge_web_url(at.stream)));
    json_close_object(w);
    return true;
}

/* ---- silences ---- */

static void match_record(const struct global_config *c, const struct silence *s, const bool *teams,
                         const struct snapshot_entry *e, struct local_matches *m)
{
    struct unpacked_record unpacked;
    struct labels l = snapshot_entry_unpack(e, &unpacked)->labels;

    m->incomplete |= e->kind == SNAPSHOT_OMITTED_ALERTS && snapshot_labels_allowed(&s->sets[0], l);
    if (e->kind != SNAPSHOT_ALERT || !matchers_match(&s->sets[0], l))
        return;
    if (teams[team_owner(c, l)->index])
        m->covered++;
    else
        m->others++;
}

struct local_matches local_alerts_match(const struct global *g, const struct silence *s)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    const bool *teams = silence_teams(node_config(g), s, a);
    struct local_matches m = {0};
    size_t compared = 0;

    for (const struct site *site = site_first(g); site != NULL; site = site_next(site)) {
        struct site_union u;

        if (!site_may_match(g, site, &s->sets[0]))
            continue;
        if (compared >= COMPARISONS_MAX) {
            m.incomplete = true;
            break;
        }
        u = site_union_of(site, a);
        compared += u.n;
        VEC_EACH (&u, const struct site_record, it)
            match_record(node_config(g), s, teams, it->entry, &m);
    }
    return m;
}
