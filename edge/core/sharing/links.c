#include "edge/core/sharing/links.h"

#include "common/base/hash.h"
#include "common/base/text/search.h"
#include "common/core/page_text/alert_links.h"

#define LINK_SET_BYTES (sizeof(",\"link_set\":\"0123456789abcdef\",\"links\":{}") - 1)
#define LINK_PUNCTUATION_BYTES (sizeof("\"\":\"\",") - 1)
#define NAME_BYTES_MAX 64

static bool is_runbook(struct str name)
{
    return STR_IS_ONE_OF(name, "runbook_url", "runbook");
}

/* A name is sent as it is, so it must not need escaping. */
static bool is_link(const struct label *annotation)
{
    struct str url = str_trim(annotation->value);

    return str_starts_nocase(url, STR("http")) && str_find_any(url, 0, " \n") == url.n &&
           annotation->name.n <= NAME_BYTES_MAX && label_name_valid_classic(annotation->name) &&
           !str_starts(annotation->name, STR("__"));
}

/* The runbook comes first and the source second, so that they are the last to be left out. */
static size_t collect(struct label *v, struct labels annotations, struct str generator_url,
                      bool with_others)
{
    size_t n = 0;

    LABELS_EACH (&annotations, it) {
        if (is_runbook(it->name) && str_starts_nocase(str_trim(it->value), STR("http")))
            v[n++] = *it;
    }
    if (generator_url.n > 0)
        v[n++] = (struct label){STR(SNAPSHOT_SOURCE_LINK), generator_url};
    LABELS_EACH (&annotations, it) {
        if (with_others && n < SNAPSHOT_LINKS_MAX && !is_runbook(it->name) && is_link(it))
            v[n++] = *it;
    }
    return n;
}

/* The source's host is left out, because it alternates between the replicas of a Prometheus. */
static uint64_t set_of(const struct label *v, size_t n)
{
    uint64_t hash = 0;

    for (size_t i = 0; i < n; i++) {
        struct str url = v[i].value;

        if (str_eq(v[i].name, STR(SNAPSHOT_SOURCE_LINK)))
            url = str_sub(url, str_find_any(url, sizeof("https://"), "/"), url.n);
        hash = hash_mix(hash_mix(hash, xxh64(v[i].name.p, v[i].name.n, 0)), xxh64(url.p, url.n, 0));
    }
    return hash != 0 ? hash : 1;
}

/* Keeps the valid links that fit, and returns their number. *bytes is increased by their size. */
static size_t keep_valid(struct label *v, size_t n, size_t room, size_t *bytes, struct arena *a)
{
    size_t kept = 0;

    for (size_t i = 0; i < n; i++) {
        struct label link = {v[i].name, alert_link_url(a, v[i].value)};
        size_t size = link.name.n + link.value.n + LINK_PUNCTUATION_BYTES;

        if (link.value.n == 0 || *bytes + size > room)
            continue;
        *bytes += size;
        v[kept++] = link;
    }
    return kept;
}

void shared_links_add(struct shared_links *l, struct snapshot_record *r, struct labels annotations,
                      struct str generator_url, size_t room, struct arena *a)
{
    struct label *v = ARENA_ARRAY(a, struct label, SNAPSHOT_LINKS_MAX);
    /* Other links can differ for each host, and must leave room for the remaining runbooks. */
    size_t n = collect(v, annotations, generator_url, l->bytes < SNAPSHOT_LINK_BYTES_MAX / 2);
    size_t bytes = LINK_SET_BYTES;
    uint64_t set = set_of(v, n);

    if (room > SNAPSHOT_LINK_BYTES_MAX - l->bytes)
        room = SNAPSHOT_LINK_BYTES_MAX - l->bytes;
    if (n == 0 || bytes > room)
        return;
    if (id_map_find(&l->carried, set) == 0) {
        n = keep_valid(v, n, room, &bytes, a);
        if (n == 0)
            return;
        r->links = (struct labels){v, labels_sort(v, n)};
        id_map_add(&l->carried, set, 1);
    }
    r->link_set = set;
    l->bytes += bytes;
}

void shared_links_clear(struct shared_links *l)
{
    id_map_clear(&l->carried);
    l->bytes = 0;
}
