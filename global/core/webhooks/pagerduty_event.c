#include "global/core/webhooks/pagerduty_event.h"

#include "common/base/ascii.h"
#include "common/base/json/json_fields.h"
#include "common/base/text/time_text.h"
#include "global/core/incident/incident.h"

#include <stdio.h>

static struct json_object *object_in(struct json_object *o, const char *name)
{
    struct json_object *ret = NULL;

    return o != NULL && JSON_GET(o, NULL, INTO_OBJECT(name, &ret)) == 0 ? ret : NULL;
}

struct str pagerduty_text(struct json_object *o, const char *name)
{
    struct str ret = STR_EMPTY;

    return o != NULL && json_get_str(o, name, &ret, NULL) == 0 ? ret : STR_EMPTY;
}

static enum pagerduty_deed deed_of(struct str type, struct json_object *data)
{
    static const struct {
        const char *type;
        enum pagerduty_deed deed;
        /* If set, the event counts only when the PagerDuty incident has this status. */
        const char *status;
    } deeds[] = {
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

    for (size_t i = 0; i < ARRAY_SIZE(deeds); i++) {
        if (str_eq_c(type, deeds[i].type))
            return deeds[i].status == NULL ||
                           str_eq_c(pagerduty_text(data, "status"), deeds[i].status)
                       ? deeds[i].deed
                       : PAGERDUTY_NOTHING;
    }
    return PAGERDUTY_NOTHING;
}

/* Returns whether PagerDuty resolved the incident by merging it into another incident, where its
 * alerts remain open. */
static bool is_merged(struct json_object *data)
{
    return str_eq_c(pagerduty_text(object_in(data, "resolve_reason"), "type"),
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
    (void)snprintf(ret, PAGERDUTY_ID_MAX + 1, STR_FMT, STR_ARG(id));
    return true;
}

bool pagerduty_said_read(struct json_object *o, struct pagerduty_said *ret, struct str *ret_key)
{
    struct json_object *event = object_in(o, "event");
    struct json_object *agent = object_in(event, "agent");
    struct json_object *data = object_in(event, "data");
    struct str type = pagerduty_text(event, "event_type");

    *ret = (struct pagerduty_said){.deed = deed_of(type, data)};
    if (event == NULL || type.n == 0)
        return false;
    if (ret->deed == PAGERDUTY_RESOLVE && is_merged(data))
        ret->deed = PAGERDUTY_NOTHING;
    if (ret->deed == PAGERDUTY_NOTHING)
        return true;
    ret->person = str_eq_c(pagerduty_text(agent, "type"), "user_reference");
    (void)snprintf(ret->who, sizeof(ret->who), STR_FMT,
                   STR_ARG(str_sub(pagerduty_text(agent, "summary"), 0, ACK_USER_MAX)));
    *ret_key = pagerduty_text(data, "incident_key");
    return copy_id(ret->event, pagerduty_text(event, "id")) &&
           copy_id(ret->incident, pagerduty_text(data, "id")) &&
           time_parse(pagerduty_text(event, "occurred_at"), &ret->at_wall_ms, NULL) == 0;
}
