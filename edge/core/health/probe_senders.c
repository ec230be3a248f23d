#include "edge/core/health/probe_senders.h"

#include "common/base/utf8.h"
#include "common/core/alerts/alert_table.h"
#include "common/core/model/central_layout.h"
#include "common/core/model/site_label.h"
#include "common/core/monitoring/findings.h"
#include "common/core/monitoring/post_sample.h"
#include "common/core/sharing/snapshot.h"
#include "edge/core/alerts/doubt.h"
#include "edge/core/node/node.h"

#define SCANNED_MAX 10000
#define COPIES_MAX 200
#define VALUE_SHOWN_MAX 70
#define SAMPLE_SCANNED_MAX 200

/* Alerts with a replica label, and their fingerprints without it. */
struct copies {
    const struct alert *alerts[COPIES_MAX];
    uint64_t fps[COPIES_MAX];
    size_t n;
};

static struct str replica_label(const struct alert *a)
{
    static const char *const names[] = {"prometheus_replica",   "__replica__",     "rule_replica",
                                        "thanos_ruler_replica", "vmalert_replica", "replica"};

    for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
        if (alert_label(a, str_from(names[i])).n > 0)
            return str_from(names[i]);
    }
    return STR_EMPTY;
}

/* Returns whether the senders of both alerts are known, and none of them has sent both. */
static bool have_separate_senders(const struct row_reports *a, const struct row_reports *b)
{
    if (a == NULL || b == NULL)
        return false;
    for (size_t i = 0; i < a->reports.n; i++) {
        for (size_t k = 0; k < b->reports.n; k++) {
            if (a->reports.v[i].sender == b->reports.v[k].sender)
                return false;
        }
    }
    return a->reports.n > 0 && b->reports.n > 0;
}

static void check_replica_label(struct copies *all, const struct edge *e, const struct alert *a,
                                struct now now, struct findings *f)
{
    struct str name = replica_label(a), site = edge_config(e)->federation->site;
    uint64_t fp;

    if (name.n == 0 || all->n == COPIES_MAX)
        return;
    fp = labels_fingerprint(labels_with(f->arena, alert_labels(a, f->arena), name, STR_EMPTY));
    for (size_t i = 0; i < all->n; i++) {
        if (all->fps[i] != fp)
            continue;
        /* One server can also report on several replicas of a database. */
        if (!str_eq_c(name, "replica") ||
            have_separate_senders(doubt_row(e, a, now, f->arena),
                                  doubt_row(e, all->alerts[i], now, f->arena)))
            findings_add(
                f, CHECK_SENDERS, CHECK_WARNING,
                "Drop the label with a labeldrop rule in the sender's alert_relabel_configs.",
                "Site " STR_FMT " receives alerts that differ only in the label %s, so "
                "each replica of the sender can cause its own page.",
                STR_ARG(site), name.p);
        return;
    }
    all->alerts[all->n] = a;
    all->fps[all->n++] = fp;
}

/* vmalert adds the label alertgroup. A recognized sender's alert would have reports. */
static void check_vmalert(const struct alert *a, struct str site, struct findings *f)
{
    if (!a->has_reports && alert_label(a, STR("alertgroup")).n > 0)
        findings_add(f, CHECK_SENDERS, CHECK_WARNING,
                     "Make vmalert send the header \"User-Agent: vmalert\", or remove its flag "
                     "-external.alert.source.",
                     "Site " STR_FMT " seems to receive alerts from vmalert with a custom alert "
                     "source. The edges cannot tell its replicas apart, so a missed scrape can "
                     "cause an extra page.",
                     STR_ARG(site));
}

static void check_own_site_label(const struct alert *a, struct str site, struct findings *f)
{
    struct str own = alert_label(a, STR(SITE_LABEL));

    if (own.n > 0 && !str_eq(own, site))
        findings_add(f, CHECK_SENDERS, CHECK_OK,
                     "In global.yml and in global silences, match these alerts by exported_site.",
                     "Site " STR_FMT " receives alerts whose site label has another value. The "
                     "global tier sets site=\"" STR_FMT
                     "\", and keeps that value as exported_site.",
                     STR_ARG(site), STR_ARG(site));
}

static void check_unlisted_site(const struct federation_config *c, const struct alert *a,
                                struct findings *f)
{
    struct str value = alert_label(a, c->reports_for.label);

    if (value.n > 0 && !str_eq(value, c->site) && hub_sites_find(&c->reports_for, value) == NULL)
        findings_add(f, CHECK_CONFIGURATION, CHECK_WARNING,
                     "Add the site to reports_for and to hubs, or correct the label at its sender.",
                     "Hub " STR_FMT " receives alerts with " STR_FMT "=\"" STR_FMT
                     "\", which reports_for does not list, so they page as the hub's own.",
                     STR_ARG(c->site), STR_ARG(c->reports_for.label),
                     STR_ARG(str_sub(value, 0, utf8_truncated_length(value, VALUE_SHOWN_MAX))));
}

static void check_site_label(const struct edge *e, const struct alert *a,
                             struct central_layout *layout, struct findings *f)
{
    const struct federation_config *c = edge_config(e)->federation;

