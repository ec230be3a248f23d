#include "edge/core/standby/record_store_merge.h"

#include "common/base/json/json_fields.h"
#include "edge/core/node/node.h"
#include "edge/core/node/rows.h"
#include "edge/core/standby/alert_set.h"
#include "edge/core/standby/answers.h"
#include "edge/core/standby/followups.h"
#include "edge/core/standby/messages.h"
#include "edge/core/standby/page_records.h"
#include "edge/core/standby/pages.h"
#include "edge/core/standby/reconcile.h"
#include "edge/core/standby/standby_internal.h"

#include <limits.h>
#include <stdlib.h>

/* ---- steps ---- */

/* A record counts the steps of all rounds, so a new run skips the rest of the round. */
void standby_export_step(const struct edge *e, struct standby_incident *i, struct now now)
{
    const struct standby_config *c = &edge_config(e)->federation->standby;
    size_t step = (size_t)min_i64(i->facts.shared.at.step, (int64_t)c->steps_n - 1);

    i->r.steps += 1 + (step + c->steps_n - i->r.steps % c->steps_n) % c->steps_n;
    memcpy(i->r.step_ack, i->r.ack.id, sizeof(i->r.step_ack));
    i->r.step_wall_ms = now.wall_ms;
    i->r.next_ms = c->delays_ms[step];
    i->step_mono_ms = now.mono_ms;
}

void standby_import_step(const struct edge *e, struct standby_incident *i, struct now now)
{
    const struct standby_config *c = &edge_config(e)->federation->standby;
    struct position at = {.run = i->facts.shared.at.run + standby_step_follows_answer(i)};
    struct arena *scratch CLEARED_ARENA = arena_new(512);
    struct standby_recipients all;

    if (i->r.steps == 0 || c->steps_n == 0)
        return;
    at.step = (int)((i->r.steps - 1) % c->steps_n);
    (void)facts_add(&i->facts, &(struct new_fact){.kind = FACT_STEP, .step.at = at}, now);
    /* An edge that takes the step over pages the people who are on call by then. */
    all = standby_recipients_from(e, (size_t)at.step, i->r.paged ? i->r.step_wall_ms : now.wall_ms,
                                  scratch);
    VEC_EACH (&all, const struct standby_recipient, to) {
        const struct page_fact page = {.target = to->target,
                                       .reason = reason_of(REASON_STEP),
                                       .done = i->r.paged,
                                       .is_announcement = true};

        (void)facts_add(&i->facts, &(struct new_fact){.kind = FACT_PAGE, .page = page}, now);
    }
    i->began_mono_ms = i->step_mono_ms;
    i->is_paused = false;
}

bool standby_is_own_step(const struct edge *e, const struct standby_incident *i)
{
    return str_eq_c(edge_options(e)->node, i->r.by);
}

bool standby_step_follows(const struct edge *e, const struct standby_incident *i, int64_t mono_ms)
{
    return i->r.steps > 0 &&
           i->step_mono_ms + (standby_is_own_step(e, i) ? 0 : STANDBY_PROPAGATION_MS) >= mono_ms;
}

bool standby_step_follows_answer(const struct standby_incident *i)
{
    return strcmp(i->r.step_ack, i->r.ack.id) == 0 || i->step_mono_ms >= i->ack_mono_ms;
}

/* ---- writing ---- */

static void write_record(struct json_writer *w, const struct standby_incident *i)
{
    standby_record_write(w, &i->r, str_from(i->title));
    if (i->r.ack.id[0] != '\0')
        standby_alert_set_write(w, "covered", &i->covered);
    standby_snoozes_write(w, i);
    standby_notes_write(w, &i->notes);
    digest_records_write(w, &i->digests);
}

static void write_facts(struct json_writer *w, const struct standby_incident *i)
{
    message_facts_write(w, &i->facts.messages);
    standby_ack_write(w, i);
    standby_spacing_write(w, i);
    standby_texts_write(w, &i->texts);
}

void standby_write_incident(struct json_writer *w, const struct standby_incident *i,
                            bool with_pages, struct now now)
{
    json_open_object(w);
    write_record(w, i);
    if (with_pages)
        standby_page_log_write(w, i);
    else
        write_facts(w, i);
    if (with_pages && i->refired.n > 0)
        standby_alert_set_write(w, "refired", &i->refired);
    standby_record_write_ages(
        w, &i->r,
        (struct standby_ages){.step_ms = now.mono_ms - i->step_mono_ms,
                              .ack_ms = now.mono_ms - i->ack_mono_ms,
                              .covered_ms = now.mono_ms - i->covered_mono_ms});
    json_close_object(w);
}

