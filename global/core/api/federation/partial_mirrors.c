#include "global/core/api/federation/partial_mirrors.h"

#include "common/base/arrays.h"
#include "common/base/vec.h"
#include "common/core/escalation/standby_id.h"
#include "global/core/cluster/replication/abridged_mirrors.h"
#include "global/core/cluster/replication/mirror_codec.h"
#include "global/core/cluster/replication/mirrors.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/incidents/record/incident_table.h"

#define ALL_SITES 0

/* A range of JSON text, without the comma before it. */
struct piece {
    uint64_t site; /* See site_id. */
    uint32_t at, n;
};

/* A body is split once, so that the work for each edge does not depend on the number of sites. The
 * pieces are sorted by site and then by position, and their text follows them. */
struct mirror_pieces {
    size_t n;
    struct piece v[];
};

struct alert_site {
    uint64_t alert, site;
};

struct splitter {
    const struct global *g;
    struct json_reader r;
    struct buf text;
    size_t piece_at; /* Where the current piece begins in `text`. */
    struct {
        struct piece *v;
        size_t n, cap;
    } pieces;
    struct {
        struct alert_site *v; /* Sorted by alert. */
        size_t n, cap;
    } alerts;
};

/* ---- the site of an entry, which is ALL_SITES if this node does not know it ---- */

static uint64_t site_id(const struct site *site)
{
    return str_hash(str_from(site->name)) | 1;
}

static uint64_t site_of_stream(const struct splitter *s, struct str uuid)
{
    const struct stream *stream = stream_find(s->g, uuid);

    return stream != NULL ? site_id(stream->site) : ALL_SITES;
}

static void index_alerts(struct splitter *s, const struct incident *i)
{
    const struct report *report;

    TAILQ_FOREACH (report, &i->reports, incident_link) {
        struct str name = str_from(report->stream->site->name);
        uint64_t site = site_id(report->stream->site);

        *VEC_PUSH(&s->alerts) = (struct alert_site){report->alert_id, site};
        if (i->facts.shared.forced)
            *VEC_PUSH(&s->alerts) = (struct alert_site){
                standby_site_firing_id(name, report->fp, report->s.starts_wall_ms), site};
    }
    if (s->alerts.n > 1)
        qsort(s->alerts.v, s->alerts.n, sizeof(*s->alerts.v), order_by_u64);
}

static uint64_t site_of_alert(const struct splitter *s, struct str quoted)
{
    const struct alert_site *found = NULL;
    struct alert_site key = {0};

    if (s->alerts.n > 0 && str_to_hex_u64(str_sub(quoted, 1, quoted.n - 1), &key.alert))
        found = bsearch(&key, s->alerts.v, s->alerts.n, sizeof(key), order_by_u64);
    return found != NULL ? found->site : ALL_SITES;
}

/* ---- splitting a body ---- */

static void end_piece(struct splitter *s, struct str tail, uint64_t site)
{
    buf_add_str(&s->text, tail);
    *VEC_PUSH(&s->pieces) =
        (struct piece){site, (uint32_t)s->piece_at, (uint32_t)(s->text.n - s->piece_at)};
    s->piece_at = s->text.n;
}

static void add_key(struct splitter *s, struct str key)
{
    json_quote(&s->text, key);
    buf_add_char(&s->text, ':');
}

static struct str read_value(struct splitter *s)
{
    const char *from = s->r.at;

    json_reader_skip(&s->r);
    return (struct str){from, (size_t)(s->r.at - from)};
}

static void split_cursors(struct splitter *s)
{
    struct str uuid;

    json_reader_open(&s->r);
    end_piece(s, STR("{"), ALL_SITES);
    while (json_reader_key(&s->r, &uuid)) {
        uint64_t site = site_of_stream(s, uuid);

        add_key(s, uuid);
        end_piece(s, read_value(s), site);
    }
    end_piece(s, STR("}"), ALL_SITES);
}

static void split_alerts(struct splitter *s)
{
    json_reader_open(&s->r);
    end_piece(s, STR("["), ALL_SITES);
    while (json_reader_more(&s->r)) {
        struct str hash = read_value(s);

        end_piece(s, hash, site_of_alert(s, hash));
    }
    end_piece(s, STR("]"), ALL_SITES);
}

/* Episodes refer to each other by index, so they are written again without those references. */
static void split_episodes(struct splitter *s)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    const struct json_view *o = NULL;
    struct firing_set set = {0};

    if (json_view_parse(read_value(s), a, &o, NULL) == 0)
        firing_set_read_listed(o, &set);
    end_piece(s, STR("{"), ALL_SITES);
    for (size_t n = 0; n < set.listed.n;) {
        struct str uuid = str_from(set.listed.v[n].stream);
        struct json_writer w = {.out = &s->text};

        add_key(s, uuid);
        json_open_array(&w);
        for (; n < set.listed.n && str_eq_c(uuid, set.listed.v[n].stream); n++) {
            const struct listed_episode *e = &set.listed.v[n];

            json_add_hex(&w, e->alert);
            json_add_u64(&w, e->id.epoch);
            json_add_u64(&w, e->id.episode);
            json_add_i64(&w, e->starts_wall_ms);
        }
        end_piece(s, STR("]"), site_of_stream(s, uuid));
    }
    end_piece(s, STR("}"), ALL_SITES);
    firing_set_clear(&set);
}

