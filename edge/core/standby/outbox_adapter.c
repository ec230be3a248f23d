#include "edge/core/standby/outbox_adapter.h"

#include "common/core/engine/deferred_replies.h"
#include "edge/core/alerts/store_backlog.h"
#include "edge/core/config/config.h"
#include "edge/core/node/node.h"
#include "edge/core/standby/standby_internal.h"

static const void *current_config(const void *e)
{
    return edge_config(e);
}

static const struct secret_files *secret_files(const void *e)
{
    return edge_secret_files(e);
}

static void ref_config(void *config)
{
    (void)edge_config_ref(config);
}

static void retire_config(void *e, void *config)
{
    edge_retire_config(e, config);
}

static struct integration_env env(const void *e, const void *config)
{
    return (struct integration_env){.templates = ((const struct edge_config *)config)->templates,
                                    .zones = edge_options(e)->template_zones,
                                    .version = edge_options(e)->version,
                                    .host = edge_options(e)->host,
                                    .aws = edge_options(e)->aws};
}

static bool is_committing(const void *e, uint64_t txn)
{
    return !edge_store_is_failing(e) && deferred_stored_txn(edge_deferred_replies(e)) < txn;
}

static struct pacer *pacer(const void *e)
{
    return &edge_standby(e)->pacer;
}

const struct outbox_host edge_outbox_host = {.current_config = current_config,
                                             .secret_files = secret_files,
                                             .ref_config = ref_config,
                                             .retire_config = retire_config,
                                             .env = env,
                                             .is_committing = is_committing,
                                             .pacer = pacer};
