/* Directives down by long polls, other nodes' mirrors in by the journal. */
#include "common/base/vec.h"
#include "global/core/node/node.h"
#include "global/core/replication/mirror_codec.h"
#include "global/core/sites/request_codec.h"
#include "global/core/standby/handback.h"

#include <errno.h>

#define JOURNAL_BYTES_MAX MIB(4)
#define JOURNAL_MIRRORS_MAX 2000
/* An edge that knows a newer epoch of ours than we do has seen a store that we have lost. One that
 * claims more than this has not. */
#define EPOCH_JUMP_MAX 1000000

/* ---- long polls ---- */

/* A new epoch means that our store is an older one, or new. What it says would replace what this
 * node has said since, at an edge that does not bring that back first: so it gets a while to do so.
 */
static bool waits_for_own(const struct global *g, const struct stream *s)
{
    return !s->names_kinds && g->now.mono_ms < s->own_until_mono_ms;
}

static bool is_newer(const struct mirror_links *v, uint64_t since)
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

static bool has_news(const struct global *g, const struct stream *s)
{
    return !waits_for_own(g, s) && (is_newer(&s->site->mirrors, s->poll_since) ||
                                    is_newer(&g->mirrors.everywhere, s->poll_since));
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

/* What an edge gets, by ver: of two lists that are so. */
struct news {
    const struct mirror_link *site, *everywhere;
};

static const struct mirror *next_of(struct news *n)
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

const struct mirror *mirror_own_after(const struct mirrors *t, uint64_t since)
{
    const struct mirror *m, *first = NULL;

    TAILQ_FOREACH_REVERSE(m, &t->own, mirror_list, link)
    {
        if (m->ver <= since)
            break;
        first = m;
    }
    return first;
}

/* Answers the stream's poll with everything durable that it has not, as far as one answer goes. */
static void answer_poll(struct global *g, struct stream *s, struct out *out)
{
    const struct mirrors *t = &g->mirrors;
    bool nothing = waits_for_own(g, s);
    struct news news = {.site = NULL};
    const struct mirror *m;
    uint64_t upto = nothing ? 0 : t->sent_ver;
    size_t bytes = 0;
    struct json_writer w;
    struct buf b;

    wire_open(&w, &b);
    standby_write_key(g, s->site, &w);
    json_put_u64(&w, "epoch", t->epoch);
    json_key_array(&w, "mirrors");
    if (!nothing)
        news = (struct news){first_after(&s->site->mirrors, s->poll_since),
                             first_after(&t->everywhere, s->poll_since)};
    while ((m = next_of(&news)) != NULL && !m->pending) {
        if (bytes > 0 && bytes + m->body.n > POLL_ANSWER_MAX) {
            upto = TAILQ_PREV(m, mirror_list, link)->ver;
            break;
        }
        bytes += m->body.n;
        json_open_object(&w);
        mirror_write(&w, m);
        incident_write_hint(g, s, m->incident, &w);
        json_close_object(&w);
    }
    json_close_array(&w);
    if (g->handed_over)
        json_put_bool(&w, "released", true);
    json_put_u64(&w, "upto", upto > s->poll_since ? upto : s->poll_since);
    out_reply_json(out, s->poll_request, 200, wire_close(&w, &b, out));
    s->poll_request = 0;
    heap_remove(&g->streams.poll, &s->poll);
    g->counts.polls_answered++;
    g->mirrors.step_bytes += bytes;
}

/* Streams whose polls wait for what has just become durable. */
struct woken {
    struct stream **v;
    size_t n, cap;
};

static void wake_site(const struct mirrors *t, struct site *site, struct woken *w)
{
    struct stream *s;

    if (site->woken_ver == t->sent_ver)
        return;
    site->woken_ver = t->sent_ver;
    TAILQ_FOREACH (s, &site->streams, site_link) {
        if (s->poll_request != 0)
            *VEC_PUSH(w) = s;
    }
}

static int by_number(const void *a, const void *b)
{
    const struct stream *x = *(const struct stream *const *)a;
    const struct stream *y = *(const struct stream *const *)b;

    return x->number < y->number ? -1 : x->number > y->number;
}

static void answer_news(struct global *g, struct stream *s, struct out *out)
{
    if (s->poll_request == 0 || !has_news(g, s))
        return;
    if (g->mirrors.step_bytes < POLL_STEP_BYTES)
        answer_poll(g, s, out);
    else if (s->poll.at_ms > g->now.mono_ms)
        heap_set(&g->streams.poll, &s->poll, g->now.mono_ms);
}

/* Those of the sites only, unless it is for every edge. */
static void answer_woken(struct global *g, struct woken *w, bool all, struct out *out)
{
    if (all) {
        for (struct stream *s = g->streams.by_uuid; s != NULL; s = s->hh.next)
            answer_news(g, s, out);
        return;
    }
    if (w->n > 1)
        qsort((void *)w->v, w->n, sizeof(struct stream *), by_number);
    for (size_t i = 0; i < w->n; i++)
        answer_news(g, w->v[i], out);
}

void mirrors_on_stored(struct global *g, struct out *out)
{
    struct mirrors *t = &g->mirrors;
    uint64_t stored = deferred_stored_txn(g->deferred), sent = t->sent_ver;
    struct woken woken = {.v = NULL};
    bool all = false;
    struct mirror *m;

    TAILQ_FOREACH_REVERSE(m, &t->own, mirror_list, link)
    {
        if (!m->pending)
            break;
        if (m->txn > stored)
            continue;
        m->pending = false;
        if (m->ver > t->sent_ver)
            t->sent_ver = m->ver;
        all |= m->all_sites;
        for (size_t i = 0; i < m->sites_n; i++) {
            if (m->sites[i] != NULL)
                wake_site(t, m->sites[i], &woken);
        }
    }
    if (t->sent_ver != sent)
        answer_woken(g, &woken, all, out);
    VEC_CLEAR(&woken);
}

void mirrors_tick(struct global *g, struct out *out)
{
    struct heap_node *n;

    mirrors_follow_key(g, out);
    while ((n = heap_first(&g->streams.poll)) != NULL && n->at_ms <= g->now.mono_ms &&
           g->mirrors.step_bytes < POLL_STEP_BYTES)
        answer_poll(g, CONTAINER_OF(n, struct stream, poll), out);
}

void mirrors_on_gone(struct global *g, uint64_t request_id)
{
    for (struct stream *s = g->streams.by_uuid; s != NULL; s = s->hh.next) {
        if (s->poll_request != request_id)
            continue;
        s->poll_request = 0;
        heap_remove(&g->streams.poll, &s->poll);
        return;
    }
}

void mirrors_stop(struct global *g, struct out *out)
{
    for (struct stream *s = g->streams.by_uuid; s != NULL; s = s->hh.next) {
        if (s->poll_request != 0)
            answer_poll(g, s, out);
    }
}

/* "I have stored all up to since" */
static void confirm(struct global *g, struct stream *s, uint64_t since, struct out *out)
{
    uint64_t confirmed = since < g->mirrors.sent_ver ? since : g->mirrors.sent_ver;

    if (confirmed <= s->confirmed_ver)
        return;
    s->confirmed_ver = confirmed;
    incident_on_confirmed(g, out);
}

static bool read_poll(struct str query, struct str *ret_stream, uint64_t *ret_epoch,
                      uint64_t *ret_since, bool *ret_names_kinds)
{
    struct str epoch = STR("0"), since = STR("0"), kinds;

    *ret_stream = STR_EMPTY;
    (void)wire_query(query, "stream", ret_stream);
    (void)wire_query(query, "epoch", &epoch);
    (void)wire_query(query, "since", &since);
    *ret_names_kinds = wire_query(query, "kinds", &kinds);
    return str_to_u64(epoch, ret_epoch) && str_to_u64(since, ret_since);
}

bool mirrors_known_elsewhere(struct global *g, uint64_t epoch, uint64_t since, struct out *out)
{
    const struct mirrors *t = &g->mirrors;

    if (epoch > t->epoch && epoch - t->epoch > EPOCH_JUMP_MAX)
        return false;
    if (epoch > t->epoch || (epoch == t->epoch && since > t->ver))
        mirrors_new_epoch(g, epoch + 1, out);
    return true;
}

void directives_request(struct global *g, const struct engine_request *r, struct out *out)
{
    struct mirrors *t = &g->mirrors;
    uint64_t epoch, since;
    struct str uuid;
    struct stream *s;
    bool same_epoch, names_kinds;

    if (!read_poll(r->query, &uuid, &epoch, &since, &names_kinds)) {
        global_refuse(g, out, r, REFUSED_BAD_REQUEST, 400, "epoch and since are numbers");
        return;
    }
    s = stream_open(g, r, uuid, out);
    if (s == NULL)
        return;
    if (!mirrors_known_elsewhere(g, epoch, since, out)) {
        global_refuse(g, out, r, REFUSED_BAD_REQUEST, 400, "no epoch of this node");
        return;
    }
    g->counts.polls++;
    s->names_kinds = names_kinds;
    same_epoch = epoch == t->epoch;
    if (s->poll_request != 0)
        answer_poll(g, s, out); /* its client has gone on to this one */
    s->poll_request = r->id;
    s->poll_since = same_epoch ? since : 0;
    if (same_epoch)
        confirm(g, s, since, out);
    if (!same_epoch || g->handed_over || has_news(g, s))
        answer_poll(g, s, out);
    else
        heap_set(&g->streams.poll, &s->poll,
                 waits_for_own(g, s) ? s->own_until_mono_ms : g->now.mono_ms + POLL_HOLD_MS);
}

/* ---- journal ---- */

static int read_journal(const struct global *g, const struct json_view *o, struct arena *a,
                        struct mirror_wire **ret, size_t *ret_n, struct err *err)
{
    const struct json_view *v = NULL;
    size_t n;

    if (JSON_GET(o, err, INTO_ARRAY("mirrors", &v)) < 0)
        return -EINVAL;
    n = json_view_count(v);
    if (n > JOURNAL_MIRRORS_MAX)
        return err_set(err, -EINVAL, "more than %d mirrors", JOURNAL_MIRRORS_MAX);
    *ret = ARENA_ARRAY(a, struct mirror_wire, n + 1);
    for (size_t i = 0; i < n; i++) {
        if (mirror_read(&v->v[i], &(*ret)[i], err) < 0 ||
            (!mirror_is_old(g, &(*ret)[i]) && mirror_check(&(*ret)[i], err) < 0))
            return -EINVAL;
    }
    *ret_n = n;
    return 0;
}

/* False when one found no room: the edge must keep it. */
static bool take_mirrors(struct global *g, const struct engine_request *r,
                         const struct mirror_wire *v, size_t n, struct out *out)
{
    bool room = true;

    for (size_t i = 0; i < n; i++) {
        switch (mirror_receive(g, &v[i], out)) {
        case MIRROR_NEW:
            g->counts.mirrors_received++;
            break;
        case MIRROR_OLD:
            g->counts.mirrors_duplicate++;
            break;
        case MIRROR_FORGED:
            global_count_refusal(g, out, r, REFUSED_MAC);
            break;
        case MIRROR_NO_ROOM:
            room = false;
            break;
        }
    }
    return room;
}

/* It is rare, and some of it is kept as JSON: so it is read again, as objects. */
static int take_standby(struct global *g, const struct stream *s, struct str text,
                        const struct json_view *body, struct err *err)
{
    const struct json_view *records = NULL;
    struct json_object *o = NULL;
    int r = JSON_GET(body, err, INTO_ARRAY("standby", &records));

    if (r < 0 || json_view_count(records) == 0)
        return r;
    r = json_parse_object(text, &o, err);
    if (r == 0)
        r = standby_take_journal(g, s, json_object_object_get(o, "standby"), err);
    json_object_put(o);
    return r;
}

void journal_request(struct global *g, const struct engine_request *r, struct out *out)
{
    const struct json_view *body = NULL;
    struct stream *s = wire_request(g, r, JOURNAL_BYTES_MAX, out_arena(out), &body, out);
    struct mirror_wire *v = NULL;
    size_t n = 0;
    struct err err;

    if (s == NULL)
        return;
    if (read_journal(g, body, out_arena(out), &v, &n, &err) < 0 ||
        take_standby(g, s, r->body, body, &err) < 0) {
        wire_bad_request(g, r, &err, out);
    } else if (!take_mirrors(g, r, v, n, out)) {
        global_refuse(g, out, r, REFUSED_TOO_MANY_MIRRORS, 503, NULL);
    } else {
        g->counts.journals++;
        standby_acknowledge(g, s->site, out);
        global_reply_stored(g, out,
                            &(struct engine_reply){.request_id = r->id,
                                                   .status = 200,
                                                   .content_type = "application/json",
                                                   .body = STR("{\"v\":1,\"receipt\":true}")});
    }
}
