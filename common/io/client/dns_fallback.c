#include "common/io/client/dns_fallback.h"

#include "common/base/map.h"
#include "common/io/sys/ip_networks.h"

struct client_address {
    UT_hash_handle hh;
    char ip[IP_TEXT_BYTES];
    int64_t fallback_until_mono_ms; /* End of the fallback period, or 0 to use DNS. */
    char host[];
};

static struct client_address *find(struct client_address *const *all, struct str host)
{
    struct client_address *a = NULL;

    if (host.n > 0)
        HASH_FIND(hh, *all, host.p, host.n, a);
    return a;
}

void client_addresses_free(struct client_address **all)
{
    struct client_address *a, *next;

    HASH_ITER (hh, *all, a, next) {
        HASH_DEL(*all, a);
        free(a);
    }
}

void client_address_reached(struct client_address **all, struct str host, const char *ip)
{
    struct client_address *a = find(all, host);

    if (ip[0] == '\0' || host.n == 0)
        return;
    if (a == NULL && HASH_COUNT(*all) >= CLIENT_ADDRESSES_MAX)
        return;
    if (a == NULL) {
        a = xcalloc(1, sizeof(*a) + host.n);
        memcpy(a->host, host.p, host.n);
        HASH_ADD_KEYPTR(hh, *all, a->host, host.n, a);
    }
    (void)snprintf(a->ip, sizeof(a->ip), "%s", ip);
}

bool client_address_lookup_failed(struct client_address **all, struct str host, int64_t now_mono_ms)
{
    struct client_address *a = find(all, host);

    if (a != NULL)
        a->fallback_until_mono_ms = now_mono_ms + CLIENT_ADDRESS_FALLBACK_MS;
    return a != NULL;
}

const char *client_address_fallback(struct client_address *const *all, struct str host,
                                    int64_t now_mono_ms)
{
    const struct client_address *a = find(all, host);

    return a != NULL && now_mono_ms < a->fallback_until_mono_ms ? a->ip : NULL;
}

void client_address_unreachable(struct client_address **all, struct str host)
{
    struct client_address *a = find(all, host);

    if (a != NULL)
        a->fallback_until_mono_ms = 0;
}
