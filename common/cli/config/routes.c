/* Implements "tocsinctl config routes show" and "tocsinctl config routes test". */
#include "common/cli/config/routes.h"

#include "common/cli/config/route_test_runner.h"
#include "common/cli/lib/matcher_args.h"
#include "common/cli/lib/option_defaults.h"
#include "common/cli/lib/text_input.h"
#include "common/cli/lib/time_args.h"
#include "common/io/sys/files.h"
#include "common/io/sys/zoneinfo.h"

#include <stdio.h>

/* --- Loading --- */

static int parse(struct str text, const char *name, enum matcher_mode mode, struct am_config **ret,
                 struct err *err)
{
    struct config_report report CLEARED_REPORT = {.name = str_from(name)};

    return am_config_parse(text, mode, ret, &report) < 0 ? text_input_check(&report, err) : 0;
}

static int load_file(const char *path, enum matcher_mode mode, struct am_config **ret,
                     struct err *err)
{
    struct buf text CLEARED = BUF_UP_TO(YAML_BYTES_MAX + 1);
    int rc = file_read(path, YAML_BYTES_MAX, &text, err);

    return rc < 0 ? rc : parse(buf_str(&text), path, mode, ret, err);
}

static int load_status(struct json_object *status, enum matcher_mode mode, struct am_config **ret,
                       struct err *err)
{
    struct json_object *config = json_object_object_get(status, "config");

    return parse(am_text_of(config, "original"), "the server's configuration", mode, ret, err);
}

struct am_config *routes_of_status(struct json_object *status, enum matcher_mode mode)
{
    struct am_config *c = NULL;

    return load_status(status, mode, &c, NULL) == 0 ? c : NULL;
}

static int load_remote(const struct cli_args *a, struct am *am, struct am_config **ret,
                       struct err *err)
{
    struct cli_response response CLEARED_RESPONSE = {0};
    int rc = am_get_status(a, am, &response, err);

    return rc < 0 ? rc : load_status(response.json, am->mode, ret, err);
}

/* Loads the configuration from --config.file, or else from the server. The error message lists as
 * many of the file's errors as fit. Free the result with am_config_free. */
static int routes_load(const struct cli_args *a, struct am *am, struct am_config **ret,
                       struct err *err)
{
    const char *file = cli_get(a, "config.file"), *url = cli_get(a, "alertmanager.url");

    if (file == NULL && url == NULL)
        return err_set(err, -EINVAL,
                       "You have to specify one of --config.file or --alertmanager.url flags.");
    if (file == NULL)
        return load_remote(a, am, ret, err);
    /* Warn only where amtool does. A URL in tocsinctl.yml is a default that options override. */
    if (url != NULL && (cli_get_given(a, "alertmanager.url") != NULL ||
                        settings_amtool_sets(a->settings, "alertmanager.url")))
        cli_warn("--config.file flag overrides the --alertmanager.url.");
    return load_file(file, am->mode, ret, err);
}

/* --- Drawing the tree --- */

/* Appends the line for one route. When drawing an alert's path through the tree, callers show the
 * receiver only for the final routes and never show `continue`. */
static void add_route(struct buf *b, const struct route *r, bool show_continue, bool show_receiver)
{
    if (r->matchers.n == 0)
        buf_add_str(b, STR("default-route"));
    else
        matchers_add_text(b, &r->matchers);
    if (r->continue_matching && show_continue)
        buf_add_str(b, STR("  continue: true"));
    if (show_receiver) {
        buf_add_str(b, STR("  receiver: "));
        buf_add_str(b, r->receiver->name);
    }
    buf_add_char(b, '\n');
}

static bool route_matches(const struct route *r, const struct labels *labels)
{
    return labels == NULL || matchers_match(&r->matchers, *labels);
}

/* Returns the index of the next child to draw, starting at `from`, or children_n if there is
 * none. */
static size_t next_child(const struct route *r, const struct labels *labels, size_t from)
{
    if (labels != NULL && from > 0 && route_matches(r->children[from - 1], labels) &&
        !r->children[from - 1]->continue_matching)
        return r->children_n;
    for (size_t i = from; i < r->children_n; i++)
        if (route_matches(r->children[i], labels))
            return i;
    return r->children_n;
}

static void add_branch(struct buf *b, const struct route *r, const struct labels *labels,
                       struct buf *indent, bool last)
{
    size_t before = indent->n, child = next_child(r, labels, 0);

