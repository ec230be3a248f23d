#include "common/core/api/cluster_status.h"

/* Returns the URL of a peer's API, or "". The scheme, port and path come from the peer's metadata
 * after GOSSIP_TOCSIN_META, and the host comes from its gossip address. */
static struct str url_of(const struct gossip_peer *p, struct str address, struct arena *a)
{
    struct str web = str_sub(p->meta, sizeof(GOSSIP_TOCSIN_META), p->meta.n);
    struct str scheme = str_sub(web, 0, str_find_char(web, ':'));
    struct str rest = str_sub(web, scheme.n + 1, web.n);
    struct str port = str_sub(rest, 0, str_find_char(rest, '/'));
    uint64_t n = 0;

    while (address.n > 0 && address.p[--address.n] != ':') {
    }
    if (!p->is_tocsin || (!str_eq_c(scheme, "http") && !str_eq_c(scheme, "https")) ||
        !str_to_u64(port, &n) || n == 0 || n > UINT16_MAX)
        return STR_EMPTY;
    return arena_fmt(a, STR_FMT "://" STR_FMT ":" STR_FMT, STR_ARG(scheme), STR_ARG(address),
                     STR_ARG(rest));
}

void cluster_status(const struct cluster *m, struct arena *a, struct api_status *ret)
{
    const struct gossip_peer **v;
    struct api_peer *peers;

    if (m->gossip == NULL)
        return;
    ret->cluster_name = gossip_self(m->gossip)->name;
    ret->settled = cluster_settled(m);
    ret->peers_n = gossip_peers(m->gossip, false, a, &v);
    peers = ARENA_ARRAY(a, struct api_peer, ret->peers_n);
    for (size_t i = 0; i < ret->peers_n; i++) {
        struct str address = gossip_address_text(&v[i]->address, a);

        peers[i] = (struct api_peer){
            .name = v[i]->name, .address = address, .url = url_of(v[i], address, a)};
        if (str_eq(v[i]->name, ret->cluster_name)) /* the client already knows this node's URL */
            peers[i].url = STR_EMPTY;
    }
    ret->peers = peers;
}
