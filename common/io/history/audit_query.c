#include "common/io/history/audit_query.h"

#include "common/base/json/json_fields.h"
#include "common/base/text/time_text.h"

#include <json-c/json.h>

#define INCIDENT_PREFIX_MIN 6 /* The shortest prefix of an ID that the API accepts. */

static struct str text_of(struct json_object *o, const char *key)
{
    struct str ret = STR_EMPTY;

    return json_get_str(o, key, &ret, NULL) == 0 ? ret : STR_EMPTY;
}

static int64_t wall_ms_of(struct json_object *entry)
{
    int64_t ret = 0;

    return json_get_i64(entry, "at_ms", &ret, NULL) == 0 ? ret : 0;
}

static bool field_matches(struct json_object *entry, const char *key, struct str wanted)
{
    return wanted.n == 0 || str_eq(text_of(entry, key), wanted);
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

static bool object_matches(struct json_object *entry, struct str wanted)
{
    struct json_object *incidents = NULL;

    if (field_matches(entry, "object", wanted) ||
        (action_matches(text_of(entry, "action"), STR("incident")) &&
         is_same_incident(text_of(entry, "object"), wanted)))
        return true;
    (void)!json_get_array(entry, "incidents", &incidents, NULL);
    JSON_EACH (incidents, it) {
        if (json_object_is_type(it.o, json_type_object) &&
            is_same_incident(text_of(it.o, "id"), wanted))
            return true;
    }
    return false;
}

struct json_object *audit_entry_select(const struct history_query *q, struct str line)
{
    const struct audit_filter *f = q->audit;
    struct json_object *o = NULL;

    if (json_parse_object(line, &o, NULL) == 0 && wall_ms_of(o) >= q->since_wall_ms &&
        wall_ms_of(o) <= q->until_wall_ms &&
        (field_matches(o, "user", f->user) || field_matches(o, "login", f->user)) &&
        action_matches(text_of(o, "action"), f->action) && object_matches(o, f->object) &&
        field_matches(o, "outcome", f->outcome))
        return o;
    json_object_put(o);
    return NULL;
}

void audit_entry_write(struct json_writer *w, struct json_object *entry, struct history_position at)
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
        struct json_object *value = NULL;

        if (json_object_object_get_ex(entry, fields[i], &value))
            json_put_raw(w, fields[i], json_plain_text(value));
    }
    json_close_object(w);
}
