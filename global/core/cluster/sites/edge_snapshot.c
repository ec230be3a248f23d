#include "global/core/cluster/sites/edge_snapshot.h"

#include "common/base/vec.h"
#include "common/core/api/overview/overview.h"

#define FIXED_STRINGS 4
#define PREFETCHED_BYTES 384 /* The size of a typical record. */
#define CACHE_LINE_BYTES 64
#define ENTRY_OVERHEAD_BYTES (sizeof(struct snapshot_entry) + 16)

struct packed_record {
    int64_t starts_wall_ms, ends_wall_ms;
    uint64_t link_set;
    uint16_t bytes, labels_n, links_n;
    char strings[]; /* Each string follows its length, which is a uint16_t. */
};

static char *write_string(char *to, struct str s)
{
    uint16_t n = (uint16_t)s.n;

    memcpy(to, &n, sizeof(n));
    if (n > 0)
        memcpy(to + sizeof(n), s.p, n);
    return to + sizeof(n) + n;
}

static struct str read_string(const char **at)
{
    uint16_t n;

    memcpy(&n, *at, sizeof(n));
    *at += sizeof(n) + n;
    return (struct str){*at - n, n};
}

static struct packed_record *pack(const struct snapshot_record *r)
{
    const struct str fixed[FIXED_STRINGS] = {r->text, r->id, r->matchers, r->created_by};
    size_t bytes = sizeof(struct packed_record) +
                   (FIXED_STRINGS + 2 * (r->labels.n + r->links.n)) * sizeof(uint16_t);
    struct packed_record *p;
    char *at;

    for (size_t i = 0; i < FIXED_STRINGS; i++)
        bytes += fixed[i].n;
    LABELS_EACH (&r->labels, it)
        bytes += it->name.n + it->value.n;
    LABELS_EACH (&r->links, it)
        bytes += it->name.n + it->value.n;
    p = xmalloc(bytes);
    *p = (struct packed_record){r->starts_wall_ms, r->ends_wall_ms,       r->link_set,
                                (uint16_t)bytes,   (uint16_t)r->labels.n, (uint16_t)r->links.n};
    at = p->strings;
    for (size_t i = 0; i < FIXED_STRINGS; i++)
        at = write_string(at, fixed[i]);
    LABELS_EACH (&r->labels, it)
        at = write_string(write_string(at, it->name), it->value);
    LABELS_EACH (&r->links, it)
        at = write_string(write_string(at, it->name), it->value);
    return p;
}

void snapshot_entry_prefetch(const struct snapshot_entry *e)
{
    for (size_t at = 0; at < PREFETCHED_BYTES; at += CACHE_LINE_BYTES)
        __builtin_prefetch((const char *)e->packed + at);
}

const struct snapshot_record *snapshot_entry_unpack(const struct snapshot_entry *e,
                                                    struct unpacked_record *to)
{
    struct snapshot_record *r = &to->record;
    const char *at = e->packed->strings;

    *r = (struct snapshot_record){.key = e->key,
                                  .kind = e->kind,
                                  .state = e->state,
                                  .omitted = e->omitted,
                                  .labels = {to->labels, e->packed->labels_n},
                                  .link_set = e->packed->link_set,
                                  .links = {to->links, e->packed->links_n},
                                  .starts_wall_ms = e->packed->starts_wall_ms,
                                  .ends_wall_ms = e->packed->ends_wall_ms};
    r->text = read_string(&at);
    r->id = read_string(&at);
    r->matchers = read_string(&at);
    r->created_by = read_string(&at);
    for (size_t i = 0; i < r->labels.n; i++) {
        to->labels[i].name = read_string(&at);
        to->labels[i].value = read_string(&at);
    }
    for (size_t i = 0; i < r->links.n; i++) {
        to->links[i].name = read_string(&at);
        to->links[i].value = read_string(&at);
    }
    return r;
}

static void release(struct edge_snapshot *s, const struct snapshot_entry *e)
{
    s->bytes -= e->packed->bytes + ENTRY_OVERHEAD_BYTES;
    free(e->packed);
}

void edge_snapshot_discard(struct edge_snapshot *s)
{
    VEC_EACH (s, const struct snapshot_entry, e)
        free(e->packed);
    VEC_CLEAR(s);
    *s = (struct edge_snapshot){.url = s->url};
}

void edge_snapshot_free(struct edge_snapshot *s)
{
    if (s == NULL)
        return;
    edge_snapshot_discard(s);
    free(s->url);
    free(s);
}

/* Returns the index of the first entry whose key is not less than `key`. */
static size_t position_of(const struct edge_snapshot *s, uint64_t key)
{
    size_t low = 0, high = s->n;

    while (low < high) {
        size_t middle = (low + high) / 2;

        if (s->v[middle].key < key)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

const struct snapshot_entry *edge_snapshot_find(const struct edge_snapshot *s, uint64_t key)
{
    size_t i = position_of(s, key);

    return i < s->n && s->v[i].key == key ? &s->v[i] : NULL;
}

const struct snapshot_entry *edge_snapshot_find_links(const struct edge_snapshot *s,
                                                      uint64_t link_set)
{
    VEC_EACH (s, const struct snapshot_entry, e) {
        if (e->has_links && e->packed->link_set == link_set)
            return e;
    }
    return NULL;
}

void edge_snapshot_put(struct edge_snapshot *s, const struct snapshot_record *r)
{
    size_t i = position_of(s, r->key);

    if (i < s->n && s->v[i].key == r->key) {
        release(s, &s->v[i]);
    } else {
        (void)VEC_PUSH(s);
        memmove(&s->v[i + 1], &s->v[i], (s->n - 1 - i) * sizeof(*s->v));
    }
    s->v[i] = (struct snapshot_entry){
        .key = r->key,
        .packed = pack(r),
        .omitted = r->omitted,
        .has_links = r->links.n > 0,
        .kind = (uint8_t)r->kind,
        .state = (uint8_t)r->state,
        .severity = (uint8_t)overview_rank(labels_get(r->labels, STR("severity")))};
    s->bytes += s->v[i].packed->bytes + ENTRY_OVERHEAD_BYTES;
}

void edge_snapshot_remove(struct edge_snapshot *s, uint64_t key)
{
    const struct snapshot_entry *e = edge_snapshot_find(s, key);

    if (e == NULL)
        return;
    release(s, e);
    VEC_REMOVE(s, (size_t)(e - s->v));
}

void edge_snapshot_remove_inherited(struct edge_snapshot *s)
{
    size_t kept = 0;

    for (size_t i = 0; i < s->n; i++) {
        if (s->v[i].inherited)
            release(s, &s->v[i]);
        else
            s->v[kept++] = s->v[i];
    }
    s->n = kept;
}
