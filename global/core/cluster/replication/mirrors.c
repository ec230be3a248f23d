#include "global/core/cluster/replication/mirrors.h"

#include "common/base/bytes.h"
#include "common/base/json/json_fields.h"
#include "common/core/engine/epoch_step.h"
#include "common/core/metrics/metrics_writer.h"
#include "global/core/cluster/node/events.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/node/rows.h"
#include "global/core/cluster/replication/abridged_mirrors.h"
#include "global/core/cluster/replication/mirror_body.h"
#include "global/core/cluster/replication/mirror_codec.h"
#include "global/core/cluster/replication/mirror_kind.h"
#include "global/core/cluster/sites/paging_duty_lease.h"
#include "global/core/cluster/sites/site_liveness.h"
#include "global/core/cluster/sites/stream_site_tables.h"
#include "global/core/config/config.h"

#include <assert.h>

/* Maximum amount by which a reported epoch may exceed this node's own. A higher epoch normally
 * means that this node has lost its database, but a jump beyond this limit is rejected as
 * invalid. */
#define EPOCH_JUMP_MAX 1000000

struct mirrors {
    struct mirror *by_key;
    struct mirror_group *by_incident;
    struct mirror_list own, others;
    /* This node's mirrors that are sent to every edge, ordered by version. */
    struct mirror_links everywhere;
    size_t n, others_n;
    /* Hash of the key that this node's mirrors are signed with, or 0 before the first check. */
    uint64_t key_hash;
    /* Earliest time for the next eviction attempt, after an attempt that found nothing to evict. */
    int64_t evict_mono_ms;
    uint64_t epoch; /* Epoch of this node's mirrors. Starts at 1. */
    uint64_t ver;   /* The most recently assigned version. */
    /* The highest committed version. Waiting long polls have been woken for it. */
    uint64_t sent_ver;
    bool counters_changed; /* True if `epoch` or `ver` changed in this step and must be stored. */
    size_t step_bytes; /* Bytes of mirror bodies sent in long poll responses during this step. */
    struct {
        uint64_t set, received, duplicate;
        uint64_t dropped; /* Mirrors of other nodes that were evicted to make room. */
        uint64_t bad_bodies;
    } counts;
};

static void mirror_free(struct mirror *m)
{
    mirror_clear_body(m);
    free(m->abridged);
    free(m->pieces);
    free(m->sites);
    free(m->links);
    free(m);
}

struct mirrors *mirrors_new(void)
{
    struct mirrors *t = xcalloc(1, sizeof(*t));

    t->epoch = 1;
    TAILQ_INIT(&t->own);
    TAILQ_INIT(&t->others);
    TAILQ_INIT(&t->everywhere);
    return t;
}

void mirrors_free(struct global *g)
{
    struct mirror_group *group, *next_group;
    struct mirror *m, *next;

    HASH_ITER (hh, node_modules(g)->mirrors->by_key, m, next) {
        HASH_DEL(node_modules(g)->mirrors->by_key, m);
        mirror_free(m);
    }
    HASH_ITER (hh, node_modules(g)->mirrors->by_incident, group, next_group) {
        HASH_DEL(node_modules(g)->mirrors->by_incident, group);
        free(group);
    }
    free(node_modules(g)->mirrors);
}

static struct str make_key(char *b, size_t size, struct str origin, struct str incident)
{
    assert(origin.n + 1 + incident.n < size);
    *bytes_put(b, origin) = '\n';
    (void)bytes_put(b + origin.n + 1, incident);
    return (struct str){.p = b, .n = origin.n + 1 + incident.n};
}

static struct str key_of(const struct mirror *m)
{
    return (struct str){.p = m->origin.p, .n = m->origin.n + 1 + m->incident.n};
}

#define MIRROR_KEY_SIZE (IDENTITY_NAME_MAX + 1 + MIRROR_INCIDENT_MAX + 1)

struct mirror *mirror_find(const struct global *g, struct str origin, struct str incident)
{
    char text[MIRROR_KEY_SIZE];
    struct mirror *m = NULL;
    struct str key;

    if (origin.n > IDENTITY_NAME_MAX || incident.n > MIRROR_INCIDENT_MAX)
        return NULL;
    key = make_key(text, sizeof(text), origin, incident);
    HASH_FIND(hh, node_modules(g)->mirrors->by_key, key.p, key.n, m);
    return m;
}

