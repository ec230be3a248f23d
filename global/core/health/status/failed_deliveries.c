#include "global/core/health/status/failed_deliveries.h"

#include "common/base/vec.h"
#include "common/core/integrations/integration.h"
#include "common/core/monitoring/findings.h"
#include "common/core/notify/receiver_outages.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/node/outboxes.h"
#include "global/core/config/config.h"
#include "global/core/incidents/paging/targets.h"

/* The integrations with rejected credentials. */
struct rejections {
    struct rejection {
        const struct receiver_integration *integration;
        const struct outage *latest;
        size_t recipients;
        int64_t delivered_mono_ms; /* The last delivery to any recipient, or INT64_MIN. */
    } * v;
    size_t n, cap;
};

static const struct receiver_integration *integration_of(const struct global *g, struct str entry)
{
    return entry_integration(entry, target_receiver(node_config(g), entry_recipient(entry), NULL));
}

/* Status 401 alone is not enough, because a webhook's URL or key can be the user's own. */
static bool is_about_credentials(const struct receiver_integration *i, const struct outage *o)
{
    static const struct {
        const char *integration, *error;
    } known[] = {{"twilio", "status code 401"},
                 {"telegram", "(401)"},
                 {"email", "with code 535"},
                 {"pushover", "application token is invalid"}};

    if (i == NULL)
        return false;
    for (size_t k = 0; k < ARRAY_SIZE(known); k++) {
        if (strcmp(i->integration->name, known[k].integration) == 0 &&
            strstr(o->error, known[k].error) != NULL)
            return true;
    }
    return strstr(o->error, "oauth2: the token request failed") != NULL;
}

static struct rejection *find(const struct rejections *all, const struct receiver_integration *i)
{
    VEC_EACH (all, struct rejection, r) {
        if (r->integration == i)
            return r;
    }
    return NULL;
}

static struct rejections collect(const struct global *g)
{
    const struct outages *outages = outboxes_outages(g);
    struct rejections all = {.n = 0};

    for (const struct outage *o = outages->all; o != NULL; o = o->hh.next) {
        const struct receiver_integration *i = integration_of(g, o->entry);
        struct rejection *r = find(&all, i);

        if (!is_about_credentials(i, o))
            continue;
        if (r == NULL) {
            r = VEC_PUSH(&all);
            *r = (struct rejection){i, o, 0, INT64_MIN};
        }
        r->recipients++;
        r->latest = o->last_mono_ms > r->latest->last_mono_ms ? o : r->latest;
    }
    for (const struct last_delivery *d = outages->deliveries; d != NULL; d = d->hh.next) {
        struct rejection *r = find(&all, integration_of(g, d->entry));

        if (r != NULL)
            r->delivered_mono_ms = max_i64(r->delivered_mono_ms, d->mono_ms);
    }
    return all;
}

void failed_deliveries_drop_repaired(const struct global *g, struct out *out)
{
    struct outages *outages = outboxes_outages(g);
    struct rejections all = collect(g);

    for (const struct outage *o = outages->all, *next; o != NULL; o = next) {
        const struct receiver_integration *i = integration_of(g, o->entry);
        const struct rejection *r = is_about_credentials(i, o) ? find(&all, i) : NULL;

        next = o->hh.next;
        if (r != NULL && r->delivered_mono_ms > o->last_mono_ms)
            outages_delivered(outages, o->entry, (struct now){.mono_ms = r->delivered_mono_ms},
                              out);
    }
    VEC_CLEAR(&all);
}

void failed_deliveries_findings(const struct global *g, const char *node, struct findings *f)
{
    const char *option =
        arena_fmt(f->arena, "--global.url=%s",
                  findings_shell_word(f->arena, str_from(node_context(g)->external_url)))
            .p;
    struct rejections all = collect(g);

    VEC_EACH (&all, const struct rejection, r)
        findings_add_outage(f, node, option, r->latest, r->recipients - 1, true,
                            node_now(g).mono_ms);
    for (const struct outage *o = outboxes_outages(g)->all; o != NULL; o = o->hh.next) {
        const struct receiver_integration *i = integration_of(g, o->entry);

        if (i != NULL && !is_about_credentials(i, o))
            findings_add_outage(f, node, option, o, 0, true, node_now(g).mono_ms);
    }
    VEC_CLEAR(&all);
}
