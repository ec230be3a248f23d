/* Runs a watch for each incident, and adds up the outcomes. */
#include "tests/sim/oracle/watch.h"

const char *const rule_names[RULES] = {"Paged", "Escalates", "RightPerson", "Quiet",
                                       "Once",  "Ends",      "Bounded",     "True"};
const char *const node_names[NODES] = {"ams1/e1", "ams1/e2", "fra1/e1", "fra1/e2",
                                       "g1",      "g2",      "g3"};
const char *const user_names[USERS] = {"",     "ann",  "bob", "cleo", "dan", "eve",
                                       "finn", "rita", "sam", "tess", "uli"};

void count(struct verdict *v, enum rule rule, bool on_faulty_path, enum outcome outcome)
{
    v->tally.obligations[rule][on_faulty_path][outcome]++;
}

void tally_add(struct tally *total, const struct tally *t)
{
    for (int rule = 0; rule < RULES; rule++) {
        for (int i = 0; i < 2 * OUTCOMES; i++)
            total->obligations[rule][i % 2][i / 2] += t->obligations[rule][i % 2][i / 2];
    }
    for (int f = 0; f < FEATURES; f++)
        total->combined[f] |= t->combined[f];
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

bool other_reading(struct watch *w)
{
    return w->readings_n < 64 && (w->readings >> w->readings_n++ & 1);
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
        for (; event < r->events.n && r->events.v[event].t <= w.now; event++)
            expect_event(&w, &r->events.v[event]);
        if (w.opened_at > 0)
            expect_second(&w);
        for (; message < r->messages.n && r->messages.v[message].t <= w.now; message++) {
            if (HAS(r->messages.v[message].incidents, w.declared.incident) && w.lost_at == NEVER)
                pages_judge(&w, &r->messages.v[message]);
        }
        if (w.opened_at > 0 && w.lost_at == NEVER)
            promises_check(&w);
    }
    if (w.as_source != NULL && w.lost_at != NEVER)
        memset(&w.as_source->inhibits[w.lost_at], MAYBE, (size_t)(RUN_MAX_S + 1 - w.lost_at));
    return w;
}

/* Where the record allows two readings, such as a request without a response, either is correct.
 * This function looks for the readings under which the messages are best explained. */
static unsigned judge_incident(struct watch start, struct verdict *total)
{
    struct verdict *v = xmalloc(sizeof(*v));
    struct record own = {
        .org = start.record->org, .end = start.record->end, .messages = start.record->messages};
    struct watch best;
    size_t failures;

    VEC_EACH (&start.record->events, const struct event, e) {
        if (e->incident == start.declared.incident || (e->incident == 0 && !is_fault(e)))
            *VEC_PUSH(&own.events) = *e;
    }
    start.record = &own;
    best = follow(start, v);
    failures = v->failures_n;
    for (int i = 0; failures > 0 && i < best.readings_n; i++) {
        struct watch other;

        start.readings = best.readings ^ UINT64_C(1) << i;
        other = follow(start, v);
        if (other.lost_at > best.lost_at ||
            (other.lost_at == best.lost_at && v->failures_n < failures)) {
            best = other;
            failures = v->failures_n;
        }
    }
    start.readings = best.readings;
    (void)follow(start, v);
    for (size_t i = 0; i < v->failures_n && total->failures_n < ARRAY_SIZE(total->failures); i++)
        total->failures[total->failures_n++] = v->failures[i];
    tally_add(&total->tally, &v->tally);
    VEC_CLEAR(&own.events);
    free(v);
    return best.features;
}

void oracle_judge(const struct record *r, struct verdict *ret)
{
    struct paths *paths = paths_new(r);
    struct source *source = xcalloc(1, sizeof(*source));
    unsigned features[INCIDENTS] = {0}, all = 0;

    memset(ret, 0, sizeof(*ret));
    /* The source of the inhibition comes first, because its targets depend on it. */
    for (int pass = 0; pass < 2; pass++) {
        VEC_EACH (&r->events, const struct event, e) {
            if ((e->verb != DECLARE && e->verb != CREATE) || (e->kind == KIND_CAUSE) != (pass == 0))
                continue;
            features[e->incident] =
                judge_incident((struct watch){.record = r,
                                              .paths = paths,
                                              .declared = *e,
                                              .source = source,
                                              .as_source = pass == 0 ? source : NULL,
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
    messages_judge(paths, ret);
    free(source);
    free(paths);
}
