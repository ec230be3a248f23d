/* Shared configuration, sample alert and request helpers for tests of clustered edges. */
#pragma once

#include "tests/lib/cluster_net.h"
#include "tests/lib/test.h"

#include "common/core/gossip/wire/nflog_record.h"
#include "common/core/gossip/wire/state_parts.h"

#include <stdio.h>

#define CONFIG_TO(hooks, group_interval) \
    "route:\n" \
    "  receiver: team\n" \
    "  group_by: [alertname]\n" \
    "  group_wait: 1s\n" \
    "  group_interval: " group_interval "\n" \
    "  repeat_interval: 4h\n" \
    "receivers:\n" \
    "- name: team\n" \
    "  webhook_configs: [" hooks "]\n"
#define HOOK(name) "{url: 'http://team.example/" name "'}"
#define CONFIG_WITH(group_interval) CONFIG_TO(HOOK("hook"), group_interval)
#define CONFIG CONFIG_WITH("10s")

#define ALERT(name) \
    "[{\"labels\":{\"alertname\":\"" name "\"},\"startsAt\":\"2026-01-01T00:00:00Z\"," \
    "\"endsAt\":\"2026-02-01T00:00:00Z\"}]"

static UNUSED const char *get_body(struct cluster_net *net, size_t i, const char *path)
{
    return edge_call_api(cluster_net_node(net, i), "GET", path, "", "")->body.p;
}

static UNUSED void post_everywhere(struct cluster_net *net, size_t n, const char *body)
{
    for (size_t i = 0; i < n; i++)
        assert_int_equal(edge_post(cluster_net_node(net, i), body), 200);
}

/* Sends edge i a notification log entry as a peer would. The entry records that CONFIG's receiver
 * was notified at at_wall_ms that ALERT(name) is firing or resolved. */
static UNUSED void gossip_nflog_entry(struct cluster_net *net, size_t i, const char *name,
                                      bool fires, int64_t at_wall_ms)
{
    struct label label = {.name = STR("alertname"), .value = str_from(name)};
    uint64_t alert = labels_xxh64((struct labels){.v = &label, .n = 1});
    char group_key[64];
    struct buf record, part;
    size_t opened;

    (void)snprintf(group_key, sizeof(group_key), "{}:{alertname=\"%s\"}", name);
    buf_init(&record, 0);
    buf_init(&part, 0);
    opened = pb_open(&record, 0);
    nflog_record_add(&record, &(struct nflog_record){.group_key = str_from(group_key),
                                                     .receiver = STR("team"),
                                                     .integration = STR("webhook"),
                                                     .at_wall_ms = at_wall_ms,
                                                     .expires_wall_ms = at_wall_ms + MS_PER_H,
                                                     .firing = &alert,
                                                     .firing_n = fires,
                                                     .resolved = &alert,
                                                     .resolved_n = !fires});
    pb_close(&record, opened);
    part_add(&part, STR(PART_NFLOG), buf_str(&record));
    cluster_net_inject_message(net, i, buf_str(&part));
    buf_clear(&part);
    buf_clear(&record);
}