void standby_store_incident(struct standby_incident *i, struct out *out)
{
    struct json_writer w;
    struct buf b CLEARED = BUF_EMPTY;

    json_begin(&w, &b);
    write_record(&w, i);
    write_facts(&w, i);
    standby_firings_write(&w, i);
    if (i->pause.since.wall_ms != 0)
        JSON_PUT(&w, KV("paused_at_ms", i->pause.since.wall_ms));
    standby_page_log_write(&w, i);
    standby_page_records_write(&w, i);
    out_put(out, EDGE_ROW_STANDBY, str_from(i->r.id), json_end(&w));
    i->firings_changed = false;
    i->txn = out_txn(out);
    i->receipts = i->in_flight = 0;
}

void standby_incident_changed(struct standby *s, struct standby_incident *i, struct out *out)
{
    standby_store_incident(i, out);
    i->record_sends = 0;
    s->gossip_pending = true;
}

/* ---- merging ---- */

/* Returns whether both records describe the same step. Their generations can differ, because
 * adopt_step keeps the higher one. */
static bool is_same_step(const struct standby_record *r, int64_t step_ms,
                         const struct standby_incident *i)
{
    return r->steps == i->r.steps && strcmp(r->by, i->r.by) == 0 &&
           llabs(step_ms - i->step_mono_ms) <= STANDBY_PROPAGATION_MS;
}

static bool is_later(const struct standby_record *r, int64_t step_ms,
                     const struct standby_incident *than)
{
    return step_ms > than->cutoff_mono_ms && !is_same_step(r, step_ms, than) &&
           standby_step_cmp(r, step_ms, &than->r, than->step_mono_ms) > 0;
}

/* Returns whether `r` newly reports that a page of the incident's current step has been
 * accepted. */
static bool is_newly_accepted(const struct standby_record *r, int64_t step_ms,
                              const struct standby_incident *i)
{
    return r->paged && !i->r.paged && r->steps == i->r.steps &&
           llabs(step_ms - i->step_mono_ms) <= STANDBY_PROPAGATION_MS;
}

static bool is_newer_ack(const struct standby_record *r, const struct standby_incident *i,
                         struct now now)
{
    return r->ack.id[0] != '\0' && strcmp(r->ack.id, i->r.ack.id) != 0 &&
           mono_of(r->ack.at_wall_ms, now) > i->ack_mono_ms;
}

/* Returns whether `r` covers alerts up to a later time than the local record does. The margin is
 * needed because network delay makes a copy of the same acknowledgement look slightly newer. */
static bool covers_more(const struct standby_record *r, const struct standby_incident *i,
                        struct now now)
{
    return r->covered_wall_ms != 0 &&
           mono_of(r->covered_wall_ms, now) > i->covered_mono_ms + STANDBY_PROPAGATION_MS;
}

static void adopt_step(struct standby_incident *i, const struct standby_record *r, int64_t step_ms,
                       struct now now)
{
    const struct standby_record was = i->r;

    if (r->generation > was.generation) {
        i->notes.n = 0;
        digest_records_clear(&i->digests);
    }
    i->r = *r;
    i->pause = (struct standby_pause){0};
    i->texts.n = 0;
    i->r.generation = r->generation > was.generation ? r->generation : was.generation;
    i->r.ack = was.ack;
    i->r.covered_wall_ms = was.covered_wall_ms;
    i->step_mono_ms = step_ms;
    i->step_seen_mono_ms = now.mono_ms;
    /* Do not forward the record, because the edge that took the step sends it to all peers. */
    i->record_sends = UINT_MAX;
}

bool standby_merge_step_and_answer(struct edge *e, struct standby_incident *i,
                                   const struct standby_record *r, struct now now, struct out *out)
{
    struct standby *s = edge_standby(e);
    int64_t step_ms = max_i64(mono_of(r->step_wall_ms, now), now.mono_ms - STANDBY_DELAY_MAX_MS);
    bool later, paged, acked, covers;

    if (!standby_has_record(i)) { /* The incident has no steps, acknowledgement or notes yet. */
        i->r.generation = r->generation > i->r.generation ? r->generation : i->r.generation;
        memcpy(i->r.by, r->by, sizeof(i->r.by));
    }
    later = is_later(r, step_ms, i);
    paged = !later && is_newly_accepted(r, step_ms, i);
    acked = is_newer_ack(r, i, now);
    covers = covers_more(r, i, now);
    i->r.queued |= r->queued && is_same_step(r, step_ms, i);
    if (r->paged && r->steps == i->r.steps && r->generation == i->r.generation &&
        strcmp(r->by, i->r.by) != 0)
        standby_mark_step_split(i);
    if (!later && !paged && !acked && !covers)
        return false;
    s->reviewed_high = 0; /* Force a review, because an acknowledgement may cover firing alerts. */
    if (acked || covers)
        standby_withdraw_pages(e, i, out);
    if (later)
        standby_drop_pages(e, i, PAGES_SUPERSEDED, out);
    else if (paged)
        standby_drop_pages(e, i, PAGES_OF_STEP, out);
    if (later)
        adopt_step(i, r, step_ms, now);
    i->r.paged |= paged;
    if (acked)
        standby_answer_record(e, i, &r->ack, now);
    /* For a restored record, standby_start imports the step once the steps are configured. */
    if ((later || paged) && out != NULL) {
        standby_import_step(e, i, now);
        if (i->r.paged)
            standby_followups_yield(e, i, out);
        standby_reconcile_soon(s, i, now);
    }
    if (covers) {
        i->r.covered_wall_ms = r->covered_wall_ms;
        i->covered_mono_ms = mono_of(r->covered_wall_ms, now);
    }
    return true;
}

