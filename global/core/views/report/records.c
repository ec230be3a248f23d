#include "global/core/views/report/records.h"

#include "common/base/hash.h"
#include "common/base/vec.h"

void report_records_init(struct report_records *r, struct report_request *request)
{
    *r = (struct report_records){.request = request,
                                 .arena = arena_new(MIB(1)),
                                 .scratch = arena_new(0),
                                 .oldest_wall_ms = TIME_NEVER};
}

void report_records_clear(struct report_records *r)
{
    VEC_CLEAR(&r->incidents);
    id_map_clear(&r->by_id);
    id_map_clear(&r->unsummarized);
    arena_free(r->arena);
    arena_free(r->scratch);
}

static int64_t number_of(struct str line, struct str marker)
{
    int64_t n = 0;

    return str_to_i64(entry_field(line, marker), &n) && n > 0 ? n : 0;
}

static int64_t time_of(struct str line)
{
    return number_of(line, STR("\"at_ms\":"));
}

static void add_gap(struct report_records *r, const char *kind, struct str text,
                    int64_t from_wall_ms, int64_t until_wall_ms)
{
    report_request_add_gap(r->request,
                           (struct report_gap){kind, text, from_wall_ms, until_wall_ms});
}

/* ---- summaries ---- */

static void copy_pages(struct arena *a, const struct incident_summary *from,
                       struct incident_summary *to)
{
    struct summary_page *pages = ARENA_ARRAY(a, struct summary_page, from->pages_n);

    for (size_t n = 0; n < from->pages_n; n++) {
        pages[n] = from->pages[n];
        pages[n].target = arena_str(a, pages[n].target);
    }
    to->pages = pages;
    to->pages_n = from->pages_n;
}

static void copy_flaps(struct arena *a, const struct incident_summary *from,
                       struct incident_summary *to)
{
    to->reopened_wall_ms = ARENA_ARRAY(a, int64_t, from->reopened_n);
    to->reopened_n = from->reopened_n;
    for (size_t n = 0; n < from->reopened_n; n++)
        to->reopened_wall_ms[n] = from->reopened_wall_ms[n];
}

static void add_incident(struct report_records *r, const struct incident_summary *s)
{
    struct incident_summary *copy = VEC_PUSH(&r->incidents);

    *copy = *s;
    copy->id = arena_str(r->arena, s->id);
    copy->team = arena_str(r->arena, s->team);
    copy->title = arena_str(r->arena, s->title);
    copy->acknowledged_by = arena_str(r->arena, s->acknowledged_by);
    copy_pages(r->arena, s, copy);
    copy_flaps(r->arena, s, copy);
}

static void add_summary(struct report_records *r, struct str line)
{
    struct incident_summary s, *newer;
    uint64_t key, known;

    arena_reset(r->scratch);
    if (!incident_summary_read(entry_summary(line), r->scratch, &s)) {
        r->unreadable++;
        return;
    }
    if (s.opened_wall_ms >= r->request->until_wall_ms)
        return;
    key = xxh64(s.id.p, s.id.n, 0);
    known = id_map_find(&r->by_id, key);
    newer = known != 0 ? &r->incidents.v[known - 1] : NULL;
    /* An ID is used again after all nodes have deleted its incident. */
    if (newer != NULL && (s.resolved_wall_ms == 0 || s.resolved_wall_ms >= newer->opened_wall_ms)) {
        /* A node that has evicted replicated state knows fewer pages than it did before. */
        if (s.pages_n > newer->pages_n)
            copy_pages(r->arena, &s, newer);
        if (s.reopened_n > newer->reopened_n)
            copy_flaps(r->arena, &s, newer);
        return;
    }
    r->too_many |= r->incidents.n == REPORT_INCIDENTS_MAX;
    if (r->too_many)
        return;
    if (known != 0)
        id_map_drop(&r->by_id, key, known);
    add_incident(r, &s);
    id_map_add(&r->by_id, key, r->incidents.n);
}

/* ---- other entries ---- */

static void check_page(struct report_records *r, struct str line)
{
    struct str id = entry_field(line, STR("\"incident\":\""));
    uint64_t key = xxh64(id.p, id.n, 0);

    if (id_map_find(&r->by_id, key) == 0 && time_of(line) >= r->request->since_wall_ms &&
        time_of(line) < report_request_end(r->request) && id_map_find(&r->unsummarized, key) == 0)
        id_map_add(&r->unsummarized, key, 1);
}