    buf_add_str(b, buf_str(indent));
    buf_add_str(b, last ? STR("└── ") : STR("├── "));
    add_route(b, r, labels == NULL, labels == NULL || child == r->children_n);
    /* U+00A0 is a no-break space. */
    buf_add_str(indent, last ? STR("    ") : STR("│\u00a0\u00a0 "));
    while (child < r->children_n) {
        size_t next = next_child(r, labels, child + 1);

        add_branch(b, r->children[child], labels, indent, next == r->children_n);
        child = next;
    }
    indent->n = before;
    if (indent->cap > 0)
        indent->p[before] = '\0';
}

/* Draws the routing tree in the same way as amtool. If `labels` is not NULL, draws only the routes
 * that they match. */
static void print_tree(const struct route *root, const struct labels *labels)
{
    struct buf b CLEARED = BUF_EMPTY, indent CLEARED = BUF_EMPTY;

    buf_add_str(&b, STR(".\n"));
    add_branch(&b, root, labels, &indent, true);
    (void)fwrite(b.p, 1, b.n, stdout);
}

int routes_run_show(const struct cli_args *a)
{
    struct am_config *c;
    struct err err;
    struct am am;

    if (am_open(a, &am, &err) < 0 || routes_load(a, &am, &c, &err) < 0)
        return cli_fail("%s", err.text);
    printf("Routing tree:\n");
    print_tree(c->root, NULL);
    printf("\n");
    am_config_free(c);
    return 0;
}

/* --- Testing the tree --- */

static int test_labels(const struct cli_args *a, const struct am *am, const struct am_config *c,
                       struct err *err)
{
    const char *verify = cli_get(a, "verify.receivers");
    size_t n = a->args_n;
    const char *const *args = args_split_matchers(a->args, &n, am->mode, am->arena);
    struct label *v = ARENA_ARRAY(am->arena, struct label, n);
    struct route_list found;
    struct labels labels;
    struct buf receivers CLEARED = BUF_EMPTY;
    int status = 0;

    if (args_labels(args, n, "labels", am->mode, am->arena, &labels, err) < 0)
        return err_wrap(err, "Failed to parse labels");
    memcpy(v, labels.v, labels.n * sizeof(*v));
    /* Drops labels with empty values, which count as absent. */
    labels = (struct labels){.v = v, .n = labels_sort(v, labels.n)};
    if (cli_on(a, "tree")) {
        printf("Matching routes:\n");
        print_tree(c->root, &labels);
        printf("\n\n");
    }
    found = route_match(c->root, labels, am->arena);
    for (size_t i = 0; i < found.n; i++) {
        if (i > 0)
            buf_add_char(&receivers, ',');
        buf_add_str(&receivers, found.v[i]->receiver->name);
    }
    printf("%s\n", receivers.p);
    if (verify != NULL && verify[0] != '\0' && !str_eq_c(buf_str(&receivers), verify)) {
        printf("WARNING: Expected receivers did not match resolved receivers.\n");
        status = 1;
    }
    return status;
}

static int run_cases(const char *path, const struct am_config *c, struct err *err)
{
    struct route_tests t = {
        .name = str_from(path), .zones = cli_interval_zones(), .known = zoneinfo_known};
    struct buf text CLEARED = BUF_UP_TO(YAML_BYTES_MAX + 1), out CLEARED = BUF_EMPTY;
    int rc = file_read(path, YAML_BYTES_MAX, &text, err);

    if (rc == 0)
        rc = route_tests_run(&t, buf_str(&text), c, &out, err);
    (void)fwrite(out.p, 1, out.n, stdout);
    return rc;
}

int routes_run_test(const struct cli_args *a)
{
    const char *tests = cli_get(a, "tests");
    struct am_config *c;
    struct err err;
    struct am am;
    int rc;

    if (tests != NULL && a->args_n > 0)
        return cli_fail(
            "unexpected argument \"%s\": with --tests, labels are read from the test file",
            a->args[0]);
    if (am_open(a, &am, &err) < 0 || routes_load(a, &am, &c, &err) < 0)
        return cli_fail("%s", err.text);
    rc = tests != NULL ? run_cases(tests, c, &err) : test_labels(a, &am, c, &err);
    am_config_free(c);
    return rc < 0 ? cli_fail("%s", err.text) : rc;
}
