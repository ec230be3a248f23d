/* Runs a watch for each incident, and adds up the outcomes. */
#include "tests/sim/oracle/watch.h"

#include <assert.h>

#define ATTEMPTS_MAX 1000
#define IDLE_MAX 4

const char *const rule_names[RULES] = {"Paged", "Escalates", "RightPerson", "Quiet", "Once",
                                       "Ends",  "Bounded",   "True",        "Named"};
const char *const node_names[NODES] = {"ams1/e1", "ams1/e2", "fra1/e1", "fra1/e2",
                                       "g1",      "g2",      "g3"};
const char *const user_names[USERS] = {"",     "ann",  "bob", "cleo", "dan", "eve",
                                       "finn", "rita", "sam", "tess", "uli"};

void count(struct verdict *v, enum rule rule, bool on_faulty_path, enum outcome outcome)
{
    v->tally.obligations[rule][on_faulty_path][outcome]++;
}

static void count_choice(struct tally *t, struct choice c)
{
    struct choice *to = t->choices;

    while (to->function != NULL && (to->function != c.function || to->line != c.line))
        to++;
    assert(to + 1 < t->choices + ARRAY_SIZE(t->choices));
    *to = (struct choice){c.function, c.line, to->reached + c.reached, to->used + c.used};
}

void tally_add(struct tally *total, const struct tally *t)
{
    for (int rule = 0; rule < RULES; rule++) {
        for (int i = 0; i < 2 * OUTCOMES; i++)
            total->obligations[rule][i % 2][i / 2] += t->obligations[rule][i % 2][i / 2];
    }
    for (int f = 0; f < FEATURES; f++)
        total->combined[f] |= t->combined[f];
    for (const struct choice *c = t->choices; c->function != NULL; c++)
        count_choice(total, *c);
}

void fail(struct verdict *v, struct failure f, bool on_faulty_path)
{
    count(v, f.rule, on_faulty_path, FAILED);
    if (v->failures_n < ARRAY_SIZE(v->failures))
        v->failures[v->failures_n++] = f;
}

void judge(struct watch *w, enum rule rule, const char *check, int user, enum outcome outcome)
{
    bool on_faulty_path =
        outcome >= EXCUSED || is_faulty(w->paths, w->path, w->now - DIGEST_S, w->now);

    if (outcome == FAILED)
        fail(w->verdict, (struct failure){rule, check, w->now, w->declared.incident, user},
             on_faulty_path);
    else
        count(w->verdict, rule, on_faulty_path, outcome);
}

const struct message *page_behind(const struct record *r, const struct message *m, int incident)
{
    for (const struct message *o = m; !HAS(m->subjects, incident) && o-- > r->messages.v;) {
        if (o->to == m->to && o->method == m->method && HAS(o->subjects, incident) &&
            (o->is_page || (o->incidents == 0 && HAS(m->earlier, incident))))
            return o;
    }
    return m;
}

bool other_reading_at(struct watch *w, const char *function, int line)
{
    bool is_used =
        w->verdict->failures_n == 0 && w->readings_n < 64 && (w->readings >> w->readings_n++ & 1);

    count_choice(&w->verdict->tally, (struct choice){function, line, 1, is_used});
    return is_used;
}

/* Judges the messages up to the current second, starting at *next. With `before_events`, it judges
 * only those that the readings put before this second's events. */
static void judge_messages(struct watch *w, size_t *next, bool before_events)
{
    for (; *next < w->record->messages.n && w->record->messages.v[*next].t <= w->now; ++*next) {
        const struct message *m = &w->record->messages.v[*next];

        if (!HAS(m->incidents, w->declared.incident) || w->lost_at != NEVER)
            continue;
        if (before_events && !other_reading(w))
            return;
        if (before_events)
            expect_second(w);
        pages_judge(w, m);
    }
}

/* Returns whether the event can overtake a message of the same second. */
static bool may_race(const struct watch *w, const struct event *e)
{
    if (e->verb == FIRE || e->verb == RESOLVE)
        return w->is_open && (e->alerts & (e->verb == FIRE ? ~w->firing : w->firing));
    return w->is_open && e->verb != LOOK;
}

/* Follows the incident to the end of the run, or until a failure makes the expected state
 * useless. */
