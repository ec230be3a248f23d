/* Records the holders, the steps, and the other facts that `decide` derives. */
#define WRITES_FACTS
#include "common/core/escalation/facts/internal.h"

#include "common/base/hash.h"

#include <stdio.h>

#define SPACING_RESET_MS MS_PER_H

/* ---- the spacing of pages for new firings ---- */

static void extend_spacing(struct incident_facts *f, struct now now)
{
    if (f->shared.new_alerts.rounds == f->shared.new_alerts.earlier_rounds)
        f->shared.new_alerts.firing_wall_ms = 0;
    f->shared.new_alerts.rounds++;
    f->shared.new_alerts.wall_ms = now.wall_ms;
    f->shared.new_alerts.mono_ms = now.mono_ms;
}

/* If the time of the previous firing is not recorded, the time of its page counts. */
void facts_note_new_firing(struct incident_facts *f, int64_t wall_ms)
{
    struct incident_new_alerts *last = &f->shared.new_alerts;
    int64_t previous_ms = last->firing_wall_ms != 0 ? last->firing_wall_ms : last->wall_ms;

    if (previous_ms <= wall_ms - SPACING_RESET_MS)
        last->earlier_rounds = last->rounds;
    /* Without any spacing, new alerts need not cause a write of the incident's row. */
    last->firing_wall_ms =
        last->rounds > last->earlier_rounds ? max_i64(last->firing_wall_ms, wall_ms) : 0;
}

/* ---- holders and steps ---- */

/* Concurrent changes are ordered by this ID. It begins with a hash of the holder, so that
 * no other change comes between two identical ones, which share their steps. */
static void name_change(struct incident_facts *f, struct str node)
{
    uint64_t holder = xxh64(f->shared.owner.user, strlen(f->shared.owner.user),
                            xxh64(f->shared.team_name, strlen(f->shared.team_name), 0));

    f->shared.owner.by[0] = '\0';
    if (node.n > 0)
        (void)snprintf(f->shared.owner.by, sizeof(f->shared.owner.by), "%08x/" STR_FMT,
                       (unsigned)holder, STR_ARG(node));
}

const char *facts_owner_node(const struct incident_facts *f)
{
    const char *slash = strchr(f->shared.owner.by, '/');

    return slash != NULL ? slash + 1 : f->shared.owner.by;
}

void facts_set_owner(struct incident_facts *f, struct owner_change change)
{
    char *team = xstrndup(change.team.p, change.team.n);

    free(f->shared.team_name);
    f->shared.team_name = team;
    f->shared.owner.n += change.by.n > 0;
    f->shared.owner.run = change.run;
    if (!str_eq_c(change.user, f->shared.owner.user))
        str_copy(f->shared.owner.user, sizeof(f->shared.owner.user), change.user);
    name_change(f, change.by);
}

void facts_adopt_owner(struct incident_facts *f, const struct incident_facts *other)
{
    fact_set_text(&f->shared.team_name, other->shared.team_name);
    f->shared.owner = other->shared.owner;
}

void facts_raise_rounds(struct incident_facts *f, uint64_t rounds)
{
    if (rounds > f->shared.rounds && rounds < UINT32_MAX)
        f->shared.rounds = (unsigned)rounds;
}

void facts_add_known_rows(struct incident_facts *f, const struct stream_cursors *rows)
{
    stream_cursors_add_all(&f->shared.notified_known, rows);
}

void facts_begin_before_policy(struct incident_facts *f, int64_t wall_ms, unsigned severity,
                               uint64_t sites)
{
    f->shared.at.step = 0;
    f->shared.at.to_acker = true;
    f->shared.step_wall_ms = wall_ms;
    (void)RAISE(f->shared.severity_paged, severity);
    (void)RAISE(f->shared.sites_paged, sites);
}

void facts_leave_step(struct incident_facts *f, const bool *carried)
{
    for (size_t n = f->step_pages.n; n-- > 0;) {
        struct step_page *page = &f->step_pages.v[n];

        page->tried_after_ms = page->tried_after_ms > 0;
        if (step_page_outlasts_steps(f, page))
            continue;
        if (carried == NULL || !carried[n])
            step_pages_remove(&f->step_pages, page);
        else if (!step_page_is_delayed(page))
            page->due_wall_ms = f->shared.step_wall_ms;
    }
    shifts_clear(&f->shifts);
}

static void add_step(struct incident_facts *f, const struct step_fact *step, struct now now)
{
    if (step->at.run > f->shared.at.run)
        notified_clear(&f->notified);
    facts_leave_step(f, step->carried);
    facts_start_timers(f, now);
    facts_run_follows_gaps(f);
    facts_raise_rounds(f, step->at.round);
    f->shared.at = step->at;
    f->shared.step_wall_ms = now.wall_ms;
    f->shared.empty_steps = step->empty_steps;
    f->shared.low_urgency_step = step->is_low_urgency;
    f->shared.last_silent_round = step->is_last_silent_round;
    if (step->is_spaced)
        extend_spacing(f, now);
}

