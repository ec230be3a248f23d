/* Connects the cluster transport and the DNS resolver to the engine. Their events become engine
 * inputs, and the engine's cluster output is passed to the transport. */
#include "common/daemon/cluster_options.h"
#include "common/daemon/daemon_internal.h"
#include "common/io/cluster/resolver.h"
#include "common/io/cluster/transport_tls.h"

#include <assert.h>

/* Passes a cluster event to the engine. The transport and resolver only call this from the event
 * loop, never while an output is being applied. */
static void on_event(const struct engine_cluster_input *cluster, void *arg)
{
    struct daemon *d = arg;
    struct engine_input in = {.kind = ENGINE_CLUSTER, .cluster = *cluster};

    assert(!d->stepping);
    daemon_step(d, &in);
}

static void on_resolved(const struct gossip_address *v, size_t n, void *arg)
{
    on_event(
        &(struct engine_cluster_input){.what = CLUSTER_RESOLVED, .addresses = v, .addresses_n = n},
        arg);
}

static int load_tls(struct daemon *d, const char *file, struct transport_tls **ret, struct err *err)
{
    struct error_list m = {0};
    int r;

    if (file[0] == '\0')
        return 0;
    r = transport_tls_new(d->loop, file, ret, &m, err);
    daemon_log_errors(file, &m);
    error_list_clear(&m);
    if (r < 0)
        return err_wrap(err, "--cluster.tls-config");
    transport_tls_set_revocations(*ret, d->revocations);
    return 0;
}

int daemon_open_cluster(struct daemon *d, const struct cluster_settings *c,
                        struct cluster_self *self, struct err *err)
{
    struct transport_options transport;
    struct resolver_options resolver = {.names = c->peers.v,
                                        .names_n = c->peers.n,
                                        .retry_period_ms = c->peers_resolve_timeout_ms,
                                        .on_resolved = on_resolved,
                                        .arg = d};

    if (cluster_self_init(c, self, err) < 0)
        return err->code;
    if (self->name[0] == '\0')
        return 0;
    transport = cluster_transport_options(c, self);
    transport.on_event = on_event;
    transport.arg = d;
    self->sockets = (struct transport_sockets){.tcp = -1, .udp = -1};
    d->cluster_self = self;
    if (load_tls(d, c->tls_config, &transport.tls, err) < 0) {
        transport_sockets_close(&transport.sockets);
        return err->code;
    }
    if (transport_new(d->loop, &transport, &d->transport, err) < 0)
        return err->code;
    d->resolver = resolver_new(d->loop, &resolver);
    return 0;
}

void cluster_apply_output(struct daemon *d, const struct engine_cluster *cluster)
{
    transport_carry_out(d->transport, cluster);
    if (cluster->resolve)
        resolver_look_up(d->resolver);
    d->cluster_left |= cluster->left;
}

bool cluster_has_left(const struct daemon *d)
{
    return d->transport == NULL || d->cluster_left;
}

void cluster_close(struct daemon *d)
{
    resolver_free(d->resolver);
    transport_free(d->transport);
    d->resolver = NULL;
    d->transport = NULL;
}
