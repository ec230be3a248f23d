#include "common/core/alerts/alert_text.h"

#include "common/base/hash.h"
#include "common/base/json/json.h"

#include <assert.h>

/* The pattern's size is limited because a form outlives its first alert, and every database block
 * that uses the form contains a copy. */
#define PATTERN_VALUE_MAX KIB(2)
#define PATTERN_BYTES_MAX KIB(8)

/* ---- forms ---- */

static struct str truncate_value(struct str value, size_t *room)
{
    size_t n = value.n < PATTERN_VALUE_MAX ? value.n : PATTERN_VALUE_MAX;

    n = n < *room ? n : *room;
    *room -= n;
    return str_sub(value, 0, n);
}

/* Copies the pairs and truncates their values to the pattern limits. Returns the total size of the
 * names and values. */
static size_t truncate_pairs(struct label *to, struct labels l, size_t *room)
{
    size_t bytes = 0;

    for (size_t i = 0; i < l.n; i++) {
        to[i] = (struct label){.name = l.v[i].name, .value = truncate_value(l.v[i].value, room)};
        bytes += to[i].name.n + to[i].value.n;
    }
    return bytes;
}

static char *copy_string(char *to, struct str *s)
{
    char *end = bytes_put(to, *s);

    s->p = to;
    return end;
}

static bool are_plain(struct labels l)
{
    LABELS_EACH (&l, it) {
        if (!json_plain(it->name) || !json_plain(it->value))
            return false;
    }
    return true;
}

static struct alert_form *form_new(const struct alert_strings *words)
{
    size_t n = words->labels.n + words->annotations.n, room = PATTERN_BYTES_MAX;
    size_t head = sizeof(struct alert_form) + n * sizeof(struct label);
    struct alert_form *f = xcalloc(1, head);
    struct buf url_json CLEARED = BUF_EMPTY;
    char *to;

    f->pattern.generator_url = truncate_value(words->generator_url, &room);
    f->label_bytes = truncate_pairs(f->v, words->labels, &room);
    f->annotation_bytes = truncate_pairs(f->v + words->labels.n, words->annotations, &room);
    if (!json_plain(f->pattern.generator_url))
        json_quote(&url_json, f->pattern.generator_url);
    f->url_json = buf_str(&url_json);
    f->bytes =
        head + f->label_bytes + f->annotation_bytes + f->pattern.generator_url.n + url_json.n;
    f = xrealloc(f, 1, f->bytes);
    to = (char *)f + head;
    /* The names come first, so that comparing them touches few cache lines. */
    for (size_t i = 0; i < n; i++)
        to = copy_string(to, &f->v[i].name);
    for (size_t i = 0; i < n; i++)
        to = copy_string(to, &f->v[i].value);
    (void)copy_string(copy_string(to, &f->pattern.generator_url), &f->url_json);
    f->pattern.labels = (struct labels){.v = f->v, .n = words->labels.n};
    f->pattern.annotations =
        (struct labels){.v = f->v + words->labels.n, .n = words->annotations.n};
    f->mentions =
        label_mentions_find(f->pattern.labels, f->pattern.annotations, f->pattern.generator_url);
    f->plain_labels = are_plain(f->pattern.labels);
    f->plain_annotations = are_plain(f->pattern.annotations);
    return f;
}

/* Hashes the names. As many as possible are hashed in one call, because starting and finishing a
 * hash costs more than hashing a name. */
static uint64_t names_hash(struct labels l, uint64_t h)
{
    char names[256] = "", *to = names;

    LABELS_EACH (&l, it) {
        if (it->name.n < (size_t)(names + sizeof(names) - to)) {
            to = bytes_put(to, it->name);
            *to++ = '\0';
        } else {
            h = xxh64(it->name.p, it->name.n, h);
        }
    }
    return l.n > 0 ? xxh64(names, (size_t)(to - names), h) : h + 1;
}

