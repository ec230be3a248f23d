#include "edge/core/alerts/unforwarded_alert_log.h"

#include "common/base/big_endian.h"
#include "common/base/store_row.h"
#include "common/base/utf8.h"
#include "common/base/vec.h"
#include "common/core/alerts/alert_text.h"

#include <errno.h>
#include <lz4.h>

#define VERSION 1
#define VERSION_COMPRESSED 2
/* Alerts of this average size have little in common with their forms, for example because they
 * quote log lines. Compressing them takes less time than storing them. */
#define COMPRESS_ALERT_BYTES_MIN KIB(1)
#define BLOCK_KEPT_BYTES KIB(512)
#define FP_BYTES 8
#define HEAD_BYTES (1 + FP_BYTES)
#define STATE_BYTES_MAX (1 + 3 * BYTES_NUMBER_MAX)
/* A form takes about as much space as it saves for this many alerts. */
#define FORM_ALERTS_MIN 3
#define SEEN_DONE UINT64_MAX

enum record_kind { RECORD_FORM = 'F', RECORD_ALERT = 'A', RECORD_STATE = 'S', RECORD_GONE = 'G' };
enum state_flag { FIRING = 1, TIMEOUT = 2, REPEATED = 4, EXTENDED = 8 };

struct alert_log_state {
    int64_t starts_wall_ms, ends_wall_ms, left_ms;
    uint64_t flags;
};

static char *put_u64(char *to, uint64_t v)
{
    put_be(to, v, sizeof(v));
    return to + sizeof(v);
}

struct str alert_log_key(uint64_t number, char ret[8])
{
    return (struct str){ret, (size_t)(put_u64(ret, ~number) - ret)};
}

bool alert_log_number(struct str key, uint64_t *ret)
{
    if (key.n != sizeof(*ret) || ~get_be(key.p, key.n) > INT64_MAX)
        return false;
    *ret = ~get_be(key.p, key.n);
    return true;
}

/* ---- writing ---- */

static char *begin_record(struct alert_log_block *b, enum record_kind kind, size_t bytes)
{
    char *to = buf_room(&b->bytes, 1 + HEAD_BYTES + bytes);

    if (b->bytes.n == 0)
        *to++ = VERSION;
    *to++ = (char)kind;
    b->records_n += kind != RECORD_FORM;
    return to;
}

static char *put_pairs(char *to, struct labels l, bool values)
{
    to = bytes_put_number(to, l.n);
    LABELS_EACH (&l, it)
        to = bytes_put_text(bytes_put_text(to, it->name), values ? it->value : STR_EMPTY);
    return to;
}

/* Without `values`, the form has only the names, and its alerts must be written in full. */
static void add_form(struct alert_log_block *b, const struct alert_form *f, bool values)
{
    char *to;

    /* f->bytes is enough room, because a label takes more space in memory than in this encoding. */
    to = begin_record(b, RECORD_FORM, f->bytes);
    to = put_pairs(put_pairs(to, f->pattern.labels, values), f->pattern.annotations, values);
    buf_filled(&b->bytes, bytes_put_text(to, values ? f->pattern.generator_url : STR_EMPTY));
    b->forms_n++;
    b->names_id = f->names_id;
}

/* Packs the text for one of the block's forms, and adds a form if necessary. A block with alerts of
 * many rules would consist mostly of forms, so the first alerts of a rule use the block's last form
 * if it has the same names. Otherwise they get a form without values, if their own form had too few
 * alerts in its previous block. */
static struct str pack_for_block(struct alert_log_block *b, const struct alert_text *text,
                                 size_t *ret_form)
{
    struct alert_form *f = text->form;

    if (f->written.block != b->serial + 1) {
        f->written.rare = f->written.block != 0 && f->written.alerts < FORM_ALERTS_MIN;
        f->written.block = b->serial + 1;
        f->written.alerts = f->written.number = 0;
    }
    f->written.alerts++;
    if (f->written.number == 0) {
        bool same_names = b->forms_n > 0 && b->names_id == f->names_id;

        if (f->written.alerts < FORM_ALERTS_MIN && (same_names || f->written.rare)) {
            if (!same_names)
                add_form(b, f, false);
            *ret_form = b->forms_n - 1;
            return alert_repack(&b->packer, &f->pattern, alert_text_packed(text), REPACK_IN_FULL);
        }
        add_form(b, f, true);
        f->written.number = b->forms_n;
    }
    *ret_form = f->written.number - 1;
    if (text->referenced_bytes == 0)
        return alert_text_packed(text);
    return alert_repack(&b->packer, &f->pattern, alert_text_packed(text), REPACK_DIFFERENCE);
}

