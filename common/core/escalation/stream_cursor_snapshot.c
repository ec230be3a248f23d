#include "common/core/escalation/stream_cursor_snapshot.h"

#include "common/base/vec.h"

void stream_cursors_clear(struct stream_cursors *k)
{
    VEC_EACH (k, struct stream_cursor, s)
        VEC_CLEAR(&s->windows);
    VEC_CLEAR(k);
}

/* Returns the index of the stream, or the index at which it would be inserted. */
static size_t lower_bound(const struct stream_cursors *k, struct str uuid)
{
    size_t low = 0, high = k->n;

    while (low < high) {
        size_t mid = low + (high - low) / 2;

        if (str_cmp(str_from(k->v[mid].uuid), uuid) < 0)
            low = mid + 1;
        else
            high = mid;
    }
    return low;
}

static struct stream_cursor *find(const struct stream_cursors *k, struct str uuid)
{
    size_t at = lower_bound(k, uuid);

    return at < k->n && str_eq_c(uuid, k->v[at].uuid) ? &k->v[at] : NULL;
}

static bool has_rows(const struct stream_cursor *s, uint64_t epoch, struct cursor_window rows)
{
    if (s->epoch != epoch)
        return s->epoch > epoch; /* A newer epoch repeats the state of the earlier ones. */
    if (rows.to <= s->cursor)
        return true;
    for (size_t n = s->windows.n; n > 0 && rows.to <= s->windows.v[n - 1].to; n--) {
        if (rows.from >= s->windows.v[n - 1].from)
            return true;
    }
    return false;
}

/* ---- adding rows ---- */

/* Advances the cursor and merges into it the windows that it reaches. */
static void raise_cursor(struct stream_cursor *s, uint64_t cursor)
{
    if (cursor > s->cursor)
        s->cursor = cursor;
    while (s->windows.n > 0 && s->windows.v[0].from <= s->cursor + 1) {
        if (s->windows.v[0].to > s->cursor)
            s->cursor = s->windows.v[0].to;
        VEC_REMOVE(&s->windows, 0);
    }
}

static void add_window(struct stream_cursor *s, struct cursor_window w)
{
    size_t at = 0;

    if (w.to < w.from || w.to <= s->cursor)
        return;
    while (at < s->windows.n && s->windows.v[at].to + 1 < w.from)
        at++;
    while (at < s->windows.n && s->windows.v[at].from <= w.to + 1) {
        /* Merge windows that overlap or are adjacent. */
        if (s->windows.v[at].from < w.from)
            w.from = s->windows.v[at].from;
        if (s->windows.v[at].to > w.to)
            w.to = s->windows.v[at].to;
        VEC_REMOVE(&s->windows, at);
    }
    (void)VEC_PUSH(&s->windows);
    memmove(&s->windows.v[at + 1], &s->windows.v[at], (s->windows.n - 1 - at) * sizeof(w));
    s->windows.v[at] = w;
    if (s->windows.n > CURSOR_WINDOWS_MAX)
        VEC_REMOVE(&s->windows, 0);
    raise_cursor(s, 0);
}

/* Returns the stream's entry for the epoch, creating or resetting it if necessary. Returns NULL if
 * a newer epoch is known or if there is no room for the stream. */
static struct stream_cursor *entry_for_epoch(struct stream_cursors *k, struct str uuid,
                                             uint64_t epoch)
{
    struct stream_cursor *s = find(k, uuid);

    if (s == NULL && (uuid.n > STREAM_UUID_MAX || k->n >= CURSORS_MAX))
        return NULL;
    if (s == NULL) {
        size_t at = lower_bound(k, uuid);

        (void)VEC_PUSH(k);
        s = &k->v[at];
        memmove(s + 1, s, (k->n - 1 - at) * sizeof(*s));
        *s = (struct stream_cursor){.epoch = epoch};
        memcpy(s->uuid, uuid.p, uuid.n);
    } else if (epoch > s->epoch) {
        s->epoch = epoch;
        s->cursor = s->windows.n = 0;
    }
    return epoch == s->epoch ? s : NULL;
}

void stream_cursors_add(struct stream_cursors *k, struct str uuid, const struct stream_position *at)
{
    struct stream_cursor *s = entry_for_epoch(k, uuid, at->epoch);

    if (s == NULL)
        return;
    raise_cursor(s, at->cursor);
    if (at->live_to > 0)
        add_window(s, (struct cursor_window){at->live_from, at->live_to});
}