struct mirror *mirror_first(const struct global *g)
{
    return node_modules(g)->mirrors->by_key;
}

struct mirror *mirror_next(const struct mirror *m)
{
    return m->hh.next;
}

struct mirror *mirror_own_first(const struct global *g)
{
    return TAILQ_FIRST(&node_modules(g)->mirrors->own);
}

struct mirror *mirror_own_last(const struct global *g)
{
    return TAILQ_LAST(&node_modules(g)->mirrors->own, mirror_list);
}

const struct mirror_links *mirrors_for_all_sites(const struct global *g)
{
    return &node_modules(g)->mirrors->everywhere;
}

struct mirror *mirror_other_first(const struct global *g)
{
    return TAILQ_FIRST(&node_modules(g)->mirrors->others);
}

struct mirror *mirror_other_next(const struct mirror *m)
{
    return TAILQ_NEXT(m, link);
}

struct mirror *mirror_other_of(const struct global *g, struct str incident)
{
    struct mirror_group *group;

    HASH_FIND(hh, node_modules(g)->mirrors->by_incident, incident.p, incident.n, group);
    return group != NULL ? TAILQ_FIRST(&group->list) : NULL;
}

struct mirror *mirror_other_of_next(const struct mirror *m)
{
    return TAILQ_NEXT(m, group_link);
}

/* Appends another node's mirror to the `others` list and to the group for its incident. */
static void link_other(struct mirrors *t, struct mirror *m)
{
    struct mirror_group *group;

    TAILQ_INSERT_TAIL(&t->others, m, link);
    HASH_FIND(hh, t->by_incident, m->incident.p, m->incident.n, group);
    if (group == NULL) {
        group = xcalloc(1, sizeof(*group) + m->incident.n);
        memcpy(group->incident, m->incident.p, m->incident.n);
        TAILQ_INIT(&group->list);
        HASH_ADD_KEYPTR(hh, t->by_incident, group->incident, m->incident.n, group);
    }
    TAILQ_INSERT_TAIL(&group->list, m, group_link);
    m->group = group;
}

static void unlink_other(struct mirrors *t, struct mirror *m)
{
    TAILQ_REMOVE(&t->others, m, link);
    TAILQ_REMOVE(&m->group->list, m, group_link);
    if (TAILQ_EMPTY(&m->group->list)) {
        HASH_DEL(t->by_incident, m->group);
        free(m->group);
    }
    m->group = NULL;
}

/* Returns the list that m->links[i] belongs in, or NULL if that site was deleted. */
static struct mirror_links *list_for_link(struct mirrors *t, const struct mirror *m, size_t i)
{
    if (m->all_sites)
        return &t->everywhere;
    return m->sites[i] != NULL ? &m->sites[i]->mirrors : NULL;
}

static size_t links_n(const struct mirror *m)
{
    return m->all_sites ? 1 : m->sites_n;
}

/* Appends one of this node's mirrors to the `own` list and to the list of each site that receives
 * it. */
static void link_own(struct mirrors *t, struct mirror *m)
{
    TAILQ_INSERT_TAIL(&t->own, m, link);
    for (size_t i = 0; i < links_n(m); i++) {
        if (list_for_link(t, m, i) != NULL)
            TAILQ_INSERT_TAIL(list_for_link(t, m, i), &m->links[i], link);
    }
}

static void unlink_own(struct mirrors *t, struct mirror *m)
{
    TAILQ_REMOVE(&t->own, m, link);
    for (size_t i = 0; i < links_n(m); i++) {
        if (list_for_link(t, m, i) != NULL)
            TAILQ_REMOVE(list_for_link(t, m, i), &m->links[i], link);
    }
}

void mirrors_forget_site(struct site *site)
{
    struct mirror_link *l;

    while ((l = TAILQ_FIRST(&site->mirrors)) != NULL) {
        TAILQ_REMOVE(&site->mirrors, l, link);
        l->mirror->sites[l - l->mirror->links] = NULL;
    }
}

static struct mirror *mirror_create(struct global *g, struct str origin, struct str incident)
{
    size_t key_size = origin.n + 1 + incident.n + 1;
    struct mirror *m = xcalloc(1, sizeof(*m) + key_size);
    struct str key = make_key((char *)(m + 1), key_size, origin, incident);

