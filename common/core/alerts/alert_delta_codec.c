#include "common/core/alerts/alert_delta_codec.h"

#include <stdlib.h>

#define BUFFER_KEPT_MAX KIB(64)
#define PIECE_NUMBERS ((size_t)3 * BYTES_NUMBER_MAX)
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
};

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

static void put_literal(struct packing *p, struct str literal)
{
    p->numbers = bytes_put_number(p->numbers, literal.n);
    p->texts = bytes_put(p->texts, literal);
}

/* Encodes `s` as a word-by-word difference from the pattern. Common text is taken from the pattern.
 * At a difference, the rest of the word replaces the rest of the pattern's word, except for a
 * common suffix. Returns false if this encoding saves no space. */
static bool put_pieces(struct packing *p, struct str pattern, struct str s)
{
    const struct packing from = *p;
    size_t i = 0, k = 0; /* positions in s and in the pattern */

    for (;;) {
        size_t most = s.n - i < pattern.n - k ? s.n - i : pattern.n - k;
        size_t kept = most > 0 ? common_prefix(s.p + i, pattern.p + k, most) : 0, i_end, k_end;

        p->numbers = bytes_put_number(p->numbers, kept);
        i += kept;
        k += kept;
        if (i == s.n)
            return true;
        i_end = k < pattern.n ? word_end(s, i) : s.n;
        k_end = word_end(pattern, k);
        while (i_end > i && k_end > k && s.p[i_end - 1] == pattern.p[k_end - 1]) {
            i_end--;
            k_end--;
        }
        put_literal(p, str_sub(s, i, i_end));
        if (i_end == s.n)
            return true;
        p->numbers = bytes_put_number(p->numbers, k_end - k);
        i = i_end;
        k = k_end;
        if ((size_t)(p->numbers - from.numbers + p->texts - from.texts) > i + WASTE_MAX)
            return false;
    }
}

static void put_text(struct packing *p, struct str pattern, struct str s)
{
    struct packing before;

    if (bytes_eq_str(pattern, s)) {
        *p->numbers++ = 0;
        return;
    }
    p->numbers = bytes_put_number(p->numbers, s.n + 1);
    before = *p;
    if (s.n == 0 || put_pieces(p, pattern, s))
        return;
    *p = before;
    *p->numbers++ = 0;
    put_literal(p, s);
}

static void put_label(struct packing *p, struct str pattern, struct str s)
{
    bool same = bytes_eq_str(pattern, s);

    p->numbers = bytes_put_number(p->numbers, same ? 0 : s.n + 1);
    if (!same)
        p->texts = bytes_put(p->texts, s);
}

void alert_packer_clear(struct alert_packer *p)
{
    free(p->buffer);
    *p = (struct alert_packer){0};
}

/* The buffer starts with the length of the numbers section, followed by the numbers. The literal
 * text is first written to the last part of the buffer, and is then copied to directly after the
 * numbers. */
struct alert_packed alert_pack(struct alert_packer *packer, const struct alert_strings *pattern,
                               const struct alert_strings *words)
{
    size_t fields = words->labels.n + words->annotations.n + 1, half = words->generator_url.n;
    size_t numbers_n, labels_n, annotations_n, texts_n;
    char length[BYTES_NUMBER_MAX], *numbers, *texts, *begin;
    struct packing p;

    LABELS_EACH (&words->labels, it)
        half += it->value.n;
    LABELS_EACH (&words->annotations, it)
        half += it->value.n;
    half += BYTES_NUMBER_MAX + fields * (BYTES_NUMBER_MAX + WASTE_MAX + PIECE_NUMBERS);
    if (packer->cap < 3 * half || (packer->cap > BUFFER_KEPT_MAX && 3 * half <= BUFFER_KEPT_MAX)) {
        free(packer->buffer);
        packer->buffer = xmalloc(packer->cap = 3 * half);
    }
    p.numbers = numbers = packer->buffer + BYTES_NUMBER_MAX;
    p.texts = texts = packer->buffer + 2 * half;
    for (size_t i = 0; i < words->labels.n; i++)
        put_label(&p, pattern->labels.v[i].value, words->labels.v[i].value);
    labels_n = (size_t)(p.texts - texts);
    for (size_t i = 0; i < words->annotations.n; i++)
        put_text(&p, pattern->annotations.v[i].value, words->annotations.v[i].value);
    annotations_n = (size_t)(p.texts - texts) - labels_n;
    put_text(&p, pattern->generator_url, words->generator_url);
    texts_n = (size_t)(p.texts - texts);
    numbers_n = (size_t)(p.numbers - numbers);
    begin = numbers - (bytes_put_number(length, numbers_n) - length);
    (void)bytes_put_number(begin, numbers_n);
    memcpy(p.numbers, texts, texts_n);
    return (struct alert_packed){.bytes = {begin, (size_t)(p.numbers - begin) + texts_n},
                                 .label_bytes = {texts, labels_n},
                                 .annotation_bytes = {texts + labels_n, annotations_n}};
}

/* ---- unpacking ---- */

/* Iterator over a string that differs from the pattern. It alternates between a piece of the
 * pattern and a literal piece. */
struct pieces {
    struct alert_unpacker *u;
    struct bytes_reader pattern;
    size_t left;
    bool begun, literal;
};

static inline bool next_piece(struct pieces *p, struct str *ret)
{
    struct alert_unpacker *u = p->u;

    if (p->left == 0)
        return false;
    if (p->begun && !p->literal)
        (void)bytes_take(&p->pattern, bytes_number(&u->numbers));
    *ret = bytes_take(p->literal ? &u->texts : &p->pattern, bytes_number(&u->numbers));
    p->begun = true;
    p->literal = !p->literal;
    if (ret->n > p->left || p->pattern.broken || u->numbers.broken) {
        u->numbers.broken = true;
        return false;
    }
    p->left -= ret->n;
    return true;
}

static char *put_all_pieces(struct alert_unpacker *u, struct str pattern, size_t n, char *to)
{
    struct pieces p = {.u = u, .pattern = bytes_reader(pattern), .left = n};
    struct str piece;

    while (next_piece(&p, &piece))
        to = bytes_put(to, piece);
    return to;
}

struct str alert_unpack_text(struct alert_unpacker *u, struct str pattern, struct arena *a)
{
    uint64_t code = bytes_number(&u->numbers);
    char *text;

    if (code == 0)
        return pattern;
    if (code - 1 > pattern.n + bytes_left(&u->texts)) {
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
    struct pieces p = {.u = u, .pattern = bytes_reader(pattern), .left = text.n};
    struct str piece;

    if (code == 0)
        return bytes_eq_str(pattern, text);
    if (code - 1 != text.n)
        return false;
    while (next_piece(&p, &piece)) {
        if (!bytes_eq(piece.p, text.p + text.n - p.left - piece.n, piece.n))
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
