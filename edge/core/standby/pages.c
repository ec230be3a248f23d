/* Pages of an edge that stands by: one for each integration of the receivers of the incident's last
 * step. Each waits for that step to be stored, and is then sent until it is accepted or refused for
 * good, the next step is taken, or nothing fires any more. */
#include "edge/core/standby/pages.h"

#include "common/base/vec.h"
#include "common/core/alerts/alerts.h"
#include "common/core/engine/deferred_replies.h"
#include "common/core/escalation/reopen.h"
#include "common/core/integrations/notice_alerts.h"
#include "edge/core/alerts/store_backlog.h"
#include "edge/core/node/node.h"
#include "edge/core/standby/ack_links.h"
#include "edge/core/standby/followups.h"
#include "edge/core/standby/global_state.h"
#include "edge/core/standby/page_log.h"
#include "edge/core/standby/record.h"
#include "edge/core/standby/standby_internal.h"

#define COMPONENT "standby"
#define ALERTS_MAX 30             /* in one message; the rest is counted */
#define ANSWER_MS (30 * MS_PER_S) /* without a `timeout` of the receiver */
#define COMMIT_MS (3 * MS_PER_S)  /* a disk that hangs must not hold a page */

struct standby_page {
    struct standby_incident *incident;
    const struct receiver *receiver; /* of `config` */
    struct edge_config *config;      /* counted */
    const char *cause;               /* possible duplicate; "" */
    struct now left;                 /* when it was last sent */
    uint64_t txn;                    /* it leaves after that; in standby.waiting until then */
    bool waiting;
    int64_t again_wall_ms; /* when the step was paged again after a reopen; 0: it was not */
    struct integration_env env;
    struct integration_call call;
    struct attempt attempt;
    char *entry;
    struct heap_node next;
    TAILQ_ENTRY(standby_page) link, waiting_link;
};

static void stop_waiting(struct standby *s, struct standby_page *p)
{
    if (p->waiting)
        TAILQ_REMOVE(&s->waiting, p, waiting_link);
    p->waiting = false;
}

static void free_page(struct edge *e, struct standby *s, struct standby_page *p, struct out *out)
{
    (void)attempt_stop(&s->attempts, &p->attempt, out);
    heap_remove(&s->next, &p->next);
    stop_waiting(s, p);
    TAILQ_REMOVE(&p->incident->pages, p, link);
    edge_retire_config(e, p->config); /* what goes out in this step may lend from it */
    arena_free(p->call.arena);
    free(p->entry);
    free(p);
}

/* Whoever may have got it hears how it goes on. */
static void call_off(struct edge *e, struct standby *s, struct standby_page *p, struct out *out)
{
    if (out != NULL && attempt_may_have_arrived(&p->attempt))
        standby_told_add(e, s->told, p->incident, p->receiver, &p->attempt, p->left, out);
    free_page(e, s, p, out);
}

void standby_drop_pages(struct edge *e, struct standby *s, struct standby_incident *i,
                        struct out *out)
{
    struct standby_page *p;

    while ((p = TAILQ_FIRST(&i->pages)) != NULL)
        call_off(e, s, p, out);
}

void standby_drop_unsent(struct edge *e, struct standby *s, struct standby_incident *i,
                         struct out *out)
{
    struct standby_page *p, *next;

    TAILQ_FOREACH_SAFE (p, &i->pages, link, next) {
        if (p->attempt.send_id == 0)
            call_off(e, s, p, out);
    }
}