static char *put_state(char *to, const struct alert *a, struct now now)
{
    *to++ = (char)((a->firing ? FIRING : 0) | (a->timeout ? TIMEOUT : 0) |
                   (a->repeated ? REPEATED : 0) | (a->extended ? EXTENDED : 0));
    to = bytes_put_number(to, (uint64_t)a->starts_wall_ms);
    to = bytes_put_number(to, (uint64_t)a->ends_wall_ms - (uint64_t)a->starts_wall_ms);
    return bytes_put_number(to,
                            a->firing ? (uint64_t)max_i64(a->until_mono_ms - now.mono_ms, 0) : 0);
}

void alert_log_add_alert(struct alert_log_block *b, const struct alert *a, struct now now)
{
    size_t form;
    struct str packed = pack_for_block(b, a->text, &form);
    char *to = begin_record(b, RECORD_ALERT, STATE_BYTES_MAX + 2 * BYTES_NUMBER_MAX + packed.n);

    to = bytes_put_number(put_state(put_u64(to, a->fp), a, now), form);
    buf_filled(&b->bytes, bytes_put_text(to, packed));
}

void alert_log_add_state(struct alert_log_block *b, const struct alert *a, struct now now)
{
    buf_filled(&b->bytes,
               put_state(put_u64(begin_record(b, RECORD_STATE, STATE_BYTES_MAX), a->fp), a, now));
}

void alert_log_add_gone(struct alert_log_block *b, uint64_t fp)
{
    buf_filled(&b->bytes, put_u64(begin_record(b, RECORD_GONE, 0), fp));
}

struct str alert_log_value(const struct alert_log_block *b, struct arena *a)
{
    char *value, *to;
    int n;

    if (b->bytes.n < b->records_n * COMPRESS_ALERT_BYTES_MIN || b->bytes.n > ROW_VALUE_MAX)
        return buf_str(&b->bytes);
    to = value = arena_alloc_raw(a, b->bytes.n);
    *to++ = VERSION_COMPRESSED;
    to = bytes_put_number(to, b->bytes.n);
    n = LZ4_compress_default(b->bytes.p, to, (int)b->bytes.n, (int)(value + b->bytes.n - to));
    return n > 0 ? (struct str){value, (size_t)(to + n - value)} : buf_str(&b->bytes);
}

void alert_log_next_block(struct alert_log_block *b)
{
    if (b->bytes.cap > BLOCK_KEPT_BYTES)
        buf_clear(&b->bytes);
    buf_reset(&b->bytes);
    b->serial++;
    b->forms_n = b->records_n = 0;
}

void alert_log_block_clear(struct alert_log_block *b)
{
    buf_clear(&b->bytes);
    alert_packer_clear(&b->packer);
}

/* ---- reading ---- */

struct record {
    enum record_kind kind;
    uint64_t fp;
    struct alert_log_state state;
    size_t form;
    struct str packed;
};

struct block {
    struct bytes_reader in;
    struct arena *arena;
    struct {
        struct alert_strings *v;
        size_t n, cap;
    } forms;
    struct {
        struct record *v;
        size_t n, cap;
    } records;
};

/* Reads a list of labels. The names must be valid UTF-8, sorted and unique, as the API guarantees,
 * because the alert table relies on that. */
static struct labels read_pairs(struct block *b)
{
    uint64_t n = bytes_number(&b->in);
    struct label *v;

    b->in.broken |= n > bytes_left(&b->in) / 2;
    if (b->in.broken)
        return (struct labels){0};
    v = ARENA_ARRAY(b->arena, struct label, n);
    for (size_t i = 0; i < n; i++) {
        v[i].name = bytes_text(&b->in);
        v[i].value = bytes_text(&b->in);
        b->in.broken |= !utf8_valid(v[i].name) || (i > 0 && str_cmp(v[i - 1].name, v[i].name) >= 0);
    }
    return (struct labels){.v = v, .n = n};
}

static void read_form(struct block *b)
{
    struct alert_strings *form = VEC_PUSH(&b->forms);

    form->labels = read_pairs(b);
    form->annotations = read_pairs(b);
    form->generator_url = bytes_text(&b->in);
    b->in.broken |= form->labels.n == 0;
}

static struct alert_log_state read_state(struct bytes_reader *in)
{
    struct alert_log_state s = {.flags = bytes_number(in)};

    s.starts_wall_ms = (int64_t)bytes_number(in);
    s.ends_wall_ms = (int64_t)((uint64_t)s.starts_wall_ms + bytes_number(in));
    s.left_ms = (int64_t)bytes_number(in);
    in->broken |= s.starts_wall_ms == WALL_ABSENT || s.ends_wall_ms == WALL_ABSENT;
    return s;
}

