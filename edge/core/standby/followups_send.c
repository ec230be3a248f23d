/* Sends follow-ups to standby pages, and retries each one until it is accepted, is rejected
 * permanently, or expires. */
#include "common/core/notify/digest.h"
#include "edge/core/cluster/alert_sharing.h"
#include "edge/core/cluster/cluster.h"
#include "edge/core/node/node.h"
#include "edge/core/standby/followups_internal.h"
#include "edge/core/standby/pages.h"

#define COMPONENT "standby"
#define PEER_WAIT_MS (20 * MS_PER_S)
#define RETRY_PERIOD_MS MS_PER_H /* How long a follow-up is retried before the edge gives up. */

static struct tracked_page *page_of(struct outbox_message *m)
{
    return CONTAINER_OF(m, struct tracked_page, outgoing);
}

/* Completes the page's current follow-up, whether it was delivered, failed or was skipped. */
static void complete_followup(struct standby_followups *t, struct tracked_page *p, struct out *out)
{
    if (p->event == NOTICE_REPLACED) {
        tracked_page_drop(t, p, out);
        return;
    }
    tracked_page_mark_sent(p, out);
    t->scan_mono_ms = 0;
}

static bool is_expired(void *e UNUSED, const struct outbox_message *m, struct now now)
{
    return now.mono_ms - m->first_try_mono_ms > RETRY_PERIOD_MS;
}

static void on_finished(void *e, struct outbox_message *m, enum attempt_state result,
                        struct now now, struct out *out)
{
    struct standby_followups *t = edge_standby(e)->followups;
    struct tracked_page *p = page_of(m);

    if (result == ATTEMPT_ACCEPTED) {
        t->count.sent[p->event]++;
        OUT_LOG(out, LOG_INFO, COMPONENT, "follow-up notification sent",
                KV("incident", (const char *)p->r.shown_id),
                KV("target", (const char *)p->r.receiver), KV("what", notice_event_name(p->event)),
                KV("possible_duplicate", m->duplicate_cause));
    } else {
        attempt_log_lost(&t->outbox.attempts, &m->attempt, "giving up on a follow-up notification",
                         now, out);
    }
    complete_followup(t, p, out);
}

const struct receiver_integration *
tracked_page_integration(const struct edge *e, const struct tracked_page *p, struct arena *a)
{
    const struct standby_config *c = &edge_config(e)->federation->standby;

    for (size_t n = 0; n < c->steps_n; n++) {
        for (size_t k = 0; k < c->steps[n].notify_n; k++) {
            const struct receiver *r = c->steps[n].notify[k];

            for (size_t x = 0; str_eq_c(r->name, p->r.receiver) && x < r->n; x++) {
                if (str_eq_c(arena_fmt(a, "%s[%zu]", r->v[x].integration->name, r->v[x].index),
                             p->r.integration))
                    return &r->v[x];
            }
        }
    }
    return NULL;
}

static int64_t prepare(void *e, struct outbox_message *m, struct now now, struct out *out)
{
    struct standby_followups *t = edge_standby(e)->followups;
    struct tracked_page *p = page_of(m);
    const struct receiver_integration *to = tracked_page_integration(e, p, out_arena(out));
    bool left_to_peer = p->r.is_from_peer && edge_cluster_edge_count(e) > 1 &&
                        edge_peers_missing(e) == 0 &&
                        alert_sharing_peer_replaced_mono(e) < p->at_mono_ms;

    m->digest = to == NULL || p->r.self_repeating
                    ? DIGEST_GROUP_NONE
                    : standby_digest_group(edge_config(e), str_from(p->r.receiver), to);
    /* Wait until the peer must have sent its notification, or its failure would have been noticed.
     */
    if (left_to_peer && p->event == NOTICE_RESOLVED &&
        now.mono_ms < p->due_mono_ms + PEER_WAIT_MS +
                          (m->digest != DIGEST_GROUP_NONE ? DIGEST_INTERVAL_MS : 0))
        return now.mono_ms + MS_PER_S;
    if (p->r.is_from_peer)
        m->duplicate_cause = "takeover";
    if (left_to_peer || to == NULL || !notice_is_wanted(to, p->event)) {
        outbox_cancel(&t->outbox, m, out);
        complete_followup(t, p, out);
        return TIME_NEVER;
    }
    outbox_bind(&t->outbox, m, edge_config(e), str_from(p->r.receiver), to, out_arena(out));
    return now.mono_ms;
}

/* Records that sending has started, so that a resend after a restart is marked as a possible
 * duplicate. */
static void record_sending(struct tracked_page *p, struct out *out)
{
    if (p->r.sending == p->event)
        return;
    p->r.sending = p->event;
    tracked_page_store(p, out);
}

static const struct notice *build(void *e, struct outbox_message *m, struct now now,
                                  struct out *out)
{
    record_sending(page_of(m), out);
    return tracked_page_notice(e, page_of(m), now, m->call.arena);
}

static const struct notice *build_digest(void *e, struct outbox_message *const *v, size_t n,
                                         struct arena *a, struct now now, struct out *out)
{
    for (size_t k = 0; k < n; k++)
        record_sending(page_of(v[k]), out);
    return tracked_pages_digest(e, v, n, a, now);
}

const struct outbox_kind standby_followup_kind = {.component = COMPONENT,
                                                  .about_key = "incident",
                                                  .prepare = prepare,
                                                  .build = build,
                                                  .build_digest = build_digest,
                                                  .is_expired = is_expired,
                                                  .finished = on_finished};

int64_t standby_followups_run(struct edge *e, struct standby_followups *t, struct now now,
                              struct out *out)
{
    struct standby *s = edge_standby(e);
    int64_t wake = TIME_NEVER;

    if (t->n == 0)
        return TIME_NEVER;
    /* A follow-up must not be sent on the basis of an outdated scan. */
    if (now.mono_ms >= t->scan_mono_ms || (now.mono_ms >= outbox_next_ms(&t->outbox) &&
                                           now.mono_ms > t->mirrors_mono_ms + STANDBY_REVIEW_MS))
        standby_followups_scan(e, s, t, now, out);
    outbox_run(&t->outbox, now, out);
    if (s->on && s->pages.n > 0) {
        /* The scan may have queued standby pages after their outbox ran in this step. */
        outbox_run(&s->pages, now, out);
        wake = outbox_next_ms(&s->pages);
    }
    wake = min_i64(wake, t->n > 0 ? t->scan_mono_ms : TIME_NEVER);
    return min_i64(wake, outbox_next_ms(&t->outbox));
}

bool standby_followups_delivered(struct standby_followups *t, const struct engine_delivery *d,
                                 struct now now, struct out *out)
{
    return outbox_delivered(&t->outbox, d, now, out);
}
