#include "common/core/alerts/alert_delta_codec.h"

#include <stdlib.h>

#define BUFFER_KEPT_MAX KIB(64)
#define PIECE_NUMBERS ((size_t)3 * BYTES_NUMBER_MAX)
#define REFERENCED_BYTES_MAX KIB(8) /* per alert; further mentions are stored as literals */
#define WASTE_MAX 8 /* bytes by which the piecewise encoding may exceed the plain string */

static bool same_names(struct labels a, struct labels b)
{
    if (a.n != b.n)
        return false;
    for (size_t i = 0; i < a.n; i++) {
        if (!bytes_eq_str(a.v[i].name, b.v[i].name))
            return false;
    }
    return true;
}

bool alert_strings_same_names(const struct alert_strings *a, const struct alert_strings *b)
{
    return same_names(a->labels, b->labels) && same_names(a->annotations, b->annotations);
}

/* ---- packing ---- */

struct packing {
    char *numbers, *texts; /* write positions in the two output sections */
    size_t referenced_bytes;
};

/* Iterates over the pattern's label mentions while an alert is packed. */
struct mention_cursor {
    const struct label_mention *next, *end;
    const struct label *labels, *pattern_labels;
    uint32_t referable; /* has a bit for each mentionable label that differs from the pattern */
    size_t text;        /* index of the text that is being packed */
};

/* Consumes the next mention of a referable label that starts between the offsets `from` and `to`
 * of the pattern's text, inclusive. Returns NULL if there is none. */
static const struct label_mention *next_mention(struct mention_cursor *c, size_t from, size_t to)
{
    while (c->next < c->end &&
           (c->next->text < c->text || (c->next->text == c->text && c->next->at <= to))) {
        const struct label_mention *m = c->next++;

        if (m->text == c->text && m->at >= from && (c->referable >> m->label & 1) != 0)
            return m;
    }
    return NULL;
}

/* `rest` is the remaining part of the text, and its first `common` bytes equal the pattern's text
 * at offset `from`. Returns the first mention in that range at which `rest` has the alert's own
 * label value, or NULL. */
static const struct label_mention *find_reference(struct mention_cursor *c, struct str rest,
                                                  size_t from, size_t common)
{
    const struct label_mention *m;

    while ((m = next_mention(c, from, from + common)) != NULL) {
        struct str value = c->labels[m->label].value;
        size_t at = m->at - from;

        if (value.n <= rest.n - at && bytes_eq(rest.p + at, value.p, value.n))
            break;
    }
    return m;
}

static size_t common_prefix(const char *a, const char *b, size_t n)
{
    size_t i = 0;

    for (; n - i >= 8; i += 8) {
        uint64_t differ = bytes_load8(a + i) ^ bytes_load8(b + i);

        if (differ != 0)
            return i + (size_t)(__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__
                                    ? __builtin_ctzll(differ)
                                    : __builtin_clzll(differ)) /
                           8;
    }
    while (i < n && a[i] == b[i])
        i++;
    return i;
}

static size_t word_end(struct str s, size_t from)
{
    const char *space = from < s.n ? memchr(s.p + from, ' ', s.n - from) : NULL;

    return space != NULL ? (size_t)(space - s.p) : s.n;
}

static inline void put_literal(struct packing *p, struct str literal)
{
    p->numbers = bytes_put_number(p->numbers, literal.n);
    p->texts = bytes_put(p->texts, literal);
}

/* Encodes `s` as a word-by-word difference from the pattern. Common text is taken from the pattern.
 * At a difference that is not a label value, the rest of the word replaces the rest of the
 * pattern's word, except for a common suffix. Returns false if this encoding saves no space. */
static bool put_pieces(struct packing *p, struct mention_cursor *c, struct str pattern,
                       struct str s)
{
    const struct packing from = *p;
    size_t i = 0, k = 0; /* positions in s and in the pattern */

