#include "common/core/monitoring/snitch.h"

#include "common/core/metrics/metrics_writer.h"

#define REQUEST_TIMEOUT_MS (10 * MS_PER_S)
#define RETRY_DIVISOR 4 /* a failed ping is retried after the interval divided by this */

#define KEYS_OF struct snitch_config
static const struct config_field fields[] = {
    KEY(url, SECRET_URL,
        "URL of the dead man's switch, such as a healthchecks.io check. The node sends GET "
        "requests to it while the node is healthy, using the settings in `global.http_config`.",
        .required = true),
    KEY_AT(every, every_ms, DURATION,
           "Interval between pings. Configure the external service to wait for at least three "
           "intervals before it raises an alert.",
           .fallback = "1m", .min = MS_PER_S, .max = MS_PER_DAY),
};
const struct config_section snitch_section = {"snitch", KEYS(fields)};

static void set_unhealthy_reason(struct snitch *s, const char *why, struct out *out)
{
    if (why == s->why)
        return;
    s->why = why;
    if (why != NULL)
        OUT_LOG(out, LOG_WARN, "snitch",
                "node is unhealthy; pausing pings to the dead man's switch", KV("reason", why));
    else
        OUT_LOG(out, LOG_INFO, "snitch",
                "node is healthy again; resuming pings to the dead man's switch");
}

int64_t snitch_next_ms(const struct snitch *s, const struct snitch_config *c)
{
    if (c->url.n == 0 || s->send_id != 0)
        return TIME_NEVER;
    if (s->last_mono_ms == 0)
        return 0;
    return s->again_mono_ms > 0 ? s->again_mono_ms : s->last_mono_ms + c->every_ms;
}

int64_t snitch_run(struct snitch *s, const struct snitch_config *c, const struct http_config *http,
                   const char *why, struct now now, struct out *out)
{
    s->last_mono_ms = now.mono_ms;
    s->again_mono_ms = 0;
    set_unhealthy_reason(s, why, out);
    if (why != NULL) {
        s->withheld++;
        return now.mono_ms + c->every_ms;
    }
    s->send_id = out_send(
        out, &(struct engine_send){.kind = SEND_RECEIVER,
                                   .queue = STR("snitch"),
                                   .method = "GET",
                                   .url = c->url,
                                   .http = http,
                                   .timeout_ms = min_i64(c->every_ms, REQUEST_TIMEOUT_MS)});
    return TIME_NEVER;
}

bool snitch_delivered(struct snitch *s, const struct snitch_config *c,
                      const struct engine_delivery *d, struct now now, struct out *out)
{
    bool accepted = d->outcome == SEND_ANSWERED && d->status / 100 == 2;

    if (s->send_id == 0 || d->send_id != s->send_id)
        return false;
    s->send_id = 0;
    *(accepted ? &s->accepted : &s->failed) += 1;
    if (!accepted)
        s->again_mono_ms = now.mono_ms + c->every_ms / RETRY_DIVISOR;
    if (accepted == s->failing) {
        s->failing = !accepted;
        if (accepted)
            OUT_LOG(out, LOG_INFO, "snitch", "dead man's switch is reachable again");
        else
            OUT_LOG(out, LOG_WARN, "snitch",
                    "failed to ping the dead man's switch; it will report this node as down if the "
                    "failures continue",
                    KV("status", d->status), KV("err", d->error));
    }
    return true;
}

void snitch_metrics(const struct snitch *s, const struct snitch_config *c, struct metrics *m)
{
    const char *name = "tocsin_snitch_total";

    if (c->url.n == 0)
        return;
    metrics_family(m, name, "counter",
                   "Total number of pings to the dead man's switch, by result. Pings are withheld "
                   "while the node is unhealthy.");
    metrics_labeled(m, name, "result", "accepted", s->accepted);
    metrics_labeled(m, name, "result", "failed", s->failed);
    metrics_labeled(m, name, "result", "withheld", s->withheld);
}
