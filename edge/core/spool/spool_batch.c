/* Encodes spool rows as JSON. The database and the batches each add a few fields to the same text.
 */
#include "edge/core/spool/spool_batch.h"

#include "common/base/json/json.h"
#include "common/base/json/json_output.h"
#include "common/base/text/time_text.h"
#include "edge/core/node/rows.h"
#include "edge/core/spool/spool.h"
#include "edge/core/spool/spool_internal.h"

#include <assert.h>
#include <stdlib.h>

#define CLOCK_SET_MS MS_PER_MIN /* The tiers treat a smaller difference as drift. */

void spool_chain_put_json(struct json_writer *w, const struct spool_chain *c, uint64_t episode)
{
    if (c->first_episode != episode)
        JSON_PUT(w, KV("first_episode", c->first_episode));
    if (c->gap_ms >= 0)
        json_put_i64(w, "gap_ms", c->gap_ms);
    if (c->gap_in_doubt)
        json_put_bool(w, "gap_in_doubt", true);
    if (c->new_firing)
        json_put_bool(w, "new_firing", true);
}

void spool_chain_put_stored(struct json_writer *w, const struct spool_chain *c)
{
    JSON_PUT(w, KV("steady_episode", c->steady_episode), KV("steady_ms", c->steady_wall_ms),
             KV("unbroken_episode", c->unbroken_episode),
             KV("unbroken_starts_ms", c->unbroken_starts_wall_ms));
}

struct kept_row *kept_row_new(const struct kept_row *fields, struct str tail)
{
    struct buf b CLEARED = BUF_EMPTY;
    struct json_writer w = {.out = &b};
    struct kept_row *r;
    size_t kind, first_seen_at, head;
    char fp[17];

    json_open_object(&w);
    JSON_PUT(&w, KV("seq", fields->seq), KV("kind", fields->kind));
    kind = b.n - 1 - fields->kind.n;
    (void)snprintf(fp, sizeof(fp), "%016llx", (unsigned long long)fields->fp);
    JSON_PUT(&w, KV("fp", fp), KV("episode", fields->episode),
             KV("state", fields->firing ? STR("firing") : STR("resolved")),
             KV("reason", fields->reason), KV("suppressed", fields->suppressed));
    first_seen_at = b.n + strlen(",\"first_seen_ms\":");
    JSON_PUT(&w, KV("first_seen_ms", fields->first_seen_wall_ms),
             KV("transitions", fields->transitions));
    if (fields->was.epoch != 0)
        JSON_PUT(&w, KV("was_epoch", fields->was.epoch), KV("was_seq", fields->was.seq));
    spool_chain_put_json(&w, &fields->chain, fields->episode);
    if (fields->end.in_doubt)
        json_put_bool(&w, "in_doubt", true);
    head = b.n;
    buf_add_str(&b, tail);

    r = xmalloc(sizeof(*r) + b.n + fields->suppressed.n + 1);
    *r = *fields;
    r->newest = false;
    r->json = (struct str){.p = (char *)(r + 1), .n = b.n};
    memcpy(r + 1, b.p, b.n);
    r->kind = str_sub(r->json, kind, kind + fields->kind.n);
    r->first_seen_at = first_seen_at;
    r->tail = head;
    r->suppressed = (struct str){.p = (char *)(r + 1) + b.n, .n = fields->suppressed.n};
    if (fields->suppressed.n > 0)
        memcpy((char *)(r + 1) + b.n, fields->suppressed.p, fields->suppressed.n);
    return r;
}

struct str kept_row_tail(const struct kept_row *r)
{
    return str_sub(r->json, r->tail, r->json.n);
}

void kept_row_set_reason(struct kept_row *r, const char *reason)
{
    size_t n = strlen(reason);

    assert(n <= SPOOL_REASON_CHARS);
    memset(r->reason, 0, sizeof(r->reason));
    memcpy(r->reason, reason, n);
}

static int64_t wire_wall_ms(int64_t wall_ms)
{
    return wall_ms == WALL_ABSENT ? 0 : wall_ms;
}

static void write_tail(struct buf *b, const struct spool_change *c, bool with_annotations)
{
    struct json_writer w = {.out = b};

    json_open_object(&w);
    labels_put_json(&w, "labels", c->labels);
    labels_put_json(&w, "annotations", with_annotations ? c->annotations : (struct labels){0});
    JSON_PUT(&w, KV("generator_url", with_annotations ? c->generator_url : STR_EMPTY),
             KV("starts_at_ms", wire_wall_ms(c->starts_wall_ms)),
             KV("ends_at_ms", wire_wall_ms(c->ends_wall_ms)));
    if (c->report.n > 0)
        json_put_raw(&w, "report", c->report);
    if (c->is_copy)
        json_put_bool(&w, "copy", true);
    if (c->suppressed_until_wall_ms > 0)
        json_put_i64(&w, "suppressed_until_ms", c->suppressed_until_wall_ms);
    json_put_nonempty(&w, "for_site", c->for_site); /* See spool_row_for_site. */
    json_close_object(&w);
    b->p[0] = ','; /* replace the opening brace, because the tail continues the head's object */
}

/* A label can have the same name, but only this member can end the row with a string. */
struct str spool_row_for_site(const struct spool_row *row)
{
    const struct str key = STR(",\"for_site\":\""), end = STR("\"}");
    size_t to = row->json.n - end.n, from = to;

    if (!str_ends(row->json, end))
        return STR_EMPTY;
    while (from > 0 && row->json.p[from - 1] != '"')
        from--;
    return str_ends(str_sub(row->json, 0, from), key) ? str_sub(row->json, from, to) : STR_EMPTY;
}