    while (i < s.n) {
        size_t most = s.n - i < pattern.n - k ? s.n - i : pattern.n - k;
        size_t kept = most > 0 ? common_prefix(s.p + i, pattern.p + k, most) : 0, i_end, k_end;
        const struct label_mention *m = find_reference(c, (struct str){s.p + i, s.n - i}, k, kept);

        if ((size_t)(p->numbers - from.numbers + p->texts - from.texts) > i + WASTE_MAX)
            return false;
        if (m != NULL && p->referenced_bytes + c->labels[m->label].value.n > REFERENCED_BYTES_MAX)
            m = NULL;
        if (m != NULL)
            kept = m->at - k;
        p->numbers = bytes_put_number(p->numbers, kept);
        i += kept;
        k += kept;
        if (m != NULL) {
            p->numbers = bytes_put_number(p->numbers, s.n - i + 1 + m->label);
            p->referenced_bytes += c->labels[m->label].value.n;
            i += c->labels[m->label].value.n;
            k += c->pattern_labels[m->label].value.n;
            continue;
        }
        if (i == s.n)
            break;
        i_end = k < pattern.n ? word_end(s, i) : s.n;
        k_end = word_end(pattern, k);
        while (i_end > i && k_end > k && s.p[i_end - 1] == pattern.p[k_end - 1]) {
            i_end--;
            k_end--;
        }
        put_literal(p, (struct str){s.p + i, i_end - i});
        if (i_end < s.n)
            p->numbers = bytes_put_number(p->numbers, k_end - k);
        i = i_end;
        k = k_end;
    }
    return true;
}

static void put_text(struct packing *p, struct mention_cursor *c, struct str pattern, struct str s)
{
    struct packing before;

    if (bytes_eq_str(pattern, s)) {
        *p->numbers++ = 0;
        return;
    }
    p->numbers = bytes_put_number(p->numbers, s.n + 1);
    before = *p;
    if (s.n == 0 || put_pieces(p, c, pattern, s))
        return;
    *p = before;
    *p->numbers++ = 0;
    put_literal(p, s);
}

static inline void put_label(struct packing *p, struct str s, bool same)
{
    p->numbers = bytes_put_number(p->numbers, same ? 0 : s.n + 1);
    if (!same)
        p->texts = bytes_put(p->texts, s);
}

void alert_packer_clear(struct alert_packer *p)
{
    free(p->buffer);
    *p = (struct alert_packer){0};
}

static size_t value_bytes(const struct alert_strings *words)
{
    size_t n = words->generator_url.n;

    LABELS_EACH (&words->labels, it)
        n += it->value.n;
    LABELS_EACH (&words->annotations, it)
        n += it->value.n;
    return n;
}

/* Makes room for the values of `words` and `extra` more bytes. The buffer starts with the length of
 * the numbers section, followed by the numbers. The literal text is written to the last part of the
 * buffer, and end_packing copies it to directly after the numbers. */
static struct packing begin_packing(struct alert_packer *packer, const struct alert_strings *words,
                                    size_t extra)
{
    size_t fields = words->labels.n + words->annotations.n + 1;
    size_t section = value_bytes(words) + extra + BYTES_NUMBER_MAX +
                     fields * (BYTES_NUMBER_MAX + WASTE_MAX + PIECE_NUMBERS);

    if (packer->cap < 3 * section ||
        (packer->cap > BUFFER_KEPT_MAX && 3 * section <= BUFFER_KEPT_MAX)) {
        free(packer->buffer);
        packer->buffer = xmalloc(packer->cap = 3 * section);
    }
    return (struct packing){.numbers = packer->buffer + BYTES_NUMBER_MAX,
                            .texts = packer->buffer + 2 * section};
}

static inline struct str end_packing(const struct packing *start, const struct packing *end)
{
    size_t numbers_n = (size_t)(end->numbers - start->numbers),
           texts_n = (size_t)(end->texts - start->texts);
    char length[BYTES_NUMBER_MAX];
    char *begin = start->numbers - (bytes_put_number(length, numbers_n) - length);

    (void)bytes_put_number(begin, numbers_n);
    memcpy(end->numbers, start->texts, texts_n);
    return (struct str){begin, (size_t)(end->numbers - begin) + texts_n};
}

/* Returns the value of annotation i, or generatorURL if i is the number of annotations. */
static struct str text_at(const struct alert_strings *words, size_t i)
{
    return i < words->annotations.n ? words->annotations.v[i].value : words->generator_url;
}

