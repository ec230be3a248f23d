#include "edge/core/alerts/recorder_events.h"

#include "common/base/arrays.h"
#include "common/base/hash.h"
#include "common/base/json/json_output.h"
#include "common/core/group/group_flush_count.h"
#include "common/core/integrations/integration.h"
#include "common/core/model/labels_json.h"
#include "common/core/notify/notifier.h"
#include "edge/core/alerts/hooks.h"
#include "edge/core/alerts/mute.h"
#include "edge/core/node/node.h"

#include <stdlib.h>

struct edge_events { /* State for the current step. */
    bool wanted;
    /* Whether an output needs the event schema of Alertmanager 0.34 (v1) or 0.35 (v2). */
    bool wants_v1, wants_v2;
    struct out *out;
    struct now now;
};

/* An event is written once for each schema that an output needs. */
struct event {
    struct json_writer w;
    struct buf text;
    const char *type;
    bool v2;
    unsigned schemas_done;
};

struct edge_events *edge_events_new(void)
{
    return xcalloc(1, sizeof(struct edge_events));
}

/* ---- protojson ---- */

static void add_number(struct json_writer *w, uint64_t n)
{
    char text[24];

    (void)snprintf(text, sizeof(text), "%llu", (unsigned long long)n);
    json_add_str(w, str_from(text));
}

static void put_number(struct json_writer *w, const char *key, uint64_t n)
{
    if (n == 0)
        return;
    json_key(w, key);
    add_number(w, n);
}

/* Writes an RFC 3339 timestamp, omitting the milliseconds if they are zero. */
static void put_time(struct json_writer *w, const char *key, int64_t wall_ms)
{
    struct buf b CLEARED = BUF_EMPTY;
    struct str text;

    time_add_rfc3339_ms(&b, wall_ms);
    text = buf_str(&b);
    if (str_ends(text, STR(".000Z"))) {
        text.n -= sizeof("000Z") - 1;
        b.p[text.n - 1] = 'Z';
    }
    json_put_str(w, key, text);
}

static void put_duration(struct json_writer *w, const char *key, int64_t ms)
{
    char text[32];

    if (ms % MS_PER_S == 0)
        (void)snprintf(text, sizeof(text), "%llds", (long long)(ms / MS_PER_S));
    else
        (void)snprintf(text, sizeof(text), "%lld.%03llds", (long long)(ms / MS_PER_S),
                       (long long)(ms % MS_PER_S));
    json_put_str(w, key, str_from(text));
}

static void put_labels(struct event *ev, const char *key, struct labels l)
{
    struct json_writer *w = &ev->w;

    if (ev->v2) {
        if (l.n > 0)
            labels_put_json(w, key, l);
        return;
    }
    json_key_object(w, key);
    if (l.n > 0) {
        json_key_array(w, "labels");
        LABELS_EACH (&l, label) {
            json_open_object(w);
            json_put_nonempty(w, "key", label->name);
            json_put_nonempty(w, "value", label->value);
            json_close_object(w);
        }
        json_close_array(w);
    }
    json_close_object(w);
}

static void put_matchers(struct json_writer *w, const char *key, const struct matchers *m)
{
    static const char *const types[] = {[MATCH_EQ] = "TYPE_EQUAL",
                                        [MATCH_NE] = "TYPE_NOT_EQUAL",
                                        [MATCH_RE] = "TYPE_REGEXP",
                                        [MATCH_NRE] = "TYPE_NOT_REGEXP"};

    if (m->n == 0)
        return;
    json_key_array(w, key);
    for (size_t i = 0; i < m->n; i++) {
        struct buf text CLEARED = BUF_EMPTY;

        matcher_add_text(&text, &m->v[i]);
        json_open_object(w);
        json_put_str(w, "type", str_from(types[m->v[i].op]));
        json_put_nonempty(w, "name", m->v[i].name);
        json_put_nonempty(w, "pattern", m->v[i].value);
        json_put_str(w, "rendered", buf_str(&text));
        json_close_object(w);
    }
    json_close_array(w);
}

/* ---- messages ---- */

static struct notice_alert alert_snapshot(const struct alert *a, struct arena *arena)
{
    return (struct notice_alert){.labels = alert_labels(a, arena),
                                 .annotations = alert_annotations(a, arena),
                                 .starts_wall_ms = a->starts_wall_ms,
                                 .ends_wall_ms = a->ends_wall_ms,
                                 .resolved = !a->firing,
                                 .fp = a->fp};
}

static void put_alert(struct event *ev, const char *key, const struct notice_alert *a)
{
    struct json_writer *w = &ev->w;

    json_key_object(w, key);
    put_number(w, "fingerprint", a->fp);
    json_put_nonempty(w, "name", labels_get(a->labels, STR("alertname")));
    put_labels(ev, "labels", a->labels);
    put_labels(ev, "annotations", a->annotations);
    put_time(w, "startsAt", a->starts_wall_ms);
    put_time(w, "endsAt", a->ends_wall_ms);
    json_put_flag(w, "resolved", a->resolved);
    json_close_object(w);
}

