#include "global/core/incidents/causes/attach.h"

#include "common/base/hash.h"
#include "common/base/utf8.h"
#include "common/base/vec.h"
#include "common/core/escalation/facts/attachments.h"
#include "global/core/cluster/node/node.h"
#include "global/core/incidents/causes/survivors.h"
#include "global/core/incidents/causes/updates.h"
#include "global/core/incidents/firings/ends.h"
#include "global/core/incidents/firings/viewed_firings.h"
#include "global/core/incidents/lifecycle/acknowledge.h"
#include "global/core/incidents/paging/effects.h"
#include "global/core/incidents/record/grouping.h"
#include "global/core/incidents/record/page_gate.h"
#include "global/core/incidents/record/system_alert.h"
#include "global/core/incidents/record/urgency.h"

#include <errno.h>

#define SHORT_TITLE_MAX 100

struct str short_title(const struct incident *i, struct arena *a)
{
    struct str title = incident_full_title(i, a);

    return arena_str(a, str_sub(title, 0, utf8_truncated_length(title, SHORT_TITLE_MAX)));
}

/* ---- which incidents qualify ---- */

struct id_map current_causes(const struct global *g)
{
    struct id_map causes = {.n = 0};

    for (const struct incident *i = active_first(g); i != NULL; i = active_next(i)) {
        const struct incident_action *d = i->facts.resolved ? NULL : attachment_of(&i->facts);

        if (d != NULL && id_map_find(&causes, str_hash(str_from(d->name))) == 0)
            id_map_add(&causes, str_hash(str_from(d->name)), 1);
    }
    return causes;
}

const char *cause_obstacle(const struct global *g, const struct incident *i)
{
    if (i == NULL)
        return "is unknown";
    if (i->facts.resolved)
        return "is resolved";
    /* Its symptoms would keep it open, so they would never be released. */
    if (system_alert_is_outage(i->system))
        return "only reports other incidents";
    if (i->system != NULL && system_alert_local(i->system))
        return "exists on only one global node";
    if (incident_suppressed(g, i))
        return "is suppressed";
    if (incident_is_low_urgency(g, i))
        return "has low urgency";
    return attachment_snooze(&i->facts) != NULL ? "is attached to another incident" : NULL;
}

/* A snooze of only some alerts, such as an old host, does not keep the others from being attached.
 */
static bool is_fully_snoozed(const struct incident *i)
{
    return attachment_snooze(&i->facts) == NULL && i->facts.shared.new_alerts.n == 0 &&
           ack_list_snoozes_all(&i->facts.shared.acks);
}

const char *symptom_obstacle(const struct global *g, const struct incident *i,
                             const struct id_map *causes)
{
    if (i->facts.resolved)
        return "is resolved";
    if (incident_suppressed(g, i)) /* M9 */
        return "is suppressed";
    if (incident_has_open_request(i)) /* R7 */
        return "has an unanswered request for help";
    if (is_fully_snoozed(i))
        return "is already snoozed";
    if (id_map_find(causes, str_hash(incident_id(i))) != 0)
        return "is the cause of other incidents";
    return NULL;
}

/* ---- attaching ---- */

static void record_reference(struct global *g, const struct attach_request *r, struct incident *i,
                             const struct ack *snooze, struct out *out)
{
    struct incident_action d = {.target_kind = "incident"};

    str_copy(d.what, sizeof(d.what), str_from(action_kind_name(ACTION_ATTACHED)));
    str_copy(d.by, sizeof(d.by), r->user);
    str_copy(d.name, sizeof(d.name), incident_id(r->cause));
    str_copy(d.text, sizeof(d.text), short_title(r->cause, out_arena(out)));
    memcpy(d.acks, snooze->id, ACTION_ACK_ID_N);
    (void)action_record(g, i, &d, out);
}

int attach_symptom(struct global *g, const struct attach_request *r, struct incident *i,
                   struct str viewed, struct err *err, struct out *out)
{
    const char *obstacle = symptom_obstacle(g, i, &r->causes);
    /* The end of a snooze would page for the alarm again after the repair. */
    bool snoozes = !system_alert_is_outage(i->system);
    const struct new_answer answer = {
        .id_prefix = snoozes ? ATTACHMENT_ID_PREFIX : CAUSE_ID_PREFIX,
        .user = r->user,
        .comment = arena_fmt(out_arena(out), "attached to incident %.8s", r->cause->id),
        .snooze_ms = snoozes ? r->duration_ms : 0,
        .scope.viewed = viewed};
    const struct ack *snooze;

    if (obstacle != NULL)
        return err_set(err, -EINVAL, "the incident %s", obstacle);
    if (viewed.n > 0 && !viewed_has_any(g, i, viewed))
        return err_set(err, -EINVAL, "the incident's alerts have changed since they were listed");
    snooze = incident_add_answer(g, i, &answer, out);
    if (snooze == NULL)
        return err_set(err, -ENOSPC, "the incident has too many acknowledgements");
    record_reference(g, r, i, snooze, out);
    return 0;
}

void cause_acknowledge(struct global *g, struct incident *cause, struct str user, struct out *out)
{
    const struct new_answer answer = {
        .id_prefix = CAUSE_ID_PREFIX, .user = user, .comment = STR_EMPTY};

    (void)incident_add_answer(g, cause, &answer, out);
}

void attach_finish(struct global *g, const struct attach_request *r, struct out *out)
{
    /* A further answer would make this user the cause's responder. */
    if (!incident_acked(r->cause) || r->cause->facts.shared.new_alerts.n > 0 ||
        acks_need_renewal(r->cause))
        cause_acknowledge(g, r->cause, r->user, out);
    (void)update_record(g, r->cause, ACTION_CAUSE, r->user, r->comment, out);
}

/* ---- taking an incident back ---- */

void attachment_take_back(struct global *g, struct incident *i, struct str user, struct str comment,
                          struct out *out)
{
    const struct new_answer answer = {
        .id_prefix = TAKE_BACK_ID_PREFIX, .user = user, .comment = comment};
    struct str snooze_id = arena_str(out_arena(out), str_from(attachment_snooze(&i->facts)->id));

    if (incident_add_answer(g, i, &answer, out) == NULL)
        return;
    incident_add_entry_once(g, i, out, "detached", user, STR_EMPTY, snooze_id);
    incident_end_unneeded_acks(g, i, attachment_answers_of(g, i, NULL).snoozes);
}
