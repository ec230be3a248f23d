#include "global/core/api/federation/mirror_exchange.h"

#include "common/base/vec.h"
#include "common/core/api/response.h"
#include "common/core/engine/deferred_replies.h"
#include "global/core/api/federation/federation_internal.h"
#include "global/core/api/federation/partial_mirrors.h"
#include "global/core/api/federation/probe_teams.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/node/pending_writes.h"
#include "global/core/cluster/node/rejected_requests.h"
#include "global/core/cluster/replication/abridged_mirrors.h"
#include "global/core/cluster/replication/cluster.h"
#include "global/core/cluster/replication/cluster_mirrors.h"
#include "global/core/cluster/replication/mirror_body.h"
#include "global/core/cluster/replication/mirror_codec.h"
#include "global/core/cluster/replication/mirrors.h"
#include "global/core/cluster/replication/node_status.h"
#include "global/core/cluster/sites/federation_codec.h"
#include "global/core/cluster/sites/stream_site_tables.h"
#include "global/core/incidents/record/timeline_mirror.h"
#include "global/core/incidents/standby/journal.h"
#include "global/core/incidents/standby/resume_after_standby.h"
#include "global/core/oncall/rosters/rosters.h"

#include <errno.h>

#define JOURNAL_BYTES_MAX MIB(4)
#define JOURNAL_MIRRORS_MAX 2000

/* ---- long polls ---- */

static bool has_committed_after(const struct mirror_links *v, uint64_t since)
{
    const struct mirror_link *l;

    TAILQ_FOREACH_REVERSE(l, v, mirror_links, link)
    {
        if (l->mirror->ver <= since)
            break;
        if (!l->mirror->pending)
            return true;
    }
    return false;
}

static bool has_new_mirrors(const struct global *g, const struct stream *s)
{
    return has_committed_after(&s->site->mirrors, s->poll_since) ||
           has_committed_after(mirrors_for_all_sites(g), s->poll_since);
}

static bool has_directives(const struct global *g, const struct stream *s)
{
    return s->probe_request != 0 || s->roster.is_due || has_new_mirrors(g, s);
}

static const struct mirror_link *first_after(const struct mirror_links *v, uint64_t since)
{
    const struct mirror_link *l, *first = NULL;

    TAILQ_FOREACH_REVERSE(l, v, mirror_links, link)
    {
        if (l->mirror->ver <= since)
            break;
        first = l;
    }
    return first;
}

/* An iterator over the mirrors for one edge, in version order. It merges the list for the edge's
 * site with the list for all sites. */
struct mirror_iter {
    const struct mirror_link *site, *everywhere;
};

static struct mirror *next_mirror(struct mirror_iter *n)
{
    const struct mirror_link **from = &n->site, *l;

    if (n->site == NULL ||
        (n->everywhere != NULL && n->everywhere->mirror->ver < n->site->mirror->ver))
        from = &n->everywhere;
    l = *from;
    if (l == NULL)
        return NULL;
    *from = TAILQ_NEXT(l, link);
    return l->mirror;
}

/* Responds to the stream's long poll with the committed mirrors that its edge does not have yet, as
 * many as fit in one response. */