static void add_grouped(struct event *ev, const struct notice_alert *a)
{
    struct json_writer *w = &ev->w;

    json_open_object(w);
    put_number(w, "hash", labels_xxh64(a->labels));
    put_alert(ev, "details", a);
    json_close_object(w);
}

static void add_hash(struct json_writer *w, uint64_t hash)
{
    json_open_object(w);
    put_number(w, "hash", hash);
    json_close_object(w);
}

/* Writes a UUID for the group. Groups have no UUID in tocsin, so it is derived from the group's
 * serial number and the boot ID, which makes it unique across restarts. */
static void put_uuid(struct json_writer *w, const char *key, const struct edge *e,
                     const struct group *group)
{
    uint64_t run = str_hash(str_from(edge_start_info(e)->boot));
    uint64_t a = hash_mix(run, group_serial(group)), b = hash_mix(a, run);
    char text[40];

    (void)snprintf(text, sizeof(text), "%08llx-%04llx-4%03llx-%04llx-%012llx",
                   (unsigned long long)(a >> 32), (unsigned long long)(a >> 16 & 0xffff),
                   (unsigned long long)(a & 0xfff), (unsigned long long)(b >> 50 | 0x8000),
                   (unsigned long long)(b & 0xffffffffffff));
    json_put_str(w, key, str_from(text));
}

/* Writes the groupInfo object. If `detailed` is set, it includes the route's matchers and the
 * group's UUID, which only notification events have. */
static void put_group(struct event *ev, const struct edge *e, const struct group *group,
                      struct str receiver, bool detailed)
{
    struct json_writer *w = &ev->w;
    char id[2 * SHA256_BYTES + 1];

    sha256_hex(group_key(group).p, group_key(group).n, id);
    json_key_object(w, "groupInfo");
    json_put_nonempty(w, "groupKey", group_key(group));
    put_labels(ev, "groupLabels", group_labels(group));
    json_put_str(w, "groupId", str_from(id));
    json_put_nonempty(w, "receiverName", receiver);
    if (detailed) {
        put_matchers(w, "matchers", &group_route(group)->matchers);
        put_uuid(w, "groupUuid", e, group);
    }
    json_close_object(w);
}

static void put_silence(struct event *ev, const struct silence *s)
{
    struct json_writer *w = &ev->w;

    json_key_object(w, "silence");
    json_put_nonempty(w, "id", s->id);
    put_matchers(w, "matchers", &s->sets[0]);
    if (ev->v2)
        put_labels(ev, "annotations", s->annotations);
    put_time(w, "startsAt", s->starts_wall_ms);
    put_time(w, "endsAt", s->ends_wall_ms);
    put_time(w, "updatedAt", s->updated_wall_us / 1000);
    json_put_nonempty(w, "createdBy", s->created_by);
    json_put_nonempty(w, "comment", s->comment);
    json_key_array(w, "matcherSets");
    for (size_t i = 0; i < s->sets_n; i++) {
        json_open_object(w);
        put_matchers(w, "matchers", &s->sets[i]);
        json_close_object(w);
    }
    json_close_array(w);
    json_close_object(w);
}

static void put_muted(struct event *ev, const struct alert *a, struct arena *scratch)
{
    struct json_writer *w = &ev->w;

    json_key_object(w, "mutedAlert");
    put_labels(ev, "labels", alert_labels(a, scratch));
    put_number(w, "fingerprint", a->fp);
    json_close_object(w);
}

static void add_rule(struct json_writer *w, const struct inhibit_rule *r, struct arena *scratch)
{
    struct str *equal = arena_copy(scratch, r->equal, r->equal_n * sizeof(*equal));

    qsort(equal, r->equal_n, sizeof(*equal), order_by_str);
    json_open_object(w);
    put_matchers(w, "sourceMatchers", &r->source);
    put_matchers(w, "targetMatchers", &r->target);
    if (r->equal_n > 0) {
        json_key_array(w, "equalLabels");
        for (size_t i = 0; i < r->equal_n; i++)
            json_add_str(w, equal[i]);
        json_close_array(w);
    }
    json_put_nonempty(w, "name", r->name);
    json_close_object(w);
}

/* ---- events ---- */

/* Starts the event in the next schema that is needed, or returns false if none is left. `ev` must
 * be zeroed before the first call. `name` is the member of `data` that holds the event. */
