#include "global/core/incidents/lifecycle/manual_incidents.h"

#include "common/base/json/json_fields.h"
#include "common/core/metrics/metrics_writer.h"
#include "common/core/model/labels_json.h"
#include "global/core/cluster/node/node.h"
#include "global/core/config/config.h"
#include "global/core/config/manual_labels.h"
#include "global/core/incidents/lifecycle/generations.h"
#include "global/core/incidents/lifecycle/lifecycle_internal.h"
#include "global/core/incidents/paging/paging_node_selection.h"
#include "global/core/incidents/paging/reconcile.h"
#include "global/core/incidents/record/action_log.h"
#include "global/core/incidents/record/grouping.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/manual_request.h"

#include <stdio.h>

/* ---- opening ---- */

static struct str creator_of(const struct incident *i)
{
    return labels_get(i->system->labels, STR(MANUAL_CREATOR_LABEL));
}

/* Returns the ID that the "opened" entry and the assignment share. The timeline therefore shows one
 * entry for both, however many nodes have recorded them. */
static struct str creation_id(const struct incident *i)
{
    return str_sub(incident_id(i), 0, sizeof(((struct incident_action *)0)->id) - 1);
}

static void assign(struct global *g, struct incident *i, struct manual_recipient to)
{
    struct incident_action d = {.at_wall_ms = i->opened_wall_ms, .n = 1};

    facts_begin_before_policy(&i->facts, i->opened_wall_ms, incident_severity(g, i), 0);
    incident_adopt_step(g, i);
    str_copy(d.id, sizeof(d.id), creation_id(i));
    (void)snprintf(d.what, sizeof(d.what), "%s", action_kind_name(ACTION_REASSIGNED));
    str_copy(d.by, sizeof(d.by), creator_of(i));
    (void)snprintf(d.target_kind, sizeof(d.target_kind), "%s", to.kind);
    str_copy(d.name, sizeof(d.name), to.name);
    d.received_mono_ms = i->step_mono_ms;
    (void)facts_add_action(&i->facts, &d);
    if (strcmp(to.kind, "user") == 0)
        facts_set_owner(&i->facts, (struct owner_change){str_from(i->facts.shared.team_name),
                                                         to.name, STR_EMPTY});
}

/* Claims the position of the assignment if this node is the one that pages the recipient. */
static void claim_assignment(const struct global *g, struct incident *i)
{
    if (i->facts.shared.at.step < 0 || pager_role(g, i) != PAGER_SELF)
        return;
    i->claim = CLAIM_HERE;
}

static void open_incident(struct global *g, struct incident *i, struct str title,
                          const struct system_alert *alert, struct out *out)
{
    struct manual_recipient to = manual_recipient_of(alert->labels);
    const struct team *team = system_alert_team(node_config(g), alert->labels);

    i->system = system_alert_new(alert->labels, alert->summary);
    lifecycle_open(g, i, &(struct subject){.team = team, .rule = STR(""), .title = title});
    incident_add_event(g, i, out,
                       &(struct timeline_event){.at_wall_ms = i->opened_wall_ms,
                                                .what = STR("opened"),
                                                .who = creator_of(i),
                                                .text = title,
                                                .id = creation_id(i)});
    incident_log(i, out, "opened");
    if (strcmp(to.kind, "team") != 0)
        assign(g, i, to);
    actions_merge_mirrors(g, i, out);
}

struct incident *manual_incident_find(const struct global *g, const struct manual_request *r)
{
    const struct dedup *d = dedup_find(g, str_from(r->dedup_key));

    return d != NULL ? d->last : NULL;
}

struct incident *manual_incident_create(struct global *g, const struct manual_request *r,
                                        struct out *out)
{
    struct dedup *d = dedup_get(g, str_from(r->dedup_key));
    struct incident *i = incident_new(g, d, generation_next(g, d));

    i->opened_wall_ms = node_now(g).wall_ms;
    i->begun_mono_ms = node_now(g).mono_ms;
    open_incident(g, i, r->title, &r->alert, out);
    claim_assignment(g, i);
    return i;
}

/* ---- replication ---- */

void manual_incident_write_mirrored(struct json_writer *w, const struct incident *i)
{
    json_key_object(w, "manual");
    JSON_PUT(w, KV("title", i->title), KV("summary", i->system->summary));
    labels_put_json(w, "labels", i->system->labels);
    json_close_object(w);
}

void manual_incident_read_mirrored(const struct json_view *o, struct arena *a,
                                   struct incident *remote)
{
    const struct json_view *manual = NULL, *list = NULL;
    struct str title = STR_EMPTY, summary = STR_EMPTY;
    struct labels labels;

    if (JSON_GET(o, NULL, INTO_OBJECT("manual", &manual)) < 0 || manual == NULL)
        return;
    if (JSON_GET(manual, NULL, INTO("title", &title), INTO("summary", &summary),
                 INTO_OBJECT("labels", &list)) < 0)
        return;
    if (list == NULL || !labels_read_view(list, a, &labels) || !labels_are_manual(labels))
        return;
    free(remote->title);
    remote->title = xstrndup(title.p, title.n);
    remote->system = system_alert_new(labels, summary);
}

struct incident *manual_incident_adopt(struct global *g, struct dedup *d,
                                       const struct incident *remote, struct out *out)
{
    int64_t uptime_ms = node_now(g).mono_ms - node_context(g)->started_mono_ms;
    struct incident *i;

    if (!system_alert_is_manual(remote->system) || remote->facts.resolved ||
        d->generation >= remote->generation)
        return NULL;
    i = incident_new(g, d, remote->generation);
    i->opened_wall_ms = remote->opened_wall_ms;
    if (i->opened_wall_ms > node_now(g).wall_ms - uptime_ms)
        i->begun_mono_ms = node_now(g).mono_ms;
    open_incident(g, i, str_from(remote->title), remote->system, out);
    if (remote->facts.step_pages.n == 0)
        claim_assignment(g, i);
    return i;
}

/* ---- limit and metrics ---- */

size_t manual_incidents_open_count(const struct global *g)
{
    size_t n = 0;

    for (const struct incident *i = active_first(g); i != NULL; i = active_next(i))
        n += !i->facts.resolved && system_alert_is_manual(i->system);
    return n;
}

void manual_incidents_metrics(const struct global *g, struct metrics *m)
{
    metrics_gauge(m, "tocsin_global_manual_incidents_open",
                  "Number of open incidents that users created manually.",
                  (int64_t)manual_incidents_open_count(g));
}