static void answer_poll(struct global *g, struct stream *s, struct out *out)
{
    bool may_abridge = mirrors_may_be_abridged(g);
    struct mirror_iter iter = {first_after(&s->site->mirrors, s->poll_since),
                               first_after(mirrors_for_all_sites(g), s->poll_since)};
    struct mirror *m;
    uint64_t upto = mirrors_sent_ver(g);
    struct json_writer *w = response_begin(out);
    size_t bytes = 0, roster_bytes = rosters_write(g, s, w);

    standby_write_key(g, s->site, w);
    json_put_u64(w, "epoch", mirrors_epoch(g));
    json_key_array(w, "mirrors");
    while ((m = next_mirror(&iter)) != NULL && !m->pending) {
        struct arena *a CLEARED_ARENA = arena_new(0);
        struct mirror_wire sent;

        if (bytes > 0 && bytes + mirror_body_size(m) > POLL_ANSWER_MAX) {
            upto = TAILQ_PREV(m, mirror_list, link)->ver;
            break;
        }
        sent = mirror_for_next_edge(g, m, may_abridge, a);
        if (timeline_mirror_is_empty(m, sent.body))
            continue;
        if (mirror_is_abridged(sent.body))
            sent = mirror_part_for_site(g, m, sent, s->site, out_arena(out));
        bytes += sent.body.n;
        json_open_object(w);
        mirror_write_wire(w, sent);
        incident_write_hint(g, s, m->incident, w);
        json_close_object(w);
    }
    json_close_array(w);
    json_put_flag(w, "released", node_context(g)->handed_over);
    if (s->probe_request != 0) {
        JSON_PUT(w, KV_HEX("probe", s->probe_request));
        probe_teams_write(g, s, w, out_arena(out));
        s->probe_request = 0;
        s->probe_asked_mono_ms = node_now(g).mono_ms;
    }
    json_put_u64(w, "upto", upto > s->poll_since ? upto : s->poll_since);
    out_reply_json(out, s->poll_request, 200, json_finish(w));
    stream_poll_end(g, s);

    mirrors_add_step_bytes(g, bytes + roster_bytes);
}

/* The streams whose long polls may be waiting for the mirrors that were just committed. */
struct woken {
    struct stream **v;
    size_t n, cap;
};

static void wake_site(const struct global *g, struct site *site, struct woken *w)
{
    struct stream *s;

    if (site->woken_ver == mirrors_sent_ver(g))
        return;
    site->woken_ver = mirrors_sent_ver(g);
    TAILQ_FOREACH (s, &site->streams, site_link) {
        if (s->poll_request != 0)
            *VEC_PUSH(w) = s;
    }
}

static int compare_stream_numbers(const void *a, const void *b)
{
    const struct stream *x = *(const struct stream *const *)a;
    const struct stream *y = *(const struct stream *const *)b;

    return x->number < y->number ? -1 : x->number > y->number;
}

static void answer_if_new(struct global *g, struct stream *s, struct out *out)
{
    if (s->poll_request == 0 || !has_new_mirrors(g, s))
        return;
    if (mirrors_step_bytes(g) < POLL_STEP_BYTES)
        answer_poll(g, s, out);
    else if (s->poll.at_ms > node_now(g).mono_ms)
        stream_poll_set_due(g, s, node_now(g).mono_ms);
}

/* Responds to the long polls of the streams in `w` that have new mirrors. If `all` is set, a mirror
 * for all sites has changed, so every stream is checked instead. */
static void answer_woken(struct global *g, struct woken *w, bool all, struct out *out)
{
    if (all) {
        for (struct stream *s = stream_first(g); s != NULL; s = stream_next(s))
            answer_if_new(g, s, out);
        return;
    }
    if (w->n > 1)
        qsort((void *)w->v, w->n, sizeof(struct stream *), compare_stream_numbers);
    for (size_t i = 0; i < w->n; i++)
        answer_if_new(g, w->v[i], out);
}

void mirrors_on_stored(struct global *g, struct out *out)
{
    uint64_t stored = deferred_stored_txn(node_context(g)->deferred), sent = mirrors_sent_ver(g);
    struct woken woken = {.v = NULL};
    bool all = false;

    for (struct mirror *m = mirror_own_last(g); m != NULL && m->pending;
         m = TAILQ_PREV(m, mirror_list, link)) {
        if (m->txn > stored)
            continue;
        mirror_note_stored(g, m);
        all |= m->all_sites;
        for (size_t i = 0; i < m->sites_n; i++) {
            if (m->sites[i] != NULL)
                wake_site(g, m->sites[i], &woken);
        }
    }
    if (mirrors_sent_ver(g) != sent)
        answer_woken(g, &woken, all, out);
    VEC_CLEAR(&woken);
}