static void make_page(struct edge *e, struct standby *s, struct standby_incident *i,
                      const struct receiver *r, size_t integration, struct now now, struct out *out)
{
    struct standby_page *p = xcalloc(1, sizeof(*p));
    const struct receiver_integration *to = &r->v[integration];

    p->incident = i;
    p->receiver = r;
    p->config = edge_config_ref(edge_config(e));
    p->cause = i->cause;
    p->txn = i->txn;
    p->waiting = true;
    p->entry = xstrdup(arena_fmt(out_arena(out), STR_FMT "/%s[%zu]", STR_ARG(r->name),
                                 to->integration->name, to->index)
                           .p);
    p->attempt = (struct attempt){.to = to,
                                  .call = &p->call,
                                  .env = &p->env,
                                  .entry = str_from(p->entry),
                                  .about = str_from(i->r.id),
                                  .answer_ms = ANSWER_MS,
                                  .deadline_mono_ms = TIME_NEVER,
                                  .must_arrive = true,
                                  .repeats = i->r.steps > 1};
    TAILQ_INSERT_TAIL(&i->pages, p, link);
    TAILQ_INSERT_TAIL(&s->waiting, p, waiting_link);
    heap_set(&s->next, &p->next, now.mono_ms + COMMIT_MS);
}

void standby_page_all(struct edge *e, struct standby *s, struct standby_incident *i, struct now now,
                      struct out *out)
{
    const struct standby_config *c = &edge_config(e)->federation->standby;
    const struct standby_step *step = &c->steps[(i->r.steps - 1) % c->steps_n];

    for (size_t k = 0; k < step->notify_n; k++) {
        for (size_t n = 0; n < step->notify[k]->n; n++)
            make_page(e, s, i, step->notify[k], n, now, out);
    }
    i->refused = TAILQ_EMPTY(&i->pages); /* receivers without an integration */
}

void standby_page_again(struct edge *e, struct standby *s, struct standby_incident *i,
                        struct now now, struct out *out)
{
    struct standby_page *p;

    standby_page_all(e, s, i, now, out);
    TAILQ_FOREACH (p, &i->pages, link) {
        p->again_wall_ms = now.wall_ms;
        p->cause = "";
    }
}

/* ---- what it says ---- */

static size_t notice_alerts(const struct edge *e, const struct standby_incident *i, struct arena *a,
                            struct notice_alert *v, size_t *ret_left_out)
{
    size_t n = 0;

    VEC_EACH (&i->firing, uint64_t, fp) {
        const struct alert *alert = alerts_find(edge_alerts(e), *fp);

        if (alert == NULL || !alert->firing)
            continue;
        if (n == ALERTS_MAX) {
            (*ret_left_out)++;
            continue;
        }
        v[n++] = (struct notice_alert){.labels = labels_copy(a, alert_labels(alert, a)),
                                       .annotations = labels_copy(a, alert_annotations(alert, a)),
                                       .starts_wall_ms = alert->starts_wall_ms,
                                       .ends_wall_ms = WALL_ABSENT,
                                       .generator_url = arena_str(a, alert_generator_url(alert, a)),
                                       .fp = alert->fp};
    }
    return n;
}

/* When the first of its alerts began. */
static int64_t opened_wall_ms(const struct edge *e, const struct standby_incident *i)
{
    int64_t first = INT64_MAX;

    VEC_EACH (&i->firing, uint64_t, fp) {
        const struct alert *alert = alerts_find(edge_alerts(e), *fp);

        if (alert != NULL && alert->firing)
            first = min_i64(first, alert->starts_wall_ms);
    }
    return first != INT64_MAX ? first : i->r.step_wall_ms;
}

static struct notice_page *notice_page(const struct edge *e, const struct standby_page *p,
                                       struct now now, struct arena *a)
{
    const struct standby_record *r = &p->incident->r;
    size_t steps_n = p->config->federation->standby.steps_n;
    struct notice_page *ret = ARENA_NEW(a, struct notice_page);
    struct str *site = ARENA_NEW(a, struct str);
    struct str id = arena_str(a, str_from(standby_called(p->incident)));
    struct str text =
        arena_fmt(a, STR_FMT "|%lu|%lu|%s", STR_ARG(id), r->generation, r->steps, p->entry);
    char *key = arena_alloc_raw(a, 2 * SHA256_BYTES + 1);

