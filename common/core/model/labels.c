#include "common/core/model/labels.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/bytes.h"
#include "common/base/hash.h"
#include "common/base/json/json.h"
#include "common/base/utf8.h"

#include <stdlib.h>

#define SEPARATOR 0xFF /* This byte cannot occur in valid UTF-8. */

struct str labels_get(struct labels l, struct str name)
{
    LABELS_EACH (&l, it) {
        if (bytes_eq_str(it->name, name))
            return it->value;
    }
    return STR_EMPTY;
}

bool labels_eq(struct labels a, struct labels b)
{
    if (a.n != b.n)
        return false;
    for (size_t i = 0; i < a.n; i++) {
        if (!str_eq(a.v[i].name, b.v[i].name) || !str_eq(a.v[i].value, b.v[i].value))
            return false;
    }
    return true;
}

int labels_cmp(struct labels a, struct labels b)
{
    if (a.n != b.n)
        return a.n < b.n ? -1 : 1;
    for (size_t i = 0; i < a.n; i++) {
        int by_name = str_cmp(a.v[i].name, b.v[i].name);

        if (by_name != 0) /* The set that lacks the smaller name sorts first. */
            return -by_name;

        int by_value = str_cmp(a.v[i].value, b.v[i].value);

        if (by_value != 0)
            return by_value;
    }
    return 0;
}

int labels_cmp_empty_last(struct str a, struct str b)
{
    if ((a.n == 0) != (b.n == 0))
        return a.n != 0 ? -1 : 1;
    return str_cmp(a, b);
}

int labels_cmp_alert(struct labels a, struct labels b)
{
    int c = labels_cmp_empty_last(labels_get(a, STR("job")), labels_get(b, STR("job")));

    if (c == 0)
        c = labels_cmp_empty_last(labels_get(a, STR("instance")), labels_get(b, STR("instance")));
    return c != 0 ? c : labels_cmp(a, b);
}

static void merge(const struct label *from, size_t low, size_t mid, size_t high, struct label *to)
{
    size_t i = low, j = mid;

    for (size_t k = low; k < high; k++) {
        if (i < mid && (j >= high || str_cmp(from[i].name, from[j].name) <= 0))
            to[k] = from[i++];
        else
            to[k] = from[j++];
    }
}

/* Sorts with a stable merge sort, because the last of several equal names must stay last. qsort is
 * not stable. */
static void sort_by_name(struct label *v, size_t n)
{
    struct label *other = xmalloc(n * sizeof(*v));
    struct label *from = v, *to = other;

    for (size_t width = 1; width < n; width *= 2) {
        for (size_t low = 0; low < n; low += 2 * width)
            merge(from, low, low + width < n ? low + width : n,
                  low + 2 * width < n ? low + 2 * width : n, to);

        struct label *swap = from;

        from = to;
        to = swap;
    }
    if (from != v)
        memcpy(v, from, n * sizeof(*v));
    free(other);
}

/* Equivalent to str_cmp, with a fast path because most names differ in their first byte. */
static inline int name_cmp(struct str a, struct str b)
{
    return a.n > 0 && b.n > 0 && a.p[0] != b.p[0] ? (uint8_t)a.p[0] - (uint8_t)b.p[0]
                                                  : str_cmp(a, b);
}

static size_t sort(struct label *v, size_t n, bool keep_empty)
{
    size_t kept = 0, in_order = 0;

    while (in_order < n && (keep_empty || v[in_order].value.n > 0) &&
           (in_order == 0 || name_cmp(v[in_order - 1].name, v[in_order].name) < 0))
        in_order++;
    if (in_order == n)
        return n;
    sort_by_name(v, n);
    for (size_t i = 0; i < n; i++) {
        bool last_of_name = i + 1 == n || !str_eq(v[i].name, v[i + 1].name);

        if (last_of_name && (keep_empty || v[i].value.n != 0))
            v[kept++] = v[i];
    }
    return kept;
}

size_t labels_sort(struct label *v, size_t n)
{
    return sort(v, n, false);
}

size_t labels_sort_all(struct label *v, size_t n)
{
    return sort(v, n, true);
}

uint64_t labels_fingerprint(struct labels l)
{
    static const uint8_t separator = SEPARATOR;
    uint64_t h = FNV1A_64_BASIS;

    LABELS_EACH (&l, it) {
        h = fnv1a_64(h, it->name.p, it->name.n);
        h = fnv1a_64(h, &separator, 1);
        h = fnv1a_64(h, it->value.p, it->value.n);
        h = fnv1a_64(h, &separator, 1);
    }
    return h;
}