struct alert_packed alert_pack(struct alert_packer *packer, const struct alert_strings *pattern,
                               const struct label_mentions *mentions,
                               const struct alert_strings *words)
{
    struct mention_cursor c = {.next = mentions->v,
                               .end = mentions->v + mentions->n,
                               .labels = words->labels.v,
                               .pattern_labels = pattern->labels.v};
    const struct packing start = begin_packing(packer, words, 0);
    struct packing p = start;
    const char *annotations, *last_text = NULL;

    for (size_t i = 0; i < words->labels.n; i++) {
        struct str value = words->labels.v[i].value;
        bool same = bytes_eq_str(pattern->labels.v[i].value, value);

        put_label(&p, value, same);
        if (!same && i < MENTION_LABELS_MAX && label_is_mentionable(value))
            c.referable |= UINT32_C(1) << i;
    }
    annotations = p.texts;
    for (; c.text <= words->annotations.n; c.text++) {
        last_text = p.texts;
        put_text(&p, &c, text_at(pattern, c.text), text_at(words, c.text));
    }
    return (struct alert_packed){
        .bytes = end_packing(&start, &p),
        .label_bytes = {start.texts, (size_t)(annotations - start.texts)},
        .annotation_bytes = {annotations, (size_t)(last_text - annotations)},
        .referenced_bytes = p.referenced_bytes};
}

/* ---- unpacking ---- */

/* A string that differs from the pattern is a sequence of edits. */
struct edit {
    struct str kept;     /* a piece of the pattern */
    struct str inserted; /* a literal piece or a label value, which follows `kept` */
    uint64_t skipped;    /* length of the pattern's text that `inserted` replaces */
};

struct edits {
    struct alert_unpacker *u;
    struct bytes_reader pattern;
    size_t left; /* length of the string after the edits that have been read */
};

/* Inlining keeps the iterator in registers. */
static inline __attribute__((always_inline)) bool next_edit(struct edits *e, struct edit *ret)
{
    struct alert_unpacker *u = e->u;

    if (e->left == 0)
        return false;
    *ret = (struct edit){.kept = bytes_take(&e->pattern, bytes_number(&u->numbers)),
                         .inserted = STR_EMPTY};
    if (ret->kept.n < e->left) {
        uint64_t left = e->left - ret->kept.n, code = bytes_number(&u->numbers);

        if (code <= left) {
            ret->inserted = bytes_take(&u->texts, code);
            ret->skipped = code < left ? bytes_number(&u->numbers) : 0;
        } else if (code - left - 1 < u->labels.n) {
            ret->inserted = u->labels.v[code - left - 1].value;
            ret->skipped = u->pattern_labels.v[code - left - 1].value.n;
        } else {
            u->numbers.broken = true;
        }
        (void)bytes_take(&e->pattern, ret->skipped);
    }
    if (ret->kept.n + ret->inserted.n > e->left || e->pattern.broken || u->numbers.broken) {
        u->numbers.broken = true;
        return false;
    }
    e->left -= ret->kept.n + ret->inserted.n;
    return true;
}

static char *put_all_pieces(struct alert_unpacker *u, struct str pattern, size_t n, char *to)
{
    struct edits edits = {.u = u, .pattern = bytes_reader(pattern), .left = n};
    struct edit edit;

    while (next_edit(&edits, &edit))
        to = bytes_put(bytes_put(to, edit.kept), edit.inserted);
    return to;
}

struct str alert_unpack_text(struct alert_unpacker *u, struct str pattern, struct arena *a)
{
    uint64_t code = bytes_number(&u->numbers);
    char *text;

    if (code == 0)
        return pattern;
    if (code - 1 > pattern.n + bytes_left(&u->texts) + REFERENCED_BYTES_MAX) {
        u->numbers.broken = true;
        return STR_EMPTY;
    }
    text = arena_alloc_raw(a, code - 1);
    return (struct str){text, (size_t)(put_all_pieces(u, pattern, code - 1, text) - text)};
}

char *alert_unpack_to(struct alert_unpacker *u, struct str pattern, char *to)
{
    uint64_t code = bytes_number(&u->numbers);

    return code == 0 ? bytes_put(to, pattern) : put_all_pieces(u, pattern, code - 1, to);
}