static bool event_begin(struct edge *e, struct event *ev, const char *type, const char *name)
{
    struct edge_events *events = edge_modules(e)->events;

    if (ev->schemas_done == 0 && !events->wants_v1)
        ev->schemas_done++;
    if (ev->schemas_done > (events->wants_v2 ? 1 : 0))
        return false;
    ev->v2 = ev->schemas_done++ == 1;
    json_begin(&ev->w, &ev->text);
    ev->type = type;
    put_time(&ev->w, "@timestamp", events->now.wall_ms);
    json_put_nonempty(&ev->w, "instance", edge_options(e)->host);
    json_key_object(&ev->w, "data");
    json_key_object(&ev->w, name);
    return true;
}

static void event_end(struct edge *e, struct event *ev)
{
    size_t position = edge_alert_hooks(e)->cluster_position(e);

    json_close_object(&ev->w);
    json_close_object(&ev->w);
    if (position > 0)
        json_put_u64(&ev->w, "clusterPosition", position);
    out_add_event(edge_modules(e)->events->out, ev->type, ev->v2, json_end(&ev->w));
    buf_clear(&ev->text);
}

void edge_events_begin(struct edge *e, struct now now, struct out *out)
{
    const struct event_recorder_config *c = edge_options(e)->record_events && edge_config(e) != NULL
                                                ? edge_config(e)->am->event_recorder
                                                : NULL;

    *edge_modules(e)->events = (struct edge_events){.wanted = event_recorder_has_outputs(c),
                                                    .wants_v1 = event_recorder_wants(c, false),
                                                    .wants_v2 = event_recorder_wants(c, true),
                                                    .out = out,
                                                    .now = now};
}

void edge_events_started(struct edge *e)
{
    struct arena *a = out_arena(edge_modules(e)->events->out);
    struct event ev = {0};

    while (event_begin(e, &ev, "alertmanager_startup_event", "alertmanagerStartupEvent")) {
        json_put_nonempty(&ev.w, "version", edge_options(e)->version);
        json_put_nonempty(
            &ev.w, "buildContext",
            arena_fmt(a, "(tocsin=" STR_FMT ")", STR_ARG(edge_options(e)->program_version)));
        event_end(e, &ev);
    }
}

void edge_events_stopping(struct edge *e)
{
    struct event ev = {0};

    while (event_begin(e, &ev, "alertmanager_shutdown_event", "alertmanagerShutdownEvent"))
        event_end(e, &ev);
}

static void emit_grouped(struct edge *e, const struct group *group, const struct notice_alert *a,
                         const char *type, const char *name)
{
    struct event ev = {0};

    while (event_begin(e, &ev, type, name)) {
        json_key(&ev.w, "alert");
        add_grouped(&ev, a);
        put_group(&ev, e, group, group_route(group)->receiver->name, false);
        event_end(e, &ev);
    }
}

/* As in Alertmanager, an alert_grouped event is recorded every time the alert is posted. */
void edge_events_alert(struct edge *e, const struct alert *a, enum alert_change change)
{
    struct edge_events *events = edge_modules(e)->events;
    bool created = change == ALERT_NEW || (change == ALERT_QUIET && a->version == 1);
    struct notice_alert now;
    struct event ev = {0};

    if (!events->wanted)
        return;
    now = alert_snapshot(a, out_arena(events->out));
    while (created && event_begin(e, &ev, "alert_created", "alertCreated")) {
        put_alert(&ev, "alert", &now);
        event_end(e, &ev);
    }
    for (const struct group_alert *m = a->groups; m != NULL; m = m->next)
        emit_grouped(e, m->group, &now, "alert_grouped", "alertGrouped");
}

static void emit_inhibited(struct edge *e, const struct alert *a, const struct inhibit_result *by)
{
    struct arena *scratch = out_arena(edge_modules(e)->events->out);
    struct event ev = {0};

    while (event_begin(e, &ev, "inhibition_muted_alert", "inhibitionMutedAlert")) {
        json_key_array(&ev.w, "inhibitRules");
        add_rule(&ev.w, &edge_config(e)->am->inhibit_rules[by->rule], scratch);
        json_close_array(&ev.w);
        put_muted(&ev, a, scratch);
        json_key_array(&ev.w, "inhibitingFingerprints");
        add_number(&ev.w, by->source_fp);
        json_close_array(&ev.w);
        event_end(e, &ev);
    }
}

static void emit_silenced(struct edge *e, const struct alert *a)
{
    struct edge_events *events = edge_modules(e)->events;
    struct arena *scratch = out_arena(events->out);
    const struct silence *const *by;
    size_t n =
        silence_set_match(edge_silence_set(e), alert_labels(a, scratch), events->now, scratch, &by);

    for (size_t i = 0; i < n; i++) {
        struct event ev = {0};

        while (event_begin(e, &ev, "silence_muted_alert", "silenceMutedAlert")) {
            put_silence(&ev, by[i]);
            put_muted(&ev, a, scratch);
            event_end(e, &ev);
        }
    }
}