static void restore_pause(struct standby_incident *i, const struct json_view *record,
                          struct now now)
{
    int64_t wall_ms = 0;

    if (JSON_GET(record, NULL, INTO("paused_at_ms", &wall_ms)) < 0 || wall_ms <= 0)
        return;
    i->pause.since.wall_ms = standby_clamp_time(wall_ms);
    i->pause.since.mono_ms = mono_of(i->pause.since.wall_ms, now);
}

/* Merges the messages of a record, and the firings that its acknowledgement covers. An earlier
 * acknowledgement that has timed out must not pass its firings on to the current one. */
static bool merge_facts(struct standby *s, struct standby_incident *i, const struct json_view *o,
                        const struct standby_ack *ack, bool knew_ack, bool is_stored,
                        struct now now)
{
    bool has_ended = ack->timeout_ms > 0 && ack->at_wall_ms + ack->timeout_ms <= now.wall_ms;
    bool is_current = strcmp(ack->id, i->r.ack.id) == 0, changed = false;
    struct message_facts messages = {0};

    if (is_stored) {
        standby_firings_restore(i, o, now);
        restore_pause(i, o, now);
    }
    if (is_current && !knew_ack)
        standby_snoozes_read(i, o);
    if (ack->id[0] != '\0' && (!has_ended || is_current)) {
        changed = standby_alert_set_merge(&i->covered, o, "covered", now);
        if (standby_ack_merge(i, o, is_current && !knew_ack) || changed) {
            s->reviewed_high = 0;
            s->review_mono_ms = now.mono_ms;
        }
    }
    changed |= standby_spacing_merge(i, o, now);
    message_facts_read(o, &messages);
    changed |= message_facts_merge(&i->facts.messages, &messages);
    message_facts_clear(&messages);
    return changed;
}

struct standby_incident *standby_merge(struct edge *e, const struct json_view *o, bool is_trusted,
                                       struct now now, struct out *out)
{
    struct standby *s = edge_standby(e);
    struct standby_incident *i;
    struct standby_record r;
    bool changed, knew_ack;
    struct str title;

    if (standby_record_read(o, STANDBY_READER_EDGE, now, &r, &title, NULL) < 0)
        return NULL;
    i = standby_add_incident(s, str_from(r.id), title);
    if (strcmp(i->r.id, r.id) != 0)
        return NULL;
    s->lacks_answers |= !is_trusted && r.ack.id[0] != '\0';
    /* Ignore an acknowledgement that the global tier has revoked. A peer that is not on standby yet
     * may still send it from the previous network partition. */
    if (!is_trusted || (s->on && standby_global_ack_is_revoked(s, r.id, str_from(r.ack.id),
                                                               mono_of(r.ack.at_wall_ms, now)))) {
        r.ack = (struct standby_ack){0};
        r.covered_wall_ms = 0;
    }
    /* If the clock was set back, ignore the timestamp and use the stored list of alerts. */
    if (r.covered_wall_ms > now.wall_ms)
        r.covered_wall_ms = 0;
    knew_ack = strcmp(r.ack.id, i->r.ack.id) == 0;
    changed = standby_merge_step_and_answer(e, i, &r, now, out);
    if (is_trusted && (changed || r.generation >= i->r.generation)) {
        changed |= standby_notes_merge(&i->notes, o);
        changed |= digest_records_read(o, &i->digests);
    }
    changed |= is_trusted && merge_facts(s, i, o, &r.ack, knew_ack, out == NULL, now);
    if (is_trusted && is_same_step(&r, mono_of(r.step_wall_ms, now), i) &&
        standby_texts_merge(&i->texts, o)) {
        standby_reconcile_soon(s, i, now);
        changed = true;
    }
    if (changed && out != NULL)
        standby_store_incident(i, out);
    return i;
}

void standby_restore_record(struct edge *e, const struct row_op *row, struct now now)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    const struct json_view *o = NULL;
    struct standby_incident *i;

    if (json_view_parse_object(row->value, scratch, &o, NULL) < 0)
        return;
    i = standby_merge(e, o, true, now, NULL);
    if (i != NULL) {
        i->restored = true;
        STANDBY_EACH_FIRING (i, f)
            i->has_fired |= !f->bystander || i->r.steps > 0;
        standby_page_log_restore(i, o);
        standby_page_records_restore(i, o, now);
    }
}
