#include "global/core/views/simulation/escalation_forecast.h"

#include "common/base/json/json_output.h"
#include "common/base/vec.h"
#include "global/core/cluster/node/node.h"
#include "global/core/config/config.h"
#include "global/core/incidents/paging/decision.h"
#include "global/core/incidents/paging/pages.h"
#include "global/core/incidents/paging/pauses.h"
#include "global/core/incidents/paging/targets.h"
#include "global/core/incidents/record/urgency.h"

#define STEPS_MAX 30
#define WAITS_MAX 8 /* Limits how often one step is postponed. */

struct forecast {
    const struct global *g; /* The node at the time that the forecast has reached. */
    /* It owns its facts, and shares everything else with the incident. */
    struct incident copy;
    struct arena *arena;
    struct next_step next;
    bool is_unnamed_page; /* M2: a page for unnamed firings comes before `next`, and sets its time.
                           */
    const char *paused;
};

static void assume_delivered(struct forecast *f, struct step_page *step_page)
{
    facts_page_finished(step_page, FAILURE_NONE);
    facts_page_accepted(
        &f->copy.facts,
        &(struct page_outcome){str_from(step_page->target), step_page->target, step_page->reason},
        true);
}

static void assume_all_delivered(struct forecast *f)
{
    VEC_EACH (&f->copy.facts.step_pages, struct step_page, step_page) {
        if (step_page_is_pending(step_page))
            assume_delivered(f, step_page);
    }
}

static void assume_named(struct incident *i)
{
    i->unnamed_since_mono_ms = 0;
    i->only_unnamed.is_set = i->relapse.is_set = i->steady.is_set = false;
}

static void record(struct forecast *f, struct new_facts facts)
{
    VEC_EACH (&facts, const struct new_fact, fact)
        (void)facts_add(&f->copy.facts, fact, node_now(f->g));
    new_facts_clear(&facts);
}

/* Only the node that sends a page knows how long it waits for a digest or a rate limit. */
static int64_t first_try_mono(const struct global *g, const struct incident *i,
                              const struct step_page *step_page)
{
    int64_t at = TIME_NEVER;

    for (struct page *p = NULL; (p = pages_next_of(i, step_page, p)) != NULL;)
        at = min_i64(at, outbox_held_until(&p->outgoing));
    return max_i64(at != TIME_NEVER ? at : 0, node_now(g).mono_ms);
}

static struct forecast *forecast_new(const struct global *g, const struct incident *i)
{
    struct arena *a = arena_new(0);
    struct forecast *f = ARENA_NEW(a, struct forecast);

    memcpy(f, &(struct forecast){.g = g, .copy = *i, .arena = a}, sizeof(*f));
    facts_copy(&f->copy.facts, &i->facts);
    VEC_EACH (&f->copy.facts.step_pages, struct step_page, step_page) {
        if (!step_page_is_delayed(step_page) && step_page_is_untried(step_page) &&
            page_is_owed(g, i, step_page) &&
            (step_page->own || target_gets_digests(node_config(g), str_from(step_page->target)))) {
            facts_page_tried(step_page, first_try_mono(g, i, step_page) - i->step_mono_ms);
            assume_delivered(f, step_page);
        }
    }
    if (i->suppressed_mono_ms != 0 &&
        decide_step_was_running(DECISION_INPUT(g, i, INPUT_POLICY), i->suppressed_mono_ms))
        pauses_resume(g, &f->copy);
    return f;
}

static void forecast_free(struct forecast *f)
{
    facts_clear(&f->copy.facts);
    arena_free(f->arena);
}

/* Advances the time until the next step is due, but not beyond `until_mono_ms`. Like the engine, it
 * computes the step again after waiting, because the urgency may have changed. */
static void wait_for_step(struct forecast *f, int64_t until_mono_ms)
{
    for (int n = 0; n < WAITS_MAX; n++) {
        const struct decision d = decision_of(f->g, &f->copy);
        int64_t due;

        f->next = d.next;
        f->is_unnamed_page = d.unnamed_page_ms != NOT_DUE;
        f->next.due_mono_ms = min_i64(d.next.due_mono_ms, d.unnamed_page_ms);
        f->paused = run_pause_text(d.pause);
        due = min_i64(f->next.due_mono_ms, until_mono_ms);
        if (due == TIME_NEVER || due <= node_now(f->g).mono_ms)
            return;
        f->g = node_at(f->g, due, f->arena);
    }
}

/* Advances to the next step, and ends the acknowledgements that expire before it. */
static void advance(struct forecast *f)
{
    struct incident *i = &f->copy;
    struct decision d = decision_of(f->g, i);
    int64_t acks_end = min_i64(d.answers_expire_ms, d.answers_outlived_ms);

    wait_for_step(f, acks_end);
    if (acks_end > node_now(f->g).mono_ms)
        return;
    record(f, decide_facts(DECISION_INPUT(f->g, i, INPUT_WAKE_UP), RULES_AT_WAKE_UP));
    i->facts.shared.new_alerts.n +=
        incident_has_ack(i); /* The remaining answers cover only other firings. */
    wait_for_step(f, TIME_NEVER);
}

