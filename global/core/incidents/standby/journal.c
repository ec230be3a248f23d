#include "global/core/incidents/standby/journal.h"

#include "common/base/json/json_fields.h"
#include "common/base/vec.h"
#include "common/core/escalation/reopen.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/node/previous_release.h"
#include "global/core/cluster/replication/mirror_codec.h"
#include "global/core/cluster/replication/mirrors.h"
#include "global/core/cluster/replication/node_status.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/config/config.h"
#include "global/core/incidents/record/ack_list.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/standby/journal_timeline.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#define REPORTS_MAX 20000 /* Maximum number of reports per site. */
/* Longest time that a standby step can postpone the safety net. */
#define NEXT_MAX_MS MS_PER_H
#define COVERED_MAX 1000 /* Limit on the covered alerts per standby report. Edges send fewer. */
/* Maximum number of pages per report, from all edges of the site together. */
#define PAGES_MAX 200
/* Delay before pages are added to a timeline. The rows of the paged alerts are uploaded at about
 * the same time as the journal and may arrive after it. */
#define SETTLE_MS (5 * MS_PER_S)

static int read_report(const struct json_view *o, struct now now, struct standby_report *ret,
                       struct err *err)
{
    *ret = (struct standby_report){0};
    if (standby_record_read(o, STANDBY_READER_GLOBAL, now, &ret->r, NULL, err) < 0)
        return -EINVAL;
    ret->r.next_ms = min_i64(ret->r.next_ms, NEXT_MAX_MS);
    /* Use monotonic times from here on, because the wall clock of either node may be wrong. */
    ret->step_mono_ms = now.mono_ms - clamp_i64(now.wall_ms - ret->r.step_wall_ms, 0, NEXT_MAX_MS);
    ret->ack_mono_ms = now.mono_ms - max_i64(now.wall_ms - ret->r.ack.at_wall_ms, 0);
    return 0;
}

/* Returns whether `a` has a later step than `b`. If both have the same step, the report whose page
 * was accepted counts as later. */
static bool is_later(const struct standby_report *a, const struct standby_report *b)
{
    int order = standby_step_cmp(&a->r, a->step_mono_ms, &b->r, b->step_mono_ms);

    /* An edge that was paused reports its peer's step as more recent than it is. */
    if (b->r.paged && a->r.generation == b->r.generation && a->r.steps == b->r.steps &&
        b->step_mono_ms + b->r.next_ms > a->step_mono_ms)
        return false;
    return order > 0 || (order == 0 && a->r.steps > 0 && a->r.paged && !b->r.paged);
}

/* Merges the step and the acknowledgement separately, because one edge may know of a later step and
 * another edge of a later acknowledgement. */
static void merge(struct standby_report *d, const struct standby_report *report)
{
    if (is_later(report, d)) {
        d->r.generation = report->r.generation;
        d->r.steps = report->r.steps;
        d->r.step_wall_ms = report->r.step_wall_ms;
        d->r.next_ms = report->r.next_ms;
        d->r.paged = report->r.paged;
        d->step_mono_ms = report->step_mono_ms;
    }
    if (report->r.ack.id[0] != '\0' &&
        (d->r.ack.id[0] == '\0' || report->ack_mono_ms > d->ack_mono_ms)) {
        d->r.ack = report->r.ack;
        d->ack_mono_ms = report->ack_mono_ms;
    }
}

static bool is_listed(const struct firing_ids *ids, uint64_t firing_id)
{
    VEC_EACH (ids, uint64_t, v) {
        if (*v == firing_id)
            return true;
    }
    return false;
}

static void keep_ids(struct firing_ids *ids, const struct json_view *o, const char *key)
{
    const struct json_view *list = NULL;
    uint64_t firing_id;

    (void)!JSON_GET(o, NULL, INTO_ARRAY(key, &list));
    JSON_VIEW_EACH (list, it) {
        if (json_view_is(it, JSON_STRING) && str_to_hex_u64(it->text, &firing_id) &&
            ids->n < COVERED_MAX && !is_listed(ids, firing_id))
            *VEC_PUSH(ids) = firing_id;
    }
}

static void clear_snoozes(struct standby_report *d)
{
    VEC_EACH (&d->snoozes, struct standby_report, snooze)
        VEC_CLEAR(&snooze->covered);
    VEC_CLEAR(&d->snoozes);
}

static struct standby_report *find_or_add_snooze(struct standby_report *d,
                                                 const struct standby_ack *ack)
{
    struct standby_report *added;

    VEC_EACH (&d->snoozes, struct standby_report, snooze) {
        if (strcmp(snooze->r.ack.id, ack->id) == 0)
            return snooze;
    }
    if (d->snoozes.n == STANDBY_SNOOZES_MAX)
        return NULL;
    added = VEC_PUSH(&d->snoozes);
    *added = (struct standby_report){
        .r = d->r, .ack_mono_ms = d->ack_mono_ms - (d->r.ack.at_wall_ms - ack->at_wall_ms)};
    added->r.ack = *ack;
    return added;
}

static void keep_snoozes(struct standby_report *d, const struct json_view *o)
{
    const struct json_view *list = NULL;

    (void)!JSON_GET(o, NULL, INTO_ARRAY("snoozes", &list));
    JSON_VIEW_EACH (list, it) {
        struct standby_ack ack;
        struct standby_report *snooze =
            standby_snooze_read(it, &d->r.ack, &ack) ? find_or_add_snooze(d, &ack) : NULL;

        if (snooze != NULL)
            keep_ids(&snooze->covered, it, "covered");
    }
}

/* The edges do not list an episode that begins after standby. It continues a listed firing unless
 * the resolved notification was due in its gap (M1), which the incident knows once it has the
 * acknowledgement. A snooze also covers the alert's next firing (M3). */
