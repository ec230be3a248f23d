/* Writes a postmortem as JSON or Markdown. */
#include "common/base/json/json_output.h"
#include "common/base/text/markdown.h"
#include "common/base/text/time_text.h"
#include "common/base/vec.h"
#include "global/core/config/local_time.h"
#include "global/core/views/incidents/event_text.h"
#include "global/core/views/postmortem/postmortem.h"

#define SHORT_ID_N 8

/* ---- JSON ---- */

static void put_counts(struct json_writer *w, const char *key, const uint64_t *v, size_t count)
{
    json_key_array(w, key);
    for (size_t n = 0; n < count; n++)
        json_add_u64(w, v[n]);
    json_close_array(w);
}

static void put_chart(struct json_writer *w, const struct postmortem *p)
{
    if (p->sites.n == 0)
        return;
    json_key_object(w, "chart");
    JSON_PUT(w, KV_TIME("from", p->from_wall_ms), KV("interval_ms", p->interval_ms));
    json_key_array(w, "sites");
    VEC_EACH (&p->sites, const struct postmortem_site, s) {
        json_open_object(w);
        json_put_str(w, "site", s->name);
        put_counts(w, "firing", s->firing, p->intervals_n);
        put_counts(w, "standby_pages", s->standby_pages, p->intervals_n);
        json_close_object(w);
    }
    json_close_array(w);
    json_close_object(w);
}

static void add_event(struct json_writer *w, const struct postmortem_event *e)
{
    struct buf text CLEARED = BUF_EMPTY;

    event_add_details(&text, e->what, e->text);
    json_open_object(w);
    JSON_PUT(w, KV_TIME("at", e->at_wall_ms), KV("what", e->what),
             KV("label", event_label(e->what)));
    if (e->incident != NULL)
        JSON_PUT(w, KV("incident", e->incident->id), KV("title", e->incident->title));
    json_put_nonempty(w, "site", e->site);
    json_put_nonempty(w, "who", e->who);
    json_put_nonempty(w, "text", buf_str(&text));
    json_put_flag(w, "standby", e->on_standby);
    json_close_object(w);
}

static void put_lines(struct json_writer *w, const char *key, const struct postmortem *p,
                      const struct postmortem_lines *lines)
{
    json_key_array(w, key);
    VEC_EACH (lines, const struct postmortem_line, line) {
        json_open_object(w);
        JSON_PUT(w, KV_TIME("at", line->events[0]->at_wall_ms),
                 KV_TIME("until", line->events[line->n - 1]->at_wall_ms),
                 KV("what", line->events[0]->what), KV("label", line->label),
                 KV("count", (uint64_t)line->n));
        if (line->incident != NULL)
            json_put_str(w, "incident", line->incident->id);
        json_put_nonempty(w, "title", line->title);
        json_put_nonempty(w, "site", line->site);
        json_put_nonempty(w, "who", line->who);
        json_put_nonempty(w, "text", line->text);
        json_key_array(w, "events");
        for (size_t n = 0; n < line->n; n++)
            json_add_u64(w, (uint64_t)(line->events[n] - p->events.v));
        json_close_array(w);
        json_close_object(w);
    }
    json_close_array(w);
}

static void write_json(struct buf *b, const struct postmortem *p)
{
    struct json_writer w = {.out = b};

    json_open_object(&w);
    json_put_u64(&w, "v", 1);
    json_put_nonempty(&w, "summary", p->summary);
    put_lines(&w, "story", p, &p->story);
    json_key_array(&w, "gaps");
    VEC_EACH (&p->request->gaps, const struct report_gap, gap)
        JSON_OBJECT(&w, KV("kind", gap->kind), KV("text", gap->text));
    json_close_array(&w);
    json_key_array(&w, "incidents");
    for (const struct postmortem_incident *i = p->incidents; i < p->incidents + p->incidents_n;
         i++) {
        json_open_object(&w);
        JSON_PUT(&w, KV("id", i->id), KV("title", i->title), KV("team", i->team),
                 KV_TIME("opened_at", i->opened_wall_ms));
        json_put_finite_time(&w, "resolved_at", i->resolved_wall_ms);
        json_close_object(&w);
    }
    json_close_array(&w);
    put_chart(&w, p);
    put_lines(&w, "folded", p, &p->folded);
    json_key_array(&w, "events");
    VEC_EACH (&p->events, const struct postmortem_event, e)
        add_event(&w, e);
    json_close_array(&w);
    json_close_object(&w);
}

/* ---- Markdown. All text from alerts, users and the configuration is in code spans. ---- */

static const char *local_time(const struct postmortem *p, int64_t wall_ms,
                              struct interval_zones zones)
{
    struct arena *a = p->request->arena;
    struct str t;

    if (wall_ms == TIME_NEVER)
        return "";
    t = zone_rfc3339(a, p->request->time_zone, wall_ms, zones);
    return arena_fmt(a, "%.10s %.8s", t.p, t.p + strlen("2026-01-05T")).p;
}

static void add_cell(struct buf *b, struct str text)
{
    buf_add_str(b, STR("| "));
    if (text.n > 0)
        markdown_add_code_span(b, text, true);
    buf_add_char(b, ' ');
}

static void add_chart_row(struct buf *b, struct str site, const char *series, const uint64_t *v,
                          size_t count)
{
    static const char *const bars[] = {"·", "▁", "▂", "▃", "▄", "▅", "▆", "▇", "█"};
    uint64_t peak = 0;

    for (size_t n = 0; n < count; n++)
        peak = v[n] > peak ? v[n] : peak;
    if (peak == 0)
        return;
    add_cell(b, site);
    buf_add_fmt(b, "| %s | `", series);
    for (size_t n = 0; n < count; n++)
        buf_add_str(b, str_from(bars[(v[n] * (ARRAY_SIZE(bars) - 1) + peak - 1) / peak]));
    buf_add_fmt(b, "` | %lu |\n", peak);
}

