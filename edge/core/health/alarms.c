#include "edge/core/health/alarms.h"

#include "common/base/text/time_text.h"
#include "common/core/monitoring/expiry_bands.h"
#include "common/core/monitoring/load_alarm.h"
#include "edge/core/alerts/alarm_kinds.h"
#include "edge/core/alerts/forward.h"
#include "edge/core/alerts/recorder_events.h"
#include "edge/core/alerts/transitions.h"
#include "edge/core/cluster/other_sites.h"
#include "edge/core/node/node.h"
#include "edge/core/spool/spool_query.h"
#include "edge/core/uplink/status.h"
#include "edge/core/uplink/uplink.h"

/* Alarms get a distant end time, so that they fire until the edge resolves them. */
#define ALARM_ENDS_MS (365 * MS_PER_DAY)
#define ALARM_SETTLE_MS (60 * MS_PER_S)
#define ALARM_EXPIRY_MS MS_PER_H
#define ALARM_RENEW_MS MS_PER_MIN
#define ALARM_LABELS_MAX 6

/* Builds the labels of an alarm. `band` is NULL except for certificate alarms. `what` is the
 * subject of a certificate, clock or receiver alarm, and is empty otherwise. */
static struct labels alarm_labels(const struct edge *e, unsigned which, struct str what,
                                  const struct expiry_band *band, struct arena *arena)
{
    const struct federation_config *f = edge_config(e)->federation;
    struct label *v = ARENA_ARRAY(arena, struct label, ALARM_LABELS_MAX);
    size_t n = 0;

    v[n++] = (struct label){STR("alertname"), alarm_kinds[which].alertname};
    if (!alarm_kinds[which].of_site)
        v[n++] = (struct label){STR("node"), edge_options(e)->node};
    v[n++] = (struct label){STR("severity"),
                            band != NULL ? band->severity : alarm_kinds[which].severity};
    if (f != NULL)
        v[n++] = (struct label){STR("site"), f->site};
    if (alarm_kinds[which].about.n > 0)
        v[n++] = (struct label){alarm_kinds[which].about, what};
    if (band != NULL) {
        v[n++] = (struct label){STR("what"), what};
        v[n++] = (struct label){STR("within"), band->within};
    }
    return (struct labels){.v = v, .n = labels_sort(v, n)};
}

static void put_alarm(struct edge *e, struct labels labels, struct str summary, int64_t lasts_ms,
                      bool admitted, struct now now, struct out *out)
{
    struct label annotation = {STR("summary"), summary};
    struct alert_input in = {
        .labels = labels,
        .annotations = {.v = &annotation, .n = 1},
        .starts_wall_ms = now.wall_ms,
        .ends_wall_ms = now.wall_ms + lasts_ms,
    };
    bool firing = lasts_ms > 0;
    bool warns = str_eq_c(labels_get(labels, STR("severity")), "warning");
    enum alert_change change;
    struct alert *a;

    if (alerts_put(edge_alerts(e), &in, now, &a, &change) < 0) {
        OUT_LOG(out, LOG_ERROR, "alarm",
                "cannot raise an alarm because the alert limit has been reached",
                KV("alarm", summary));
        return;
    }
    edge_alert_changed(e, a, change, admitted, now, out);
    edge_events_alert(e, a, change);
    OUT_LOG(out,
            !firing ? LOG_INFO
            : warns ? LOG_WARN
                    : LOG_ERROR,
            "alarm", firing ? "alarm firing" : "alarm resolved",
            KV("alertname", labels_get(labels, STR("alertname"))), KV("alarm", summary));
}

void edge_alarm_raise(struct edge *e, struct labels labels, struct str summary, bool firing,
                      bool admitted, struct now now, struct out *out)
{
    put_alarm(e, labels, summary, firing ? ALARM_ENDS_MS : 0, admitted, now, out);
}

void edge_alarm_raise_expiring(struct edge *e, struct labels labels, struct str summary,
                               struct now now, struct out *out)
{
    const struct alert *a = alerts_find(edge_alerts(e), labels_fingerprint(labels));

    if (a == NULL && !alerts_has_room(edge_alerts(e), 1))
        return; /* Otherwise every call would log an error. */
    if (a == NULL || !a->firing ||
        a->until_mono_ms - now.mono_ms <= ALARM_EXPIRY_MS - ALARM_RENEW_MS)
        put_alarm(e, labels, summary, ALARM_EXPIRY_MS, forward_admits(e, 1, out), now, out);
}