    m->origin = str_sub(key, 0, origin.n);
    m->incident = str_sub(key, origin.n + 1, key.n);
    m->kind = mirror_kind_of(g, incident);
    m->own = str_eq_c(origin, node_name(g));
    if (m->own)
        link_own(node_modules(g)->mirrors, m);
    else
        link_other(node_modules(g)->mirrors, m);
    HASH_ADD_KEYPTR(hh, node_modules(g)->mirrors->by_key, key.p, key.n, m);
    node_modules(g)->mirrors->n++;
    node_modules(g)->mirrors->others_n += !m->own;
    return m;
}

static void set_body(const struct global *g, struct mirror *m, struct str body)
{
    if (!m->own) {
        mirror_set_body(m, body, mirror_find(g, str_from(node_name(g)), m->incident));
        return;
    }
    mirror_set_body(m, body, NULL);
    for (struct mirror *other = mirror_other_of(g, m->incident); other != NULL;
         other = mirror_other_of_next(other))
        mirror_recompress_body(other, m);
}

/* Sets the sites that receive the mirror. If `n` is 0, all sites receive it. */
static void set_sites(struct mirrors *t, struct mirror *m, struct site *const *sites, size_t n)
{
    unlink_own(t, m);
    free(m->sites);
    free(m->links);
    m->sites = NULL;
    m->sites_n = n;
    m->all_sites = n == 0;
    if (n > 0) {
        m->sites = xmalloc(n * sizeof(struct site *));
        memcpy(m->sites, sites, n * sizeof(struct site *));
    }
    m->links = xcalloc(links_n(m), sizeof(*m->links));
    for (size_t i = 0; i < links_n(m); i++)
        m->links[i].mirror = m;
    link_own(t, m);
}

static bool same_sites(const struct mirror *m, struct site *const *sites, size_t n)
{
    return m->sites_n == n && m->all_sites == (n == 0) &&
           (n == 0 || memcmp(m->sites, sites, n * sizeof(struct site *)) == 0);
}

/* ---- database rows ---- */

void mirrors_end_step(struct global *g, struct out *out)
{
    struct buf b CLEARED = BUF_EMPTY;
    struct json_writer w = {.out = &b};
    struct mirrors *t = node_modules(g)->mirrors;

    t->step_bytes = 0;
    if (!t->counters_changed)
        return;
    t->counters_changed = false;
    JSON_OBJECT(&w, KV("epoch", t->epoch), KV("ver", t->ver), KV("told", t->sent_ver));
    out_put(out, GLOBAL_ROW_META, STR("directives"), buf_str(&b));
}

static void mirror_put(const struct mirror *m, struct out *out)
{
    struct buf b CLEARED = BUF_EMPTY;
    struct json_writer w = {.out = &b};

    json_open_object(&w);
    mirror_write(&w, m);
    if (m->own) {
        json_key_array(&w, "sites");
        for (size_t i = 0; i < m->sites_n; i++) {
            if (m->sites[i] != NULL)
                json_add_str(&w, str_from(m->sites[i]->name));
        }
        json_close_array(&w);
    }
    json_close_object(&w);
    out_put(out, GLOBAL_ROW_MIRROR, key_of(m), buf_str(&b));
}

static bool restore_sites(struct global *g, struct mirror *m, const struct json_view *o)
{
    const struct json_view *v = NULL;
    size_t n, known = 0;
    struct site **sites;

    if (JSON_GET(o, NULL, INTO_ARRAY("sites", &v)) < 0 || v == NULL)
        return false;
    n = v->n;
    sites = xcalloc(n + 1, sizeof(struct site *));
    for (size_t i = 0; i < n; i++) {
        const struct json_view *name = &v->v[i];
        struct site *site = json_view_is(name, JSON_STRING) ? site_find(g, name->text) : NULL;

        if (site != NULL)
            sites[known++] = site;
    }
    /* If none of the mirror's sites exists anymore, `known` is 0 and the mirror is sent to every
     * edge, which is the safe default. */
    set_sites(node_modules(g)->mirrors, m, sites, known);
    free((void *)sites);
    return true;
}