static void add_chart(struct buf *b, const struct postmortem *p, struct interval_zones zones)
{
    if (p->sites.n == 0)
        return;
    buf_add_fmt(b, "\n## Sites\n\n| Site | Count | %s to %s | Peak |\n|---|---|---|---|\n",
                local_time(p, p->from_wall_ms, zones),
                local_time(p, p->from_wall_ms + (int64_t)p->intervals_n * p->interval_ms, zones));
    VEC_EACH (&p->sites, const struct postmortem_site, s) {
        add_chart_row(b, s->name, "Firing alerts", s->firing, p->intervals_n);
        add_chart_row(b, s->name, "Standby pages", s->standby_pages, p->intervals_n);
    }
}

static void add_event_row(struct buf *b, const struct postmortem_event *e, const char *time)
{
    struct buf text CLEARED = BUF_EMPTY;

    buf_add_fmt(b, "| %s ", time);
    if (e->incident != NULL)
        buf_add_fmt(&text, "%.*s " STR_FMT, SHORT_ID_N, e->incident->id.p,
                    STR_ARG(e->incident->title));
    add_cell(b, buf_str(&text));
    add_cell(b, e->site);
    buf_add_fmt(b, "| " STR_FMT " ", STR_ARG(event_label(e->what)));
    add_cell(b, e->who);
    buf_reset(&text);
    event_add_details(&text, e->what, e->text);
    add_cell(b, buf_str(&text));
    buf_add_str(b, STR("|\n"));
}

static void add_lines(struct buf *b, const char *heading, const struct postmortem *p,
                      const struct postmortem_lines *lines, struct interval_zones zones)
{
    if (lines->n == 0)
        return;
    buf_add_fmt(b,
                "\n## %s\n\n| Time | Event | Who | Site | Incident | Details "
                "|\n|---|---|---|---|---|---|\n",
                heading);
    VEC_EACH (lines, const struct postmortem_line, line) {
        const char *from = local_time(p, line->events[0]->at_wall_ms, zones);
        const char *until = local_time(p, line->events[line->n - 1]->at_wall_ms, zones);
        size_t date_n = strlen("2026-01-05 ");

        buf_add_fmt(b, "| %s ", from);
        if (strcmp(from, until) != 0)
            buf_add_fmt(b, "to %s ", strncmp(from, until, date_n) == 0 ? until + date_n : until);
        buf_add_fmt(b, "| " STR_FMT " ", STR_ARG(line->label));
        if (line->n > 1)
            buf_add_fmt(b, "(%zu times) ", line->n);
        add_cell(b, line->who);
        add_cell(b, line->site);
        add_cell(b, line->title);
        add_cell(b, line->text);
        buf_add_str(b, STR("|\n"));
    }
}

static void add_filter(struct buf *b, const struct postmortem *p, struct interval_zones zones)
{
    if (p->request->until_wall_ms == TIME_NEVER) /* The incidents were selected by ID. */
        return;
    buf_add_fmt(b, "This timeline covers %s to %s for ",
                local_time(p, p->request->since_wall_ms, zones),
                local_time(p, p->request->until_wall_ms, zones));
    if (p->teams.n > 0)
        markdown_add_code_span(b, p->teams, false);
    else
        buf_add_str(b, STR("all teams"));
    buf_add_str(b, STR(". "));
}

static void write_markdown(struct buf *b, const struct postmortem *p, struct interval_zones zones)
{
    buf_add_str(b, STR("# Postmortem timeline\n\n"));
    if (p->summary.n > 0)
        buf_add_fmt(b, STR_FMT "\n\n", STR_ARG(p->summary));
    add_filter(b, p, zones);
    buf_add_str(b, STR("The time zone is "));
    markdown_add_code_span(b, p->request->time_zone, false);
    buf_add_str(b, STR(".\n"));
    VEC_EACH (&p->request->gaps, const struct report_gap, gap) {
        buf_add_str(b, STR("\n**Warning:** "));
        markdown_add_code_span(b, gap->text, false);
        buf_add_char(b, '\n');
    }
    add_lines(b, "Key events", p, &p->story, zones);
    add_chart(b, p, zones);
    add_lines(b, "Timeline", p, &p->folded, zones);
    buf_add_str(b, STR("\n## Incidents\n\n| ID | Title | Team | Opened | Resolved "
                       "|\n|---|---|---|---|---|\n"));
    for (const struct postmortem_incident *i = p->incidents; i < p->incidents + p->incidents_n;
         i++) {
        add_cell(b, str_sub(i->id, 0, SHORT_ID_N));
        add_cell(b, i->title);
        add_cell(b, i->team);
        buf_add_fmt(b, "| %s | %s |\n", local_time(p, i->opened_wall_ms, zones),
                    local_time(p, i->resolved_wall_ms, zones));
    }
    buf_add_str(b,
                STR("\n## Appendix: all events\n\n| Time | Incident | Site | Event | Who | Details "
                    "|\n|---|---|---|---|---|---|\n"));
    VEC_EACH (&p->events, const struct postmortem_event, e)
        add_event_row(b, e, local_time(p, e->at_wall_ms, zones));
}

void postmortem_write(struct buf *b, const struct postmortem *p, struct interval_zones zones)
{
    if (p->as_markdown)
        write_markdown(b, p, zones);
    else
        write_json(b, p);
}