/* An alarm is small, so a full spool still takes it. */
static void set_alarm(struct edge *e, struct labels labels, struct str summary, bool firing,
                      struct now now, struct out *out)
{
    edge_alarm_raise(e, labels, summary, firing, true, now, out);
}

bool edge_alarm_is_firing(const struct edge *e, struct labels labels)
{
    const struct alert *a = alerts_find(edge_alerts(e), labels_fingerprint(labels));

    return a != NULL && a->firing;
}

/* Returns whether the alarm must be raised or resolved. A reload can remove the integrations of a
 * firing alarm, which is then raised again in order to forward it. */
static bool must_set(const struct edge *e, struct labels labels, bool wanted)
{
    const struct alert *a = alerts_find(edge_alerts(e), labels_fingerprint(labels));

    if (a == NULL || !a->firing)
        return wanted;
    return !wanted || (!a->forwarded && edge_forwards(e, labels));
}

/* Senders set an end time a few minutes ahead, so a very distant one identifies an alert raised by
 * the edge. */
bool edge_alarm_is_own(const struct alert *a)
{
    return a->firing && a->ends_wall_ms - a->starts_wall_ms > ALARM_ENDS_MS / 2;
}

static bool is_raised(const struct alert *a)
{
    struct str alertname = alert_label(a, STR("alertname"));
    bool named = false;

    for (size_t i = 0; i < ALARM_KINDS && !named; i++)
        named = str_eq(alertname, alarm_kinds[i].alertname);
    return named && edge_alarm_is_own(a);
}

void edge_alarms_resolve_renamed(struct edge *e, const struct federation_config *f, struct now now,
                                 struct out *out)
{
    struct arena *arena = out_arena(out);

    for (const struct alert *a = alerts_from(edge_alerts(e), 0); a != NULL;
         a = a->fp == UINT64_MAX ? NULL : alerts_from(edge_alerts(e), a->fp + 1)) {
        if (is_raised(a) && !edge_is_alarm_of(e, f, a))
            set_alarm(e, labels_copy(arena, alert_labels(a, arena)),
                      STR("This alarm no longer applies because the edge or its site was renamed."),
                      false, now, out);
    }
}

/* ---- uplink alarms ---- */

/* Fires or resolves an uplink alarm. During the first ALARM_SETTLE_MS after startup, a restored
 * alarm is not resolved while the spool has pending rows, because its cause may still exist. */
static void set_uplink(struct edge *e, unsigned which, bool wanted, struct now now, struct out *out)
{
    struct arena *a = out_arena(out);
    struct labels labels = alarm_labels(e, which, STR_EMPTY, NULL, a);
    struct str summary = alarm_kinds[which].summary, why = STR_EMPTY;

    if (!must_set(e, labels, wanted))
        return;
    if (!wanted && spool_pending(uplink_spool(edge_uplink(e))) > 0 &&
        now.mono_ms - edge_started_at(e).mono_ms <= ALARM_SETTLE_MS)
        return;
    if (which == ALARM_UPLINK_DOWN && wanted)
        why = uplink_errors(edge_uplink(e), a);
    if (why.n > 0)
        summary = arena_fmt(a, STR_FMT " Cause: " STR_FMT, STR_ARG(summary), STR_ARG(why));
    set_alarm(e, labels, summary, wanted, now, out);
}

void edge_alarm_uplink(struct edge *e, struct now now, struct out *out)
{
    bool down = uplink_is_down(edge_uplink(e), now);

    /* resolve the alarm only once a global node responds */
    if (down || uplink_is_reachable(edge_uplink(e)))
        set_uplink(e, ALARM_UPLINK_DOWN, down, now, out);
    set_uplink(e, ALARM_SPOOL_FULL, uplink_spool_full(edge_uplink(e)), now, out);
}

/* ---- cluster alarms ---- */

void edge_alarm_peers(struct edge *e, size_t missing, bool due, bool renew, struct now now,
                      struct out *out)
{
    struct labels labels = alarm_labels(e, ALARM_PEERS_MISSING, STR_EMPTY, NULL, out_arena(out));
    bool firing = edge_alarm_is_firing(e, labels), wanted = missing > 0 && (due || firing);
    struct str summary = STR("All expected edges at this site are in the cluster.");

    if (wanted == firing && !(wanted && renew))
        return;
    if (wanted)
        summary = arena_fmt(
            out_arena(out),
            "The cluster is missing %zu of the %zu edges expected at this site, which reduces "
            "redundancy. Check that all edges are running and can reach each other.",
            missing, edge_config(e)->federation->peers.expected);
    set_alarm(e, labels, summary, wanted, now, out);
}

