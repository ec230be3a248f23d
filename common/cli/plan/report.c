#include "common/cli/plan/report.h"

#include "common/base/vec.h"
#include "common/cli/lib/table.h"
#include "common/cli/lib/terminal.h"

/* These two bytes enclose quoted text, which never contains control characters itself. */
#define QUOTE_OPEN '\001'
#define QUOTE_CLOSE '\002'
#define COLUMNS_MAX 7

static const struct part_format {
    const char *key, *title;
    bool is_change;                       /* A row in this part means that paging changes. */
    const char *columns[COLUMNS_MAX + 1]; /* Empty for a list of sentences. */
} formats[REPORT_PARTS] = {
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

struct report {
    struct arena *arena;
    struct part parts[REPORT_PARTS];
};

struct report *report_new(void)
{
    struct report *r = xcalloc(1, sizeof(*r));

    r->arena = arena_new(0);
    for (struct part *p = r->parts; p < r->parts + REPORT_PARTS; p++) {
        buf_init(&p->json, SIZE_MAX / 2);
        json_writer_init(&p->w, &p->json);
        json_open_array(&p->w);
    }
    return r;
}

void report_free(struct report *r)
{
    for (struct part *p = r->parts; p < r->parts + REPORT_PARTS; p++) {
        VEC_CLEAR(p);
        buf_clear(&p->json);
    }
    arena_free(r->arena);
    free(r);
}

struct arena *report_arena(struct report *r)
{
    return r->arena;
}

const char *report_quote(struct report *r, struct str text)
{
    struct buf b = BUF_EMPTY;

    buf_add_char(&b, QUOTE_OPEN);
    table_add_clean(&b, text);
    buf_add_char(&b, QUOTE_CLOSE);
    return buf_take(&b, r->arena).p;
}

static void add_plain(struct buf *b, struct str text)
{
    for (size_t i = 0; i < text.n; i++) {
        if (text.p[i] != QUOTE_OPEN && text.p[i] != QUOTE_CLOSE)
            buf_add_char(b, text.p[i]);
    }
}

static size_t columns_n(enum report_part part)
{
    size_t n = 0;

    while (formats[part].columns[n] != NULL)
        n++;
    return n;
}

struct json_writer *report_add(struct report *r, enum report_part part, const char *fmt, ...)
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
    if (columns_n(part) == 0) {
        add_plain(&b, p->v[p->n - 1]);
        json_put_str(&p->w, "text", buf_str(&b));
    }
    return &p->w;
}

void report_checked(struct report *r, enum report_part part)
{
    r->parts[part].checked = true;
}

bool report_has_changes(const struct report *r)
{
    for (size_t i = 0; i < REPORT_PARTS; i++) {
        if (formats[i].is_change && r->parts[i].n > 0)
            return true;
    }
    return false;
}

/* ---- text ---- */

static void print_text_list(const struct part *p, size_t n)
{
    struct buf b CLEARED = BUF_EMPTY;
    size_t width = terminal_width(stdout);

    for (size_t i = 0; i < n; i++) {
        buf_reset(&b);
        add_plain(&b, p->v[i]);
        fputs("- ", stdout);
        if (width > 0)
            terminal_print_wrapped(stdout, buf_str(&b), 2, 2, width);
        else
            puts(b.p);
    }
}

static void print_text_table(enum report_part part, const struct part *p, size_t n)
{
    struct buf b CLEARED = BUF_EMPTY;
    struct table t;

    table_init(&t, formats[part].columns, columns_n(part));
    for (size_t i = 0; i < n; i++) {
        for (struct str rest = p->v[i], cell; str_split(&rest, '\t', &cell);) {
            buf_reset(&b);
            add_plain(&b, cell);
            table_add(&t, buf_str(&b));
        }
    }
    table_print(&t, stdout);
    table_clear(&t);
}

/* ---- Markdown ---- */

/* A code span is the only construct in which GitHub and GitLab interpret nothing, not even mentions
 * and links. Its delimiter must be longer than any run of backticks inside it. */
