#include "common/core/mute/silence_pack.h"

#include <assert.h>

/* Write positions in the buffer. All structs come before all strings, so no padding is needed. */
struct cursor {
    char *structs, *texts;
};

static size_t text_bytes(struct str s)
{
    return s.n + 1;
}

static size_t structs_bytes(const struct silence *s)
{
    size_t n = s->sets_n * sizeof(struct matchers) + s->annotations.n * sizeof(struct label);

    for (size_t i = 0; i < s->sets_n; i++)
        n += s->sets[i].n * sizeof(struct matcher);
    return n;
}

size_t silence_pack_bytes(const struct silence *s)
{
    size_t n = structs_bytes(s) + text_bytes(s->id) + text_bytes(s->created_by) +
               text_bytes(s->comment) + text_bytes(s->preserved_fields);

    for (size_t i = 0; i < s->sets_n; i++) {
        for (size_t k = 0; k < s->sets[i].n; k++)
            n += text_bytes(s->sets[i].v[k].name) + text_bytes(s->sets[i].v[k].value);
    }
    LABELS_EACH (&s->annotations, it)
        n += text_bytes(it->name) + text_bytes(it->value);
    return n;
}

static void *put_structs(struct cursor *r, const void *v, size_t bytes)
{
    void *p = r->structs;

    if (bytes > 0)
        memcpy(p, v, bytes);
    r->structs += bytes;
    return p;
}

static void put_text(struct cursor *r, struct str *s)
{
    char *p = r->texts;

    if (s->n > 0)
        memcpy(p, s->p, s->n);
    p[s->n] = '\0';
    s->p = p;
    r->texts += s->n + 1;
}

static void put_matchers(struct cursor *r, struct matchers *m)
{
    struct matcher *from = m->v;

    m->v = put_structs(r, from, m->n * sizeof(*from));
    for (size_t i = 0; i < m->n; i++) {
        from[i].regex = NULL;
        put_text(r, &m->v[i].name);
        put_text(r, &m->v[i].value);
    }
}

/* NOLINTNEXTLINE(readability-non-const-parameter): the buffer is written through the cursor */
struct silence silence_pack(struct silence *from, char *buffer)
{
    struct cursor r = {.structs = buffer, .texts = buffer + structs_bytes(from)};
    struct silence s = *from;
    struct label *annotations =
        put_structs(&r, s.annotations.v, s.annotations.n * sizeof(*annotations));

    assert((uintptr_t)buffer % _Alignof(struct matcher) == 0);
    s.sets = put_structs(&r, s.sets, s.sets_n * sizeof(*s.sets));
    for (size_t i = 0; i < s.sets_n; i++)
        put_matchers(&r, &s.sets[i]);
    for (size_t i = 0; i < s.annotations.n; i++) {
        put_text(&r, &annotations[i].name);
        put_text(&r, &annotations[i].value);
    }
    s.annotations.v = annotations;
    put_text(&r, &s.id);
    put_text(&r, &s.created_by);
    put_text(&r, &s.comment);
    put_text(&r, &s.preserved_fields);
    return s;
}
