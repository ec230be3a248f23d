#include "global/core/paging/deliveries.h"

#include "common/base/hash.h"
#include "common/base/json/json_fields.h"
#include "common/base/json/json_output.h"
#include "common/base/vec.h"
#include "common/core/integrations/services/registry.h"
#include "global/core/config/config.h"
#include "global/core/config/people.h"
#include "global/core/node/node.h"
#include "global/core/paging/pages.h"
#include "global/core/paging/responders.h"
#include "global/core/paging/targets.h"

#define FIELD(name, ...) JSON_FIELD(struct delivery, #name, name, __VA_ARGS__)

static const struct json_field fields[] = {
    JSON_FIELD_HEX(struct delivery, "page", page),
    FIELD(order, .optional = true),
    FIELD(target, .max = 256),
    FIELD(reason, .max = 64),
    FIELD(lap, .optional = true),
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

static void delivery_clear(struct delivery *d)
{
    free(d->target);
    free(d->reason);
}

void deliveries_clear(struct deliveries *t)
{
    VEC_EACH (t, struct delivery, d)
        delivery_clear(d);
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
        delivery_clear(&t->v[oldest]);
        VEC_REMOVE(t, oldest);
    }
    d = VEC_PUSH(t);
    *d = *from;
    d->target = xstrdup(from->target);
    d->reason = xstrdup(from->reason);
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
        d->lap = from->lap;
        d->phase = from->phase;
        d->round = from->round;
        d->step = from->step;
        d->integration = from->integration;
        d->accepted = from->accepted;
    }
    d->failed |= from->failed;
    d->busy |= from->busy;
    d->handled_by_peer |= from->handled && !d->handled;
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

static struct delivery new_record(const struct incident *i, struct str page_key)
{
    struct delivery ret = {.page = xxh64(page_key.p, page_key.n, 0),
                           .lap = i->at.lap,
                           .phase = i->at.phase,
                           .round = i->at.round,
                           .step = i->at.step};

    VEC_EACH (&i->deliveries, const struct delivery, d) {
        if (d->order >= ret.order)
            ret.order = d->order + 1;
    }
    return ret;
}

static bool has_flag(const struct incident *i, struct round_flag f)
{
    return f.set && f.phase == i->at.phase && f.round == i->at.round;
}

static struct round_flag this_round(const struct incident *i)
{
    return (struct round_flag){.set = true, .phase = i->at.phase, .round = i->at.round};
}

static bool sends_delivery_reports(const struct receiver *r)
{
    for (size_t n = 0; r != NULL && n < r->n; n++) {
        if (r->v[n].integration == &integration_twilio)
            return true;
    }
    return false;
}

void deliveries_accept(const struct global *g, struct incident *i, const struct page *p)
{
    struct delivery d;

    if (!sends_delivery_reports(target_receiver(node_config(g), str_from(p->target), NULL))) {
        if (is_responder_reason(p->reason))
            return;
        i->deliveries.reached = this_round(i);
        if (!has_flag(i, i->deliveries.reopened))
            return;
    }
    d = new_record(i, str_from(p->dedup_key));
    d.target = p->target;
    d.reason = p->reason;
    d.integration = (unsigned)p->integration;
    d.accepted = true;
    (void)merge_record(&i->deliveries, &d);
}

static void merge_report(struct incident *i, struct delivery *d, struct str target,
                         struct str reason)
{
    d->target = xstrndup(target.p, target.n);
    d->reason = xstrndup(reason.p, reason.n);
    (void)merge_record(&i->deliveries, d);
    delivery_clear(d);
}

void deliveries_fail(struct incident *i, struct str page_key, struct str target, struct str reason,
                     bool busy)
{
    struct delivery d = new_record(i, page_key);

    d.failed = true;
    d.busy = busy;
    merge_report(i, &d, target, reason);
}

void deliveries_confirm(struct incident *i, struct str page_key, struct str target,
                        struct str reason)
{
    struct delivery d = new_record(i, page_key);

    d.confirmed = true;
    merge_report(i, &d, target, reason);
}

bool deliveries_latest_has_ended(const struct global *g, const struct page *p)
{
    const struct person *person, *other;
    const struct receiver *r = target_receiver(node_config(g), str_from(p->target), &person);
    const struct delivery *latest = NULL;

    VEC_EACH (&p->incident->deliveries, const struct delivery, d) {
        if (!d->accepted || d->integration != p->integration ||
            target_receiver(node_config(g), str_from(d->target), &other) != r || other != person)
            continue;
        if (latest == NULL || is_older(latest, d))
            latest = d;
    }
    return latest != NULL && (latest->failed || latest->confirmed);
}

/* ---- queries ---- */

static bool is_in_round(const struct incident *i, const struct delivery *d)
{
    return d->lap == i->at.lap && d->phase == i->at.phase && d->round == i->at.round;
}

bool deliveries_target_failed(const struct incident *i, struct str target)
{
    bool any = false;

    VEC_EACH (&i->deliveries, const struct delivery, d) {
        if (d->lap != i->at.lap || !str_eq_c(target, d->target))
            continue;
        if (!d->failed && !d->outdated)
            return false;
        any |= d->failed;
    }
    return any;
}

bool deliveries_integration_failed(const struct incident *i, const char *target, size_t integration)
{
    bool any = false;

    VEC_EACH (&i->deliveries, const struct delivery, d) {
        if (strcmp(d->target, target) != 0 || (d->accepted && d->integration != integration))
            continue;
        if (!d->failed && !d->outdated)
            return false;
        any |= d->failed;
    }
    return any;
}

/* Returns whether the delivery record is for the mark's page. The step is not compared for an added
 * responder, because that mark is kept across steps and its reason is unique. */
