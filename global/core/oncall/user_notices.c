#include "global/core/oncall/user_notices.h"

#include "common/base/vec.h"
#include "common/core/integrations/notice_alerts.h"
#include "common/core/metrics/metrics.h"
#include "common/core/mute/silence.h"
#include "common/core/notify/attempt.h"
#include "global/core/config/config.h"
#include "global/core/config/people.h"
#include "global/core/config/policy_reach.h"
#include "global/core/config/time_zones.h"
#include "global/core/node/node.h"
#include "global/core/replication/cluster.h"

#define COMPONENT "reminders"
#define LAST_MS MS_PER_H          /* then it is given up */
#define ANSWER_MS (30 * MS_PER_S) /* the timeout of a receiver that has none of its own */

struct reminder {
    struct global_config *config; /* counted: the receiver's settings lie in it */
    struct arena *texts;          /* the notice */
    struct integration_env env;
    struct integration_call call;
    struct attempt attempt;
    struct heap_node next;
    TAILQ_ENTRY(reminder) link;
};

struct reminders {
    struct attempts attempts;
    struct heap next;
    struct rand rand;
    TAILQ_HEAD(, reminder) list;
    size_t n;
    struct {
        uint64_t told, given_up;
    } count;
};

static void drop(struct global *g, struct reminder *r, struct out *out)
{
    struct reminders *t = node_reminders(g);

    (void)attempt_stop(&t->attempts, &r->attempt, out);
    heap_remove(&t->next, &r->next);
    TAILQ_REMOVE(&t->list, r, link);
    t->n--;
    global_retire(g, r->config);
    arena_free(r->call.arena);
    arena_free(r->texts);
    free(r);
}

struct reminders *reminders_new(void)
{
    struct reminders *t = xcalloc(1, sizeof(*t));

    heap_init(&t->next);
    TAILQ_INIT(&t->list);
    attempts_init(&t->attempts, COMPONENT, "id", &t->rand);
    return t;
}

void reminders_free(struct global *g)
{
    struct reminders *t = node_reminders(g);
    struct reminder *r;

    while ((r = TAILQ_FIRST(&t->list)) != NULL)
        drop(g, r, NULL);
    heap_clear(&t->next);
    attempts_clear(&t->attempts);
    free(node_reminders(g));
}

void reminders_start(struct global *g)
{
    rand_seed(&node_reminders(g)->rand,
              fnv1a_64(FNV1A_64_BASIS, node_context(g)->boot, strlen(node_context(g)->boot)));
}

/* ---- who tells whom ---- */

bool reminder_is_ours(const struct global *g, struct str subject)
{
    uint64_t own = rendezvous_weight(str_from(node_name(g)), subject);

    for (size_t n = 0; n < node_config(g)->nodes_n; n++) {
        struct str name = node_config(g)->nodes[n].name;

        if (!str_eq_c(name, node_name(g)) && global_peer_alive(g, name) &&
            rendezvous_weight(name, subject) > own)
            return false;
    }
    return true;
}

static bool keeps_open(const struct receiver *r)
{
    for (size_t i = 0; i < r->n; i++) {
        if (r->v[i].integration->keeps_pages)
            return true;
    }
    return false;
}

/* NULL: they are only woken. */
static const struct receiver *quiet_receiver(const struct person *p)
{
    const struct receiver *other = NULL;

    for (size_t i = 0; i < p->rules_n; i++) {
        const struct receiver *r = p->rules[i].receiver;

        if (!receiver_wakes(r))
            return r;
        if (other == NULL && !keeps_open(r))
            other = r;
    }
    return other;
}

/* ---- what it says ---- */

static struct labels pairs_of(struct arena *a, struct label first, struct label second)
{
    struct label *v = ARENA_ARRAY(a, struct label, 2);
    size_t n = 0;

    if (first.value.n > 0)
        v[n++] = first;
    v[n++] = second;
    return (struct labels){v, n};
}

