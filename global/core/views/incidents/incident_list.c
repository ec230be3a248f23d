#include "global/core/views/incidents/incident_list.h"

#include "common/base/json/json_output.h"
#include "common/base/utf8.h"
#include "common/base/vec.h"
#include "common/core/escalation/facts/attachments.h"
#include "common/core/model/notice.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/config/config.h"
#include "global/core/incidents/inhibition/inhibition.h"
#include "global/core/incidents/inhibition/rule_index.h"
#include "global/core/incidents/paging/followups.h"
#include "global/core/incidents/record/grouping.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/manual_request.h"
#include "global/core/incidents/record/page_gate.h"
#include "global/core/incidents/record/system_alert.h"
#include "global/core/incidents/record/urgency.h"
#include "global/core/views/incidents/alert_sample.h"

#include <stdlib.h>

#define RESPONDER_NAMES_MAX 5
/* Maximum number of pairs of a source and an inhibited incident that one request examines, so that
 * it cannot delay a page. The remaining incidents are listed without being folded. */
#define FOLD_PAIRS_MAX 50000

/* ---- Fields ---- */

static struct str summary_of(const struct incident *i, const struct incident_sample *sample)
{
    struct str text;

    if (i->system == NULL)
        return sample->n > 0 ? incident_summary_of(sample->v[0].annotations) : STR_EMPTY;
    text = system_alert_is_manual(i->system) ? manual_description(i->system) : i->system->summary;
    return str_sub(text, 0, utf8_truncated_length(text, INCIDENT_SUMMARY_MAX));
}

/* Returns the user of a target such as "ann/sms", or the receiver if the target has no user. */
static struct str name_in(const char *target)
{
    struct str text = str_from(target);

    return str_sub(text, 0, str_find_char(text, '/'));
}

static void put_responder_names(struct json_writer *w, const struct incident *i)
{
    struct str names[RESPONDER_NAMES_MAX];
    size_t n = 0;

    if (i->facts.shared.owner.user[0] != '\0')
        names[n++] = str_from(i->facts.shared.owner.user);
    VEC_EACH (&i->facts.step_pages, const struct step_page, page) {
        bool skip = page->failed || n == RESPONDER_NAMES_MAX;

        for (size_t k = 0; k < n; k++)
            skip |= str_eq(names[k], name_in(page->target));
        if (!skip)
            names[n++] = name_in(page->target);
    }
    json_key_array(w, "responder_names");
    for (size_t k = 0; k < n; k++)
        json_add_str(w, names[k]);
    json_close_array(w);
}

void incident_list_put_fields(struct json_writer *w, const struct incident *i)
{
    struct incident_sample sample;

    incident_sample_alerts(i, &sample);
    json_put_nonempty(w, "summary", summary_of(i, &sample));
    if (!i->facts.resolved)
        put_responder_names(w, i);
}

/* ---- Filters ---- */

static bool is_user_target(const char *target, struct str user)
{
    return strchr(target, '/') != NULL && str_eq(name_in(target), user);
}

static bool involves_user(const struct incident *i, struct str user)
{
    bool found =
        i->facts.shared.owner.user[0] != '\0' && str_eq_c(user, i->facts.shared.owner.user);

    for (size_t n = 0; n < i->facts.paged.n; n++)
        found |= is_user_target(i->facts.paged.v[n]->target, user);
    VEC_EACH (&i->facts.step_pages, const struct step_page, page)
        found |= is_user_target(page->target, user);
    VEC_EACH (&i->facts.notified, const struct notified_receiver, r)
        found |= is_user_target(r->name, user);
    VEC_EACH (&i->facts.shared.acks, const struct ack, a)
        found |= str_eq_c(user, a->user);
    VEC_EACH (&i->facts.actions, const struct incident_action, d)
        found |= action_is(d, ACTION_RESPONDER) && strcmp(d->target_kind, "user") == 0 &&
                 str_eq_c(user, d->name);
    return found;
}

static bool matches_team(const struct incident *i, const struct incident_query *q)
{
    for (const struct team *t = q->subteams ? i->team : NULL; t != NULL; t = t->parent) {
        if (str_eq(t->name, q->team))
            return true;
    }
    return str_eq_c(q->team, i->facts.shared.team_name);
}

