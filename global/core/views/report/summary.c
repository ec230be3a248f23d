#include "global/core/views/report/summary.h"

#include "common/base/json/json_fields.h"
#include "common/base/text/search.h"

#define WALL_MS_MAX INT64_C(253402300799999) /* The end of the year 9999. */

#define FIELD(name, member, ...) JSON_FIELD(struct incident_summary, name, member, __VA_ARGS__)

static const struct json_field fields[] = {
    FIELD("id", id),
    FIELD("team", team),
    FIELD("title", title),
    FIELD("opened_ms", opened_wall_ms),
    FIELD("acknowledged_ms", acknowledged_wall_ms, .optional = true),
    FIELD("acknowledged_by", acknowledged_by, .optional = true),
    FIELD("resolved_ms", resolved_wall_ms, .optional = true),
    FIELD("low_urgency", low_urgency, .optional = true),
    FIELD("escalated", escalated, .optional = true),
    FIELD("attached", attached, .optional = true),
    FIELD("truncated", truncated, .optional = true),
};

void incident_summary_write(struct buf *b, const struct incident_summary *s)
{
    struct json_writer w = {.out = b};

    json_open_object(&w);
    JSON_PUT_FIELDS(&w, fields, s);
    if (s->reopened_n > 0) {
        json_key_array(&w, "reopened_ms");
        for (size_t n = 0; n < s->reopened_n; n++)
            json_add_i64(&w, s->reopened_wall_ms[n]);
        json_close_array(&w);
    }
    json_key_array(&w, "pages");
    for (size_t n = 0; n < s->pages_n; n++) {
        json_open_array(&w);
        json_add_i64(&w, s->pages[n].wall_ms);
        json_add_str(&w, s->pages[n].target);
        json_add_u64(&w, s->pages[n].flags);
        if (s->pages[n].digest_id != 0)
            json_add_u64(&w, s->pages[n].digest_id);
        json_close_array(&w);
    }
    json_close_array(&w);
    json_close_object(&w);
}

static bool is_time(int64_t wall_ms)
{
    return wall_ms >= 0 && wall_ms <= WALL_MS_MAX;
}

static bool read_page(const struct json_view *o, struct summary_page *ret)
{
    uint64_t flags = 0;

    ret->digest_id = 0;
    if (!json_view_is(o, JSON_ARRAY) || o->n < 3 || !json_view_i64(&o->v[0], &ret->wall_ms) ||
        !json_view_is(&o->v[1], JSON_STRING) || !json_view_u64(&o->v[2], &flags) ||
        (o->n > 3 && !json_view_u64(&o->v[3], &ret->digest_id)))
        return false;
    ret->target = o->v[1].text;
    ret->flags = (unsigned)flags;
    return is_time(ret->wall_ms);
}

bool incident_summary_read(struct str json, struct arena *a, struct incident_summary *ret)
{
    const struct json_view *o = NULL, *pages = NULL, *reopened = NULL;

    *ret = (struct incident_summary){.pages_n = 0};
    if (json_view_parse_object(json, a, &o, NULL) < 0 ||
        JSON_GET_FIELDS(o, fields, ret, NULL) < 0 ||
        JSON_GET(o, NULL, INTO_ARRAY("pages", &pages), INTO_ARRAY("reopened_ms", &reopened)) < 0)
        return false;
    ret->pages = ARENA_ARRAY(a, struct summary_page, json_view_count(pages));
    JSON_VIEW_EACH (pages, it) {
        if (!read_page(it, &ret->pages[ret->pages_n++]))
            return false;
    }
    ret->reopened_wall_ms = ARENA_ARRAY(a, int64_t, json_view_count(reopened));
    JSON_VIEW_EACH (reopened, it) {
        if (!json_view_i64(it, &ret->reopened_wall_ms[ret->reopened_n++]))
            return false;
    }
    return ret->id.n > 0 && is_time(ret->opened_wall_ms) && is_time(ret->acknowledged_wall_ms) &&
           is_time(ret->resolved_wall_ms);
}

/* ---- history entries ---- */

static struct str after(struct str line, struct str marker)
{
    return str_sub(line, str_find(line, marker) + marker.n, line.n);
}

struct str entry_field(struct str line, struct str marker)
{
    struct str rest = after(line, marker);
    size_t n = 0;

    while (n < rest.n && rest.p[n] != '"' && rest.p[n] != ',' && rest.p[n] != '}')
        n++;
    return str_sub(rest, 0, n);
}

struct str entry_type(struct str line)
{
    return entry_field(line, STR("\"what\":\""));
}

struct str entry_summary(struct str line)
{
    struct str rest = after(line, STR("\"summary\":"));

    return str_sub(rest, 0, rest.n > 0 ? rest.n - 1 : 0);
}

struct str entry_summary_id(struct str line)
{
    return entry_field(line, STR("\"summary\":{\"id\":\""));
}
