#include "common/core/api/alert_truncate.h"

#include "common/base/hash.h"
#include "common/base/utf8.h"

#define MARK_BYTES 64 /* maximum size of the marker that replaces the end of a value */

static size_t text_bytes(struct labels l)
{
    size_t n = 0;

    LABELS_EACH (&l, it)
        n += it->name.n + it->value.n;
    return n;
}

/* Returns the largest length to which long values can be truncated so that all values fit into
 * `room`. */
static size_t truncation_length(struct labels l, size_t room)
{
    size_t at = 0;

    for (size_t next = room / l.n; next > at;) {
        size_t longer = 0, left = room;

        at = next;
        LABELS_EACH (&l, it) {
            if (it->value.n > at)
                longer++;
            else
                left -= it->value.n;
        }
        next = longer > 0 ? left / longer : at;
    }
    return at;
}

static struct str truncate_value(struct str value, size_t bytes, bool identity, struct arena *a)
{
    struct str head = str_sub(value, 0, utf8_truncated_length(value, bytes - MARK_BYTES));

    if (identity)
        return arena_fmt(a, STR_FMT "… (%zu bytes, %016lx)", STR_ARG(head), value.n,
                         xxh64(value.p, value.n, 0));
    return arena_fmt(a, STR_FMT "… (truncated from %zu bytes)", STR_ARG(head), value.n);
}

/* Truncates values until the pairs fit into `max` bytes. Returns false if the names leave no room
 * for values. */
static bool truncate_to_fit(struct labels *l, size_t max, bool identity, struct arena *a)
{
    size_t names = 0, at;
    struct label *v;

    LABELS_EACH (l, it)
        names += it->name.n;
    if (names >= max)
        return false;
    at = truncation_length(*l, max - names);
    if (at < MARK_BYTES)
        return false;
    v = ARENA_ARRAY(a, struct label, l->n);
    for (size_t i = 0; i < l->n; i++) {
        v[i] = l->v[i];
        if (v[i].value.n > at)
            v[i].value = truncate_value(v[i].value, at, identity, a);
    }
    l->v = v;
    return true;
}

static void add_truncation_annotation(struct alert_input *in, struct labels original,
                                      struct arena *a)
{
    struct label *v = ARENA_ARRAY(a, struct label, in->annotations.n + 1);
    struct buf names CLEARED = BUF_EMPTY;

    for (size_t i = 0; i < original.n; i++) {
        if (original.v[i].value.n != in->labels.v[i].value.n)
            buf_add_fmt(&names, "%slabel " STR_FMT, names.n > 0 ? ", " : "",
                        STR_ARG(original.v[i].name));
    }
    if (in->annotations.n > 0)
        memcpy(v, in->annotations.v, in->annotations.n * sizeof(*v));
    v[in->annotations.n] = (struct label){.name = STR(API_TRUNCATED_ANNOTATION),
                                          .value = arena_str(a, buf_str(&names))};
    in->annotations = (struct labels){.v = v, .n = labels_sort_all(v, in->annotations.n + 1)};
}

bool api_truncate_alert(struct alert_input *in, struct arena *a, bool *ret_cut)
{
    struct labels original = in->labels;

    if (text_bytes(in->labels) > API_LABELS_BYTES_MAX) {
        if (!truncate_to_fit(&in->labels, API_LABELS_BYTES_MAX, true, a))
            return false;
        add_truncation_annotation(in, original, a);
        *ret_cut = true;
    }
    if (text_bytes(in->annotations) + in->generator_url.n <= API_ANNOTATIONS_BYTES_MAX)
        return true;
    *ret_cut = true;
    if (in->generator_url.n > API_LABELS_BYTES_MAX) /* a truncated URL would be useless */
        in->generator_url = STR_EMPTY;
    if (text_bytes(in->annotations) + in->generator_url.n > API_ANNOTATIONS_BYTES_MAX &&
        !truncate_to_fit(&in->annotations, API_ANNOTATIONS_BYTES_MAX - in->generator_url.n, false,
                         a))
        in->annotations = (struct labels){0}; /* the names alone exceed the limit */
    return true;
}