    if (c->reports_for.sites_n > 0) {
        check_unlisted_site(c, a, f);
        return;
    }
    if (f->counts[CHECK_SENDERS][CHECK_OK] == 0)
        check_own_site_label(a, c->site, f);
    /* If every Prometheus sends to two sites, each of them forwards only its own alerts. */
    for (size_t i = 0; i < CENTRAL_LABELS; i++) {
        const struct label l = {central_labels[i], alert_label(a, central_labels[i])};

        if (snapshot_labels_allowed(&c->forward, (struct labels){&l, 1}))
            central_layout_add(layout, i, l.value, f->arena);
    }
}

static void check_layout(const struct central_layout *layout, struct str site, struct findings *f)
{
    size_t label = central_layout_label(layout);

    if (label == CENTRAL_LABELS)
        return;
    findings_add(f, CHECK_SENDERS, CHECK_OK,
                 arena_fmt(f->arena, "If they are datacenters, " STR_FMT,
                           STR_ARG(central_layout_settings(layout, site, f->arena)))
                     .p,
                 "Site " STR_FMT " receives alerts with several values of the label " STR_FMT
                 ", which all page as its own.",
                 STR_ARG(site), STR_ARG(central_labels[label]));
}

static void check_confused_replicas(const struct edge *e, struct str site, struct now now,
                                    struct findings *f)
{
    if (doubt_replicas_confused_mono(e) > now.mono_ms - MS_PER_DAY)
        findings_add(
            f, CHECK_SENDERS, CHECK_WARNING,
            "Give the replicas distinct external URLs, for example with Prometheus' flag "
            "--web.external-url.",
            "In the last 24 hours, a sender at site " STR_FMT
            " resolved an alert and then sent it again with the same start time. Its replicas seem "
            "to share an address and an external URL, so a missed scrape can cause an extra page.",
            STR_ARG(site));
}

/* Returns whether the sender has repeated the alert to this edge, which forwards it. */
static bool is_repeated_here(const struct alert *a)
{
    return a->forwarded && a->repeated && a->posted && !a->from_peer;
}

/* Only forwarded alerts have reports. Prometheus' URL identifies the others, such as Watchdog. */
static bool is_from_evaluator(const struct alert *a, struct arena *arena)
{
    if (!a->posted || (a->from_peer && a->firing))
        return false;
    return a->has_reports || str_contains(alert_generator_url(a, arena), STR("/graph?g0.expr="));
}

static struct post_sample sample_posts(const struct edge *e, struct now now, struct arena *arena)
{
    struct post_sample s = {.last_fp = UINT64_MAX,
                            .uptime_ms = now.mono_ms - edge_started_at(e).mono_ms};
    const struct alert *lowest[SAMPLE_SCANNED_MAX];
    size_t n = alerts_many_from(edge_alerts(e), 0, lowest, ARRAY_SIZE(lowest));

    if (n == ARRAY_SIZE(lowest))
        s.last_fp = lowest[n - 1]->fp;
    for (size_t i = 0; i < n && s.n < POST_SAMPLE_MAX; i++) {
        const struct alert *a = lowest[i];

        if (!is_from_evaluator(a, arena))
            continue;
        s.v[s.n++] = (struct sampled_post){
            .fp = a->fp,
            .ends_wall_ms = a->firing ? a->ends_wall_ms : TIME_NEVER,
            .age_ms = a->firing && a->repeated ? now.wall_ms - a->updated_wall_ms : 0};
        if (s.n == POST_SAMPLE_MAX)
            s.last_fp = a->fp;
    }
    return s;
}

void probe_check_senders(const struct edge *e, struct now now, struct findings *f,
                         struct json_writer *w)
{
    struct str site = edge_config(e)->federation->site;
    bool has_posts = alerts_stats(edge_alerts(e)).count > SCANNED_MAX;
    int64_t repeated_ms = TIME_NEVER;
    struct copies copies = {.n = 0};
    struct central_layout layout = {0};
    struct post_sample sample = sample_posts(e, now, f->arena);
    struct alert *a;

    post_sample_write(w, &sample);
    check_confused_replicas(e, site, now, f);
    for (size_t n = 0, place = 0; n < SCANNED_MAX && alerts_next(edge_alerts(e), &place, &a, 1) > 0;
         n++) {
        has_posts |= a->posted && !a->from_peer;
        if (!a->firing)
            continue;
        check_replica_label(&copies, e, a, now, f);
        check_site_label(e, a, &layout, f);
        if (!is_repeated_here(a))
            continue;
        check_vmalert(a, site, f);
        if (a->has_reports)
            repeated_ms = min_i64(repeated_ms, now.mono_ms - a->changed_state_mono_ms);
    }
    check_layout(&layout, site, f);
    /* An alert that was restored at startup is older than it seems. */
    if (repeated_ms < now.mono_ms - edge_started_at(e).mono_ms)
        json_put_i64(w, "repeated_ms", repeated_ms);
    if (!has_posts)
        json_put_i64(w, "unposted_ms", now.mono_ms - edge_started_at(e).mono_ms);
}