/* `similar` is a form that has the same names as `words`, or NULL. */
static struct alert_form *form_find(const struct alert_texts *t, uint64_t id,
                                    const struct alert_strings *words, struct alert_form *similar)
{
    for (struct id_slot *s = NULL; id != 0 && (s = id_map_next(&t->forms, id, s)) != NULL;) {
        struct alert_form *f = id_slot_pointer(s);

        if (similar != NULL && f->names_id == similar->names_id)
            return f;
        /* With varying label sets, there are too many forms to stay in the CPU's cache. */
        for (size_t at = 0; at < f->bytes && at < KIB(2); at += 64)
            __builtin_prefetch((const char *)f + at);
        if (!alert_strings_same_names(&f->pattern, words))
            continue;
        if (similar != NULL) /* The lower ID wins, so that all such forms end up with one ID. */
            f->names_id = similar->names_id = min_i64(f->names_id, similar->names_id);
        return f;
    }
    return NULL;
}

/* Finds or creates a form that has the same names and probably belongs to the same rule. It first
 * looks up alertname. It then tries generatorURL, in case the sender gives each alert its own name.
 */
static struct alert_form *form_for(struct alert_texts *t, const struct alert_strings *words)
{
    struct str url = words->generator_url, name = labels_get(words->labels, STR("alertname"));
    struct alert_form *f, *similar = t->last;
    uint64_t names, ids[2];

    if (similar != NULL && !alert_strings_same_names(&similar->pattern, words))
        similar = NULL;
    if (similar != NULL && url.n > 0 && bytes_eq_str(similar->pattern.generator_url, url))
        return similar;
    names = similar != NULL ? similar->names_hash
                            : names_hash(words->annotations, names_hash(words->labels, 0));
    ids[0] = xxh64(name.p, name.n, ~names);
    if ((f = form_find(t, ids[0], words, similar)) != NULL)
        return f;
    ids[1] = url.n > 0 ? xxh64(url.p, url.n, names) : 0;
    if ((f = form_find(t, ids[1], words, similar)) != NULL)
        return f;
    f = form_new(words);
    f->names_hash = names;
    f->names_id = similar != NULL ? similar->names_id : ++t->last_names_id;
    t->bytes += f->bytes;
    for (size_t i = 0; i < ARRAY_SIZE(ids); i++) {
        f->ids[i] = ids[i];
        if (ids[i] != 0)
            id_map_add(&t->forms, ids[i], (uintptr_t)f);
    }
    return f;
}

static void form_unref(struct alert_texts *t, struct alert_form *f)
{
    if (--f->refs > 0)
        return;
    for (size_t i = 0; i < ARRAY_SIZE(f->ids); i++)
        id_map_drop(&t->forms, f->ids[i], (uintptr_t)f);
    if (t->last == f)
        t->last = NULL;
    t->bytes -= f->bytes;
    free(f);
}

void alert_texts_clear(struct alert_texts *t)
{
    assert(t->forms.n == 0);
    id_map_clear(&t->forms);
    alert_packer_clear(&t->packer);
}

/* ---- packed texts ---- */

static size_t text_bytes(size_t packed_n)
{
    size_t n = offsetof(struct alert_text, packed) + packed_n;

    return n > sizeof(struct alert_text) ? n : sizeof(struct alert_text);
}

static struct alert_text *text_new(struct alert_texts *t, struct alert_form *f,
                                   const struct alert_strings *words)
{
    struct alert_packed p = alert_pack(&t->packer, &f->pattern, &f->mentions, words);
    bool plain_values = json_plain(p.label_bytes);
    struct alert_text *text = xmalloc(text_bytes(p.bytes.n));

    assert(p.bytes.n < BIT(30));
    f->refs++;
    *text = (struct alert_text){.form = f,
                                .n = p.bytes.n & (BIT(30) - 1),
                                .plain_labels = f->plain_labels && plain_values,
                                .plain_annotations = f->plain_annotations &&
                                                     json_plain(p.annotation_bytes) &&
                                                     (plain_values || p.referenced_bytes == 0),
                                .referenced_bytes = (uint16_t)p.referenced_bytes};
    memcpy(text->packed, p.bytes.p, p.bytes.n);
    t->bytes += text_bytes(text->n);
    t->referenced_bytes += text->referenced_bytes;
    return text;
}