static void add_configuration(struct report_records *r, struct str line)
{
    uint64_t hash = 0;

    if (r->changed_wall_ms == 0 && str_to_hex_u64(entry_field(line, STR("\"hash\":\"")), &hash) &&
        hash != r->request->config->hash)
        r->changed_wall_ms =
            r->configured_wall_ms != 0 ? r->configured_wall_ms : r->request->now_wall_ms;
    r->configured_wall_ms = time_of(line);
    if (str_eq_c(entry_field(line, STR("\"cause\":\"")), "start"))
        r->started_wall_ms = time_of(line);
}

/* A node writes other entries in the moment of its start, before the one that records the start. */
static void check_downtime(struct report_records *r, struct str line)
{
    if (r->started_wall_ms - time_of(line) < MS_PER_S && !str_eq_c(entry_type(line), "stopped"))
        return;
    add_gap(r, "node_down",
            STR("This node was down for some or all of this time. It recovers the incidents that "
                "other nodes paged for, but some may be missing."),
            time_of(line), r->started_wall_ms);
    r->started_wall_ms = 0;
}

static void add_entry(struct report_records *r, struct str line)
{
    struct str type = entry_type(line);

    if (r->started_wall_ms != 0)
        check_downtime(r, line);
    if (str_eq(type, STR("incident_summary")))
        add_summary(r, line);
    else if (str_eq(type, STR("paged")))
        check_page(r, line);
    else if (str_eq(type, STR("configuration")))
        add_configuration(r, line);
    else if (str_eq(type, STR("dropped")))
        add_gap(r, "entries_dropped",
                STR("This node could not write its history, so incidents may be missing."),
                number_of(line, STR("\"from_ms\":")), number_of(line, STR("\"until_ms\":")));
}

void report_records_add(struct report_records *r, struct str block, int64_t from_wall_ms)
{
    r->oldest_wall_ms = min_i64(r->oldest_wall_ms, from_wall_ms);
    r->unreadable += block.n == 0; /* A damaged block has no text. */
    while (block.n > 0) {
        const char *newline = memrchr(block.p, '\n', block.n - 1);
        size_t start = newline != NULL ? (size_t)(newline - block.p) + 1 : 0;

        add_entry(r, str_sub(block, start, block.n - 1));
        block.n = start;
    }
}

bool report_records_need_older(const struct report_records *r)
{
    int64_t since_wall_ms = r->request->since_wall_ms;

    return r->oldest_wall_ms > since_wall_ms || r->started_wall_ms > since_wall_ms ||
           (r->changed_wall_ms == 0 && r->configured_wall_ms > since_wall_ms);
}

/* ---- gaps ---- */

static void add_count(struct report_records *r, const char *kind, const char *text, size_t n)
{
    if (n > 0)
        add_gap(r, kind, arena_fmt(r->request->arena, "%s: %zu.", text, n), 0, TIME_NEVER);
}

static size_t count_unsummarized(const struct report_records *r)
{
    size_t n = 0;

    for (size_t i = 0; i < r->unsummarized.cap; i++)
        n +=
            r->unsummarized.v[i].value != 0 && id_map_find(&r->by_id, r->unsummarized.v[i].id) == 0;
    return n;
}

static size_t count_truncated(const struct report_records *r)
{
    const struct report_request *q = r->request;
    size_t n = 0;

    VEC_EACH (&r->incidents, const struct incident_summary, s) {
        n += s->truncated &&
             (s->resolved_wall_ms == 0 || s->resolved_wall_ms >= q->since_wall_ms) &&
             report_request_covers(q, global_config_find_team(q->config, s->team));
    }
    return n;
}

void report_records_finish(struct report_records *r)
{
    const struct report_request *q = r->request;

    if (r->oldest_wall_ms > q->since_wall_ms)
        add_gap(r, "before_history",
                STR("The period starts before the oldest entry in this node's history."), 0,
                r->oldest_wall_ms);
    if (r->changed_wall_ms > q->since_wall_ms)
        add_gap(r, "configuration_changed",
                STR("The configuration has changed since this time. Time zones, the team tree and "
                    "each team's list of schedules are based on the current configuration."),
                0, r->changed_wall_ms);
    add_count(r, "not_summarized",
              "Incidents that are not counted because an earlier release recorded them, or because "
              "they were alarms that only this node knew of",
              count_unsummarized(r));
    add_count(r, "timeline_truncated",
              "Incidents whose oldest pages may be missing because their timelines were truncated",
              count_truncated(r));
    add_count(r, "unreadable", "Parts of the history that could not be read", r->unreadable);
}
