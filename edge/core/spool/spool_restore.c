#include "edge/core/spool/spool_restore.h"

#include "common/base/json/json_fields.h"
#include "common/base/utf8.h"
#include "common/base/vec.h"
#include "common/core/engine/epoch_step.h"
#include "edge/core/node/rows.h"
#include "edge/core/spool/priority.h"
#include "edge/core/spool/spool.h"
#include "edge/core/spool/spool_internal.h"

/* ---- parsing a row written by kept_row_put ---- */

static bool parse_key(struct str key, uint64_t *ret)
{
    uint64_t seq = 0;

    if (key.n != sizeof(uint64_t))
        return false;
    for (size_t i = 0; i < key.n; i++)
        seq = seq << 8 | (unsigned char)key.p[i];
    *ret = seq;
    return true;
}

struct row_strings {
    struct str fp, state, reason, team, alertname;
};

static bool read_labels(struct json_reader *r, struct arena *a, struct row_strings *strings)
{
    struct str key;

    if (json_reader_kind(r) != JSON_OBJECT)
        return false;
    for (json_reader_open(r); json_reader_key(r, &key);) {
        struct str *to = str_eq_c(key, "team")        ? &strings->team
                         : str_eq_c(key, "alertname") ? &strings->alertname
                                                      : NULL;

        if (to == NULL)
            json_reader_skip(r);
        else if (!json_reader_get_str(r, a, to))
            return false;
    }
    return r->fault == NULL;
}

static bool read_chain_member(struct json_reader *r, struct str key, struct spool_chain *c)
{
    if (str_eq_c(key, "first_episode"))
        return json_reader_get_u64(r, &c->first_episode);
    if (str_eq_c(key, "gap_ms"))
        return json_reader_get_i64(r, &c->gap_ms);
    if (str_eq_c(key, "gap_in_doubt"))
        return json_reader_get_bool(r, &c->gap_in_doubt);
    if (str_eq_c(key, "new_firing"))
        return json_reader_get_bool(r, &c->new_firing);
    if (str_eq_c(key, "steady_episode"))
        return json_reader_get_u64(r, &c->steady_episode);
    if (str_eq_c(key, "steady_ms"))
        return json_reader_get_i64(r, &c->steady_wall_ms);
    if (str_eq_c(key, "unbroken_episode"))
        return json_reader_get_u64(r, &c->unbroken_episode);
    if (str_eq_c(key, "unbroken_starts_ms"))
        return json_reader_get_i64(r, &c->unbroken_starts_wall_ms);
    /* Skipping also validates the value, which is sent to global nodes unchanged. */
    json_reader_skip(r);
    return true;
}

static bool read_member(struct json_reader *r, struct str key, struct arena *a,
                        struct kept_row *row, struct row_strings *strings)
{
    if (str_eq_c(key, "seq"))
        return json_reader_get_u64(r, &row->seq);
    if (str_eq_c(key, "kind"))
        return json_reader_get_str(r, a, &row->kind);
    if (str_eq_c(key, "fp"))
        return json_reader_get_str(r, a, &strings->fp);
    if (str_eq_c(key, "episode"))
        return json_reader_get_u64(r, &row->episode);
    if (str_eq_c(key, "state"))
        return json_reader_get_str(r, a, &strings->state);
    if (str_eq_c(key, "reason"))
        return json_reader_get_str(r, a, &strings->reason);
    if (str_eq_c(key, "suppressed"))
        return json_reader_get_str(r, a, &row->suppressed);
    if (str_eq_c(key, "first_seen_ms"))
        return json_reader_get_i64(r, &row->first_seen_wall_ms);
    if (str_eq_c(key, "transitions"))
        return json_reader_get_u64(r, &row->transitions);
    if (str_eq_c(key, "was_epoch"))
        return json_reader_get_u64(r, &row->was.epoch);
    if (str_eq_c(key, "was_seq"))
        return json_reader_get_u64(r, &row->was.seq);
    if (str_eq_c(key, "starts_at_ms"))
        return json_reader_get_i64(r, &row->starts_wall_ms);
    if (str_eq_c(key, "resolved_ms"))
        return json_reader_get_i64(r, &row->end.wall_ms);
    if (str_eq_c(key, "in_doubt"))
        return json_reader_get_bool(r, &row->end.in_doubt);
    if (str_eq_c(key, "labels"))
        return read_labels(r, a, strings);
    return read_chain_member(r, key, &row->chain);
}

static bool is_kind(struct str s)
{
    for (size_t i = 0; i < s.n; i++) {
        if ((s.p[i] < 'a' || s.p[i] > 'z') && s.p[i] != '_')
            return false;
    }
    return s.n > 0 && s.n <= SPOOL_KIND_CHARS;
}

static bool read_members(struct json_reader *r, struct arena *a, struct kept_row *row,
                         struct row_strings *strings)
{
    struct str key;

    if (json_reader_kind(r) != JSON_OBJECT)
        return false;
    for (json_reader_open(r); json_reader_key(r, &key);) {
        if (!read_member(r, key, a, row, strings))
            return false;
    }
    return r->fault == NULL && !json_reader_has_more(r);
}

/* Parses the head fields of a stored row into *ret. The resulting strings point into `value` or
 * into the arena. */