static struct watch follow(struct watch w, struct verdict *ret)
{
    const struct record *r = w.record;
    size_t event = 0, message = 0;

    memset(ret, 0, sizeof(*ret));
    w.verdict = ret;
    if (w.as_source != NULL)
        memset(w.as_source, 0, sizeof(*w.as_source));
    for (w.now = 1; w.now <= r->end && w.lost_at == NEVER; w.now++) {
        for (; event < r->events.n && r->events.v[event].t <= w.now; event++) {
            if (may_race(&w, &r->events.v[event]))
                judge_messages(&w, &message, true);
            expect_event(&w, &r->events.v[event]);
        }
        if (w.opened_at > 0)
            expect_second(&w);
        judge_messages(&w, &message, false);
        if (w.opened_at > 0 && w.lost_at == NEVER)
            promises_check(&w);
    }
    if (w.as_source != NULL && w.lost_at != NEVER)
        memset(&w.as_source->inhibits[w.lost_at], MAYBE, (size_t)(RUN_MAX_S + 1 - w.lost_at));
    return w;
}

static int first_failure(const struct verdict *v)
{
    return v->failures_n > 0 ? v->failures[0].t : NEVER;
}

struct attempt {
    uint64_t readings;
    int failed_at, readings_n; /* The first failure, and the number of choices before it. */
    int idle; /* The number of latest choices that have not delayed that failure. */
};

/* Where the record allows two readings, such as a request without a response, either is correct.
 * Returns the readings that explain the messages for the longest time. */
static uint64_t best_readings(struct watch start, struct verdict *v)
{
    struct attempt attempts[ATTEMPTS_MAX + 64], best = {.readings_n = follow(start, v).readings_n};
    size_t n = 1;

    best.failed_at = first_failure(v);
    attempts[0] = best;
    while (best.failed_at != NEVER && n < ATTEMPTS_MAX) {
        struct attempt *from = NULL;

        for (struct attempt *a = attempts; a < attempts + n; a++) {
            if (a->idle < IDLE_MAX && (from == NULL || a->failed_at - a->idle * NEVER >
                                                           from->failed_at - from->idle * NEVER))
                from = a;
        }
        if (from == NULL)
            break;
        for (int i = from->readings_n; i-- > 0 && from->readings >> i == 0;) {
            struct attempt *a = &attempts[n++];

            a->readings = start.readings = from->readings | UINT64_C(1) << i;
            a->readings_n = follow(start, v).readings_n;
            a->failed_at = first_failure(v);
            a->idle = a->failed_at > from->failed_at ? 0 : from->idle + 1;
            best = a->failed_at > best.failed_at ? *a : best;
        }
        from->idle = IDLE_MAX;
    }
    return best.readings;
}

/* Several readings may explain a source's messages. Its targets are certain only where they agree.
 */
static void add_other_readings(struct watch start, int readings_n)
{
    struct source *known = start.as_source, other;
    struct verdict v;
    uint64_t best = start.readings;

    start.as_source = &other;
    for (int i = 0; i < readings_n; i++) {
        start.readings = best ^ UINT64_C(1) << i;
        (void)follow(start, &v);
        for (int t = 0; t <= RUN_MAX_S && v.failures_n == 0; t++)
            known->inhibits[t] =
                known->inhibits[t] == other.inhibits[t] ? other.inhibits[t] : MAYBE;
    }
}

/* M1: Returns the record with the posts of each pair of replicas as those of one sender, which
 * resolves an alert when no doubt is left. The caller clears its events. */
static struct record merge_replicas(const struct paths *p, struct reports *const *reports)
{
    const struct record *r = p->record;
    struct record merged = {.org = r->org, .end = r->end, .messages = r->messages};
    const struct event *e = r->events.v, *end = e + r->events.n;
    unsigned pairs = 0;

