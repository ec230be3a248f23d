#define WRITES_FACTS
#include "common/core/escalation/facts/internal.h"

#include "common/base/hash.h"
#include "common/base/json/json_fields.h"
#include "common/base/json/json_output.h"
#include "common/base/vec.h"

#define FIELD(name, ...) JSON_FIELD(struct delivery, #name, name, __VA_ARGS__)

/* The stored and transmitted name of a run is "lap". */
static const struct json_field fields[] = {
    JSON_FIELD_HEX(struct delivery, "page", page),
    FIELD(order, .optional = true),
    FIELD(target, .max = 256),
    JSON_FIELD(struct delivery, "reason", reason.text),
    JSON_FIELD(struct delivery, "lap", run, .optional = true),
    FIELD(phase, .optional = true),
    FIELD(round, .optional = true),
    FIELD(step, .optional = true),
    FIELD(integration, .optional = true),
    FIELD(accepted, .optional = true),
    FIELD(failed, .optional = true),
    FIELD(busy, .optional = true),
    FIELD(handled, .optional = true),
    FIELD(confirmed, .optional = true),
    FIELD(outdated, .optional = true),
};

/* ---- delivery records ---- */

void deliveries_clear(struct deliveries *t)
{
    VEC_EACH (t, struct delivery, d)
        free(d->target);
    VEC_CLEAR(t);
}

static bool is_older(const struct delivery *a, const struct delivery *b)
{
    return a->order != b->order ? a->order < b->order : a->page < b->page;
}

/* Adds a copy of the record, and evicts the oldest one if the table is full. Returns false if the
 * new record is itself the oldest. All nodes evict the same records, so they do not keep sending an
 * evicted record back to each other. */
static bool insert(struct deliveries *t, const struct delivery *from)
{
    struct delivery *d;

    if (t->n >= DELIVERIES_MAX) {
        size_t oldest = 0;

        for (size_t n = 1; n < t->n; n++)
            oldest = is_older(&t->v[n], &t->v[oldest]) ? n : oldest;
        if (is_older(from, &t->v[oldest]))
            return false;
        free(t->v[oldest].target);
        VEC_REMOVE(t, oldest);
    }
    d = VEC_PUSH(t);
    *d = *from;
    d->target = xstrdup(from->target);
    d->reason = reason_parse(str_from(from->reason.text));
    return true;
}

/* Merges `from` into `d`, and returns whether `d` changed. A reported failure is never cleared. The
 * latest acceptance determines which step the page belongs to. */
static bool update(struct delivery *d, const struct delivery *from)
{
    bool moves = from->accepted != d->accepted ? from->accepted : from->order > d->order;
    bool changed = moves || from->failed > d->failed || from->handled > d->handled ||
                   from->confirmed > d->confirmed || from->outdated > d->outdated;

    if (moves) {
        d->order = from->order;
        d->run = from->run;
        d->phase = from->phase;
        d->round = from->round;
        d->step = from->step;
        d->integration = from->integration;
        d->accepted = from->accepted;
    }
    d->failed |= from->failed;
    d->busy |= from->busy;
    d->handled |= from->handled;
    d->confirmed |= from->confirmed;
    d->outdated |= from->outdated;
    return changed;
}

static bool merge_record(struct deliveries *t, const struct delivery *from)
{
    VEC_EACH (t, struct delivery, d) {
        if (d->page == from->page)
            return update(d, from);
    }
    return insert(t, from);
}

static struct delivery new_record(const struct incident_facts *f, const struct page_outcome *page)
{
    struct delivery ret = {.page = xxh64(page->key.p, page->key.n, 0),
                           .target = unconst(page->target),
                           .reason = page->reason,
                           .integration = page->integration,
                           .run = f->shared.at.run,
                           .phase = f->shared.at.phase,
                           .round = f->shared.at.round,
                           .step = f->shared.at.step};

    VEC_EACH (&f->deliveries, const struct delivery, d) {
        if (d->order >= ret.order)
            ret.order = d->order + 1;
    }
    return ret;
}

bool round_has_flag(const struct incident_facts *f, struct round_flag flag)
{
    return flag.set && flag.phase == f->shared.at.phase && flag.round == f->shared.at.round;
}

static struct round_flag this_round(const struct incident_facts *f)
{
    return (struct round_flag){
        .set = true, .phase = f->shared.at.phase, .round = f->shared.at.round};
}

void facts_page_accepted(struct incident_facts *f, const struct page_outcome *page,
                         bool expects_report)
{
    struct delivery d = new_record(f, page);

    f->shared.page_accepted = d.accepted = true;
    (void)notified_add(&f->notified, str_from(page->target), true);
    if (expects_report)
        (void)merge_record(&f->deliveries, &d);
    else if (page->reason.kind != REASON_REQUEST)
        f->deliveries.reached = this_round(f);
}

void facts_page_reported(struct incident_facts *f, const struct page_outcome *page,
                         enum delivery_report report, struct now now)
{
    struct delivery d = new_record(f, page);

    d.confirmed = report == REPORTED_DELIVERED;
    d.failed = !d.confirmed;
    d.busy = report == REPORTED_BUSY;
    (void)merge_record(&f->deliveries, &d);
    facts_start_timers(f, now);
}

bool facts_target_unreachable(struct incident_facts *f, const struct page_outcome *page,
                              struct now now)
{
    struct delivery unrecorded = new_record(f, page);
    bool changed = false;