    if (p->again_wall_ms != 0)
        text = arena_fmt(a, STR_FMT "|%ld", STR_ARG(text), p->again_wall_ms);
    *site = arena_str(a, edge_config(e)->federation->site);
    sha256_hex(text.p, text.n, key);
    *ret = (struct notice_page){
        .incident = id,
        .title = arena_str(a, str_from(p->incident->title)),
        .url = standby_link(e, p->config, p->receiver, id, now, a),
        .opened_wall_ms = opened_wall_ms(e, p->incident),
        .generation = r->generation,
        .affected_sites = site,
        .affected_sites_n = 1,
        .round = (unsigned)((r->steps - 1) / steps_n),
        .step = (unsigned)((r->steps - 1) % steps_n),
        .target = p->receiver->name,
        .reason = str_from(p->again_wall_ms != 0 ? REASON_FIRING_AGAIN : "standby"),
        .dedup_key = {key, 32},
        .possible_duplicate = str_from(p->cause),
        .severity = STR("critical")};
    return ret;
}

/* Whose it is, and how bad: what the global nodes have said, else what the alerts say. */
static void add_owner(const struct standby *s, const struct standby_incident *i,
                      struct labels common, struct notice_page *page, struct arena *a)
{
    struct str severity = labels_get(common, STR("severity"));

    if (s->known != NULL)
        page->team = arena_str(a, standby_known_team(s->known, i->r.id));
    if (page->team.n == 0)
        page->team = labels_get(common, STR("team"));
    if (severity.n > 0)
        page->severity = severity;
}

static const struct notice *notice_of(const struct edge *e, const struct standby *s,
                                      const struct standby_page *p, struct now now, struct arena *a)
{
    struct notice_page *page = notice_page(e, p, now, a);
    const struct standby_incident *i = p->incident;
    struct notice_alert *v = ARENA_ARRAY(a, struct notice_alert, ALERTS_MAX);
    struct label *group = ARENA_NEW(a, struct label);
    struct notice *n = ARENA_NEW(a, struct notice);

    *n = (struct notice){.receiver = p->receiver->name,
                         .group_key = arena_fmt(a, "%s/%lu", i->r.id, i->r.generation),
                         .group_labels = {group, 1},
                         .alerts = v,
                         .external_url = edge_options(e)->external_url,
                         .reason = page->reason,
                         .page = page};
    n->alerts_n = notice_alerts(e, i, a, v, &n->truncated_alerts);
    *group =
        (struct label){STR("alertname"), n->alerts_n > 0 ? labels_get(v[0].labels, STR("alertname"))
                                                         : arena_str(a, str_from(i->title))};
    n->common_labels = notice_common_labels(v, n->alerts_n, a);
    n->common_annotations = notice_common_annotations(v, n->alerts_n, a);
    add_owner(s, i, n->common_labels, page, a);
    if (p->again_wall_ms == 0)
        standby_told_continue(s->told, i, p->receiver, p->attempt.to, now, page, a);
    return n;
}

/* ---- sending ---- */

/* The step's delay is for people to answer: after a restart, or another edge's failure, it begins
 * when the first of them has got a page. */
static void accepted(struct edge *e, struct standby *s, struct standby_page *p, struct now now,
                     struct out *out)
{
    struct standby_incident *i = p->incident;

    s->count.accepted++;
    OUT_LOG(out, LOG_INFO, COMPONENT, "paged", KV("incident", (const char *)i->r.id),
            KV("target", p->receiver->name), KV("step", i->r.steps),
            KV("possible_duplicate", p->cause));
    standby_note_accepted(s, i, p->receiver->name, &p->attempt, now);
    standby_told_add(e, s->told, i, p->receiver, &p->attempt, now, out);
    free_page(e, s, p, out);
    if (i->r.paged) {
        standby_put(i, out);
        return;
    }
    i->r.paged = true;
    if (now.mono_ms - i->step_mono_ms > STANDBY_TOGETHER_MS) {
        i->r.step_wall_ms = now.wall_ms;
        i->step_mono_ms = now.mono_ms;
    }
    standby_changed(s, i, out);
}

static void refused(struct edge *e, struct standby *s, struct standby_page *p, struct now now,
                    struct out *out)
{
    struct standby_incident *i = p->incident;