static bool restore(struct global *g, const struct json_view *o)
{
    struct mirror_wire w;
    struct mirror *m;

    if (mirror_read(o, &w, NULL) < 0 || mirror_find(g, w.origin, w.incident) != NULL)
        return false;
    m = mirror_create(g, w.origin, w.incident);
    m->epoch = w.epoch;
    m->ver = w.ver;
    set_body(g, m, w.body);
    memcpy(m->mac, w.mac.p, MIRROR_MAC_HEX);
    return !m->own || restore_sites(g, m, o);
}

bool mirror_restore(struct global *g, const struct row_op *row, struct arena *a)
{
    const struct json_view *o = NULL;

    return json_view_parse_object(row->value, a, &o, NULL) == 0 && restore(g, o);
}

bool mirrors_restore_counters(struct global *g, const struct json_view *row)
{
    struct mirrors *t = node_modules(g)->mirrors;

    return JSON_GET(row, NULL, INTO("epoch", &t->epoch), INTO("ver", &t->ver),
                    INTO("told", &t->sent_ver)) == 0;
}

/* ---- this node's mirrors ---- */

/* Assigns the next version to one of this node's mirrors, then signs and stores it. The mirror is
 * not sent until this step's transaction is committed. Otherwise a crash could cause the version
 * number to be reused for different content, which receivers would ignore as a duplicate. */
static void issue_version(struct global *g, struct mirror *m, struct out *out)
{
    struct mirrors *t = node_modules(g)->mirrors;

    m->epoch = t->epoch;
    m->ver = ++t->ver;
    mirror_sign(g, m);
    free(m->abridged);
    free(m->pieces);
    m->abridged = NULL;
    m->pieces = NULL;
    m->full_copies = 0;
    m->pending = true;
    m->txn = out_txn(out);
    unlink_own(t, m);
    link_own(t, m);
    mirror_put(m, out);
}

void mirror_publish_to_sites(struct global *g, struct str incident, struct site *const *sites,
                             size_t sites_n, struct str body, struct out *out)
{
    struct mirror *m = mirror_find(g, str_from(node_name(g)), incident);

    assert(incident.n > 0 && incident.n <= MIRROR_INCIDENT_MAX && body.n <= MIRROR_BODY_MAX);
    if (m != NULL && mirror_body_equals(m, body) && same_sites(m, sites, sites_n))
        return;
    if (m == NULL)
        m = mirror_create(g, str_from(node_name(g)), incident);
    set_body(g, m, body);
    set_sites(node_modules(g)->mirrors, m, sites, sites_n);
    issue_version(g, m, out);
    node_modules(g)->mirrors->counters_changed = true;
    node_modules(g)->mirrors->counts.set++;
}

bool mirror_for_site(const struct mirror *m, const struct site *site)
{
    if (m->all_sites)
        return true;
    for (size_t i = 0; i < m->sites_n; i++) {
        if (m->sites[i] == site)
            return true;
    }
    return false;
}

bool mirror_confirmed(const struct global *g, struct str incident)
{
    const struct mirror *m = mirror_find(g, str_from(node_name(g)), incident);

    if (m == NULL)
        return false;
    for (const struct stream *s = stream_first(g); s != NULL; s = stream_next(s)) {
        if (s->confirmed_ver < m->ver && stream_live(s) && duty_recognized_by_edge(g, s) &&
            mirror_for_site(m, s->site))
            return false;
    }
    return true;
}

bool mirror_confirmed_by_any_edge(const struct global *g, struct str incident)
{
    const struct mirror *m = mirror_find(g, str_from(node_name(g)), incident);

    for (const struct stream *s = stream_first(g); m != NULL && s != NULL; s = stream_next(s)) {
        if (s->confirmed_ver >= m->ver && stream_live(s) && mirror_for_site(m, s->site))
            return true;
    }
    return false;
}

bool mirror_confirmed_by_group(const struct global *g, struct str incident, const struct stream *of)
{
    const struct mirror *m = mirror_find(g, str_from(node_name(g)), incident);
    const struct stream *s;

    TAILQ_FOREACH (s, &of->site->streams, site_link) {
        if (m != NULL && s->confirmed_ver >= m->ver && stream_same_group(s, of))
            return true;
    }
    return false;
}