static void add_code_span(struct buf *b, struct str text, bool in_table)
{
    size_t longest = 0;
    struct str padding;

    for (size_t i = 0, run = 0; i < text.n; i++) {
        run = text.p[i] == '`' ? run + 1 : 0;
        longest = run > longest ? run : longest;
    }
    padding = longest > 0 || text.n == 0 ? STR(" ") : STR_EMPTY;
    for (size_t i = 0; i <= longest; i++)
        buf_add_char(b, '`');
    buf_add_str(b, padding);
    for (size_t i = 0; i < text.n; i++) {
        /* A bar ends a cell even inside a code span, and renderers disagree about the meaning of
         * a backslash before an escaped bar. A space keeps the two apart. */
        if (in_table && text.p[i] == '|')
            buf_add_str(b, i > 0 && text.p[i - 1] == '\\' ? STR(" \\") : STR("\\"));
        buf_add_char(b, text.p[i]);
    }
    buf_add_str(b, padding);
    for (size_t i = 0; i <= longest; i++)
        buf_add_char(b, '`');
}

static void print_markdown_row(struct str row, bool in_table)
{
    struct buf b CLEARED = BUF_EMPTY;

    for (size_t i = 0; i < row.n; i++) {
        if (row.p[i] == QUOTE_OPEN) {
            struct str rest = str_sub(row, i + 1, row.n);
            size_t n = str_find_char(rest, QUOTE_CLOSE);

            add_code_span(&b, str_sub(rest, 0, n), in_table);
            i += n + 1;
        } else {
            buf_add_str(&b, row.p[i] == '\t' ? STR(" | ") : str_sub(row, i, i + 1));
        }
    }
    printf("%s%s%s\n", in_table ? "| " : "- ", b.p, in_table ? " |" : "");
}

static void print_markdown(enum report_part part, const struct part *p, size_t n)
{
    size_t columns = columns_n(part);

    for (size_t i = 0; i < columns; i++)
        printf("| %s %s", formats[part].columns[i], i + 1 == columns ? "|\n" : "");
    for (size_t i = 0; i < columns; i++)
        printf("|---%s", i + 1 == columns ? "|\n" : "");
    for (size_t i = 0; i < n; i++)
        print_markdown_row(p->v[i], columns > 0);
}

/* ---- the whole report ---- */

static void print_part(enum report_part part, const struct part *p, bool markdown, size_t limit)
{
    size_t n = p->n < limit || part == PART_NOTES ? p->n : limit;

    if (markdown) {
        printf("\n### %s\n\n", formats[part].title);
        print_markdown(part, p, n);
    } else {
        printf("\n%s%s%s\n", cli_color(CLI_BOLD), formats[part].title, cli_color(CLI_PLAIN));
        if (columns_n(part) > 0)
            print_text_table(part, p, n);
        else
            print_text_list(p, n);
    }
    if (n < p->n)
        printf("%s%zu more not shown. Use --limit=0 to show all.\n", markdown ? "\n" : "",
               p->n - n);
}

static void print_json(const struct report *r)
{
    printf("{\"v\":1,\"changed\":%s", report_has_changes(r) ? "true" : "false");
    for (size_t i = 0; i < REPORT_PARTS; i++) {
        const struct part *p = &r->parts[i];

        if (p->checked)
            printf(",\"%s\":%s%s]", formats[i].key, p->json.p, p->n > 0 ? "}" : "");
        else
            printf(",\"%s\":null", formats[i].key);
    }
    puts("}");
}

void report_print(const struct report *r, enum report_format format, size_t limit)
{
    const char *bold = format == REPORT_MARKDOWN ? "**" : "";

    if (format == REPORT_JSON) {
        print_json(r);
        return;
    }
    printf("%s%s%s\n", bold,
           report_has_changes(r) ? "This change affects paging." : "No changes to paging.", bold);
    for (enum report_part part = 0; part < REPORT_PARTS; part++) {
        if (r->parts[part].n > 0)
            print_part(part, &r->parts[part], format == REPORT_MARKDOWN, limit);
    }
}