struct alert_text *alert_text_new(struct alert_texts *t, const struct alert_strings *words)
{
    t->last = form_for(t, words);
    return text_new(t, t->last, words);
}

struct alert_text *alert_text_replace(struct alert_texts *t, struct alert_text *old,
                                      const struct alert_strings *words)
{
    struct alert_text *text = alert_strings_same_names(&old->form->pattern, words)
                                  ? text_new(t, old->form, words)
                                  : alert_text_new(t, words);

    alert_text_free(t, old); /* freed last because the old and new text may share a form */
    return text;
}

void alert_text_free(struct alert_texts *t, struct alert_text *text)
{
    if (text == NULL)
        return;
    t->bytes -= text_bytes(text->n);
    t->referenced_bytes -= text->referenced_bytes;
    form_unref(t, text->form);
    free(text);
}

enum alert_likeness alert_text_compare(const struct alert_text *text,
                                       const struct alert_strings *words)
{
    const struct alert_strings *pattern = &text->form->pattern;
    struct alert_unpacker u = alert_unpacker(alert_text_packed(text));

    if (pattern->labels.n != words->labels.n)
        return ALERT_OTHER_LABELS;
    for (size_t i = 0; i < words->labels.n; i++) {
        const struct label *stored = &pattern->labels.v[i], *given = &words->labels.v[i];

        if (!bytes_eq_str(stored->name, given->name) ||
            !bytes_eq_str(alert_unpack_label(&u, stored->value), given->value))
            return ALERT_OTHER_LABELS;
    }
    if (pattern->annotations.n != words->annotations.n)
        return ALERT_OTHER_STRINGS;
    u.labels = words->labels;
    u.pattern_labels = pattern->labels;
    for (size_t i = 0; i < words->annotations.n; i++) {
        const struct label *stored = &pattern->annotations.v[i], *given = &words->annotations.v[i];

        if (!bytes_eq_str(stored->name, given->name) ||
            !alert_unpack_equals(&u, stored->value, given->value))
            return ALERT_OTHER_STRINGS;
    }
    return alert_unpack_equals(&u, pattern->generator_url, words->generator_url)
               ? ALERT_SAME_STRINGS
               : ALERT_OTHER_STRINGS;
}

struct alert_strings alert_text_strings(const struct alert_text *text, struct arena *arena)
{
    struct alert_strings words;
    bool valid = alert_unpack(&text->form->pattern, alert_text_packed(text), arena, &words);

    assert(valid);
    return words;
}

struct labels alert_text_labels(const struct alert_text *text, struct arena *arena)
{
    struct labels pattern = text->form->pattern.labels;
    struct alert_unpacker u = alert_unpacker(alert_text_packed(text));
    struct label *v = arena_alloc_raw(arena, pattern.n * sizeof(*v));

    for (size_t i = 0; i < pattern.n; i++)
        v[i] = (struct label){pattern.v[i].name, alert_unpack_label(&u, pattern.v[i].value)};
    return (struct labels){.v = v, .n = pattern.n};
}

struct str alert_text_label(const struct alert_text *text, struct str name)
{
    struct alert_unpacker u = alert_unpacker(alert_text_packed(text));

    LABELS_EACH (&text->form->pattern.labels, it) {
        struct str value = alert_unpack_label(&u, it->value);

        if (bytes_eq_str(it->name, name))
            return value;
    }
    return STR_EMPTY;
}

/* ---- JSON output, copied directly from the pieces if nothing needs escaping ---- */

/* Returns an upper bound on the size of the JSON object {"name":"value",…}. */
static size_t object_size_max(const struct alert_text *text, size_t pairs, size_t pattern_bytes)
{
    return pattern_bytes + text->n + text->referenced_bytes + pairs * (sizeof("\"\":\"\",") - 1) +
           2;
}

static char *put_name(char *to, char before, struct str name)
{
    *to++ = before;
    *to++ = '"';
    return bytes_put(bytes_put(to, name), STR("\":\""));
}

