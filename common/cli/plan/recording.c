#include "common/cli/plan/recording.h"

#include "common/base/hash.h"
#include "common/base/json/json_fields.h"
#include "common/base/text/search.h"
#include "common/base/vec.h"
#include "common/core/model/cert_identity.h"
#include "common/core/model/labels_json.h"
#include "common/core/model/site_label.h"
#include "global/core/cluster/sites/reported_alerts.h"

struct entry { /* The fields of a history entry. */
    struct str what, incident, site, user, cause, to, team;
    int64_t at_ms, happened_at_ms, from_ms, until_ms;
    uint64_t fp;
};

static const struct json_field entry_fields[] = {
    JSON_FIELD(struct entry, "what", what),
    JSON_FIELD(struct entry, "at_ms", at_ms),
    JSON_FIELD(struct entry, "incident", incident),
    JSON_FIELD(struct entry, "site", site),
    JSON_FIELD(struct entry, "user", user),
    JSON_FIELD(struct entry, "cause", cause),
    JSON_FIELD(struct entry, "to", to),
    JSON_FIELD(struct entry, "team", team),
    JSON_FIELD(struct entry, "happened_at_ms", happened_at_ms),
    JSON_FIELD(struct entry, "from_ms", from_ms),
    JSON_FIELD(struct entry, "until_ms", until_ms),
    JSON_FIELD_HEX(struct entry, "fp", fp),
};

void recording_init(struct recording *r)
{
    *r = (struct recording){.arena = arena_new(KIB(256))};
}

void recording_clear(struct recording *r)
{
    VEC_CLEAR(&r->events);
    VEC_CLEAR(&r->alerts);
    VEC_CLEAR(&r->names);
    id_map_clear(&r->alert_ids);
    id_map_clear(&r->incident_ids);
    id_map_clear(&r->name_ids);
    arena_free(r->arena);
}

/* Returns the index of the ID. A new ID gets the next free index. */
static uint32_t index_of(struct id_map *ids, uint64_t id)
{
    uint64_t value = id_map_find(ids, id);

    if (value == 0) {
        value = ids->n + 1;
        id_map_add(ids, id, value);
    }
    return (uint32_t)(value - 1);
}

static uint32_t name_index(struct recording *r, struct str name)
{
    uint32_t index = index_of(&r->name_ids, xxh64(name.p, name.n, 0));

    if (index == r->names.n)
        *VEC_PUSH(&r->names) = arena_str(r->arena, name);
    return index;
}

static struct event *add_event(struct recording *r, const struct entry *e, enum event_kind kind,
                               struct str name)
{
    struct event *event = VEC_PUSH(&r->events);

    *event = (struct event){.wall_ms = e->happened_at_ms > 0 ? e->happened_at_ms : e->at_ms,
                            .order = (uint32_t)r->events.n,
                            .kind = kind,
                            .incident =
                                index_of(&r->incident_ids, xxh64(e->incident.p, e->incident.n, 0)),
                            .name = name_index(r, name)};
    return event;
}

/* ---- alerts ---- */

static struct recorded_alert *add_alert_event(struct recording *r, const struct entry *e,
                                              enum event_kind kind)
{
    uint32_t index = index_of(&r->alert_ids, xxh64(e->site.p, e->site.n, e->fp));
    struct str cause = kind == EVENT_SUPPRESSED ? e->cause : STR_EMPTY;

    if (index == r->alerts.n)
        *VEC_PUSH(&r->alerts) = (struct recorded_alert){.fp = e->fp};
    add_event(r, e, kind, str_sub(cause, 0, REPORT_REASON_MAX))->alert = index;
    return &r->alerts.v[index];
}

static bool are_within_limits(struct labels labels)
{
    LABELS_EACH (&labels, it) {
        if (it->name.n > REPORT_NAME_MAX || it->value.n > REPORT_LABEL_MAX)
            return false;
    }
    return labels.n <= REPORT_LABELS_MAX + 1; /* The node adds the `site` label. */
}

static void add_firing(struct recording *r, const struct entry *e, const struct json_view *labels,
                       struct arena *scratch)
{
    struct recorded_alert *alert = add_alert_event(r, e, EVENT_FIRES);
    struct labels l;
    struct str name;
    uint32_t site;

    if (alert->site.n > 0)
        return;
    if (!identity_name_valid(e->site) || !json_view_is(labels, JSON_OBJECT) ||
        !labels_read_view(labels, scratch, &l) || !are_within_limits(l)) {
        r->unreadable++;
        return;
    }
    alert->labels = labels_copy(r->arena, l);
    /* The entry names the reporting site, and the label names the alert's site (R18). A hub's copy
     * must stay distinct from the alert that the site's own edges report. */
    name = labels_get(l, STR(SITE_LABEL));
    if (identity_name_valid(name) && !str_eq(name, e->site))
        alert->fp = xxh64(e->site.p, e->site.n, e->fp);
    else
        name = e->site;
    site = name_index(r, name);
    alert->site = r->names.v[site];
}

