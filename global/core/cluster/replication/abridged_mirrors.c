#include "global/core/cluster/replication/abridged_mirrors.h"

#include "global/core/cluster/node/node.h"
#include "global/core/cluster/replication/cluster.h"
#include "global/core/cluster/replication/mirror_codec.h"
#include "global/core/cluster/replication/mirror_kind.h"
#include "global/core/cluster/replication/node_status.h"

#define ABRIDGED_PREFIX "{\"abridged\":true"

bool mirror_is_abridged(struct str body)
{
    return str_starts(body, STR(ABRIDGED_PREFIX));
}

bool mirror_is_partial(struct str body)
{
    return str_starts(body, STR(ABRIDGED_PREFIX "," PARTIAL_MEMBER));
}

/* The list of sites is never shortened, because a node that recovers an incident considers it
 * resolved if none of the listed sites reports an alert. */
void mirror_abridge(struct str body, struct buf *b)
{
    struct json_reader r;
    bool forced = false;
    struct str key;

    buf_add_str(b, STR(ABRIDGED_PREFIX));
    json_reader_init(&r, body, false);
    json_reader_open(&r);
    for (const char *from = r.at; json_reader_key(&r, &key); from = r.at) {
        /* `known` defines what a manual resolution covers. It always follows `forced`. */
        bool omit = str_eq_c(key, "sites") || str_eq_c(key, "alert_sites") ||
                    str_eq_c(key, "log") || str_eq_c(key, "messages") ||
                    str_eq_c(key, "gap_rows") || (str_eq_c(key, "known") && !forced);

        if (!str_eq_c(key, "forced") || !json_reader_get_bool(&r, &forced))
            json_reader_skip(&r);
        if (omit)
            continue;
        if (*from != ',')
            buf_add_char(b, ',');
        buf_add(b, from, (size_t)(r.at - from));
    }
    buf_add_char(b, '}');
    json_reader_clear(&r);
}

bool mirror_abridges(struct str abridged, struct str body)
{
    struct buf b CLEARED = BUF_EMPTY;

    if (!mirror_is_abridged(abridged) || mirror_is_abridged(body))
        return false;
    mirror_abridge(body, &b);
    return str_eq(buf_str(&b), abridged);
}

bool mirrors_may_be_abridged(const struct global *g)
{
    return !global_cluster_is_partitioned(g);
}

struct mirror_wire mirror_for_next_edge(const struct global *g, struct mirror *m, bool may_abridge,
                                        struct arena *a)
{
    struct mirror_wire w = mirror_wire_of(m, a);

    if (!may_abridge || m->full_copies < FULL_MIRROR_COPIES || m->kind->has_many_sites == NULL ||
        !m->kind->has_many_sites(g, str_sub(m->incident, strlen(m->kind->prefix), m->incident.n))) {
        if (m->full_copies < FULL_MIRROR_COPIES)
            m->full_copies++;
        return w;
    }
    if (m->abridged == NULL) {
        struct buf b CLEARED = BUF_EMPTY;

        mirror_abridge(w.body, &b);
        if (b.n > MIRROR_BODY_MAX)
            return w;
        w.body = buf_str(&b);
        m->abridged = xmalloc(sizeof(*m->abridged) + b.n);
        m->abridged->body_n = b.n;
        memcpy(m->abridged->body, w.body.p, b.n);
        mirror_compute_mac(g, &w, m->abridged->mac);
    }
    w.body = (struct str){m->abridged->body, m->abridged->body_n};
    w.mac.p = m->abridged->mac;
    return w;
}