void mirror_drop(struct global *g, struct mirror *m, struct out *out)
{
    out_delete(out, GLOBAL_ROW_MIRROR, key_of(m));
    if (m->own)
        unlink_own(node_modules(g)->mirrors, m);
    else
        unlink_other(node_modules(g)->mirrors, m);
    HASH_DEL(node_modules(g)->mirrors->by_key, m);
    node_modules(g)->mirrors->n--;
    node_modules(g)->mirrors->others_n -= !m->own;
    mirror_free(m);
}

void mirror_forget(struct global *g, struct str incident, struct out *out)
{
    struct mirror *m = mirror_find(g, str_from(node_name(g)), incident), *next;

    if (m != NULL)
        mirror_drop(g, m, out);
    for (m = mirror_other_of(g, incident); m != NULL; m = next) {
        next = mirror_other_of_next(m);
        mirror_drop(g, m, out);
    }
}

/* Assigns new versions to all of this node's mirrors that are newer than `ver`, so that they are
 * sent again. */
static void reissue_after(struct global *g, uint64_t ver, struct out *out)
{
    struct mirrors *t = node_modules(g)->mirrors;
    struct mirror *last = TAILQ_LAST(&t->own, mirror_list), *m, *next;

    TAILQ_FOREACH_SAFE (m, &t->own, link, next) {
        if (m->ver > ver)
            issue_version(g, m, out);
        /* Stop at the original tail, because reissued mirrors move to the end of the list. */
        if (m == last)
            break;
    }
    t->counters_changed = true;
    /* Store the counters right away, because they may be the only row that records a new epoch. */
    mirrors_end_step(g, out);
}

/* A new epoch is needed when the database has lost versions or the shared key has changed.
 * Receivers compare epochs first, so they accept the republished mirrors even if they have seen
 * higher version numbers. */
void mirrors_new_epoch(struct global *g, uint64_t epoch, struct out *out)
{
    struct mirrors *t = node_modules(g)->mirrors;

    t->epoch = epoch;
    t->sent_ver = 0;
    for (struct stream *s = stream_first(g); s != NULL; s = stream_next(s))
        s->confirmed_ver = 0;
    reissue_after(g, 0, out);
}

const struct mirror *mirror_own_after(const struct global *g, uint64_t since)
{
    const struct mirror *m, *first = NULL;

    TAILQ_FOREACH_REVERSE(m, &node_modules(g)->mirrors->own, mirror_list, link)
    {
        if (m->ver <= since)
            break;
        first = m;
    }
    return first;
}

/* Another node has a later version of this node's mirrors than its database. */
static void overtake_earlier_database(struct global *g, uint64_t epoch, struct out *out)
{
    mirrors_new_epoch(g, epoch + 1, out);
    if (!node_context(g)->regressed)
        node_events(g)->on_earlier_database(g, out);
}

bool mirrors_check_reported_version(struct global *g, uint64_t epoch, uint64_t since,
                                    struct out *out)
{
    const struct mirrors *t = node_modules(g)->mirrors;

    if (epoch > t->epoch && epoch - t->epoch > EPOCH_JUMP_MAX)
        return false;
    if (epoch > t->epoch || (epoch == t->epoch && since > t->ver))
        overtake_earlier_database(g, epoch, out);
    return true;
}

static int compare_versions(const void *a, const void *b)
{
    const struct mirror *x = *(const struct mirror *const *)a;
    const struct mirror *y = *(const struct mirror *const *)b;

    return x->ver < y->ver ? -1 : x->ver > y->ver;
}

/* Sorts this node's mirrors by version, because the database returns them in key order. */
static void sort_own(struct mirrors *t)
{
    struct mirror **v, *m;
    size_t n = 0;

    v = xcalloc(t->n + 1, sizeof(struct mirror *));
    while ((m = TAILQ_FIRST(&t->own)) != NULL) {
        unlink_own(t, m);
        v[n++] = m;
    }
    qsort((void *)v, n, sizeof(struct mirror *), compare_versions);
    for (size_t i = 0; i < n; i++) {
        link_own(t, v[i]);
        if (v[i]->ver > t->ver)
            t->ver = v[i]->ver;
    }
    free((void *)v);
}

static bool has_valid_mac(const struct global *g, const struct mirror *m)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct mirror_wire w = mirror_wire_of(m, a);

    return mirror_authentic(g, &w);
}

