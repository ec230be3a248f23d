#include "common/daemon/rejected_posts.h"

#include "common/base/hash.h"
#include "common/base/vec.h"

static size_t find(const struct rejected_posts *r, struct str address, struct str agent)
{
    size_t i = 0;

    while (i < r->n && !(str_eq_c(address, r->v[i].address) &&
                         r->v[i].agent_hash == xxh64(agent.p, agent.n, 0)))
        i++;
    return i;
}

static void expire(struct rejected_posts *r, int64_t mono_ms)
{
    for (size_t i = r->n; i > 0; i--) {
        const struct rejected_sender *s = &r->v[i - 1];

        if (mono_ms - s->last_mono_ms >=
            (s->accepted ? REJECTED_POSTS_QUIET_MS : REJECTED_POSTS_EXPIRY_MS))
            VEC_REMOVE(r, i - 1);
    }
}

void rejected_posts_add(struct rejected_posts *r, struct str address, struct str agent, int status,
                        int64_t mono_ms)
{
    size_t i;

    r->total++;
    expire(r, mono_ms);
    i = find(r, address, agent);
    if (i == REJECTED_POSTS_SENDERS_MAX)
        return;
    if (i == r->n) {
        r->v[r->n++] = (struct rejected_sender){.agent_hash = xxh64(agent.p, agent.n, 0),
                                                .first_mono_ms = mono_ms};
        str_copy(r->v[i].address, sizeof(r->v[i].address), address);
    }
    r->v[i].alternates |= r->v[i].accepted;
    r->v[i].accepted = false;
    r->v[i].status = status;
    r->v[i].last_mono_ms = mono_ms;
}

/* Returns true if an accepted post is probably a retry with credentials after a 401 challenge.
 * Prometheus never retries in this way. */
static bool is_retry_after_challenge(const struct rejected_sender *s, struct str agent,
                                     int64_t mono_ms)
{
    return s->status == 401 && mono_ms - s->last_mono_ms < REJECTED_POSTS_GRACE_MS &&
           !s->alternates && !str_starts(agent, STR("Prometheus/"));
}

bool rejected_posts_accept(struct rejected_posts *r, struct str address, struct str agent,
                           int64_t mono_ms)
{
    size_t i = find(r, address, agent);

    if (i == r->n)
        return false;
    r->v[i].accepted = true;
    if (is_retry_after_challenge(&r->v[i], agent, mono_ms))
        VEC_REMOVE(r, i);
    return true;
}

const struct rejected_sender *rejected_posts_failing(struct rejected_posts *r, int64_t mono_ms)
{
    expire(r, mono_ms);
    for (size_t i = 0; i < r->n; i++) {
        const struct rejected_sender *s = &r->v[i];

        if ((s->alternates || !s->accepted) &&
            mono_ms - s->first_mono_ms >= REJECTED_POSTS_GRACE_MS)
            return s;
    }
    return NULL;
}

const char *rejected_posts_advice(int status)
{
    switch (status) {
    case 401:
        return "The password or token is missing, incorrect or expired. Set basic_auth or "
               "authorization in the sender's configuration.";
    case 403:
        return "The sender's login or token has no permission to send alerts.";
    case 404:
        return "The path does not match --web.route-prefix. Set path_prefix in the sender's "
               "configuration.";
    case 413:
        return "A request has too many alerts or labels. Make the sender use smaller batches.";
    case 429:
        return "The edge is receiving too many requests. Check rate_limit in --web.config.file.";
    default:
        return "The proxy sent an invalid user header. Send alerts directly to the edge.";
    }
}