void edge_alarm_other_sites(struct edge *e, bool firing, struct now now, struct out *out)
{
    struct arena *a = out_arena(out);
    struct labels labels = alarm_labels(e, ALARM_OTHER_SITES, STR_EMPTY, NULL, a);

    if (must_set(e, labels, firing))
        set_alarm(e, labels,
                  firing ? arena_fmt(a, OTHER_SITES_PROBLEM " " OTHER_SITES_ACTION,
                                     other_sites_own(e).p, other_sites_text(e, a).p)
                         : alarm_kinds[ALARM_OTHER_SITES].summary,
                  firing, now, out);
}

/* ---- clocks ---- */

void edge_alarm_clock(struct edge *e, struct str clock, struct str summary, struct now now,
                      struct out *out)
{
    struct arena *arena = out_arena(out);
    struct labels labels = alarm_labels(e, ALARM_CLOCK, clock, NULL, arena);
    const struct alert *a = alerts_find(edge_alerts(e), labels_fingerprint(labels));
    struct str current = a != NULL && a->firing
                             ? labels_get(alert_annotations(a, arena), STR("summary"))
                             : STR_EMPTY;

    /* The measured offset fluctuates, so update the summary of a firing alarm only if the clock has
     * changed between ahead and behind. */
    if (current.n == 0 ||
        str_contains(current, STR(" ahead.")) != str_contains(summary, STR(" ahead.")))
        set_alarm(e, labels, summary, true, now, out);
}

/* Returns the labels of all firing alarms of kind `which`, allocated in the arena, and stores their
 * number in *ret_n. */
static struct labels *firing_alarm_labels(struct edge *e, unsigned which, size_t *ret_n,
                                          struct arena *a)
{
    const uint64_t *found;
    struct labels *ret;
    size_t found_n = 0;

    *ret_n = 0;
    if (!alerts_with_label(edge_alerts(e), STR("alertname"), alarm_kinds[which].alertname, &found,
                           &found_n))
        return NULL;
    ret = ARENA_ARRAY(a, struct labels, found_n);
    for (size_t i = 0; i < found_n; i++) {
        const struct alert *alarm = alerts_find(edge_alerts(e), found[i]);

        if (alarm != NULL && is_raised(alarm) && edge_is_alarm(e, alarm))
            ret[(*ret_n)++] = labels_copy(a, alert_labels(alarm, a));
    }
    return ret;
}

void edge_alarm_resolve_clocks(struct edge *e, const struct str *wrong, size_t n, struct now now,
                               struct out *out)
{
    size_t raised_n;
    struct labels *raised = firing_alarm_labels(e, ALARM_CLOCK, &raised_n, out_arena(out));

    for (size_t i = 0; i < raised_n; i++) {
        if (!str_is_among(labels_get(raised[i], STR("clock")), wrong, n))
            set_alarm(e, raised[i], STR("The clock is correct again."), false, now, out);
    }
}

/* ---- receivers ---- */

void edge_alarm_receiver(struct edge *e, struct str entry, struct str summary, struct now now,
                         struct out *out)
{
    struct labels labels = alarm_labels(e, ALARM_RECEIVER, entry, NULL, out_arena(out));

    if (!edge_alarm_is_firing(e, labels))
        set_alarm(e, labels, summary, true, now, out);
}

void edge_alarm_resolve_receivers(struct edge *e, edge_alarm_fails fails, struct now now,
                                  struct out *out)
{
    size_t raised_n;
    struct labels *raised = firing_alarm_labels(e, ALARM_RECEIVER, &raised_n, out_arena(out));

    for (size_t i = 0; i < raised_n; i++) {
        if (!fails(e, labels_get(raised[i], STR("receiver")), now))
            set_alarm(e, raised[i],
                      STR("The receiver is accepting notifications again, or is no longer in use."),
                      false, now, out);
    }
}

/* ---- senders ---- */

void edge_alarm_events_rejected(struct edge *e, struct str sender, struct str summary,
                                struct now now, struct out *out)
{
    struct arena *a = out_arena(out);
    struct labels labels = alarm_labels(e, ALARM_EVENTS_REJECTED, STR_EMPTY, NULL, a);

    edge_alarm_raise_expiring(e, labels_with(a, labels, STR("sender"), sender), summary, now, out);
}

/* ---- alarms about the local process ---- */