static void read_record(struct block *b)
{
    struct record r = {.kind = (enum record_kind)(uint8_t)bytes_take(&b->in, 1).p[0]};
    struct str fp;

    if (r.kind == RECORD_FORM) {
        read_form(b);
        return;
    }
    fp = bytes_take(&b->in, FP_BYTES);
    r.fp = get_be(fp.p, fp.n);
    if (r.kind == RECORD_ALERT || r.kind == RECORD_STATE)
        r.state = read_state(&b->in);
    else
        b->in.broken |= r.kind != RECORD_GONE;
    if (r.kind == RECORD_ALERT) {
        r.form = bytes_number(&b->in);
        r.packed = bytes_text(&b->in);
        b->in.broken |= r.form >= b->forms.n;
    }
    if (!b->in.broken)
        *VEC_PUSH(&b->records) = r;
}

static bool report_alert(const struct alert_strings *form, const struct record *record,
                         struct alert_log_state s, struct arena *a, alert_log_on_alert on_alert,
                         void *arg)
{
    struct alert_strings words;

    if (!alert_unpack(form, record->packed, a, &words))
        return false;
    on_alert(record->fp,
             &(struct alert_row){.in = {.labels = words.labels,
                                        .annotations = words.annotations,
                                        .generator_url = words.generator_url,
                                        .starts_wall_ms = s.starts_wall_ms,
                                        .ends_wall_ms = s.ends_wall_ms,
                                        .timeout = (s.flags & TIMEOUT) != 0},
                                 .left_ms = s.left_ms,
                                 .firing = (s.flags & FIRING) != 0,
                                 .repeated = (s.flags & REPEATED) != 0,
                                 .extended = (s.flags & EXTENDED) != 0},
             arg);
    return true;
}

/* Processes one record, going from newest to oldest. Returns true if the record has the current
 * labels and annotations of an existing alert. If a newer state record was seen for that alert, it
 * is stored in *state. */
static bool is_current_record(struct alert_log_reader *r, const struct record *record,
                              struct alert_log_state *state)
{
    struct id_slot *seen = id_map_next(&r->seen, record->fp, NULL);

    if (seen == NULL && record->kind == RECORD_STATE) {
        *VEC_PUSH(&r->states) = record->state;
        id_map_add(&r->seen, record->fp, r->states.n);
        return false;
    }
    if (seen == NULL) {
        id_map_add(&r->seen, record->fp, SEEN_DONE);
    } else if (seen->value != SEEN_DONE && record->kind != RECORD_STATE) {
        *state = r->states.v[seen->value - 1];
        seen->value = SEEN_DONE;
    } else {
        return false;
    }
    return record->kind == RECORD_ALERT;
}

/* Returns the uncompressed block, or "" if its compressed data is malformed. */
static struct str decompress(struct str value, struct arena *a)
{
    struct bytes_reader in = bytes_reader(value);
    uint64_t n;
    char *block;

    if (bytes_number(&in) != VERSION_COMPRESSED)
        return value;
    n = bytes_number(&in);
    if (in.broken || n == 0 || n > ROW_VALUE_MAX)
        return STR_EMPTY;
    value = bytes_take(&in, bytes_left(&in));
    block = arena_alloc_raw(a, n);
    if (LZ4_decompress_safe(value.p, block, (int)value.n, (int)n) != (int)n)
        return STR_EMPTY;
    return (struct str){block, n};
}

int alert_log_read(struct alert_log_reader *r, struct str block, alert_log_on_alert on_alert,
                   void *arg, struct err *err)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    struct block b = {.in = bytes_reader(decompress(block, a)), .arena = a};

    r->bytes += bytes_left(&b.in);
    if (bytes_number(&b.in) != VERSION && !b.in.broken)
        return err_set(err, -EINVAL, "the alert log block has an unsupported format version");
    while (bytes_left(&b.in) > 0 && !b.in.broken)
        read_record(&b);
    for (size_t i = b.records.n; i-- > 0; arena_reset(scratch)) {
        const struct record *record = &b.records.v[i];
        struct alert_log_state state = record->state;

        if (is_current_record(r, record, &state) &&
            !report_alert(&b.forms.v[record->form], record, state, scratch, on_alert, arg))
            b.in.broken = true;
    }
    VEC_CLEAR(&b.forms);
    VEC_CLEAR(&b.records);
    return b.in.broken ? err_set(err, -EINVAL, "the alert log block is malformed") : 0;
}

void alert_log_reader_clear(struct alert_log_reader *r)
{
    id_map_clear(&r->seen);
    VEC_CLEAR(&r->states);
}

/* Whenever an ALERT row is written, the alert is also deleted from the log, so the row normally
 * wins. However, the row of an earlier, resolved firing can remain if the database rejected its
 * deletion. */
bool alert_log_is_newer(const struct alert_row *logged, bool own_fires, int64_t own_starts_wall_ms)
{
    return !own_fires && logged->in.starts_wall_ms > own_starts_wall_ms;
}