/* After a key change, mirrors signed with the old key would be rejected when edges return them, so
 * they must be signed again. */
void mirrors_check_key(struct global *g, struct out *out)
{
    struct str key = node_config(g) != NULL ? node_config(g)->secret : STR_EMPTY;
    uint64_t hash = str_hash(key);
    const struct mirror *m = TAILQ_LAST(&node_modules(g)->mirrors->own, mirror_list);

    if (hash == node_modules(g)->mirrors->key_hash)
        return;
    node_modules(g)->mirrors->key_hash = hash;
    if (key.n > 0 && m != NULL && !has_valid_mac(g, m))
        mirrors_new_epoch(g, node_modules(g)->mirrors->epoch + 1, out);
}

/* Republishes the mirrors that may not have been sent before the restart. If a mirror changes again
 * while its previous version is being committed, only the newer version is sent. If a crash then
 * loses the newer version, the restored one has never been sent. Receivers that have already seen
 * higher versions of other mirrors would never request it. */
void mirrors_start(struct global *g, const struct engine_start *start, struct out *out)
{
    struct mirrors *t = node_modules(g)->mirrors;
    uint64_t sent = t->sent_ver;

    sort_own(t);
    t->sent_ver = t->ver;
    if (start->regressed)
        mirrors_new_epoch(g, t->epoch + epoch_step(start), out);
    else if (start->fresh || sent < t->ver)
        reissue_after(g, sent, out);
    mirrors_check_key(g, out);
}

/* ---- received mirrors ---- */

/* Returns whether another node's mirror may be evicted. Mirrors of resolved incidents and other
 * ended objects always may. Unless `only_ended` is set, so may a mirror for which this node has its
 * own mirror of the same name, because the content has been merged into that one. A node's status
 * mirror is never evicted. */
static bool is_evictable(const struct global *g, const struct mirror *m, bool only_ended)
{
    return m->ended_wall_ms != 0 || (!only_ended && !m->kind->singleton &&
                                     mirror_find(g, str_from(node_name(g)), m->incident) != NULL);
}

/* Evicts mirrors of other nodes, and returns whether it evicted any. It evicts a batch at a time,
 * because each call may have to scan the whole list. */
static bool evict_others(struct global *g, bool only_ended, struct out *out)
{
    size_t limit = node_context(g)->limits.mirrors_max / 16 + 1, n = 0;
    struct mirror *m, *next;

    TAILQ_FOREACH_SAFE (m, &node_modules(g)->mirrors->others, link, next) {
        if (n == limit)
            break;
        if (!is_evictable(g, m, only_ended))
            continue;
        mirror_drop(g, m, out);
        n++;
    }
    node_modules(g)->mirrors->counts.dropped += n;
    return n > 0;
}

static bool make_room(struct global *g, struct out *out)
{
    struct mirrors *t = node_modules(g)->mirrors;

    if (t->others_n < node_context(g)->limits.mirrors_max)
        return true;
    if (node_now(g).mono_ms < t->evict_mono_ms)
        return false;
    if (evict_others(g, true, out) || evict_others(g, false, out))
        return true;
    t->evict_mono_ms = node_now(g).mono_ms + MS_PER_S;
    return false;
}

/* Returns whether `w` is no newer than the stored mirror `m`, which may be NULL.
 *
 * This node's own mirror from an earlier epoch is never considered old, because it may contain
 * state that was lost with the database. An alert or another returned mirror may have caused this
 * node to recreate `m` in the new epoch without that state. */
static bool is_old(const struct mirror *m, const struct mirror_wire *w)
{
    if (m == NULL || w->epoch != m->epoch)
        return m != NULL && w->epoch < m->epoch && !m->own;
    /* The parts for different sites add up. An abridged body is never compressed. */
    if (w->ver == m->ver && mirror_is_partial(m->body))
        return str_eq(m->body, w->body);
    /* The full form of a version replaces its abridged form. */
    if (w->ver == m->ver)
        return !mirror_is_abridged(m->body) || mirror_is_abridged(w->body);
    return w->ver < m->ver;
}

bool mirror_is_old(const struct global *g, const struct mirror_wire *w)
{
    return is_old(mirror_find(g, w->origin, w->incident), w);
}