void mirrors_tick(struct global *g, struct out *out)
{
    struct stream *s;

    mirrors_check_key(g, out);
    while ((s = stream_poll_first_due(g)) != NULL && mirrors_step_bytes(g) < POLL_STEP_BYTES)
        answer_poll(g, s, out);
}

void mirrors_on_client_gone(struct global *g, uint64_t request_id)
{
    for (struct stream *s = stream_first(g); s != NULL; s = stream_next(s)) {
        if (s->poll_request != request_id)
            continue;
        stream_poll_end(g, s);
        return;
    }
}

void mirrors_stop(struct global *g, struct out *out)
{
    for (struct stream *s = stream_first(g); s != NULL; s = stream_next(s)) {
        if (s->poll_request != 0)
            answer_poll(g, s, out);
    }
}

/* Records that the edge has stored all of this node's mirrors up to version `since`. */
static void record_confirmation(struct global *g, struct stream *s, uint64_t since, struct out *out)
{
    uint64_t confirmed = since < mirrors_sent_ver(g) ? since : mirrors_sent_ver(g);

    if (confirmed <= s->confirmed_ver)
        return;
    s->confirmed_ver = confirmed;
    (void)pending_writes_confirm(g, out);
}

static bool read_poll(struct str query, struct str *ret_stream, uint64_t *ret_epoch,
                      uint64_t *ret_since)
{
    struct str epoch = STR("0"), since = STR("0");

    *ret_stream = STR_EMPTY;
    (void)wire_query(query, "stream", ret_stream);
    (void)wire_query(query, "epoch", &epoch);
    (void)wire_query(query, "since", &since);
    return str_to_u64(epoch, ret_epoch) && str_to_u64(since, ret_since);
}

void directives_request(struct global *g, const struct engine_request *r, struct out *out)
{
    uint64_t epoch, since;
    struct str uuid;
    struct stream *s;
    bool same_epoch;

    if (!read_poll(r->query, &uuid, &epoch, &since)) {
        global_reject(g, out, r, REJECTED_BAD_REQUEST, 400,
                      "the \"epoch\" and \"since\" parameters must be numbers");
        return;
    }
    s = stream_open(g, r, uuid, out);
    if (s == NULL)
        return;
    if (!mirrors_check_reported_version(g, epoch, since, out)) {
        global_reject(g, out, r, REJECTED_BAD_REQUEST, 400,
                      "the \"epoch\" parameter is too high to be valid for this node");
        return;
    }
    node_modules(g)->federation_counts->polls++;
    same_epoch = epoch == mirrors_epoch(g);
    if (s->poll_request != 0)
        answer_poll(g, s, out); /* End the previous poll, which the new one replaces. */
    s->poll_request = r->id;
    s->poll_since = same_epoch ? since : 0;
    if (same_epoch)
        record_confirmation(g, s, since, out);
    if (!same_epoch || node_context(g)->handed_over || has_directives(g, s))
        answer_poll(g, s, out);
    else
        stream_poll_set_due(g, s, node_now(g).mono_ms + POLL_HOLD_MS);
}

/* ---- journal requests ---- */

static int read_journal(const struct global *g, const struct json_view *o, struct arena *a,
                        struct mirror_wire **ret, size_t *ret_n, struct err *err)
{
    const struct json_view *v = NULL;
    size_t n;

    if (JSON_GET(o, err, INTO_ARRAY("mirrors", &v)) < 0)
        return -EINVAL;
    n = json_view_count(v);
    if (n > JOURNAL_MIRRORS_MAX)
        return err_set(err, -EINVAL, "mirrors: too many elements (maximum %d)",
                       JOURNAL_MIRRORS_MAX);
    *ret = ARENA_ARRAY(a, struct mirror_wire, n + 1);
    for (size_t i = 0; i < n; i++) {
        if (mirror_read(&v->v[i], &(*ret)[i], err) < 0 ||
            (!mirror_is_old(g, &(*ret)[i]) && mirror_check(&(*ret)[i], err) < 0))
            return -EINVAL;
    }
    *ret_n = n;
    return 0;
}

