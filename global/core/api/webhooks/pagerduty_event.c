#include "global/core/api/webhooks/pagerduty_event.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/json/json_fields.h"
#include "common/base/text/time_text.h"
#include "global/core/incidents/record/incident.h"

static const struct json_view *get_object(const struct json_view *o, const char *name)
{
    const struct json_view *ret = NULL;

    return JSON_GET(o, NULL, INTO_OBJECT(name, &ret)) == 0 ? ret : NULL;
}

static enum pagerduty_action action_for_event(struct str type, const struct json_view *data)
{
    static const struct {
        const char *type;
        enum pagerduty_action action;
        /* If set, the event counts only when the PagerDuty incident has this status. */
        const char *status;
    } actions[] = {
        {"incident.acknowledged", PAGERDUTY_ACK},
        {"incident.resolved", PAGERDUTY_RESOLVE},
        {"incident.unacknowledged", PAGERDUTY_UNACK},
        {"incident.reopened", PAGERDUTY_UNACK},
        /* These events end the acknowledgement if PagerDuty is paging the new assignee. The status
         * must be checked because acknowledging can also reassign an incident. */
        {"incident.reassigned", PAGERDUTY_UNACK, "triggered"},
        {"incident.escalated", PAGERDUTY_UNACK, "triggered"},
        {"incident.delegated", PAGERDUTY_UNACK, "triggered"},
    };

    for (size_t i = 0; i < ARRAY_SIZE(actions); i++) {
        if (str_eq_c(type, actions[i].type))
            return actions[i].status == NULL ||
                           str_eq_c(json_view_text(data, "status"), actions[i].status)
                       ? actions[i].action
                       : PAGERDUTY_NO_ACTION;
    }
    return PAGERDUTY_NO_ACTION;
}

/* Returns whether PagerDuty resolved the incident by merging it into another incident, where its
 * alerts remain open. */
static bool is_merged(const struct json_view *data)
{
    return str_eq_c(json_view_text(get_object(data, "resolve_reason"), "type"),
                    "merge_resolve_reason");
}

static bool copy_id(char ret[PAGERDUTY_ID_MAX + 1], struct str id)
{
    for (size_t i = 0; i < id.n; i++) {
        if (!ascii_is_alnum(id.p[i]) && id.p[i] != '-')
            return false;
    }
    if (id.n == 0 || id.n > PAGERDUTY_ID_MAX)
        return false;
    str_copy(ret, PAGERDUTY_ID_MAX + 1, id);
    return true;
}

bool pagerduty_event_parse(const struct json_view *o, struct pagerduty_event *ret,
                           struct str *ret_key)
{
    const struct json_view *event = get_object(o, "event");
    const struct json_view *agent = get_object(event, "agent");
    const struct json_view *data = get_object(event, "data");
    struct str type = json_view_text(event, "event_type");

    *ret = (struct pagerduty_event){.action = action_for_event(type, data)};
    if (event == NULL || type.n == 0)
        return false;
    if (ret->action == PAGERDUTY_RESOLVE && is_merged(data))
        ret->action = PAGERDUTY_NO_ACTION;
    if (ret->action == PAGERDUTY_NO_ACTION)
        return true;
    ret->by_person = str_eq_c(json_view_text(agent, "type"), "user_reference");
    str_copy(ret->who, sizeof(ret->who),
             str_sub(json_view_text(agent, "summary"), 0, ACK_USER_MAX));
    *ret_key = json_view_text(data, "incident_key");
    return copy_id(ret->id, json_view_text(event, "id")) &&
           copy_id(ret->incident, json_view_text(data, "id")) &&
           time_parse(json_view_text(event, "occurred_at"), &ret->at_wall_ms, NULL) == 0;
}