    for (int t = 0; t <= r->end; t++) {
        for (; e < end && e->t <= t; e++) {
            pairs |= e->pair << e->incident;
            if (e->verb != RESOLVE || !HAS(pairs, e->incident) ||
                !(e->alerts & lasting(reports[e->incident], t)))
                *VEC_PUSH(&merged.events) = *e;
        }
        EACH_IN (t > 0 ? pairs : 0, i) {
            EACH_IN (reports[i]->at[t - 1].in_doubt & ~lasting(reports[i], t), a)
                *VEC_PUSH(&merged.events) = (struct event){.t = t,
                                                           .verb = RESOLVE,
                                                           .incident = (int)i,
                                                           .alerts = ONE(a),
                                                           .nodes = reports[i]->at[t].holders[a],
                                                           .response = ACCEPTED};
        }
    }
    return merged;
}

static unsigned judge_incident(struct watch start, struct verdict *total)
{
    struct verdict *v = xmalloc(sizeof(*v));
    struct record own = {
        .org = start.record->org, .end = start.record->end, .messages = start.record->messages};
    struct watch best;

    VEC_EACH (&start.record->events, const struct event, e) {
        if (e->incident == start.declared.incident || (e->incident == 0 && !is_fault(e)))
            *VEC_PUSH(&own.events) = *e;
        /* M7: An answer travels separately with each incident that it covers. */
        if (e->verb == ANSWER)
            own.events.v[own.events.n - 1].incident = start.declared.incident;
    }
    start.record = &own;

    start.readings = best_readings(start, v);
    start.records_wait = start.survey != NULL && !start.survey->is_complete;
    best = follow(start, v);
    start.records_wait = false;
    if (start.as_source != NULL)
        add_other_readings(start, best.readings_n);
    for (size_t i = 0; i < v->failures_n && total->failures_n < ARRAY_SIZE(total->failures); i++)
        total->failures[total->failures_n++] = v->failures[i];
    tally_add(&total->tally, &v->tally);
    VEC_CLEAR(&own.events);
    free(v);
    return best.features;
}

static void judge_incidents(const struct paths *paths, struct reports *const *reports,
                            const struct reports *cause, struct wait_survey *survey,
                            struct verdict *ret)
{
    const struct record *r = paths->record;
    struct source *source = xcalloc(1, sizeof(*source));
    unsigned features[INCIDENTS] = {0}, all = 0;

    /* The source of the inhibition comes first, because its targets depend on it. */
    for (int pass = 0; pass < 2; pass++) {
        VEC_EACH (&r->events, const struct event, e) {
            if ((e->verb != DECLARE && e->verb != CREATE) || (e->kind == KIND_CAUSE) != (pass == 0))
                continue;
            features[e->incident] = judge_incident(
                (struct watch){.record = r,
                               .paths = paths,
                               .declared = *e,
                               .reports = reports[e->incident],
                               .cause_reports = cause,
                               .source = source,
                               .as_source = pass == 0 && !r->org.edge_inhibition ? source : NULL,
                               .survey = survey,
                               .lost_at = NEVER},
                ret);
            all |= features[e->incident];
        }
    }
    /* A manual incident has no alerts, so it meets most features only through the same users. */
    for (int i = 0; i < INCIDENTS; i++) {
        EACH_IN (features[i], f)
            ret->tally.combined[f] |=
                features[i] | (all & ONE(FEATURE_MANUAL)) | (f == FEATURE_MANUAL ? all : 0);
    }
    free(source);
}

void oracle_judge(const struct record *r, struct verdict *ret)
{
    struct paths *paths = paths_new(r);
    struct reports *reports[INCIDENTS] = {0}, *cause = reports_of_cause(paths);
    struct wait_survey *survey = NULL;
    struct record merged;

    VEC_EACH (&r->events, const struct event, e) {
        if ((e->verb == DECLARE || e->verb == CREATE) && reports[e->incident] == NULL)
            reports[e->incident] = reports_new(paths, e);
    }
    merged = merge_replicas(paths, reports);
    paths->record = &merged;
    if (r->org.group_wait > 0) {
        struct verdict ignored = {0};

        survey = xcalloc(1, sizeof(*survey));
        judge_incidents(paths, reports, cause, survey, &ignored);
        wait_survey_complete(survey, paths);
    }
    judge_incidents(paths, reports, cause, survey, ret);
    messages_judge(paths, ret);
    for (int i = 0; i < INCIDENTS; i++)
        free(reports[i]);
    VEC_CLEAR(&merged.events);
    free(cause);
    free(survey);
    free(paths);
}