/* Builds the summary of a certificate alarm. It names the edge and the file, so that the operator
 * can find them. It gives the expiry date instead of the remaining time, because the same text is
 * repeated for days. An expired CRL is tolerated for a week. */
static struct str certificate_summary(const struct edge *e, struct str what, int64_t ends_wall_ms,
                                      struct arena *a)
{
    const struct federation_config *f = edge_config(e)->federation;
    struct str at = time_rfc3339_ms(a, ends_wall_ms), file = STR_EMPTY;

    if (expiry_kind_of(what) == EXPIRY_WEB)
        return arena_fmt(a,
                         "The web certificate of edge " STR_FMT " expires on " STR_FMT
                         " at " STR_FMT
                         " UTC. Renew it, or Prometheus will be unable to send alerts.",
                         STR_ARG(edge_options(e)->node), STR_ARG(str_sub(at, 0, 10)),
                         STR_ARG(str_sub(at, 11, 16)));
    if (f != NULL)
        file = str_eq_c(what, "certificate") ? f->uplink.cert_file
               : str_eq_c(what, "ca")        ? f->uplink.ca_file
                                             : f->uplink.crl_file;
    return arena_fmt(
        a,
        "The uplink %s " STR_FMT " on edge " STR_FMT "/" STR_FMT " expires on " STR_FMT
        " at " STR_FMT " UTC. Renew it, or the edge will be unable to reach the global nodes %s.%s",
        str_eq_c(what, "certificate") ? "certificate"
        : str_eq_c(what, "ca")        ? "CA certificate"
                                      : "revocation list (CRL)",
        STR_ARG(file), STR_ARG(f != NULL ? f->site : STR_EMPTY), STR_ARG(edge_options(e)->node),
        STR_ARG(str_sub(at, 0, 10)), STR_ARG(str_sub(at, 11, 16)),
        str_eq_c(what, "crl") ? "one week after it expires" : "once it expires",
        str_eq_c(what, "ca") ? " " EXPIRY_CA_ADVICE : "");
}

static void set_certificate(struct edge *e, struct str what, int64_t ends_wall_ms, struct now now,
                            struct out *out)
{
    struct arena *a = out_arena(out);
    struct str summary = STR("The certificate or revocation list has been renewed.");
    const struct expiry_band *band =
        expiry_band_of(ends_wall_ms - now.wall_ms, expiry_kind_of(what));

    if (band != NULL)
        summary = certificate_summary(e, what, ends_wall_ms, a);
    for (size_t i = 0; i < EXPIRY_BANDS_N; i++) {
        bool wanted = band == &expiry_bands[i];
        struct labels labels = alarm_labels(e, ALARM_CERTIFICATE, what, &expiry_bands[i], a);

        if (must_set(e, labels, wanted))
            set_alarm(e, labels, summary, wanted, now, out);
    }
}

/* Fires or resolves an alarm. If `summary` is empty, the alarm's default summary is used. */
static void set_health(struct edge *e, unsigned which, bool firing, struct str summary,
                       struct now now, struct out *out)
{
    struct labels labels = alarm_labels(e, which, STR_EMPTY, NULL, out_arena(out));

    if (must_set(e, labels, firing))
        set_alarm(e, labels, summary.n > 0 ? summary : alarm_kinds[which].summary, firing, now,
                  out);
}

void edge_alarm_health(struct edge *e, struct load_alarm *load, struct now now, struct out *out)
{
    struct str rejected = str_from(edge_health(e)->alerts_rejected);
    bool load_fails;

    if (!edge_is_started(e))
        return;
    set_certificate(e, STR("certificate"), edge_health(e)->cert_ends_wall_ms, now, out);
    set_certificate(e, STR("ca"), edge_health(e)->ca_ends_wall_ms, now, out);
    set_certificate(e, STR("crl"), edge_health(e)->crl_ends_wall_ms, now, out);
    set_certificate(e, STR("web"), expiry_of_web_certificate(edge_health(e)), now, out);
    if (load_alarm_review(load, edge_health(e), now.mono_ms, &load_fails))
        set_health(e, ALARM_RELOAD, load_fails, STR_EMPTY, now, out);
    set_health(e, ALARM_STORE_FAILING, edge_health(e)->store_failing, STR_EMPTY, now, out);
    set_health(e, ALARM_WEB_CONFIG, edge_health(e)->authentication_removed, STR_EMPTY, now, out);
    set_health(e, ALARM_ALERTS_REJECTED, rejected.n > 0, rejected, now, out);
}
