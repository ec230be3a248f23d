/* Implements "tocsinctl audit", which merges the audit logs of several nodes. */
#include "common/base/arrays.h"
#include "common/base/json/json_fields.h"
#include "common/base/text/search.h"
#include "common/base/text/time_text.h"
#include "common/base/utf8.h"
#include "common/base/vec.h"
#include "common/cli/history/history_nodes.h"
#include "common/cli/history/history_text.h"
#include "common/cli/lib/human_output.h"
#include "common/cli/lib/table.h"
#include "common/cli/lib/time_args.h"

#include <errno.h>
#include <string.h>

#define LIMIT_MAX 100000
#define RESPONSE_ENTRIES_MAX 1000

struct audit_result {
    struct audit_row {
        struct json_object *entry; /* Owned. Its "node" field names its source. */
        int64_t at_wall_ms;
        size_t order; /* Keeps each node's entries with the same time in their order. */
    } * v;
    size_t n, cap;
    size_t limit;
    bool more;
};

/* ---- Querying ---- */

static int parse_options(const struct cli_args *a, struct buf *query, size_t *ret_limit,
                         struct err *err)
{
    static const char *const times[] = {"since", "until"};
    static const char *const filters[] = {"user", "action", "object", "outcome"};
    const char *outcome = cli_get(a, "outcome"), *tier = cli_get(a, "tier");
    uint64_t limit = 0;

    if (!str_to_u64(str_from(cli_get(a, "limit")), &limit) || limit == 0 || limit > LIMIT_MAX)
        return err_set(err, -EINVAL, "--limit must be a number from 1 to %d", LIMIT_MAX);
    if (outcome != NULL && !STR_IS_ONE_OF(str_from(outcome), "ok", "denied", "failed", "unknown"))
        return err_set(err, -EINVAL, "--outcome must be ok, denied, failed or unknown");
    if (tier != NULL && !STR_IS_ONE_OF(str_from(tier), "edge", "global"))
        return err_set(err, -EINVAL, "--tier must be edge or global");
    *ret_limit = limit;
    buf_add_fmt(query, "/api/tocsin/v1/audit?limit=%ld",
                min_i64((int64_t)limit, RESPONSE_ENTRIES_MAX));
    for (size_t i = 0; i < ARRAY_SIZE(times); i++) {
        int64_t wall_ms = 0;

        if (history_time(a, times[i], &wall_ms, err) < 0)
            return err->code;
        if (wall_ms != 0)
            buf_add_fmt(query, "&%s=%s", times[i], cli_timestamp(wall_ms));
    }
    /* "user" in the settings file is the login, not a filter. */
    for (size_t i = 0; i < ARRAY_SIZE(filters); i++)
        cli_path_add_param(query, filters[i], cli_get_given(a, filters[i]));
    return 0;
}

static void add_entries(struct audit_result *r, struct str node, struct json_object *entries)
{
    JSON_EACH (entries, it) {
        struct audit_row row = {.entry = it.o, .order = r->n};

        if (!json_object_is_type(it.o, json_type_object) ||
            time_parse(am_text_of(it.o, "at"), &row.at_wall_ms, NULL) < 0)
            continue;
        objects_set_text(json_object_get(it.o), "node", node);
        *VEC_PUSH(r) = row;
    }
}

/* Adds the node's newest entries, until the limit is reached or the node has no older ones. */
static int query_node(const struct history_source *x, struct str query, struct audit_result *r,
                      struct err *err)
{
    const char *path = query.p;
    size_t first = r->n;
    bool more = true;
    int rc = 0;

    while (rc == 0 && more && r->n - first < r->limit) {
        struct cli_response response CLEARED_RESPONSE = {0};
        struct json_object *entries = NULL;
        struct str next = STR_EMPTY;

        more = false;
        rc = cli_http_get(&x->http, path, &response, err);
        if (rc == 0)
            rc = JSON_GET(response.json, err, INTO_ARRAY("entries", &entries), INTO("more", &more),
                          INTO("next", &next));
        if (rc == 0)
            add_entries(r, x->name, entries);
        path = cli_text("%s&before=%s", query.p, cli_escape(next));
    }
    r->more |= more;
    return rc;
}

static int newest_first(const void *a, const void *b)
{
    const struct audit_row *x = a, *y = b;

    return x->at_wall_ms != y->at_wall_ms ? COMPARE(y->at_wall_ms, x->at_wall_ms)
                                          : COMPARE(x->order, y->order);
}

/* Warns about each node that fails, and adds it to `failures`. Fails if no node responds. */
static int query_nodes(const struct history_sources *w, const char *tier, struct str query,
                       struct audit_result *r, struct json_object *failures, struct err *err)
{
    bool any = false;

    VEC_EACH (&w->all, const struct history_source, x) {
        const char *node = arena_str(w->am->arena, x->name).p;
        struct err why = {0};

        if (tier != NULL && x->global != (strcmp(tier, "global") == 0))
            continue;
        if (x->unavailable_reason.n > 0)
            (void)err_set(&why, -EIO, STR_FMT, STR_ARG(x->unavailable_reason));
        else if (query_node(x, query, r, &why) == 0) {
            any = true;
            continue;
        }
        cli_warn("cannot query %s, so its entries are missing: %s", node, why.text);
        (void)json_object_object_add(failures, node, json_object_new_string(why.text));
    }
    if (!any)
        return err_set(err, -EIO, "%s",
                       json_object_object_length(failures) > 0
                           ? "cannot read the audit log of any node"
                           : "no node of this tier is configured; use --global.url or "
                             "--alertmanager.url");
    if (r->n > 0)
        qsort(r->v, r->n, sizeof(*r->v), newest_first);
    for (; r->n > r->limit; r->more = true)
        json_object_put(r->v[--r->n].entry);
    return 0;
}