    VEC_EACH (&f->deliveries, struct delivery, d) {
        if (d->failed || strcmp(d->target, page->target) != 0)
            continue;
        d->failed = changed = true;
    }
    unrecorded.failed = true;
    if (!deliveries_target_failed(f, str_from(page->target)))
        changed |= merge_record(&f->deliveries, &unrecorded);
    facts_start_timers(f, now);
    return changed;
}

bool deliveries_latest_has_ended(const struct incident_facts *f, const char *target,
                                 size_t integration)
{
    const struct delivery *latest = NULL;

    VEC_EACH (&f->deliveries, const struct delivery, d) {
        if (d->accepted && d->integration == integration && strcmp(d->target, target) == 0 &&
            (latest == NULL || is_older(latest, d)))
            latest = d;
    }
    return latest != NULL && (latest->failed || latest->confirmed);
}

/* ---- queries ---- */

bool delivery_is_in_round(const struct incident_facts *f, const struct delivery *d)
{
    return d->run == f->shared.at.run && d->phase == f->shared.at.phase &&
           d->round == f->shared.at.round;
}

bool deliveries_target_failed(const struct incident_facts *f, struct str target)
{
    bool any = false;

    VEC_EACH (&f->deliveries, const struct delivery, d) {
        if (d->run != f->shared.at.run || !str_eq_c(target, d->target))
            continue;
        if (!d->failed && !d->outdated)
            return false;
        any |= d->failed;
    }
    return any;
}

bool deliveries_integration_failed(const struct incident_facts *f, const char *target,
                                   size_t integration)
{
    bool any = false;

    VEC_EACH (&f->deliveries, const struct delivery, d) {
        if (strcmp(d->target, target) != 0 || (d->accepted && d->integration != integration))
            continue;
        if (!d->failed && !d->outdated)
            return false;
        any |= d->failed;
    }
    return any;
}

/* Returns whether the delivery record is for the step page. The step is not compared for an added
 * responder, because that step page is kept across steps and its reason is unique. */
bool delivery_is_for_step_page(const struct incident_facts *f, const struct delivery *d,
                               const struct step_page *page)
{
    return strcmp(d->target, page->target) == 0 && reason_eq(&d->reason, &page->reason) &&
           (page->reason.kind == REASON_REQUEST ||
            (delivery_is_in_round(f, d) && d->step == f->shared.at.step));
}

bool step_page_reached_nobody(const struct incident_facts *f, const struct step_page *page)
{
    bool any = false;

    if (!page->done)
        return page->failed;
    VEC_EACH (&f->deliveries, const struct delivery, d) {
        if (!d->accepted || !delivery_is_for_step_page(f, d, page))
            continue;
        if (!d->failed)
            return false;
        any = true;
    }
    /* If the step page has no record, it was sent under the previous owner, so fall back to all
     * records of the target. */
    return any || deliveries_target_failed(f, str_from(page->target));
}

bool deliveries_round_reached(const struct incident_facts *f)
{
    if (round_has_flag(f, f->deliveries.reached))
        return true;
    VEC_EACH (&f->deliveries, const struct delivery, d) {
        if (d->accepted && !d->failed && delivery_is_in_round(f, d) &&
            d->reason.kind != REASON_REQUEST)
            return true;
    }
    VEC_EACH (&f->step_pages, const struct step_page, page) {
        if (page->done && page->reason.kind != REASON_REQUEST && !step_page_reached_nobody(f, page))
            return true;
    }
    return false;
}

bool deliveries_target_reached(const struct incident_facts *f, struct str target)
{
    const struct notified_receiver *r = notified_find(&f->notified, target);

    return r != NULL && r->accepted && !deliveries_target_failed(f, target);
}

bool deliveries_run_reached(const struct incident_facts *f)
{
    VEC_EACH (&f->notified, const struct notified_receiver, r) {
        if (r->accepted && !deliveries_target_failed(f, str_from(r->name)))
            return true;
    }
    return false;
}

/* ---- serialization and merging ---- */

void deliveries_write(struct json_writer *w, const struct incident_facts *f, bool with_records)
{
    json_put_flag(w, "reached", round_has_flag(f, f->deliveries.reached));
    if (!with_records || f->deliveries.n == 0)
        return;
    JSON_PUT_STRUCTS(w, "deliveries", fields, f->deliveries.v, f->deliveries.n);
}

void deliveries_read(const struct json_view *o, struct incident_facts *f)
{
    const struct json_view *reached = json_view_find(o, STR("reached"));
    const struct json_view *list = json_view_find(o, STR("deliveries"));

    if (json_view_is(reached, JSON_BOOL) && reached->truth)
        f->deliveries.reached = this_round(f);
    JSON_VIEW_EACH (list, it) {
        struct delivery d = {.target = NULL};

        if (JSON_GET_FIELDS(it, fields, &d, NULL) == 0 && d.target != NULL &&
            (d.accepted || d.failed || d.confirmed))
            (void)merge_record(&f->deliveries, &d);
        free(d.target);
    }
}

static bool merge_flag(const struct incident_facts *f, struct round_flag *flag,
                       struct round_flag other)
{
    if (!round_has_flag(f, other) || round_has_flag(f, *flag))
        return false;
    *flag = other;
    return true;
}

bool deliveries_merge(struct incident_facts *f, const struct incident_facts *other)
{
    bool changed = merge_flag(f, &f->deliveries.reached, other->deliveries.reached);

    VEC_EACH (&other->deliveries, const struct delivery, d)
        changed |= merge_record(&f->deliveries, d);
    return changed;
}