static size_t flat_bytes(struct labels l)
{
    size_t n = 0;

    LABELS_EACH (&l, it)
        n += it->name.n + it->value.n + 2;
    return n;
}

static inline char *flat_add(char *to, struct str s, char end)
{
    to = bytes_put(to, s);
    *to = end;
    return to + 1;
}

static void flatten(char *to, struct labels l)
{
    LABELS_EACH (&l, it)
        to = flat_add(flat_add(to, it->name, (char)SEPARATOR), it->value, (char)SEPARATOR);
}

void labels_fingerprints(const struct labels l[LABELS_BATCH_SIZE], uint64_t ret[LABELS_BATCH_SIZE])
{
    char flat[LABELS_BATCH_SIZE][KIB(4)];
    struct str texts[LABELS_BATCH_SIZE];

    for (size_t i = 0; i < LABELS_BATCH_SIZE; i++) {
        size_t n = flat_bytes(l[i]);

        texts[i] = (struct str){.p = flat[i], .n = n <= sizeof(flat[i]) ? n : 0};
        if (texts[i].n > 0)
            flatten(flat[i], l[i]);
    }
    fnv1a_64_of_four(texts, ret);
    for (size_t i = 0; i < LABELS_BATCH_SIZE; i++) {
        if (texts[i].n == 0)
            ret[i] = labels_fingerprint(l[i]);
    }
}

uint64_t labels_xxh64(struct labels l)
{
    /* Initialized because GCC cannot prove that the buffer is not read for an empty set. */
    char small[1024] = "";
    size_t n = flat_bytes(l);
    char *flat = n <= sizeof(small) ? small : xmalloc(n);
    uint64_t h;

    flatten(flat, l);
    h = xxh64(flat, n, 0);
    if (flat != small)
        free(flat);
    return h;
}

size_t labels_copy_bytes(struct labels l)
{
    return l.n * sizeof(struct label) + flat_bytes(l);
}

struct labels labels_copy(struct arena *a, struct labels l)
{
    return labels_copy_to(l.n > 0 ? arena_alloc_raw(a, labels_copy_bytes(l)) : NULL, l);
}

struct labels labels_copy_to(void *buffer, struct labels l)
{
    if (l.n == 0)
        return (struct labels){0};
    ANALYZER_ASSUME(buffer != NULL);

    struct label *v = buffer;
    char *to = (char *)(v + l.n);

    for (size_t i = 0; i < l.n; i++) {
        v[i] = (struct label){.name = {.p = to, .n = l.v[i].name.n}};
        to = flat_add(to, l.v[i].name, '\0');
        v[i].value = (struct str){.p = to, .n = l.v[i].value.n};
        to = flat_add(to, l.v[i].value, '\0');
    }
    return (struct labels){.v = v, .n = l.n};
}

struct labels labels_with(struct arena *a, struct labels l, struct str name, struct str value)
{
    struct label *v = ARENA_ARRAY(a, struct label, l.n + 1);
    size_t n = 0, i = 0;

    while (i < l.n && str_cmp(l.v[i].name, name) < 0)
        v[n++] = l.v[i++];
    if (i < l.n && str_eq(l.v[i].name, name))
        i++;
    if (value.n != 0)
        v[n++] = (struct label){.name = name, .value = value};
    while (i < l.n)
        v[n++] = l.v[i++];
    return (struct labels){.v = v, .n = n};
}

void labels_add_text(struct buf *b, struct labels l)
{
    buf_add_char(b, '{');
    for (size_t i = 0; i < l.n; i++) {
        if (i > 0)
            buf_add_str(b, STR(", "));
        buf_add_str(b, l.v[i].name);
        buf_add_char(b, '=');
        go_quote(b, l.v[i].value);
    }
    buf_add_char(b, '}');
}

void labels_add_json(struct json_writer *w, struct labels l)
{
    json_open_object(w);
    LABELS_EACH (&l, it) {
        json_key_str(w, it->name);
        json_add_str(w, it->value);
    }
    json_close_object(w);
}

void labels_put_json(struct json_writer *w, const char *key, struct labels l)
{
    json_key(w, key);
    labels_add_json(w, l);
}

bool label_name_valid_classic(struct str name)
{
    for (size_t i = 0; i < name.n; i++) {
        char c = name.p[i];

        if (!ascii_is_letter(c) && c != '_' && !(ascii_is_digit(c) && i > 0))
            return false;
    }
    return name.n > 0;
}

bool label_name_valid_utf8(struct str name)
{
    return name.n > 0 && utf8_valid(name);
}
