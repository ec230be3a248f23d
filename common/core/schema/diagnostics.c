#include "common/core/schema/diagnostics.h"

void config_report_init(struct config_report *r, struct str name)
{
    r->name = name;
    error_list_init(&r->errors);
    error_list_init(&r->warnings);
}

struct str config_report_directory(const struct config_report *r)
{
    size_t n = r->name.n;

    while (n > 0 && r->name.p[n - 1] != '/')
        n--;
    return str_sub(r->name, 0, n);
}

void config_report_clear(struct config_report *r)
{
    error_list_clear(&r->errors);
    error_list_clear(&r->warnings);
}

/* Insertion sort is fast enough for at most ERROR_LIST_MAX messages. */
static void sort_by_line(struct error_list *m)
{
    for (size_t i = 1; i < m->n; i++) {
        struct error_entry moved = m->v[i];
        size_t j = i;

        for (; j > 0 && m->v[j - 1].line > moved.line; j--)
            m->v[j] = m->v[j - 1];
        m->v[j] = moved;
    }
}

void config_report_sort(struct config_report *r)
{
    sort_by_line(&r->errors);
    sort_by_line(&r->warnings);
}

static void add_messages(struct buf *b, struct str name, const struct error_list *m,
                         const char *suffix)
{
    for (size_t i = 0; i < m->n; i++) {
        buf_add_str(b, name);
        if (m->v[i].line > 0)
            buf_add_fmt(b, ":%d", m->v[i].line);
        buf_add_fmt(b, ": %s%s\n", m->v[i].text, m->v[i].note ? " (note)" : suffix);
    }
    if (m->left_out > 0) {
        buf_add_str(b, name);
        buf_add_fmt(b, ": and %zu more%s\n", m->left_out, suffix);
    }
}

void config_report_add_errors(struct buf *b, const struct config_report *r)
{
    add_messages(b, r->name, &r->errors, "");
}

void config_report_add_warnings(struct buf *b, const struct config_report *r)
{
    add_messages(b, r->name, &r->warnings, " (warning)");
}

int config_report_parse(struct config_report *r, struct str text, bool own, struct arena *a,
                        struct yaml_node **ret)
{
    int rc =
        own ? yaml_parse_standard(text, a, ret, &r->errors) : yaml_parse(text, a, ret, &r->errors);

    if (rc == 0 && (*ret)->next_line > 0)
        error_list_add(&r->warnings, (*ret)->next_line,
                       "a second YAML document starts here, so the rest of the file is ignored");
    return rc;
}