static void add_state_change(struct recording *r, const struct entry *e,
                             const struct json_view *line, struct arena *scratch)
{
    const struct json_view *row = json_view_find(line, STR("row"));
    const struct json_view *labels = json_view_find(row, STR("labels"));
    bool firing = false;

    if (json_view_is(row, JSON_OBJECT))
        (void)!JSON_GET(row, NULL, INTO("firing", &firing));
    if (e->site.n == 0 && firing)
        (void)add_event(r, e, EVENT_ALARM, STR_EMPTY);
    else if (firing)
        add_firing(r, e, labels, scratch);
    else if (e->site.n > 0)
        (void)add_alert_event(r, e, EVENT_ENDS);
}

/* ---- other entries ---- */

static void add_site_or_node_entry(struct recording *r, const struct entry *e)
{
    if (str_eq_c(e->what, "muted"))
        (void)add_alert_event(r, e, EVENT_SUPPRESSED);
    else if (str_eq_c(e->what, "unmuted"))
        (void)add_alert_event(r, e, EVENT_UNSUPPRESSED);
    else if (str_eq_c(e->what, "site") && str_eq_c(e->cause, "silent"))
        (void)add_event(r, e, EVENT_SITE_UNREACHABLE, e->site);
    else if (str_eq_c(e->what, "configuration") && str_eq_c(e->cause, "start"))
        (void)add_event(r, e, EVENT_NODE_STARTED, STR_EMPTY);
}

static void add_page(struct recording *r, const struct entry *e)
{
    uint32_t team = name_index(r, e->team);
    struct str receiver = e->to; /* Followed by a slash and the integration. */

    while (receiver.n > 0 && receiver.p[receiver.n - 1] != '/')
        receiver.n--;
    receiver = receiver.n > 0 ? str_sub(receiver, 0, receiver.n - 1) : e->to;
    if (e->user.n > 0)
        add_event(r, e, EVENT_PAGED_USER, e->user)->team = team;
    else
        add_event(r, e, EVENT_PAGED_RECEIVER, receiver)->team = team;
}

static void add_incident_entry(struct recording *r, const struct entry *e)
{
    if (STR_IS_ONE_OF(e->what, "paged", "page_unconfirmed"))
        add_page(r, e);
    else if (str_eq_c(e->what, "acknowledged"))
        (void)add_event(r, e, EVENT_ACKNOWLEDGED, e->user);
    /* Timeouts depend on the configuration, so the replay computes them. */
    else if (str_eq_c(e->what, "unacknowledged") && !str_eq_c(e->user, "ack_timeout") &&
             !str_eq_c(e->user, "reopen_window"))
        (void)add_event(r, e, EVENT_UNACKNOWLEDGED, e->user);
    else if (str_eq_c(e->what, "resolved") && e->user.n > 0)
        (void)add_event(r, e, EVENT_RESOLVED, e->user);
    else if (STR_IS_ONE_OF(e->what, "escalated", "responder", "reassigned"))
        (void)add_event(r, e, EVENT_OTHER_ACTION, e->user);
}

void recording_add(struct recording *r, const struct json_view *response, bool with_alerts)
{
    const struct json_view *lines = json_view_find(response, STR("lines"));
    struct arena *scratch CLEARED_ARENA = arena_new(0);

    JSON_VIEW_EACH (lines, line) {
        struct entry e = {.at_ms = 0};

        arena_reset(scratch);
        if (!json_view_is(line, JSON_OBJECT) || JSON_GET_FIELDS(line, entry_fields, &e, NULL) < 0) {
            r->unreadable++;
        } else if (str_eq_c(e.what, "dropped")) {
            e.at_ms = e.from_ms;
            add_event(r, &e, EVENT_ENTRIES_DROPPED, STR_EMPTY)->until_wall_ms = e.until_ms;
        } else if (str_eq_c(e.what, "alert")) {
            if (with_alerts)
                add_state_change(r, &e, line, scratch);
        } else {
            add_incident_entry(r, &e);
            if (with_alerts)
                add_site_or_node_entry(r, &e);
        }
    }
}

static int cmp_event(const void *pa, const void *pb)
{
    const struct event *a = pa, *b = pb;

    if (a->wall_ms != b->wall_ms)
        return a->wall_ms < b->wall_ms ? -1 : 1;
    return (a->order < b->order) - (a->order > b->order);
}

void recording_finish(struct recording *r)
{
    int64_t later_ms = INT64_MAX;

    /* Changes to alerts keep their recorded order, even if the node's clock was set back. */
    VEC_EACH (&r->events, struct event, e) {
        if (e->kind <= EVENT_UNSUPPRESSED)
            later_ms = e->wall_ms = min_i64(e->wall_ms, later_ms);
    }
    if (r->events.n > 0)
        qsort(r->events.v, r->events.n, sizeof(*r->events.v), cmp_event);
}
