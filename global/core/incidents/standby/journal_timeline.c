#include "global/core/incidents/standby/journal_timeline.h"

#include "common/base/vec.h"
#include "common/core/escalation/snooze.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/cluster/sites/stream_site_tables.h"
#include "global/core/incidents/lifecycle/lifecycle.h"
#include "global/core/incidents/paging/page_remarks.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/timeline.h"
#include "global/core/incidents/standby/journal.h"
#include "global/core/incidents/standby/resume_after_standby.h"

struct standby_timeline {
    int64_t next_mono_ms; /* No site's pages are due before this time. */
};

struct standby_timeline *standby_timeline_new(void)
{
    return xcalloc(1, sizeof(struct standby_timeline));
}

/* The previous generation is checked too, because the edges upload their records again after a
 * restart, and the entry may have been added before the current generation opened. */
bool standby_timeline_has(const struct global *g, const struct incident *i, struct str id)
{
    const struct incident *old;

    if (timeline_has(i, id))
        return true;
    old = incident_before(g, i->dedup_key, i->generation);
    return old != NULL && timeline_has(old, id);
}

static void add_alias(struct global *g, struct incident *i, const char *id)
{
    if (strcmp(i->id, id) == 0 || i->known_as.n >= INCIDENT_NAMES_MAX)
        return;
    VEC_EACH (&i->known_as, char *const, name) {
        if (strcmp(*name, id) == 0)
            return;
    }
    *VEC_PUSH(&i->known_as) = xstrdup(id);
    archive_activate(g, i);
}

/* Moves the incident's opening time back if a standby page or acknowledgement precedes it. Such an
 * incident began before this node learned of it. */
static void backdate(struct global *g, struct incident *i, int64_t event_wall_ms)
{
    const struct report *report;

    if (event_wall_ms <= 0 || event_wall_ms >= i->opened_wall_ms)
        return;
    i->opened_wall_ms = event_wall_ms;
    TAILQ_FOREACH (report, &i->reports, incident_link) {
        if (report->s.first_seen_wall_ms > 0)
            i->opened_wall_ms = min_i64(i->opened_wall_ms, report->s.first_seen_wall_ms);
    }
    incident_changed(g, i);
}

static void add_page_entry(struct global *g, struct incident *i, const struct site *site,
                           struct standby_reported_page *p, struct out *out)
{
    p->in_timeline = true;
    backdate(g, i, p->page.at_wall_ms);
    if (standby_timeline_has(g, i, str_from(p->page.id)))
        return;
    if (p->page.shown_id[0] != '\0')
        add_alias(g, i, p->page.shown_id);
    incident_add_event(
        g, i, out,
        &(struct timeline_event){
            .at_wall_ms = p->page.at_wall_ms,
            .what = str_from(standby_sent_page_event(&p->page)),
            .who = str_from(p->page.receiver),
            .text = arena_fmt(
                out_arena(out), PAGE_REMARK_STANDBY "%lu, by %s%s%s%s", p->page.step, p->edge,
                p->page.earlier > 0
                    ? arena_fmt(out_arena(out), PAGE_REMARK_EARLIER "%u", p->page.earlier).p
                    : "",
                p->page.user[0] != '\0' ? PAGE_REMARK_USER : "", p->page.user),
            .id = str_from(p->page.id),
            .key = arena_fmt(out_arena(out), PAGE_KEY_SITE "%s", site->name),
            .shown_id =
                strcmp(p->page.shown_id, i->id) == 0 ? STR_EMPTY : str_from(p->page.shown_id)});
    incident_changed(g, i);
}

/* Returns whether `report` is a better match for a standby report than `than`. An alert that has an
 * incident is preferred, and then the alert that began firing last. */
static bool is_better_match(const struct report *report, const struct report *than)
{
    if (than == NULL || (report->incident != NULL) != (than->incident != NULL))
        return than == NULL || report->incident != NULL;
    return report->s.first_seen_wall_ms > than->s.first_seen_wall_ms;
}

void standby_timeline_add_ack(struct global *g, struct incident *i, const struct standby_report *d,
                              struct out *out)
{
    struct str text = str_from(d->r.ack.comment);

    if (text.n == 0 && standby_ack_is_from_edge(d))
        text = STR("at the site while it was on standby");
    if (d->r.ack.snoozed)
        text = snooze_describe_utc(out_arena(out), standby_snooze_end_wall_ms(&d->r.ack), text);
    backdate(g, i, d->r.ack.at_wall_ms);
    incident_add_event(g, i, out,
                       &(struct timeline_event){.at_wall_ms = d->r.ack.at_wall_ms,
                                                .what = STR("acknowledged"),
                                                .who = str_from(d->r.ack.by),
                                                .text = text,
                                                .key = str_from(d->r.ack.id)});
}

/* Adds the notes and the acknowledgement of a standby report to a resolved incident's timeline, as
 * history only. Open incidents get them in resume_after_standby.c, which matches them against the
 * firing alerts. */
static void add_notes_and_ack(struct global *g, struct incident *i, const struct standby_report *d,
                              struct out *out)
{
    standby_timeline_add_notes(g, i, NULL, d, out);
    if (d->r.ack.id[0] != '\0' && !standby_timeline_has(g, i, str_from(d->r.ack.id)))
        standby_timeline_add_ack(g, i, d, out);
}

static void add_report_pages(struct global *g, const struct site *site, struct standby_report *d,
                             struct out *out)
{
    struct incident *last = NULL;
    struct report *report = d->report;

    VEC_EACH (&d->pages, struct standby_reported_page, p) {
        struct incident *i = incident_get(g, str_from(p->page.shown_id));

        if (i == NULL && !p->in_timeline && report != NULL)
            i = report->incident != NULL ? report->incident
                                         : incident_for_resolved_report(g, report, out);
        if (i != NULL && !p->in_timeline)
            add_page_entry(g, i, site, p, out);
        last = i != NULL ? i : last;
    }
    if (last == NULL && report != NULL)
        last = report->incident;
    if (last != NULL && last->facts.resolved)
        add_notes_and_ack(g, last, d, out);
    d->report = NULL;
}

static void add_site_pages(struct global *g, struct site *site, struct out *out)
{
    struct standby_report *d, *next;
    struct stream *s;
    struct report *report;

    TAILQ_FOREACH (s, &site->streams, site_link) {
        TAILQ_FOREACH (report, &s->reports, stream_link) {
            d = standby_report_of(report);
            if (d != NULL && is_better_match(report, d->report))
                d->report = report;
        }
    }
    HASH_ITER (hh, site->standby, d, next)
        add_report_pages(g, site, d, out);
}

int64_t standby_timeline_run(struct global *g, struct out *out)
{
    int64_t wake = TIME_NEVER;

    if (node_now(g).mono_ms < node_modules(g)->standby_timeline->next_mono_ms)
        return node_modules(g)->standby_timeline->next_mono_ms;
    for (struct site *site = site_first(g); site != NULL; site = site_next(site)) {
        if (site->timeline_due_mono_ms == 0)
            continue;
        if (site->timeline_due_mono_ms > node_now(g).mono_ms) {
            wake = min_i64(wake, site->timeline_due_mono_ms);
            continue;
        }
        site->timeline_due_mono_ms = 0;
        add_site_pages(g, site, out);
    }
    return node_modules(g)->standby_timeline->next_mono_ms = wake;
}

void standby_timeline_schedule(struct global *g, struct site *site, int64_t at_mono_ms)
{
    site->timeline_due_mono_ms = at_mono_ms;
    node_modules(g)->standby_timeline->next_mono_ms = 0;
}
