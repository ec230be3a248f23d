/* The configuration and requests that the tests of senders share. */
#pragma once

#include "tests/lib/cluster_net.h"
#include "tests/lib/fake_global.h"
#include "tests/lib/test.h"

#include "common/core/alerts/alert_table.h"
#include "edge/core/node/node.h"

#include <stdio.h>

#define AM "route: {receiver: team, group_by: [alertname]}\nreceivers: [{name: team}]\n"
#define SITE \
    "version: 1\nsite: fra1\nuplink:\n  trust_domain: example.org\n" \
    "  tls: {cert_file: a, key_file: b, ca_file: c}\n" \
    "  globals: [{name: g1, url: 'https://g1.example:9443'}]\n"
/* The key is "abc". */
#define SITE_WITH(settings) \
    SITE "senders:\n- {name: tool, severities: {P5: info}, " settings " key_hashes: " \
         "['sha256:ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad']}\n"

static UNUSED uint64_t trigger_with(struct driver *d, size_t key, const char *priority, int padding)
{
    char body[5000];

    (void)snprintf(
        body, sizeof(body),
        "{\"alias\":\"%zu\",\"message\":\"Down at %ld\",\"priority\":\"%s\",\"note\":\"%0*d\"}",
        key, d->now.mono_ms, priority, padding, 0);
    return driver_request(d, "POST", "/v2/alerts", "apiKey=abc", body);
}

static UNUSED uint64_t trigger(struct driver *d, size_t key)
{
    return trigger_with(d, key, "P1", 1);
}

static UNUSED uint64_t resolve(struct driver *d, size_t key)
{
    char path[64];

    (void)snprintf(path, sizeof(path), "/v2/alerts/%zu/close", key);
    return driver_request(d, "POST", path, "apiKey=abc&identifierType=alias", "");
}

/* Returns the status of the response, or 0 if there is none yet. */
static UNUSED int status(const struct driver *d, uint64_t request)
{
    return driver_reply(d, request) != NULL ? driver_reply(d, request)->status : 0;
}

/* Returns the firing alert for the key, or NULL. Fails if there is more than one. */
static UNUSED const struct alert *firing(struct driver *d, size_t key)
{
    const struct alert *found = NULL;
    struct alert *a;
    uint64_t number;

    for (size_t at = 0; alerts_next(edge_alerts(edge_of(d->engine)), &at, &a, 1) > 0;) {
        if (a->firing && str_to_u64(alert_label(a, STR("dedup_key")), &number) && number == key) {
            assert_null(found);
            found = a;
        }
    }
    return found;
}