/* ---- Output ---- */

/* JSON only requires escaping below U+0020, but a terminal also interprets other characters. */
static void print_escaped(struct str json)
{
    struct buf b CLEARED = BUF_EMPTY;

    while (json.n > 0) {
        uint32_t rune;
        size_t n = utf8_decode(json, &rune);

        if (rune >= 0x7f && rune <= 0xffff)
            buf_add_fmt(&b, "\\u%04x", rune);
        else
            utf8_encode(&b, rune);
        json = str_sub(json, n, json.n);
    }
    printf(STR_FMT "\n", STR_ARG(buf_str(&b)));
}

static void print_json(const struct audit_result *r, struct json_object *failures)
{
    struct json_writer w;
    struct buf b;

    json_begin(&w, &b);
    JSON_PUT(&w, KV("v", 1), KV("more", r->more));
    json_put_raw(&w, "unavailable", json_plain_text(failures));
    json_key_array(&w, "entries");
    VEC_EACH (r, const struct audit_row, row)
        json_add_raw(&w, json_plain_text(row->entry));
    json_close_array(&w);
    print_escaped(json_end(&w));
    buf_clear(&b);
}

static void print_field(const char *key, struct json_object *value)
{
    if (json_object_is_type(value, json_type_array)) {
        JSON_EACH (value, it)
            table_print_line(stdout, "%-14s " STR_FMT, key, STR_ARG(json_plain_text(it.o)));
    } else if (!json_object_is_type(value, json_type_string) || json_str(value).n > 0) {
        table_print_line(stdout, "%-14s %s", key, value ? json_object_get_string(value) : "");
    }
}

static void print_extended(const struct audit_result *r)
{
    VEC_EACH (r, const struct audit_row, row) {
        if (row != r->v)
            printf("\n");
        json_object_object_foreach(row->entry, key, value)
        {
            print_field(key, value);
        }
    }
}

static void add_details(struct buf *b, struct json_object *entry)
{
    struct json_object *incidents = am_list_of(entry, "incidents");
    int64_t left_out = am_int_of(entry, "left_out");

    if (am_text_of(entry, "trigger").n > 0)
        buf_add_fmt(b, "trigger: " STR_FMT "; ", STR_ARG(am_text_of(entry, "trigger")));
    if (incidents != NULL)
        buf_add_fmt(b, "incidents: %zu; ", json_object_array_length(incidents));
    if (left_out > 0)
        buf_add_fmt(b, "earlier rejected attempts not recorded: %ld; ", left_out);
    buf_add_str(b, am_text_of(entry, "reason"));
}

static void print_table(const struct audit_result *r)
{
    static const char *const columns[] = {"Time",   "Node",   "User",    "By",     "From",
                                          "Action", "Object", "Outcome", "Details"};
    static const char *const fields[] = {"node",   "user",   "by",     "from",
                                         "action", "object", "outcome"};
    struct buf b CLEARED = BUF_EMPTY;
    struct table t;

    table_init(&t, columns, ARRAY_SIZE(columns));
    t.kinds[0] = TABLE_EVENT_TIME;
    VEC_EACH (r, const struct audit_row, row) {
        table_add(&t, str_from(history_local_time(row->at_wall_ms).p));
        for (size_t i = 0; i < ARRAY_SIZE(fields); i++) {
            struct str text = am_text_of(row->entry, fields[i]);

            table_add(&t, text.n > 0 ? text : STR("-"));
        }
        buf_reset(&b);
        add_details(&b, row->entry);
        table_add(&t, str_sub(buf_str(&b), 0, b.n - (str_ends(buf_str(&b), STR("; ")) ? 2 : 0)));
    }
    table_print(&t, stdout);
    table_clear(&t);
}

static void print(const struct am *am, const struct audit_result *r, struct json_object *failures)
{
    if (am->output == AM_JSON)
        print_json(r, failures);
    else if (r->n == 0)
        printf("No matching audit entries were found.\n");
    else if (am->output == AM_EXTENDED)
        print_extended(r);
    else
        print_table(r);
    if (r->more && am->output != AM_JSON)
        cli_warn("older entries are not shown; increase --limit, or narrow the query");
}

int audit_run(const struct cli_args *a)
{
    struct buf query CLEARED = BUF_EMPTY;
    struct audit_result result = {.n = 0};
    struct history_sources sources;
    struct json_object *failures;
    struct err err = {0};
    struct am am;
    int rc;

    if (am_open(a, &am, &err) < 0 || parse_options(a, &query, &result.limit, &err) < 0 ||
        history_sources_find(a, &am, &sources, &err) < 0)
        return cli_fail("%s", err.text);
    failures = json_object_new_object();
    rc = query_nodes(&sources, cli_get(a, "tier"), buf_str(&query), &result, failures, &err);
    if (rc == 0)
        print(&am, &result, failures);
    json_object_put(failures);
    history_sources_clear(&sources);
    VEC_EACH (&result, struct audit_row, row)
        json_object_put(row->entry);
    VEC_CLEAR(&result);
    return rc < 0 ? cli_fail("%s", err.text) : 0;
}