/* Follows Alertmanager's order. All alerts are checked for inhibition first. The remaining ones are
 * then checked for silences, unless a time interval mutes the group. */
void edge_events_muted(struct edge *e, const struct flush *f)
{
    struct edge_events *events = edge_modules(e)->events;
    struct arena *scratch = out_arena(events->out);
    bool *inhibited;

    if (!events->wanted)
        return;
    inhibited = ARENA_ARRAY(scratch, bool, f->n);
    for (size_t i = 0; i < f->n; i++) {
        const struct alert *a = f->v[i].group_alert->alert;
        struct inhibit_result v;

        inhibited[i] =
            f->v[i].muted && inhibit_decide(edge_inhibit(e), alert_labels(a, scratch), &v);
        if (inhibited[i])
            emit_inhibited(e, a, &v);
    }
    for (size_t i = 0; i < f->n && group_muted_by(f->group).n == 0; i++) {
        if (f->v[i].muted && !inhibited[i])
            emit_silenced(e, f->v[i].group_alert->alert);
    }
}

static void put_hashes(struct json_writer *w, const char *key, const struct notifier_accepted *n,
                       bool resolved)
{
    bool any = false;

    for (size_t i = 0; i < n->alerts_n; i++) {
        if (n->alerts[i].resolved != resolved)
            continue;
        if (!any)
            json_key_array(w, key);
        any = true;
        add_hash(w, labels_xxh64(n->alerts[i].labels));
    }
    if (any)
        json_close_array(w);
}

static void put_reason(struct json_writer *w, enum notify_reason reason)
{
    static const char *const names[] = {[NOTIFY_FIRST] = "FIRST_NOTIFICATION",
                                        [NOTIFY_NEW_ALERTS] = "NEW_ALERTS_IN_GROUP",
                                        [NOTIFY_SOME_RESOLVED] = "NEW_RESOLVED_ALERTS",
                                        [NOTIFY_ALL_RESOLVED] = "ALL_ALERTS_RESOLVED",
                                        [NOTIFY_REPEAT] = "REPEAT_INTERVAL_ELAPSED"};
    char text[64];

    if (reason == NOTIFY_NONE)
        return;
    (void)snprintf(text, sizeof(text), "NOTIFY_REASON_%s", names[reason]);
    json_put_str(w, "reason", str_from(text));
}

static void put_notification(struct event *ev, const struct edge *e,
                             const struct notifier_accepted *n)
{
    struct json_writer *w = &ev->w;

    json_key_array(w, "alerts");
    for (size_t i = 0; i < n->notice->alerts_n; i++)
        add_grouped(ev, &n->notice->alerts[i]);
    json_close_array(w);
    put_hashes(w, "firingAlerts", n, false);
    put_hashes(w, "resolvedAlerts", n, true);
    if (n->muted_n > 0) {
        json_key_array(w, "mutedAlerts");
        for (size_t i = 0; i < n->muted_n; i++)
            add_hash(w, n->muted[i]);
        json_close_array(w);
    }
    put_group(ev, e, n->group, n->notice->receiver, true);
    put_duration(w, "repeatInterval", group_route(n->group)->repeat_interval_ms);
    put_reason(w, n->reason);
    put_number(w, "flushId", group_flushes(n->group));
    json_key_object(w, "integration");
    json_put_nonempty(w, "name", str_from(n->to->integration->name));
    put_number(w, "index", n->to->index);
    json_close_object(w);
}

void edge_events_accepted(const struct notifier_accepted *n, void *arg)
{
    struct edge *e = arg;
    struct event ev = {0};

    while (event_begin(e, &ev, "notification", "notification")) {
        put_notification(&ev, e, n);
        event_end(e, &ev);
    }
}

/* Returns whether the alert will leave its group after this flush. Must match the condition in
 * groups_flushed. */
static bool leaves_group(const struct flush_item *item)
{
    const struct group_alert *m = item->group_alert;

    return m != NULL && item->resolved && !item->resolved_pending &&
           m->alert->version == item->version;
}

void edge_events_flushed(struct edge *e, const struct flush *f)
{
    struct edge_events *events = edge_modules(e)->events;

    for (size_t i = 0; events->wanted && i < f->n; i++) {
        const struct group_alert *m = f->v[i].group_alert;
        struct notice_alert now;

        if (!leaves_group(&f->v[i]))
            continue;
        now = alert_snapshot(m->alert, out_arena(events->out));
        emit_grouped(e, f->group, &now, "alert_resolved", "alertResolved");
    }
}

void edge_events_silence(struct edge *e, const struct silence_change *change)
{
    struct event ev = {0};

    while (change->created ? event_begin(e, &ev, "silence_created", "silenceCreated")
                           : event_begin(e, &ev, "silence_updated", "silenceUpdated")) {
        put_silence(&ev, change->silence);
        event_end(e, &ev);
    }
}