static const struct notice *notice_of(const struct global *g, const struct reminder_text *t,
                                      const struct person *p, const struct receiver *to,
                                      struct arena *a)
{
    struct labels labels = pairs_of(
        a, (struct label){STR("alertname"), arena_str(a, t->title)},
        (struct label){strcmp(t->reason, REMINDER_SILENCE) == 0 ? STR("silence") : STR("override"),
                       arena_str(a, t->about)});
    struct labels said = pairs_of(a, (struct label){STR("comment"), arena_str(a, t->comment)},
                                  (struct label){STR("summary"), arena_str(a, t->summary)});
    struct notice_alert *alert = ARENA_NEW(a, struct notice_alert);
    struct notice *n = ARENA_NEW(a, struct notice);

    *alert = (struct notice_alert){.labels = labels,
                                   .annotations = said,
                                   .starts_wall_ms = node_now(g).wall_ms,
                                   .ends_wall_ms = WALL_ABSENT,
                                   .fp = labels_fingerprint(labels)};
    *n = (struct notice){.receiver = to->name,
                         .user = &p->user,
                         .group_key = arena_fmt(a, "%s/" STR_FMT, t->reason, STR_ARG(t->about)),
                         .group_labels = {labels.v, 1},
                         .common_labels = labels,
                         .common_annotations = said,
                         .alerts = alert,
                         .alerts_n = 1,
                         .external_url = str_from(node_context(g)->external_url),
                         .reason = str_from(t->reason)};
    return n;
}

static void add(struct global *g, const struct reminder_text *t, const struct person *p,
                const struct receiver *to, size_t entry)
{
    struct reminder *r = xcalloc(1, sizeof(*r));
    struct arena *a = arena_new(0);

    r->texts = a;
    r->config = global_config_ref(t->config != NULL ? t->config : node_config(g));
    r->call.notice = notice_of(g, t, p, to, a);
    r->attempt = (struct attempt){
        .to = &to->v[entry],
        .call = &r->call,
        .env = &r->env,
        .entry = arena_fmt(a, STR_FMT "/" STR_FMT "/%s[%zu]", STR_ARG(p->user.name),
                           STR_ARG(to->name), to->v[entry].integration->name, to->v[entry].index),
        .about = arena_str(a, t->about),
        .answer_ms = ANSWER_MS,
        .deadline_mono_ms = node_now(g).mono_ms + LAST_MS};
    TAILQ_INSERT_TAIL(&node_reminders(g)->list, r, link);
    node_reminders(g)->n++;
    heap_set(&node_reminders(g)->next, &r->next, node_now(g).mono_ms);
}

void reminder_tell(struct global *g, const struct reminder_text *t, const struct person *p,
                   struct out *out)
{
    const struct receiver *to = quiet_receiver(p);

    if (to == NULL)
        return;
    if (node_reminders(g)->n + to->n > REMINDERS_MAX) {
        OUT_LOG(out, LOG_WARN, COMPONENT, "too many reminders: somebody is not told",
                KV("id", t->about), KV("user", p->user.name));
        return;
    }
    for (size_t i = 0; i < to->n; i++)
        add(g, t, p, to, i);
}

/* ---- silences ---- */

static struct str summary(const struct global *g, const struct silence *s, size_t firing,
                          const struct person *p, struct arena *a)
{
    bool over = s->ends_wall_ms <= node_now(g).wall_ms;
    struct str zone = p->user.time_zone.n > 0 ? p->user.time_zone : node_config(g)->time_zone;
    struct buf matchers CLEARED = BUF_EMPTY;

    matchers_add_text(&matchers, &s->sets[0]);
    return arena_fmt(a, "your silence of %s %s " STR_FMT "; %zu alert%s that it silence%s %s%s",
                     matchers.p, over ? "has ended at" : "ends at",
                     STR_ARG(zone_words(a, zone, s->ends_wall_ms, &node_context(g)->zones)), firing,
                     firing == 1 ? "" : "s", over ? "d" : "s", firing == 1 ? "fires" : "fire",
                     over && firing > 0 ? " and will be paged" : "");
}

