#include "global/core/api/webhooks/pagerduty_event.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/json/json_fields.h"
#include "common/base/text/time_text.h"
#include "global/core/incidents/record/incident.h"

static struct json_object *get_object(struct json_object *o, const char *name)
{
    struct json_object *ret = NULL;

    return o != NULL && JSON_GET(o, NULL, INTO_OBJECT(name, &ret)) == 0 ? ret : NULL;
}

struct str pagerduty_get_str(struct json_object *o, const char *name)
{
    struct str ret = STR_EMPTY;

    return o != NULL && json_get_str(o, name, &ret, NULL) == 0 ? ret : STR_EMPTY;
}

static enum pagerduty_action action_for_event(struct str type, struct json_object *data)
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
                           str_eq_c(pagerduty_get_str(data, "status"), actions[i].status)
                       ? actions[i].action
                       : PAGERDUTY_NO_ACTION;
    }
    return PAGERDUTY_NO_ACTION;
}

/* Returns whether PagerDuty resolved the incident by merging it into another incident, where its
 * alerts remain open. */
static bool is_merged(struct json_object *data)
{
    return str_eq_c(pagerduty_get_str(get_object(data, "resolve_reason"), "type"),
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

bool pagerduty_event_parse(struct json_object *o, struct pagerduty_event *ret, struct str *ret_key)
{
    struct json_object *event = get_object(o, "event");
    struct json_object *agent = get_object(event, "agent");
    struct json_object *data = get_object(event, "data");
    struct str type = pagerduty_get_str(event, "event_type");

    *ret = (struct pagerduty_event){.action = action_for_event(type, data)};
    if (event == NULL || type.n == 0)
        return false;
    if (ret->action == PAGERDUTY_RESOLVE && is_merged(data))
        ret->action = PAGERDUTY_NO_ACTION;
    if (ret->action == PAGERDUTY_NO_ACTION)
        return true;
    ret->by_person = str_eq_c(pagerduty_get_str(agent, "type"), "user_reference");
    str_copy(ret->who, sizeof(ret->who),
             str_sub(pagerduty_get_str(agent, "summary"), 0, ACK_USER_MAX));
    *ret_key = pagerduty_get_str(data, "incident_key");
    return copy_id(ret->id, pagerduty_get_str(event, "id")) &&
           copy_id(ret->incident, pagerduty_get_str(data, "id")) &&
           time_parse(pagerduty_get_str(event, "occurred_at"), &ret->at_wall_ms, NULL) == 0;
}