void spool_change_tail(struct buf *b, const struct spool_change *c)
{
    write_tail(b, c, true);
    if (b->n > SPOOL_ROW_TEXT_MAX) {
        buf_reset(b);
        write_tail(b, c, false);
    }
}

/* ---- database rows ---- */

struct seq_key {
    char bytes[8];
};

static struct seq_key seq_key(uint64_t seq)
{
    struct seq_key k;

    for (int i = 0; i < 8; i++)
        k.bytes[i] = (char)(seq >> (56 - 8 * i));
    return k;
}

void kept_row_put(const struct kept_row *r, struct out *out)
{
    struct seq_key k = seq_key(r->seq);
    struct buf b CLEARED = BUF_EMPTY;
    struct json_writer w = {.out = &b};
    bool is_chained = r->chain.first_episode != r->episode;

    if (!r->firing || is_chained) {
        json_open_object(&w);
        if (!r->firing)
            json_put_i64(&w, "resolved_ms", r->end.wall_ms);
        if (is_chained)
            spool_chain_put_stored(&w, &r->chain);
        buf_add_char(&b, ',');
        buf_add_str(&b, str_sub(r->json, 1, r->json.n));
    }
    out_put(out, EDGE_ROW_SPOOL, (struct str){k.bytes, sizeof(k.bytes)},
            b.n > 0 ? buf_str(&b) : r->json);
}

void kept_row_delete(uint64_t seq, struct out *out)
{
    struct seq_key k = seq_key(seq);

    out_delete(out, EDGE_ROW_SPOOL, (struct str){k.bytes, sizeof(k.bytes)});
}

/* ---- batches for global nodes ---- */

static void add_void(struct buf *voids, uint64_t from, uint64_t to)
{
    if (from > to)
        return;
    if (voids->n > 0)
        buf_add_char(voids, ',');
    buf_add_char(voids, '[');
    buf_add_u64(voids, from);
    buf_add_char(voids, ',');
    buf_add_u64(voids, to);
    buf_add_char(voids, ']');
}

/* A global node converts first_seen_ms with this edge's current clock offset. If the clock has been
 * set since the episode began, the stored time is therefore replaced. */
static void add_head(struct buf *rows, const struct kept_row *r, struct now now)
{
    int64_t first_seen_ms = now.wall_ms - (now.mono_ms - r->first_seen_mono_ms);
    struct str head = str_sub(r->json, 0, r->tail);

    if (llabs(first_seen_ms - r->first_seen_wall_ms) < CLOCK_SET_MS) {
        buf_add_str(rows, head);
        return;
    }
    buf_add_str(rows, str_sub(head, 0, r->first_seen_at));
    buf_add_fmt(rows, "%lld", (long long)first_seen_ms);
    buf_add_str(rows, str_sub(head, str_find_any(head, r->first_seen_at, ","), head.n));
}

static void add_row(struct buf *rows, const struct kept_row *r, struct now now)
{
    add_head(rows, r, now);
    if (str_eq(r->kind, SPOOL_EPISODE)) {
        buf_add_str(rows, STR(",\"age_ms\":"));
        buf_add_u64(rows, (uint64_t)(now.mono_ms - r->first_seen_mono_ms));
        if (!r->firing) {
            buf_add_str(rows, STR(",\"resolved_age_ms\":"));
            buf_add_u64(rows, (uint64_t)(now.mono_ms - r->end.mono_ms));
        }
    }
    buf_add_str(rows, kept_row_tail(r));
}

bool spool_is_rejected(const struct spool_rejected *rejected, uint64_t seq)
{
    for (size_t i = rejected != NULL ? rejected->n : 0; i > 0 && rejected->v[i - 1] >= seq; i--) {
        if (rejected->v[i - 1] == seq)
            return true;
    }
    return false;
}

bool spool_knows_kind(const struct spool_rejected *rejected, struct str kind)
{
    bool known = rejected == NULL || str_eq(kind, SPOOL_EPISODE);

    for (size_t i = 0; !known && i < rejected->kinds_n; i++)
        known = str_eq_c(kind, rejected->kinds[i]);
    return known;
}

uint64_t spool_write_batch(const struct spool *s, uint64_t from, uint64_t to,
                           const struct spool_rejected *rejected, size_t rows_max, size_t bytes_max,
                           struct now now, struct buf *b, size_t *ret_rows)
{
    struct buf rows CLEARED = BUF_EMPTY, voids CLEARED = BUF_EMPTY;
    uint64_t pos = from; /* first sequence number not yet covered by a row or a void */
    size_t n = 0;

    assert(from >= 1 && from <= to && to <= s->high && rows_max > 0);
    for (size_t i = spool_entry_from(s, from); i < s->entries.n && s->entries.v[i].seq <= to; i++) {
        const struct kept_row *r = s->entries.v[i].row;

        if (r == NULL || !spool_knows_kind(rejected, r->kind) ||
            spool_is_rejected(rejected, r->seq))
            continue;
        if (n == rows_max || (n > 0 && rows.n + r->json.n > bytes_max)) {
            to = pos - 1;
            break;
        }
        add_void(&voids, pos, r->seq - 1);
        if (n++ > 0)
            buf_add_char(&rows, ',');
        add_row(&rows, r, now);
        pos = r->seq + 1;
    }
    add_void(&voids, pos, to);
    buf_add_fmt(b, "\"from\":%llu,\"to\":%llu,\"rows\":[", (unsigned long long)from,
                (unsigned long long)to);
    buf_add_str(b, buf_str(&rows));
    buf_add_str(b, STR("],\"voids\":["));
    buf_add_str(b, buf_str(&voids));
    buf_add_char(b, ']');
    *ret_rows = n;
    return to;
}