/* Returns whether a partial mirror has overtaken the full one, which the cluster is delivering.
 * Merging the part of every site would take quadratic time, so the edge must send it again. */
static bool is_early_part(const struct global *g, const struct mirror_wire *w)
{
    return mirror_is_partial(w->body) && !mirror_is_old(g, w) && cluster_mirrors_expect(g, w);
}

/* Passes the mirrors to mirror_receive. Returns false if any of them was rejected because the
 * mirror table is full, in which case the edge must send it again. */
static bool receive_mirrors(struct global *g, const struct engine_request *r,
                            const struct mirror_wire *v, size_t n, bool *ret_has_early,
                            struct out *out)
{
    bool room = true;

    for (size_t i = 0; i < n; i++) {
        if (is_early_part(g, &v[i])) {
            *ret_has_early = true;
            continue;
        }
        enum mirror_receive_result result = mirror_receive(g, &v[i], out);

        if (result == MIRROR_FORGED)
            global_count_rejection(g, out, r, REJECTED_MAC);
        room &= result != MIRROR_NO_ROOM;
    }
    return room;
}

static int merge_standby_records(struct global *g, const struct stream *s,
                                 const struct json_view *body, struct err *err)
{
    const struct json_view *records = NULL;
    int r = JSON_GET(body, err, INTO_ARRAY("standby", &records));

    return r < 0 ? r : standby_merge_journal(g, s, records, err);
}

/* Returns whether this node receives the mirrors of all live nodes directly. */
static bool has_direct_links(const struct global *g)
{
    return global_cluster_enabled(g) && !global_cluster_is_partitioned(g);
}

/* Lists the offered mirrors that this node needs in full. An offer is [origin, name, epoch, ver].
 */
static void write_wanted(const struct global *g, const struct json_view *offers,
                         struct json_writer *w, struct arena *a)
{
    json_key_array(w, "wanted");
    JSON_VIEW_EACH (offers, it) {
        struct mirror_wire m = {.body = STR_EMPTY};

        if (json_view_count(it) < 4 || !json_view_is(&it->v[0], JSON_STRING) ||
            !json_view_is(&it->v[1], JSON_STRING))
            continue;
        m.origin = it->v[0].text;
        m.incident = it->v[1].text;
        if (!json_view_u64(&it->v[2], &m.epoch) || !json_view_u64(&it->v[3], &m.ver) ||
            !mirror_is_old(g, &m))
            json_add_str(
                w, arena_fmt(a, STR_FMT "\n" STR_FMT, STR_ARG(m.origin), STR_ARG(m.incident)));
    }
    json_close_array(w);
}

static struct str receipt(const struct global *g, bool is_complete, const struct json_view *offers,
                          struct out *out)
{
    struct json_writer *w = response_begin(out);

    JSON_PUT(w, kv_bool("receipt", is_complete));
    write_wanted(g, offers, w, out_arena(out));
    JSON_PUT(w, kv_bool("offer", has_direct_links(g)));
    return json_finish(w);
}

void journal_request(struct global *g, const struct engine_request *r, struct out *out)
{
    const struct json_view *body = NULL;
    struct stream *s = wire_request(g, r, JOURNAL_BYTES_MAX, out_arena(out), &body, out);
    struct mirror_wire *v = NULL;
    struct engine_reply reply;
    bool has_early = false;
    size_t n = 0;
    struct err err;

    if (s == NULL)
        return;
    if (read_journal(g, body, out_arena(out), &v, &n, &err) < 0 ||
        merge_standby_records(g, s, body, &err) < 0) {
        wire_bad_request(g, r, &err, out);
    } else if (!receive_mirrors(g, r, v, n, &has_early, out)) {
        global_reject(g, out, r, REJECTED_TOO_MANY_MIRRORS, 503, NULL);
    } else {
        node_modules(g)->federation_counts->journals++;
        standby_apply_acks(g, s->site, out);
        reply = response_json(r->id, 200,
                              receipt(g, !has_early, json_view_find(body, STR("offers")), out));
        global_reply_stored(g, out, &reply);
    }
}