static bool continues_listed(const struct standby_report *d, const struct report *report,
                             bool or_refired)
{
    const struct report_firing *f = &report->firing;
    const struct ack *a =
        report->incident != NULL ? ack_find(report->incident, str_from(d->r.ack.id)) : NULL;
    bool is_kept = a != NULL && !a->lapsed;
    bool is_short = report->s.gap_ms >= 0 && report->s.gap_ms < RESOLVED_DELAY_MS;

    if (or_refired && a != NULL && a->snooze_ms > 0 &&
        is_listed(&d->covered, standby_firing_id(report->fp, f->earlier_starts_wall_ms)))
        return true;
    return episode_id_cmp(f->first, f->last) != 0 &&
           is_listed(&d->covered, standby_firing_id(report->fp, f->first_starts_wall_ms)) &&
           (report->s.gap_in_doubt || (or_refired && (is_kept || is_short)));
}

/* Only an edge fills the whole ID with hexadecimal digits (docs/formats/federation.md). */
bool standby_ack_is_from_edge(const struct standby_report *d)
{
    return strspn(d->r.ack.id, "0123456789abcdef") == sizeof(d->r.ack.id) - 1;
}

bool standby_report_covers(const struct standby_report *d, const struct report *report,
                           bool or_refired)
{
    uint64_t id = standby_firing_id(report->fp, report->s.starts_wall_ms);

    return is_listed(&d->covered, id) || (or_refired && is_listed(&d->refired, id)) ||
           continues_listed(d, report, or_refired);
}

static bool has_page(const struct standby_report *d, const char *id)
{
    VEC_EACH (&d->pages, const struct standby_reported_page, p) {
        if (strcmp(p->page.id, id) == 0)
            return true;
    }
    return false;
}

static void keep_pages(struct global *g, const struct stream *s, struct standby_report *d,
                       const struct json_view *o, bool unconfirmed)
{
    const struct json_view *list = NULL;

    (void)!JSON_GET(o, NULL, INTO_ARRAY(standby_page_list_name(unconfirmed), &list));
    JSON_VIEW_EACH (list, it) {
        struct standby_reported_page p = {0};

        if (d->pages.n >= PAGES_MAX || !standby_sent_page_read(it, &p.page) ||
            strlen(p.page.id) != sizeof(p.page.id) - 1 || has_page(d, p.page.id))
            continue;
        p.page.unconfirmed = unconfirmed;
        p.page.at_wall_ms = standby_clamp_time(p.page.at_wall_ms);
        (void)snprintf(p.edge, sizeof(p.edge), "%s", s->node);
        *VEC_PUSH(&d->pages) = p;
        standby_timeline_schedule(g, s->site, node_now(g).mono_ms + SETTLE_MS);
    }
}

static void add_report(struct global *g, const struct stream *s,
                       const struct standby_report *report, const struct json_view *o)
{
    struct site *site = s->site;
    struct standby_report *d = standby_report_find(site, report->r.id);

    if (d != NULL) {
        const struct standby_ack before = d->r.ack;

        merge(d, report);
        if (strcmp(before.id, d->r.ack.id) != 0)
            clear_snoozes(d);
    } else {
        /* At the limit, discard all reports of the site, even though steps may then be repeated. */
        if (HASH_COUNT(site->standby) >= REPORTS_MAX)
            standby_reports_clear(site);
        d = xmalloc(sizeof(*d));
        *d = *report;
        HASH_ADD_KEYPTR(hh, site->standby, d->r.id, strlen(d->r.id), d);
    }
    (void)standby_notes_merge(&d->notes, o);
    keep_ids(&d->covered, o, "covered");
    keep_ids(&d->refired, o, "refired");
    if (strcmp(report->r.ack.id, d->r.ack.id) == 0)
        keep_snoozes(d, o);
    keep_pages(g, s, d, o, false);
    keep_pages(g, s, d, o, true);
    site->has_new_acks |= d->r.ack.id[0] != '\0';
}

int standby_merge_journal(struct global *g, const struct stream *s, const struct json_view *list,
                          struct err *err)
{
    struct standby_report report;

    JSON_VIEW_EACH (list, it) {
        if (read_report(it, node_now(g), &report, err) < 0)
            return -EINVAL;
    }
    JSON_VIEW_EACH (list, it) {
        if (read_report(it, node_now(g), &report, NULL) == 0)
            add_report(g, s, &report, it);
    }
    return 0;
}

void standby_reports_clear(struct site *site)
{
    struct standby_report *d, *next;

    HASH_ITER (hh, site->standby, d, next) {
        /* NOLINTNEXTLINE(clang-analyzer-core.NullPointerArithm): uthash keeps its links valid */
        HASH_DELETE(hh, site->standby, d);
        VEC_CLEAR(&d->notes);
        VEC_CLEAR(&d->covered);
        VEC_CLEAR(&d->refired);
        VEC_CLEAR(&d->pages);
        clear_snoozes(d);
        free(d);
    }
}

struct standby_report *standby_report_find(const struct site *site, const char *id)
{
    struct standby_report *d;

    HASH_FIND(hh, site->standby, id, strlen(id), d);
    return d;
}

void standby_write_key(const struct global *g, const struct site *site, struct json_writer *w)
{
    char text[sizeof("site key ") + IDENTITY_NAME_MAX], key[MIRROR_MAC_HEX + 1];

    json_put_i64(w, "reopen_window_ms", node_config(g)->reopen_window_ms);
    previous_release_put_site_flags(w);
    if (node_config(g)->secret.n == 0)
        return;
    (void)snprintf(text, sizeof(text), "site key %s", site->name);
    global_mac_compute(g, str_from(text), key);
    json_put_str(w, "site_key", str_from(key));
}
