#include "common/io/history/audit_query.h"

#include "common/base/json/json_fields.h"
#include "common/base/text/time_text.h"

#define INCIDENT_PREFIX_MIN 6 /* The shortest prefix of an ID that the API accepts. */

static int64_t wall_ms_of(const struct json_view *entry)
{
    int64_t ret = 0;

    return JSON_GET(entry, NULL, INTO("at_ms", &ret)) == 0 ? ret : 0;
}

static bool field_matches(const struct json_view *entry, const char *key, struct str wanted)
{
    return wanted.n == 0 || str_eq(json_view_text(entry, key), wanted);
}

/* "incident" matches "incident.ack", but "incident.a" does not. */
static bool action_matches(struct str action, struct str wanted)
{
    return wanted.n == 0 ||
           (str_starts(action, wanted) && (action.n == wanted.n || action.p[wanted.n] == '.'));
}

/* Both the recorded request and the query may have only a prefix of the ID. */
static bool is_same_incident(struct str a, struct str b)
{
    return a.n >= INCIDENT_PREFIX_MIN && b.n >= INCIDENT_PREFIX_MIN &&
           (str_starts(a, b) || str_starts(b, a));
}

static bool object_matches(const struct json_view *entry, struct str wanted)
{
    const struct json_view *incidents = NULL;

    if (field_matches(entry, "object", wanted) ||
        (action_matches(json_view_text(entry, "action"), STR("incident")) &&
         is_same_incident(json_view_text(entry, "object"), wanted)))
        return true;
    (void)!JSON_GET(entry, NULL, INTO_ARRAY("incidents", &incidents));
    JSON_VIEW_EACH (incidents, it) {
        if (is_same_incident(json_view_text(it, "id"), wanted))
            return true;
    }
    return false;
}

const struct json_view *audit_entry_select(const struct history_query *q, struct str line,
                                           struct arena *a)
{
    const struct audit_filter *f = q->audit;
    const struct json_view *o = NULL;

    if (json_view_parse_object(line, a, &o, NULL) == 0 && wall_ms_of(o) >= q->since_wall_ms &&
        wall_ms_of(o) <= q->until_wall_ms &&
        (field_matches(o, "user", f->user) || field_matches(o, "login", f->user)) &&
        action_matches(json_view_text(o, "action"), f->action) && object_matches(o, f->object) &&
        field_matches(o, "outcome", f->outcome))
        return o;
    return NULL;
}

void audit_entry_write(struct json_writer *w, const struct json_view *entry,
                       struct history_position at)
{
    static const char *const fields[] = {
        "action", "trigger",       "user",      "by",    "login",   "object",
        "from",   "forwarded_for", "method",    "path",  "request", "outcome",
        "status", "reason",        "incidents", "files", "left_out"};
    struct arena *a CLEARED_ARENA = arena_new(0);

    json_open_object(w);
    JSON_PUT(w, KV("at", time_rfc3339_ms(a, wall_ms_of(entry))),
             KV("position", arena_fmt(a, "%ld.%lu", at.block, at.line)));
    for (size_t i = 0; i < ARRAY_SIZE(fields); i++) {
        const struct json_view *value = json_view_member(entry, str_from(fields[i]));

        if (value != NULL)
            json_put_raw(w, fields[i], json_view_format(value, a));
    }
    json_close_object(w);
}