static void split_object(struct splitter *s);

static void split_acks(struct splitter *s)
{
    json_reader_open(&s->r);
    end_piece(s, STR("["), ALL_SITES);
    while (json_reader_more(&s->r))
        split_object(s);
    end_piece(s, STR("]"), ALL_SITES);
}

/* Splits the incident or one of its acknowledgements. */
static void split_object(struct splitter *s)
{
    struct str key;

    json_reader_open(&s->r);
    end_piece(s, STR("{"), ALL_SITES);
    while (json_reader_key(&s->r, &key)) {
        add_key(s, key);
        if (str_eq_c(key, "acks"))
            split_acks(s);
        else if (str_eq_c(key, "known"))
            split_cursors(s);
        else if (str_eq_c(key, "episodes"))
            split_episodes(s);
        else if (str_eq_c(key, "alerts") || str_eq_c(key, "forced_alerts"))
            split_alerts(s);
        else
            end_piece(s, read_value(s), ALL_SITES);
        if (s->pieces.n == 2) /* The first member is "abridged". */
            end_piece(s, STR(PARTIAL_MEMBER), ALL_SITES);
    }
    end_piece(s, STR("}"), ALL_SITES);
}

static int compare_pieces(const void *a, const void *b)
{
    const struct piece *x = a, *y = b;

    return x->site != y->site ? COMPARE(x->site, y->site) : COMPARE(x->at, y->at);
}

static struct mirror_pieces *split(const struct global *g, const struct incident *i,
                                   struct str body)
{
    struct splitter s = {.g = g, .text = BUF_EMPTY};
    struct mirror_pieces *p;

    index_alerts(&s, i);
    json_reader_init(&s.r, body, false);
    split_object(&s);
    p = xmalloc(sizeof(*p) + s.pieces.n * sizeof(*p->v) + s.text.n);
    p->n = s.pieces.n;
    memcpy(p->v, s.pieces.v, p->n * sizeof(*p->v));
    memcpy(p->v + p->n, s.text.p, s.text.n);
    qsort(p->v, p->n, sizeof(*p->v), compare_pieces);
    json_reader_clear(&s.r);
    buf_clear(&s.text);
    VEC_CLEAR(&s.pieces);
    VEC_CLEAR(&s.alerts);
    return p;
}

/* ---- joining the pieces of a site ---- */

/* Returns the first piece that belongs to a later site. */
static const struct piece *end_of_site(const struct mirror_pieces *p, uint64_t site)
{
    size_t low = 0, high = p->n;

    while (low < high) {
        size_t mid = low + (high - low) / 2;

        if (p->v[mid].site <= site)
            low = mid + 1;
        else
            high = mid;
    }
    return p->v + low;
}

static void join(const struct mirror_pieces *p, uint64_t site, struct buf *b)
{
    const struct piece *shared = p->v, *shared_end = end_of_site(p, ALL_SITES);
    const struct piece *own = end_of_site(p, site - 1), *own_end = end_of_site(p, site);
    bool is_first = true;

    while (shared < shared_end) { /* The last piece of a body is always shared. */
        const struct piece *next = own < own_end && own->at < shared->at ? own++ : shared++;
        const char *text = (const char *)(p->v + p->n) + next->at;

        if (!is_first && text[0] != '}' && text[0] != ']')
            buf_add_char(b, ',');
        buf_add(b, text, next->n);
        is_first = text[next->n - 1] == '{' || text[next->n - 1] == '[';
    }
}

struct mirror_wire mirror_part_for_site(const struct global *g, struct mirror *m,
                                        struct mirror_wire abridged, const struct site *site,
                                        struct arena *a)
{
    const struct incident *i = incident_get(g, m->incident);
    struct mirror_wire part = abridged;
    struct buf b CLEARED = BUF_EMPTY;
    char *mac;

    if (i == NULL || (i->facts.shared.acks.n == 0 && !i->facts.shared.forced))
        return abridged;
    if (m->pieces == NULL)
        m->pieces = split(g, i, abridged.body);
    join(m->pieces, site_id(site), &b);
    if (b.n >= abridged.body.n)
        return abridged;
    part.body = arena_str(a, buf_str(&b));
    mac = arena_alloc(a, MIRROR_MAC_HEX + 1);
    mirror_compute_mac(g, &part, mac);
    part.mac.p = mac;
    return part;
}