static void reset_position(struct incident_facts *f, bool begins_run)
{
    unsigned round = f->shared.at.step >= 0 ? f->shared.rounds + 1 : f->shared.at.round;

    if (begins_run)
        notified_clear(&f->notified);
    facts_leave_step(f, NULL);
    f->shared.at = (struct position){
        .run = f->shared.at.run + begins_run, .round = round, .first_round = round, .step = -1};
}

/* ---- pages ---- */

static void set_due(struct step_page *page, int64_t after_ms, struct now now)
{
    page->due_mono_ms = now.mono_ms + after_ms;
    page->due_wall_ms = now.wall_ms + after_ms;
}

/* A page that is still pending from an earlier step keeps its time, unless the new one has no
 * delay. */
static bool add_page(struct incident_facts *f, const struct page_fact *page, struct now now)
{
    struct step_page *step_page = step_page_find(&f->step_pages, page->target, &page->reason);
    bool is_delayed = page->is_delayed || page->after_ms > 0;
    bool changed = notified_add(&f->notified, page->target, false);

    if (step_page != NULL && !is_delayed)
        step_page->due_mono_ms = step_page->due_wall_ms = 0;
    if (step_page != NULL ||
        (step_page = step_pages_add(&f->step_pages, page->target, &page->reason)) == NULL)
        return changed;
    step_page->own = !page->is_announcement;
    step_page->done = page->done;
    step_page->maybe_sent = page->maybe_sent;
    step_page->accepted_by = page->skipped_integrations;
    if (is_delayed)
        set_due(step_page, page->after_ms, now);
    return true;
}

static bool change_page(struct incident_facts *f, const struct new_fact *fact, struct now now)
{
    struct step_page *page = step_page_find(&f->step_pages, fact->page.target, &fact->page.reason);

    if (page == NULL)
        return false;
    if (fact->page.leaves_run)
        notified_withdraw(&f->notified, fact->page.target);
    if (fact->kind == FACT_PAGE_ADVANCED)
        set_due(page, 0, now);
    else if (fact->kind == FACT_PAGE_FAILED)
        page->failed = true;
    else if (fact->kind == FACT_FAILURE_HANDLED)
        page->failure = FAILURE_NONE;
    else
        step_pages_remove(&f->step_pages, page);
    return true;
}

bool facts_add(struct incident_facts *f, const struct new_fact *fact, struct now now)
{
    switch (fact->kind) {
    case FACT_PAGE:
        return add_page(f, &fact->page, now);
    case FACT_PAGE_ADVANCED:
    case FACT_PAGE_CANCELED:
    case FACT_PAGE_FAILED:
    case FACT_FAILURE_HANDLED:
        return change_page(f, fact, now);
    case FACT_PAGE_SKIPPED:
        return notified_add(&f->notified, fact->page.target, false);
    case FACT_SPACED_PAGE:
        extend_spacing(f, now);
        break;
    case FACT_DELIVERY_HANDLED:
        f->deliveries.v[fact->index].handled = true;
        break;
    case FACT_REQUEST_PAGED:
        f->actions.v[fact->index].paged = true;
        break;
    case FACT_REQUEST_ANNOUNCED:
        f->actions.v[fact->index].announced = true;
        break;
    case FACT_REQUEST_ANSWERED:
    case FACT_REQUEST_UNANSWERED:
        f->actions.v[fact->index].answered = fact->kind == FACT_REQUEST_ANSWERED;
        break;
    case FACT_ANSWER_ENDED:
        facts_end_answer(f, &f->shared.acks.v[fact->index]);
        break;
    case FACT_SENT_PAGE_REOPENED:
        f->paged.v[fact->index]->reopened_n = f->paged.v[fact->index]->page_count;
        break;
    case FACT_STEP:
        add_step(f, &fact->step, now);
        break;
    case FACT_SHIFT:
        return shifts_add(&f->shifts, fact->shift.schedule, fact->shift.users, fact->shift.changes);
    case FACT_EXTENT:
        return RAISE(f->shared.severity_paged, fact->extent.severity) +
                   RAISE(f->shared.sites_paged, fact->extent.sites) >
               0;
    case FACT_RESTART:
        facts_run_follows_gaps(f);
        f->shared.restart = (struct incident_restart){
            .run = f->shared.at.run + 1,
            .again = f->shared.restart.run > f->shared.at.run ? f->shared.restart.again + 1 : 0,
            .mono_ms = now.mono_ms};
        str_copy(f->shared.restart.skip, sizeof(f->shared.restart.skip), fact->restart.skip);
        break;
    case FACT_RESET:
        reset_position(f, fact->reset.begins_run);
        break;
    }
    return true;
}