static char *put_labels(char *to, struct alert_unpacker *u, struct labels pattern)
{
    for (size_t i = 0; i < pattern.n; i++) {
        to = put_name(to, i == 0 ? '{' : ',', pattern.v[i].name);
        to = bytes_put(to, alert_unpack_label(u, pattern.v[i].value));
        *to++ = '"';
    }
    return bytes_put(to, pattern.n > 0 ? STR("}") : STR("{}"));
}

static char *put_annotations(char *to, struct alert_unpacker *u, struct labels pattern)
{
    for (size_t i = 0; i < pattern.n; i++) {
        to = put_name(to, i == 0 ? '{' : ',', pattern.v[i].name);
        to = alert_unpack_to(u, pattern.v[i].value, to);
        *to++ = '"';
    }
    return bytes_put(to, pattern.n > 0 ? STR("}") : STR("{}"));
}

static void add_escaped_labels(struct buf *b, struct alert_unpacker *u, struct labels pattern)
{
    struct json_writer w = {.out = b};

    json_open_object(&w);
    LABELS_EACH (&pattern, it) {
        json_key_str(&w, it->name);
        json_add_str(&w, alert_unpack_label(u, it->value));
    }
    json_close_object(&w);
}

void alert_text_add_labels_json(struct buf *b, const struct alert_text *text)
{
    const struct alert_form *f = text->form;
    struct alert_unpacker u = alert_unpacker(alert_text_packed(text));

    if (text->plain_labels)
        buf_filled(
            b, put_labels(buf_room(b, object_size_max(text, f->pattern.labels.n, f->label_bytes)),
                          &u, f->pattern.labels));
    else
        add_escaped_labels(b, &u, f->pattern.labels);
}

static struct str labels_json(const struct alert_text *text, struct alert_unpacker *u,
                              struct arena *arena)
{
    const struct alert_form *f = text->form;
    struct buf b = BUF_EMPTY;
    char *to;

    if (!text->plain_labels) {
        add_escaped_labels(&b, u, f->pattern.labels);
        return buf_take(&b, arena);
    }
    to = arena_alloc_raw(arena, object_size_max(text, f->pattern.labels.n, f->label_bytes));
    return (struct str){to, (size_t)(put_labels(to, u, f->pattern.labels) - to)};
}

static struct str annotations_json(const struct alert_text *text, struct alert_unpacker *u,
                                   struct arena *arena)
{
    struct labels pattern = text->form->pattern.annotations;
    struct buf b = BUF_EMPTY;
    struct json_writer w = {.out = &b};
    size_t room = object_size_max(text, pattern.n, text->form->annotation_bytes);
    char *to;

    if (text->plain_annotations) {
        to = arena_alloc_raw(arena, room);
        return (struct str){to, (size_t)(put_annotations(to, u, pattern) - to)};
    }
    buf_reserve(&b, room);
    json_open_object(&w);
    LABELS_EACH (&pattern, it) {
        json_key_str(&w, it->name);
        json_add_str(&w, alert_unpack_text(u, it->value, arena));
    }
    json_close_object(&w);
    return buf_take(&b, arena);
}

struct alert_json alert_text_json(const struct alert_text *text, struct arena *arena)
{
    const struct alert_form *f = text->form;
    struct alert_unpacker u = alert_unpacker(alert_text_packed(text));
    struct alert_json json = {.labels = labels_json(text, &u, arena), .generator_url = STR_EMPTY};
    struct buf b = BUF_EMPTY;
    struct str url;

    if (text->referenced_bytes > 0) {
        u.labels = alert_text_labels(text, arena);
        u.pattern_labels = f->pattern.labels;
    }
    json.annotations = annotations_json(text, &u, arena);
    url = alert_unpack_text(&u, f->pattern.generator_url, arena);
    if (url.p == f->pattern.generator_url.p && f->url_json.n > 0) {
        json.generator_url = f->url_json;
    } else if (url.n > 0) {
        buf_reserve(&b, 2 * url.n);
        json_quote(&b, url);
        json.generator_url = buf_take(&b, arena);
    }
    return json;
}