void stream_cursors_add_row(struct stream_cursors *k, struct str uuid, uint64_t epoch, uint64_t seq)
{
    struct stream_cursor *s = entry_for_epoch(k, uuid, epoch);

    if (s != NULL)
        add_window(s, (struct cursor_window){seq, seq});
}

bool stream_cursors_is_full(const struct stream_cursors *k, struct str uuid)
{
    const struct stream_cursor *s = find(k, uuid);

    return s != NULL ? s->windows.n >= CURSOR_WINDOWS_MAX : k->n >= CURSORS_MAX;
}

void stream_cursors_add_all(struct stream_cursors *k, const struct stream_cursors *more)
{
    VEC_EACH (more, const struct stream_cursor, m) {
        struct stream_cursor *s = entry_for_epoch(k, str_from(m->uuid), m->epoch);

        if (s == NULL)
            continue;
        raise_cursor(s, m->cursor);
        VEC_EACH (&m->windows, const struct cursor_window, w)
            add_window(s, *w);
    }
}

/* ---- queries ---- */

static int compare_uuid(const void *uuid, const void *cursor)
{
    return strcmp(uuid, ((const struct stream_cursor *)cursor)->uuid);
}

bool stream_cursors_has(const struct stream_cursors *k, const char *uuid, uint64_t epoch,
                        uint64_t seq)
{
    const struct stream_cursor *s =
        k->n > 0 ? bsearch(uuid, k->v, k->n, sizeof(*k->v), compare_uuid) : NULL;

    return s != NULL && has_rows(s, epoch, (struct cursor_window){seq, seq});
}

static bool stream_has_all(const struct stream_cursor *s, const struct stream_cursor *subset)
{
    if (s == NULL || !has_rows(s, subset->epoch, (struct cursor_window){1, subset->cursor}))
        return false;
    VEC_EACH (&subset->windows, const struct cursor_window, w) {
        if (!has_rows(s, subset->epoch, *w))
            return false;
    }
    return true;
}

bool stream_cursors_has_all(const struct stream_cursors *k, const struct stream_cursors *subset)
{
    VEC_EACH (subset, const struct stream_cursor, s) {
        if (!stream_has_all(find(k, str_from(s->uuid)), s))
            return false;
    }
    return true;
}

/* ---- JSON ---- */

void stream_cursors_write(struct json_writer *w, const char *key, const struct stream_cursors *k)
{
    json_key_object(w, key);
    VEC_EACH (k, const struct stream_cursor, s) {
        json_key(w, s->uuid);
        json_open_array(w);
        json_add_u64(w, s->epoch);
        json_add_u64(w, s->cursor);
        VEC_EACH (&s->windows, const struct cursor_window, it) {
            json_add_u64(w, it->from);
            json_add_u64(w, it->to);
        }
        json_close_array(w);
    }
    json_close_object(w);
}

/* Reads an array of numbers into `v` and returns its length. Returns 0 if the array is malformed,
 * too long or of odd length. */
static size_t read_numbers(const struct json_view *o, uint64_t v[2 + 2 * CURSOR_WINDOWS_MAX])
{
    size_t n = json_view_is(o, JSON_ARRAY) ? o->n : 0;

    if (n % 2 != 0 || n > 2 + 2 * CURSOR_WINDOWS_MAX)
        return 0;
    for (size_t i = 0; i < n; i++) {
        if (!json_view_u64(&o->v[i], &v[i]))
            return 0;
    }
    return n;
}

void stream_cursors_read(const struct json_view *o, struct stream_cursors *k)
{
    if (!json_view_is(o, JSON_OBJECT))
        return;
    JSON_VIEW_EACH (o, it) {
        uint64_t v[2 + 2 * CURSOR_WINDOWS_MAX];
        size_t n = read_numbers(it, v);
        struct stream_cursor *s = n > 0 ? entry_for_epoch(k, it->key, v[0]) : NULL;

        if (s == NULL)
            continue;
        raise_cursor(s, v[1]);
        for (size_t i = 2; i < n; i += 2)
            add_window(s, (struct cursor_window){v[i], v[i + 1]});
    }
}