static bool parse_row(struct str value, struct arena *a, struct kept_row *ret)
{
    struct row_strings strings = {.fp = STR_EMPTY,
                                  .state = STR_EMPTY,
                                  .reason = STR_EMPTY,
                                  .team = STR_EMPTY,
                                  .alertname = STR_EMPTY};
    struct json_reader r;
    bool parsed;

    if (!utf8_valid(value))
        return false;
    json_reader_init(&r, value, false);
    parsed = read_members(&r, a, ret, &strings);
    json_reader_clear(&r);
    if (!parsed || !str_to_hex_u64(strings.fp, &ret->fp) || strings.reason.n > SPOOL_REASON_CHARS ||
        ret->episode == 0 || !is_kind(ret->kind))
        return false;
    if (strings.reason.n > 0)
        memcpy(ret->reason, strings.reason.p, strings.reason.n);
    ret->flood = flood_key_of(strings.team, strings.alertname);
    ret->firing = str_eq_c(strings.state, "firing");
    return ret->firing || str_eq_c(strings.state, "resolved");
}

/* Finds the tail of a row, which kept_row_new always starts with ,"labels":. This text cannot occur
 * inside a JSON string, where its quotes would be escaped. */
static bool find_tail(struct str json, struct str *ret)
{
    static const char mark[] = ",\"labels\":";
    const char *at = json.n > 0 ? memmem(json.p, json.n, mark, sizeof(mark) - 1) : NULL;

    if (at == NULL)
        return false;
    *ret = str_sub(json, (size_t)(at - json.p), json.n);
    return true;
}

/* ---- restoring the spool ---- */

static bool parse_stream(struct spool *s, const struct json_view *o)
{
    struct str stream = STR_EMPTY;
    uint64_t epoch = 0;

    if (JSON_GET(o, NULL, INTO("stream", &stream), INTO("epoch", &epoch)) < 0)
        return false;
    if (stream.n != SPOOL_STREAM_CHARS || epoch == 0 || epoch > INT64_MAX)
        return false;
    memcpy(s->stream, stream.p, stream.n);
    s->epoch = epoch;
    return true;
}

static bool restore_stream(struct spool *s, struct str value)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    const struct json_view *o = NULL;

    return json_view_parse_object(value, scratch, &o, NULL) == 0 && parse_stream(s, o);
}

/* Adds a restored row to the table, and drops obsolete rows. The database can contain such rows if
 * their deletion failed because the disk was full. */
static void table_restore(struct spool *s, struct kept_row *r, struct now now)
{
    struct kept_row *older = spool_find_newest(s, r->fp);

    if (older != NULL && older->episode == r->episode) {
        *VEC_PUSH(&s->stale) = older->seq;
        spool_table_drop(s, older);
    }
    spool_table_add(s, r, now);
    if (!r->firing && !spool_is_pending(s, r)) {
        *VEC_PUSH(&s->stale) = r->seq;
        spool_table_drop(s, r);
    }
}

static bool restore_row(struct spool *s, struct str key, struct str value, struct now now)
{
    struct arena *scratch CLEARED_ARENA = arena_new(256);
    struct kept_row fields = {.kept_mono_ms = now.mono_ms,
                              .kind = STR_EMPTY,
                              .suppressed = STR_EMPTY,
                              .restored = true,
                              .chain.gap_ms = SPOOL_NO_GAP};
    struct str tail;
    uint64_t seq;
    bool ok = parse_row(value, scratch, &fields) && find_tail(value, &tail);

    ok = ok && fields.seq > 0 && fields.seq <= INT64_MAX && parse_key(key, &seq) &&
         seq == fields.seq &&
         (s->entries.n == 0 || s->entries.v[s->entries.n - 1].seq < fields.seq);
    fields.first_seen_mono_ms = spool_restored_mono_ms(fields.first_seen_wall_ms, now);
    fields.end.mono_ms =
        max_i64(spool_restored_mono_ms(fields.end.wall_ms, now), fields.first_seen_mono_ms);
    fields.chain.steady_mono_ms = spool_restored_mono_ms(fields.chain.steady_wall_ms, now);
    if (fields.chain.steady_episode == 0)
        kept_row_begin_chain(&fields);
    if (ok)
        table_restore(s, kept_row_new(&fields, tail), now);
    return ok;
}

void spool_restore(struct spool *s, const struct row_op *row, struct now now)
{
    uint64_t seq;
    bool ok;

    if (row->kind == EDGE_ROW_SPOOL) {
        ok = restore_row(s, row->key, row->value, now);
        if (!ok && parse_key(row->key, &seq))
            *VEC_PUSH(&s->stale) = seq;
    } else if (row->kind == EDGE_ROW_NODE && str_eq(row->key, SPOOL_KEY_STREAM)) {
        ok = restore_stream(s, row->value);
    } else if (row->kind == EDGE_ROW_NODE && str_eq(row->key, SPOOL_KEY_FLOOR)) {
        ok = str_to_u64(row->value, &s->floor) && s->floor <= INT64_MAX;
        s->high = s->floor;
    } else {
        if (row->kind == EDGE_ROW_RESOLVE)
            recent_resolves_restore(&s->resolves, row, s->epoch, now);
        return;
    }
    if (!ok)
        s->stats.damaged++;
}

void spool_start(struct spool *s, const struct engine_start *start, struct now now, struct out *out)
{
    bool lost = start->regressed || s->stats.damaged > 0;

    VEC_EACH (&s->stale, uint64_t, seq)
        spool_delete_row(s, *seq, out);
    VEC_CLEAR(&s->stale);
    recent_resolves_start(&s->resolves);
    s->sendable = s->high;
    s->start_high = s->high;
    if (s->stream[0] == '\0') {
        memcpy(s->stream, start->uuid, SPOOL_STREAM_CHARS);
        s->epoch = 1;
        spool_put_stream(s, out);
        lost = lost && s->stats.rows > 0;
    }
    if (lost)
        spool_raise_epoch(s, s->epoch + (start->regressed ? epoch_step(start) - 1 : 0), now, out);
}