void reminder_add(struct global *g, const struct silence *s, size_t firing, struct out *out)
{
    const struct person *p = global_config_find_user(node_config(g), s->created_by);
    bool over = s->ends_wall_ms <= node_now(g).wall_ms;

    if (p != NULL && reminder_is_ours(g, s->id))
        reminder_tell(g,
                      &(struct reminder_text){.about = s->id,
                                              .reason = REMINDER_SILENCE,
                                              .title = over ? STR("TocsinSilenceEnded")
                                                            : STR("TocsinSilenceEnding"),
                                              .summary = summary(g, s, firing, p, out_arena(out)),
                                              .comment = s->comment},
                      p, out);
}

/* ---- sending ---- */

static void go_on(struct global *g, struct reminder *r, enum attempt_state state, struct out *out)
{
    struct reminders *t = node_reminders(g);

    if (state == ATTEMPT_UNDER_WAY)
        return;
    if (state == ATTEMPT_FAILED && r->attempt.again_mono_ms < r->attempt.deadline_mono_ms) {
        heap_set(&t->next, &r->next, r->attempt.again_mono_ms);
        return;
    }
    if (state == ATTEMPT_ACCEPTED) {
        t->count.told++;
        OUT_LOG(out, LOG_INFO, COMPONENT, "somebody has been told", KV("id", r->attempt.about),
                KV("target", r->attempt.entry));
    } else {
        t->count.given_up++;
        attempt_say_lost(&t->attempts, &r->attempt, "somebody could not be told", node_now(g), out);
    }
    drop(g, r, out);
}

static void send_reminder(struct global *g, struct reminder *r, struct out *out)
{
    if (r->call.arena == NULL)
        r->call.arena = arena_new(0);
    arena_reset(r->call.arena);
    r->env = (struct integration_env){.templates = r->config->templates,
                                      .zones = node_context(g)->zones,
                                      .host = str_from(node_context(g)->host),
                                      .aws = node_context(g)->aws};
    r->call.env = &r->env;
    r->call.config = r->attempt.to->config;
    go_on(g, r, attempt_begin(&node_reminders(g)->attempts, &r->attempt, node_now(g), out), out);
}

int64_t reminders_tick(struct global *g, struct out *out)
{
    struct reminders *t = node_reminders(g);
    struct heap_node *n;
    struct attempt *a;

    if (t->n == 0)
        return TIME_NEVER;
    t->attempts.files = node_context(g)->files;
    attempts_tick(&t->attempts, node_now(g), out);
    while ((n = heap_first(&t->next)) != NULL && n->at_ms <= node_now(g).mono_ms) {
        struct reminder *r = CONTAINER_OF(n, struct reminder, next);

        heap_remove(&t->next, n);
        if (attempt_ask(&t->attempts, &r->attempt, node_now(g)))
            send_reminder(g, r, out);
    }
    while ((a = attempts_next(&t->attempts, node_now(g))) != NULL)
        send_reminder(g, CONTAINER_OF(a, struct reminder, attempt), out);
    return min_i64(heap_next_ms(&t->next), attempts_next_ms(&t->attempts));
}

void reminders_on_delivered(struct global *g, const struct engine_delivery *d, struct out *out)
{
    struct attempt *a;
    enum attempt_state state =
        attempts_delivered(&node_reminders(g)->attempts, d, &a, node_now(g), out);

    if (state != ATTEMPT_UNKNOWN)
        go_on(g, CONTAINER_OF(a, struct reminder, attempt), state, out);
}

void reminders_metrics(const struct global *g, struct metrics *m)
{
    const struct reminders *t = node_reminders(g);

    metrics_counter(m, "tocsin_global_silence_reminders_total",
                    "Messages to people about their silences and shifts that were accepted.",
                    t->count.told);
    metrics_counter(m, "tocsin_global_silence_reminders_given_up_total",
                    "Such messages that were refused, or that nobody took within an hour.",
                    t->count.given_up);
}