static int64_t next_wall_ms(const struct forecast *f)
{
    return f->next.due_mono_ms != TIME_NEVER ? node_now(f->g).wall_ms : TIME_NEVER;
}

static void add_step(struct json_writer *w, const struct forecast *f, const struct position *at)
{
    const struct team *team = phase_team(f->g, &f->copy, at->phase);

    json_open_object(w);
    JSON_PUT(w, KV("team", team->name), KV("policy", team->policy->name),
             KV("round", at->round - at->first_round + 1), KV("step", at->step + 1));
    json_put_finite_time(w, "at", next_wall_ms(f));
    json_put_flag(w, "fallback", at->phase > 0);
    json_put_flag(w, "last_responder", at->to_acker);
    json_key_array(w, "pages");
    VEC_EACH (&f->copy.facts.step_pages, const struct step_page, step_page) {
        const struct person *p;
        const struct receiver *to =
            target_receiver(node_config(f->g), str_from(step_page->target), &p);

        if (!step_page_is_pending(step_page) || to == NULL ||
            (step_page_is_requested(step_page) && !at->to_assignee))
            continue;
        json_open_object(w);
        if (p != NULL)
            json_put_str(w, "user", p->user.name);
        JSON_PUT(w, KV("receiver", to->name),
                 KV("after_ms", max_i64(0, step_page->due_wall_ms - node_now(f->g).wall_ms)));
        json_close_object(w);
    }
    json_close_array(w);
    json_close_object(w);
}

/* Applies the next step to the copy, and writes it. */
static void take_step(struct json_writer *w, struct forecast *f)
{
    struct incident *i = &f->copy;

    facts_cancel_pending_pages(&i->facts);
    record(f, decide_step(DECISION_INPUT(f->g, i, INPUT_WAKE_UP), &f->next));
    i->step_mono_ms = i->step_received_mono_ms = node_now(f->g).mono_ms;
    i->resumed_mono_ms = 0;
    assume_named(i);
    add_step(w, f, &i->facts.shared.at);
    assume_all_delivered(f);
    i->terminal = unconst(run_end_text(decision_successor(f->g, i).end));
}

/* Applies the page for unnamed firings to the copy, and writes it as the first step of a run. */
static void page_unnamed_firings(struct json_writer *w, struct forecast *f)
{
    struct incident *i = &f->copy;
    const struct position first = decide_restart(DECISION_INPUT(f->g, i, INPUT_POLICY), "");

    assume_all_delivered(f);
    record(f, decide_facts(DECISION_INPUT(f->g, i, INPUT_WAKE_UP), RULE_BIT(RULE_UNNAMED_FIRINGS)));
    assume_named(i);
    add_step(w, f, &first);
    assume_all_delivered(f);
}

struct forecast_end {
    const char *kind, *why;
    int64_t wall_ms; /* TIME_NEVER if there is no time. */
};

static struct forecast_end add_steps(struct json_writer *w, struct forecast *f)
{
    struct hours_change change = {.wall_ms = TIME_NEVER};

    for (size_t n = 0;; n++) {
        advance(f);
        if (f->is_unnamed_page) {
            page_unnamed_firings(w, f);
            advance(f);
        }
        if (f->paused != NULL)
            return (struct forecast_end){"paused", f->paused, TIME_NEVER};
        if (change.wall_ms <= node_now(f->g).wall_ms)
            return (struct forecast_end){
                change.begins ? "support_hours_begin" : "support_hours_end", NULL, change.wall_ms};
        if (!f->next.exists)
            return (struct forecast_end){"ended", run_end_text(f->next.end), TIME_NEVER};
        if (n > 0 && step_begins_repetition(f->g, &f->copy, &f->copy.facts.shared.at, &f->next.at))
            return (struct forecast_end){"repeats", NULL, next_wall_ms(f)};
        if (n == STEPS_MAX)
            return (struct forecast_end){"limit", NULL, TIME_NEVER};
        take_step(w, f);
        change = urgency_next_change(f->g, &f->copy, node_now(f->g).wall_ms);
    }
}

int64_t escalation_forecast_next_wall_ms(const struct global *g, const struct incident *i)
{
    struct forecast *f;
    int64_t wall_ms;

    f = forecast_new(g, i);
    wait_for_step(f, TIME_NEVER);
    wall_ms = next_wall_ms(f);
    forecast_free(f);
    return wall_ms;
}

void escalation_forecast_put(struct json_writer *w, const struct global *g,
                             const struct incident *i)
{
    struct forecast_end end;
    struct forecast *f;

    if (i->facts.resolved)
        return;
    f = forecast_new(g, i);
    json_key_object(w, "escalation");
    json_key_array(w, "steps");
    end = add_steps(w, f);
    json_close_array(w);
    json_key_object(w, "end");
    json_put_str(w, "kind", str_from(end.kind));
    if (end.why != NULL)
        json_put_str(w, "why", str_from(end.why));
    json_put_finite_time(w, "at", end.wall_ms);
    json_close_object(w);
    json_close_object(w);
    forecast_free(f);
}