static enum mirror_receive_result receive(struct global *g, const struct mirror_wire *w,
                                          struct out *out)
{
    struct mirror *m = mirror_find(g, w->origin, w->incident);
    bool own = str_eq_c(w->origin, node_name(g));

    /* Most mirrors are duplicates, because each one arrives over the cluster and from every edge of
     * its sites. */
    if (is_old(m, w))
        return MIRROR_OLD;
    if (!mirror_authentic(g, w))
        return MIRROR_FORGED;
    if (own) {
        /* This node published the mirror earlier and has since lost it from its database. Merge its
         * content and republish it under a new version, because only this node may write the
         * mirror. */
        if (w->epoch > node_modules(g)->mirrors->epoch ||
            (w->epoch == node_modules(g)->mirrors->epoch && w->ver > node_modules(g)->mirrors->ver))
            overtake_earlier_database(g, w->epoch, out);
        mirror_dispatch(g, w->origin, w->incident, w->body, out);
        return MIRROR_NEW;
    }
    if (m == NULL && !make_room(g, out))
        return MIRROR_NO_ROOM;
    if (m == NULL)
        m = mirror_create(g, w->origin, w->incident);
    unlink_other(node_modules(g)->mirrors, m);
    link_other(node_modules(g)->mirrors, m);
    if (mirror_body_size(m) > 0 && w->epoch > m->epoch && m->kind->on_reset != NULL)
        m->kind->on_reset(g, m, w->body, out);
    m->epoch = w->epoch;
    m->ver = w->ver;
    set_body(g, m, w->body);
    memcpy(m->mac, w->mac.p, MIRROR_MAC_HEX);
    mirror_put(m, out);
    mirror_dispatch(g, m->origin, m->incident, w->body, out);
    return MIRROR_NEW;
}

enum mirror_receive_result mirror_receive(struct global *g, const struct mirror_wire *w,
                                          struct out *out)
{
    struct mirrors *t = node_modules(g)->mirrors;
    enum mirror_receive_result verdict = receive(g, w, out);

    t->counts.received += verdict == MIRROR_NEW;
    t->counts.duplicate += verdict == MIRROR_OLD;
    return verdict;
}

/* ---- versions and counters ---- */

size_t mirror_count(const struct global *g)
{
    return node_modules(g)->mirrors->n;
}

uint64_t mirrors_epoch(const struct global *g)
{
    return node_modules(g)->mirrors->epoch;
}

uint64_t mirrors_sent_ver(const struct global *g)
{
    return node_modules(g)->mirrors->sent_ver;
}

void mirror_note_stored(struct global *g, struct mirror *m)
{
    struct mirrors *t = node_modules(g)->mirrors;

    m->pending = false;
    if (m->ver > t->sent_ver)
        t->sent_ver = m->ver;
}

void mirrors_add_step_bytes(struct global *g, size_t bytes)
{
    node_modules(g)->mirrors->step_bytes += bytes;
}

size_t mirrors_step_bytes(const struct global *g)
{
    return node_modules(g)->mirrors->step_bytes;
}

void mirrors_note_bad_body(struct global *g)
{
    node_modules(g)->mirrors->counts.bad_bodies++;
}

uint64_t mirrors_bad_body_count(const struct global *g)
{
    return node_modules(g)->mirrors->counts.bad_bodies;
}

void mirrors_metrics(const struct global *g, struct metrics *m)
{
    const struct mirrors *t = node_modules(g)->mirrors;

    metrics_gauge(m, "tocsin_global_mirrors",
                  "Number of replicated state records stored on this node, including its own.",
                  (int64_t)t->n);
    metrics_counter(m, "tocsin_global_mirrors_dropped_total",
                    "Total number of replicated state records from other nodes that were evicted "
                    "because the limit was reached.",
                    t->counts.dropped);
    metrics_counter(m, "tocsin_global_mirrors_set_total",
                    "Total number of replicated state updates published by this node.",
                    t->counts.set);
    metrics_family(
        m, "tocsin_global_mirrors_received_total", "counter",
        "Total number of replicated state records received from other global nodes, by result.");
    metrics_labeled(m, "tocsin_global_mirrors_received_total", "result", "new", t->counts.received);
    metrics_labeled(m, "tocsin_global_mirrors_received_total", "result", "duplicate",
                    t->counts.duplicate);
}