static bool matches_search(const struct incident *i, const struct incident_query *q,
                           struct buf *text)
{
    struct arena *a CLEARED_ARENA = arena_new(256);
    struct incident_sample sample;

    incident_sample_alerts(i, &sample);
    const struct str parts[] = {incident_id(i), incident_full_title(i, a), summary_of(i, &sample),
                                str_from(i->facts.shared.team_name)};

    buf_reset(text);
    for (size_t n = 0; n < ARRAY_SIZE(parts); n++) {
        buf_add_str(text, parts[n]);
        buf_add_char(text, ' ');
    }
    VEC_EACH (incident_alert_sites(i), char *const, site) {
        buf_add_str(text, str_from(*site));
        buf_add_char(text, ' ');
    }
    return incident_sample_matches(&sample, q, text);
}

/* Applies every filter except the state. `text` is a scratch buffer. */
static bool matches(const struct global *g, const struct incident *i,
                    const struct incident_query *q, struct str user, struct buf *text)
{
    if (i->facts.resolved && i->resolved_wall_ms < q->since_wall_ms)
        return false;
    return (q->team.n == 0 || matches_team(i, q)) &&
           (q->site.n == 0 || incident_has_alert_site(i, q->site)) &&
           (!q->mine || involves_user(i, user)) &&
           (q->urgency.n == 0 ||
            str_eq_c(q->urgency, notice_urgency_name(incident_is_low_urgency(g, i)))) &&
           (q->search.n == 0 || matches_search(i, q, text));
}

/* ---- Folding ---- */

static int by_id(const void *a, const void *b)
{
    const struct listed_incident *x = a, *y = b;

    return strcmp(x->incident->id, y->incident->id);
}

/* The list must be sorted by ID. `i` may be NULL. */
static struct listed_incident *find_listed(const struct incident_listing *list,
                                           const struct incident *i)
{
    const struct listed_incident key = {.incident = i};

    return i != NULL ? bsearch(&key, list->v, list->n, sizeof(key), by_id) : NULL;
}

/* Assigns each inhibited incident to the first of its sources that is in the list. Sorts the list
 * by ID. */
static void find_sources(struct incident_listing *list)
{
    size_t pairs = 0;

    qsort(list->v, list->n, sizeof(*list->v), by_id);
    for (size_t n = 0; n < list->n && pairs < FOLD_PAIRS_MAX; n++) {
        struct index_matches sources = {0};

        inhibition_sources(list->v[n].incident, &sources);
        pairs += sources.n;
        for (size_t k = 0; k < sources.n && list->v[n].source == NULL; k++) {
            struct listed_incident *source = find_listed(list, sources.v[k].entry->incident);

            if (source == NULL)
                continue;
            source->folded++;
            list->v[n].source = source->incident;
        }
        VEC_CLEAR(&sources);
    }
}

static bool needs_response(const struct incident *i, enum incident_group group)
{
    return group == GROUP_UNACKNOWLEDGED || incident_has_open_request(i);
}

/* Returns the row of the incident's cause, or NULL if the incident needs a row of its own. */
static struct listed_incident *cause_row(const struct global *g,
                                         const struct incident_listing *list,
                                         const struct listed_incident *e)
{
    const struct incident_action *d = attachment_of(&e->incident->facts);
    struct listed_incident *cause;

    if (d == NULL || needs_response(e->incident, e->group))
        return NULL;
    cause = find_listed(list, incident_get(g, str_from(d->name)));
    if (cause == NULL || cause->source != NULL || attachment_of(&cause->incident->facts) != NULL)
        return NULL;
    return cause->group != GROUP_RESOLVED || e->group == GROUP_RESOLVED ? cause : NULL;
}

/* Folds attached incidents under their cause, together with the incidents that they inhibit. */
static void find_causes(const struct global *g, struct incident_listing *list)
{
    VEC_EACH (list, struct listed_incident, e) {
        struct listed_incident *cause = e->source == NULL ? cause_row(g, list, e) : NULL;

        if (cause == NULL)
            continue;
        e->source = cause->incident;
        cause->folded += 1 + e->folded;
        cause->attached++;
        list->attached++;
        e->folded = 0;
    }
    VEC_EACH (list, struct listed_incident, e) {
        const struct listed_incident *source = find_listed(list, e->source);

        if (source != NULL && source->folded == 0)
            e->source = source->source;
    }
}