    s->count.refused++;
    attempt_say_lost(&s->attempts, &p->attempt, "page given up", now, out);
    standby_note_page(s, i, p->receiver->name, true, now);
    standby_put(i, out);
    free_page(e, s, p, out);
    i->refused = TAILQ_EMPTY(&i->pages) && !i->r.paged;
    s->due_mono_ms = now.mono_ms; /* the next step need not wait for an answer */
}

static void go_on(struct edge *e, struct standby *s, struct standby_page *p,
                  enum attempt_state state, struct now now, struct out *out)
{
    if (state == ATTEMPT_ACCEPTED) {
        accepted(e, s, p, now, out);
    } else if (state == ATTEMPT_REFUSED) {
        refused(e, s, p, now, out);
    } else if (state == ATTEMPT_FAILED) {
        if (p->attempt.unanswered)
            p->cause = "ambiguous_send";
        if (!s->on) { /* it is a global node's affair by now */
            call_off(e, s, p, out);
            return;
        }
        heap_set(&s->next, &p->next, p->attempt.again_mono_ms);
    }
}

struct integration_env standby_env(const struct edge *e, const struct edge_config *config)
{
    return (struct integration_env){.templates = config->templates,
                                    .zones = edge_options(e)->template_zones,
                                    .version = edge_options(e)->version,
                                    .host = edge_options(e)->host,
                                    .aws = edge_options(e)->aws};
}

void standby_note_changes(const struct edge *e, const struct edge_config **config,
                          struct attempts *a)
{
    if (*config != edge_config(e) || a->files != edge_secret_files(e))
        slots_forget(&a->slots);
    *config = edge_config(e);
    a->files = edge_secret_files(e);
}

static void send_page(struct edge *e, struct standby *s, struct standby_page *p, struct now now,
                      struct out *out)
{
    if (p->call.arena == NULL)
        p->call.arena = arena_new(0);
    arena_reset(p->call.arena);
    p->env = standby_env(e, p->config);
    p->call.env = &p->env;
    p->call.config = p->attempt.to->config;
    p->call.notice = notice_of(e, s, p, now, p->call.arena);
    s->count.sent++;
    p->left = now;
    go_on(e, s, p, attempt_begin(&s->attempts, &p->attempt, now, out), now, out);
}

int64_t standby_run_pages(struct edge *e, struct standby *s, struct now now, struct out *out)
{
    struct standby_page *p;
    struct heap_node *n;
    struct attempt *a;

    standby_note_changes(e, &s->config, &s->attempts);
    attempts_tick(&s->attempts, now, out);
    while ((p = TAILQ_FIRST(&s->waiting)) != NULL &&
           (edge_store_is_failing(e) || deferred_stored_txn(edge_deferred_replies(e)) >= p->txn)) {
        stop_waiting(s, p);
        heap_set(&s->next, &p->next, now.mono_ms);
    }
    while ((n = heap_first(&s->next)) != NULL && n->at_ms <= now.mono_ms) {
        p = CONTAINER_OF(n, struct standby_page, next);
        heap_remove(&s->next, n);
        stop_waiting(s, p);
        if (attempt_ask(&s->attempts, &p->attempt, now))
            send_page(e, s, p, now, out);
    }
    while ((a = attempts_next(&s->attempts, now)) != NULL)
        send_page(e, s, CONTAINER_OF(a, struct standby_page, attempt), now, out);
    return min_i64(heap_next_ms(&s->next), attempts_next_ms(&s->attempts));
}

bool standby_is_sending(const struct standby *s, struct now now)
{
    return s->attempts.by_send != NULL &&
           (s->on || now.mono_ms < s->ended_mono_ms + STANDBY_HAND_OVER_MS);
}

bool standby_page_delivered(struct edge *e, struct standby *s, const struct engine_delivery *d,
                            struct now now, struct out *out)
{
    struct attempt *a;
    enum attempt_state state;

    standby_note_changes(e, &s->config, &s->attempts);
    state = attempts_delivered(&s->attempts, d, &a, now, out);
    if (state == ATTEMPT_UNKNOWN)
        return false;
    go_on(e, s, CONTAINER_OF(a, struct standby_page, attempt), state, now, out);
    return true;
}
