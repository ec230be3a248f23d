#include "global/core/oncall/comparison/report.h"

#include "common/base/text/printable.h"
#include "common/base/vec.h"

static const struct part_format formats[REPORT_PARTS] = {
    [PART_CHANGES] = {"changes", "Configuration changes", true},
    [PART_EDITS] = {"edits", "Edits that conflict with the files", false},
    [PART_SHIFTS] = {"shifts",
                     "Shifts that change",
                     true,
                     {"Schedule", "From", "Until", "Old", "New"}},
    [PART_HOURS] = {"on_call_hours", "Time on call", true, {"User", "Old", "New"}},
    [PART_GAPS] = {"gaps", "New gaps in coverage", true},
    [PART_ABSENCES] = {"absences", "Absent users who would be paged", true},
    [PART_INCIDENTS] = {"incidents",
                        "Open incidents that change owner",
                        true,
                        {"Incident", "Title", "Old team", "New team"}},
    [PART_OVERRIDES] = {"overrides", "Overrides that lose their effect", true},
    [PART_SILENCES] = {"silences", "Silences that lose their effect", true},
    [PART_REPLAY_PEOPLE] = {"replay_recipients",
                            "Replay: pages for each recipient",
                            false,
                            {"Recipient", "Recorded pages", "Old pages", "New pages",
                             "Old wake-ups", "New wake-ups"}},
    [PART_REPLAY_TEAMS] = {"replay_teams",
                           "Replay: pages for each team",
                           false,
                           {"Team", "Recorded pages", "Old pages", "New pages", "Old wake-ups",
                            "New wake-ups"}},
    [PART_REPLAY_INCIDENTS] = {"replay_incidents",
                               "Replay: incidents that would reach someone else or no one",
                               true,
                               {"Time", "Alert", "Old recipients", "New recipients"}},
    [PART_REPLAY_PAGES] = {"replay_pages",
                           "Replay: all pages",
                           false,
                           {"Configuration", "Time", "Incident", "Team", "User", "Receiver",
                            "Step"}},
    [PART_HISTORY_GAPS] = {"history_gaps", "Replay: gaps in the history", false},
    [PART_NOTES] = {"notes", "Notes", false},
};

struct part {
    struct str *v; /* The text of each row. */
    size_t n, cap;
    bool checked;
    struct buf json; /* An open array whose last object is also still open. */
    struct json_writer w;
};

struct plan_report {
    struct arena *arena;
    struct part parts[REPORT_PARTS];
};

struct plan_report *plan_report_new(void)
{
    struct plan_report *r = xcalloc(1, sizeof(*r));

    r->arena = arena_new(0);
    for (struct part *p = r->parts; p < r->parts + REPORT_PARTS; p++) {
        buf_init(&p->json, SIZE_MAX / 2);
        json_writer_init(&p->w, &p->json);
        json_open_array(&p->w);
    }
    return r;
}

void plan_report_free(struct plan_report *r)
{
    for (struct part *p = r->parts; p < r->parts + REPORT_PARTS; p++) {
        VEC_CLEAR(p);
        buf_clear(&p->json);
    }
    arena_free(r->arena);
    free(r);
}

struct arena *plan_report_arena(struct plan_report *r)
{
    return r->arena;
}

const char *plan_report_quote(struct plan_report *r, struct str text)
{
    struct buf b = BUF_EMPTY;

    buf_add_char(&b, QUOTE_OPEN);
    printable_add(&b, text);
    buf_add_char(&b, QUOTE_CLOSE);
    return buf_take(&b, r->arena).p;
}

void plan_report_add_plain(struct buf *b, struct str text)
{
    for (size_t i = 0; i < text.n; i++) {
        if (text.p[i] != QUOTE_OPEN && text.p[i] != QUOTE_CLOSE)
            buf_add_char(b, text.p[i]);
    }
}

size_t plan_report_columns_n(enum report_part part)
{
    size_t n = 0;

    while (formats[part].columns[n] != NULL)
        n++;
    return n;
}

struct json_writer *plan_report_add(struct plan_report *r, enum report_part part, const char *fmt,
                                    ...)
{
    struct part *p = &r->parts[part];
    struct buf b CLEARED = BUF_EMPTY;
    va_list ap;

    va_start(ap, fmt);
    buf_add_vfmt(&b, fmt, ap);
    va_end(ap);
    if (p->n > 0)
        json_close_object(&p->w);
    *VEC_PUSH(p) = buf_take(&b, r->arena);
    p->checked = true;
    json_open_object(&p->w);
    if (plan_report_columns_n(part) == 0) {
        plan_report_add_plain(&b, p->v[p->n - 1]);
        json_put_str(&p->w, "text", buf_str(&b));
    }
    return &p->w;
}

void plan_report_checked(struct plan_report *r, enum report_part part)
{
    r->parts[part].checked = true;
}

bool plan_report_has_changes(const struct plan_report *r)
{
    for (size_t i = 0; i < REPORT_PARTS; i++) {
        if (formats[i].is_change && r->parts[i].n > 0)
            return true;
    }
    return false;
}

const struct part_format *plan_report_part_format(enum report_part part)
{
    return &formats[part];
}

struct str_list plan_report_part_rows(const struct plan_report *r, enum report_part part)
{
    return (struct str_list){.v = r->parts[part].v, .n = r->parts[part].n};
}

struct str plan_report_part_json(const struct plan_report *r, enum report_part part)
{
    const struct part *p = &r->parts[part];
    struct buf b;

    if (!p->checked)
        return STR("null");
    buf_init(&b, SIZE_MAX / 2);
    buf_add_str(&b, buf_str(&p->json));
    buf_add_str(&b, p->n > 0 ? STR("}]") : STR("]"));
    return buf_take(&b, r->arena);
}