bool alert_unpack_equals(struct alert_unpacker *u, struct str pattern, struct str text)
{
    uint64_t code = bytes_number(&u->numbers);
    struct edits edits = {.u = u, .pattern = bytes_reader(pattern), .left = text.n};
    struct edit edit;

    if (code == 0)
        return bytes_eq_str(pattern, text);
    if (code - 1 != text.n)
        return false;
    for (const char *at = text.p; next_edit(&edits, &edit); at += edit.kept.n + edit.inserted.n) {
        if (!bytes_eq(edit.kept.p, at, edit.kept.n) ||
            !bytes_eq(edit.inserted.p, at + edit.kept.n, edit.inserted.n))
            return false;
    }
    return true;
}

bool alert_unpack(const struct alert_strings *pattern, struct str packed, struct arena *a,
                  struct alert_strings *ret)
{
    size_t labels_n = pattern->labels.n, n = labels_n + pattern->annotations.n;
    struct label *v = arena_alloc_raw(a, n * sizeof(*v));
    struct alert_unpacker u = alert_unpacker(packed);

    for (size_t i = 0; i < labels_n; i++)
        v[i] = (struct label){pattern->labels.v[i].name,
                              alert_unpack_label(&u, pattern->labels.v[i].value)};
    u.labels = (struct labels){.v = v, .n = labels_n};
    u.pattern_labels = pattern->labels;
    for (size_t i = labels_n; i < n; i++) {
        const struct label *from = &pattern->annotations.v[i - labels_n];

        v[i] = (struct label){from->name, alert_unpack_text(&u, from->value, a)};
    }
    *ret =
        (struct alert_strings){.labels = {.v = v, .n = labels_n},
                               .annotations = {.v = v + labels_n, .n = n - labels_n},
                               .generator_url = alert_unpack_text(&u, pattern->generator_url, a)};
    return !u.numbers.broken && !u.texts.broken && bytes_left(&u.numbers) == 0 &&
           bytes_left(&u.texts) == 0;
}

/* ---- converting to the database format ---- */

static void repack_edits(struct packing *p, struct alert_unpacker *u, struct str pattern)
{
    uint64_t code = bytes_number(&u->numbers);
    struct edits edits = {
        .u = u, .pattern = bytes_reader(pattern), .left = code > 0 ? code - 1 : 0};
    struct edit edit;

    p->numbers = bytes_put_number(p->numbers, code);
    while (next_edit(&edits, &edit)) {
        p->numbers = bytes_put_number(p->numbers, edit.kept.n);
        if (edits.left > 0 || edit.inserted.n > 0)
            put_literal(p, edit.inserted);
        if (edits.left > 0)
            p->numbers = bytes_put_number(p->numbers, edit.skipped);
    }
}

static void repack_in_full(struct packing *p, struct alert_unpacker *u, struct str pattern)
{
    size_t n = (size_t)(alert_unpack_to(u, pattern, p->texts) - p->texts);

    p->texts += n;
    p->numbers = bytes_put_number(p->numbers, n + 1);
    if (n > 0)
        p->numbers = bytes_put_number(bytes_put_number(p->numbers, 0), n);
}

struct str alert_repack(struct alert_packer *packer, const struct alert_strings *pattern,
                        struct str packed, enum alert_repacking how)
{
    const struct packing start = begin_packing(packer, pattern, packed.n + REFERENCED_BYTES_MAX);
    struct packing p = start;
    struct alert_unpacker u = alert_unpacker(packed);
    struct label labels[MENTION_LABELS_MAX];

    u.labels.v = labels;
    u.pattern_labels = pattern->labels;
    for (size_t i = 0; i < pattern->labels.n; i++) {
        struct str value = alert_unpack_label(&u, pattern->labels.v[i].value);

        put_label(&p, value, how == REPACK_DIFFERENCE && value.p == pattern->labels.v[i].value.p);
        if (i < ARRAY_SIZE(labels))
            labels[u.labels.n++].value = value;
    }
    for (size_t i = 0; i <= pattern->annotations.n; i++) {
        if (how == REPACK_DIFFERENCE)
            repack_edits(&p, &u, text_at(pattern, i));
        else
            repack_in_full(&p, &u, text_at(pattern, i));
    }
    return end_packing(&start, &p);
}