/* Keeps the incidents that are folded under the ID, or the unfolded incidents if it is empty. */
static void keep_level(struct incident_listing *list, struct str id)
{
    size_t kept = 0;

    for (size_t n = 0; n < list->n; n++) {
        const struct incident *source = list->v[n].source;

        if (id.n > 0 ? str_eq(incident_id(source), id) : source == NULL)
            list->v[kept++] = list->v[n];
    }
    list->n = kept;
}

/* ---- Order ---- */

static enum incident_group group_of(const struct global *g, const struct incident *i)
{
    if (i->facts.resolved)
        return GROUP_RESOLVED;
    if (incident_suppressed(g, i))
        return GROUP_SUPPRESSED;
    return incident_acked(i) && i->facts.shared.new_alerts.n == 0 ? GROUP_ACKNOWLEDGED
                                                                  : GROUP_UNACKNOWLEDGED;
}

static int by_position(const void *a, const void *b)
{
    const struct listed_incident *x = a, *y = b;

    return (x->position > y->position) - (x->position < y->position);
}

static int by_priority(const void *a, const void *b)
{
    const struct listed_incident *x = a, *y = b;

    if (x->group != y->group)
        return x->group < y->group ? -1 : 1;
    if (x->low_urgency != y->low_urgency)
        return x->low_urgency ? 1 : -1;
    if (x->severity != y->severity)
        return x->severity > y->severity ? -1 : 1;
    if (x->group == GROUP_RESOLVED &&
        x->incident->resolved_wall_ms != y->incident->resolved_wall_ms)
        return x->incident->resolved_wall_ms > y->incident->resolved_wall_ms ? -1 : 1;
    return by_position(a, b);
}

/* Returns the IDs of the causes under which the matching open incidents can be folded. */
static struct id_map causes_of_matches(const struct global *g, const struct incident_query *q,
                                       struct str user, struct buf *text)
{
    struct id_map causes = {.n = 0};

    if (!q->fold || !q->with_causes)
        return causes;
    for (const struct incident *i = active_first(g); i != NULL; i = active_next(i)) {
        const struct incident_action *d = i->facts.resolved ? NULL : attachment_of(&i->facts);

        if (d != NULL && id_map_find(&causes, str_hash(str_from(d->name))) == 0 &&
            !needs_response(i, group_of(g, i)) && matches(g, i, q, user, text))
            id_map_add(&causes, str_hash(str_from(d->name)), 1);
    }
    return causes;
}

struct incident_listing incident_list_build(const struct global *g, const struct incident_query *q,
                                            struct str user, struct arena *a)
{
    struct incident_listing list = {
        .v = ARENA_ARRAY(a, struct listed_incident, incident_count(g) + 1)};
    bool has_attached = false, folds;
    struct buf text CLEARED = BUF_EMPTY;
    struct id_map causes = causes_of_matches(g, q, user, &text);

    for (const struct incident *i = incident_last(g); i != NULL; i = incident_prev(i)) {
        struct listed_incident entry = {.incident = i, .position = list.n};
        bool is_match = matches(g, i, q, user, &text);

        if (!is_match && (causes.n == 0 || i->facts.resolved ||
                          id_map_find(&causes, str_hash(incident_id(i))) == 0))
            continue;
        has_attached = has_attached || attachment_of(&i->facts) != NULL;
        entry.group = group_of(g, i);
        if (is_match)
            incident_counts_add(&list.counts, incident_state(i), entry.group);
        if (q->by_priority && !i->facts.resolved) {
            entry.low_urgency = incident_is_low_urgency(g, i);
            entry.severity = incident_severity(g, i);
        }
        if (incident_query_has_state(q, incident_state(i)) &&
            incident_query_has_group(q, entry.group))
            list.v[list.n++] = entry;
    }
    id_map_clear(&causes);
    list.matching = list.n;
    folds = (q->fold || q->folded_under.n > 0) && (has_attached || inhibited_count(g) > 0);
    if (folds)
        find_sources(&list);
    if (folds && has_attached)
        find_causes(g, &list);
    keep_level(&list, q->folded_under);
    if (q->folded_under.n > 0) {
        list.matching = list.n;
        list.attached = 0;
    }
    if (q->by_priority || folds)
        qsort(list.v, list.n, sizeof(*list.v), q->by_priority ? by_priority : by_position);
    return list;
}