static bool belongs_to_mark(const struct incident *i, const struct delivery *d,
                            const struct mark *m)
{
    return strcmp(d->target, m->target) == 0 && strcmp(d->reason, m->reason) == 0 &&
           (is_responder_reason(m->reason) || (is_in_round(i, d) && d->step == i->at.step));
}

bool mark_reached_nobody(const struct incident *i, const struct mark *m)
{
    bool any = false;

    if (!m->done)
        return m->failed;
    VEC_EACH (&i->deliveries, const struct delivery, d) {
        if (!d->accepted || !belongs_to_mark(i, d, m))
            continue;
        if (!d->failed)
            return false;
        any = true;
    }
    /* If the mark has no record, its page was sent under the previous owner or by an older release,
     * so fall back to all records of the target. */
    return any || deliveries_target_failed(i, str_from(m->target));
}

bool deliveries_round_reached(const struct incident *i)
{
    if (has_flag(i, i->deliveries.reached))
        return true;
    VEC_EACH (&i->deliveries, const struct delivery, d) {
        if (d->accepted && !d->failed && is_in_round(i, d) && !is_responder_reason(d->reason))
            return true;
    }
    VEC_EACH (&i->marks, const struct mark, m) {
        if (m->done && !is_responder_reason(m->reason) && !mark_reached_nobody(i, m))
            return true;
    }
    return false;
}

bool target_is_in_policy(const struct global *g, const struct incident *i, struct str target)
{
    return i->at.to_acker || targets_policy_includes(g, i->team, target) ||
           (i->at.phase > 0 && targets_policy_includes(g, node_config(g)->root, target));
}

static bool is_off_call(const struct global *g, const struct incident *i, const char *target)
{
    const struct person *person;

    (void)target_receiver(node_config(g), str_from(target), &person);
    return person != NULL && !target_is_in_policy(g, i, str_from(target));
}

bool mark_is_outdated(const struct global *g, const struct incident *i, const struct mark *m)
{
    if (!m->done || is_responder_reason(m->reason))
        return false;
    if (is_off_call(g, i, m->target))
        return true;
    VEC_EACH (&i->deliveries, const struct delivery, d) {
        if (!d->outdated && belongs_to_mark(i, d, m))
            return false;
    }
    return has_flag(i, i->deliveries.reopened);
}

/* Returns whether the round's `reached` flag is still valid. The flag does not record who was
 * reached, so it is valid while any recipient that could have set it is still on call. */
static bool flag_still_counts(const struct global *g, const struct incident *i)
{
    if (!has_flag(i, i->deliveries.reached) || has_flag(i, i->deliveries.reopened))
        return false;
    VEC_EACH (&i->notified, const struct notified_receiver, r) {
        if (r->accepted &&
            !sends_delivery_reports(target_receiver(node_config(g), str_from(r->name), NULL)) &&
            !is_off_call(g, i, r->name))
            return true;
    }
    return false;
}

bool deliveries_round_still_reached(const struct global *g, const struct incident *i)
{
    VEC_EACH (&i->deliveries, const struct delivery, d) {
        if (d->accepted && !d->failed && !d->outdated && is_in_round(i, d) &&
            !is_responder_reason(d->reason) && !is_off_call(g, i, d->target))
            return true;
    }
    return flag_still_counts(g, i);
}

/* ---- serialization and merging ---- */

void deliveries_write(struct json_writer *w, const struct incident *i, bool with_records)
{
    json_put_flag(w, "reached", has_flag(i, i->deliveries.reached));
    json_put_flag(w, "round_reopened", has_flag(i, i->deliveries.reopened));
    if (!with_records || i->deliveries.n == 0)
        return;
    json_key_array(w, "deliveries");
    VEC_EACH (&i->deliveries, const struct delivery, d) {
        json_open_object(w);
        JSON_PUT_FIELDS(w, fields, d);
        json_close_object(w);
    }
    json_close_array(w);
}

void deliveries_read(const struct json_view *o, struct incident *i)
{
    const struct json_view *reached = json_view_find(o, STR("reached"));
    const struct json_view *reopened = json_view_find(o, STR("round_reopened"));
    const struct json_view *list = json_view_find(o, STR("deliveries"));

    if (json_view_is(reached, JSON_BOOL) && reached->truth)
        i->deliveries.reached = this_round(i);
    if (json_view_is(reopened, JSON_BOOL) && reopened->truth)
        i->deliveries.reopened = this_round(i);
    /* A row written by an older release has no delivery information. If its policy has ended,
     * assume that someone was reached, so that an upgrade does not resume the escalation. */
    if (i->terminal != NULL && list == NULL && !deliveries_round_reached(i))
        i->deliveries.reached = this_round(i);
    JSON_VIEW_EACH (list, it) {
        struct delivery d = {.target = NULL};

        if (JSON_GET_FIELDS(it, fields, &d, NULL) == 0 && d.target != NULL && d.reason != NULL &&
            (d.accepted || d.failed || d.confirmed))
            (void)merge_record(&i->deliveries, &d);
        delivery_clear(&d);
    }
}

static bool merge_flag(const struct incident *i, struct round_flag *f, struct round_flag other)
{
    if (!has_flag(i, other) || has_flag(i, *f))
        return false;
    *f = other;
    return true;
}

bool deliveries_merge(struct incident *i, const struct incident *other)
{
    bool changed = merge_flag(i, &i->deliveries.reached, other->deliveries.reached);

    changed |= merge_flag(i, &i->deliveries.reopened, other->deliveries.reopened);
    VEC_EACH (&other->deliveries, const struct delivery, d)
        changed |= merge_record(&i->deliveries, d);
    return changed;
}
