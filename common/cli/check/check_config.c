/* Implements "tocsinctl check-config", which validates configuration files as the daemons would,
 * without starting one. Also implements "config-reference" and "config-schema". */
#include "common/base/vec.h"
#include "common/cli/check/check_client_files.h"
#include "common/cli/check/check_forwarding.h"
#include "common/cli/check/check_global.h"
#include "common/cli/check/check_web_and_tls.h"
#include "common/cli/config/route_test_runner.h"
#include "common/cli/lib/am_client.h"
#include "common/cli/lib/text_input.h"
#include "common/cli/lib/time_args.h"
#include "common/core/config/json_schema.h"
#include "common/core/config/lint.h"
#include "common/core/config/lint_receivers.h"
#include "common/core/config/reference_doc.h"
#include "common/core/config/template_check.h"
#include "common/io/sys/clock_and_entropy.h"
#include "common/io/sys/template_files.h"
#include "common/io/sys/zoneinfo.h"
#include "edge/core/config/config.h"
#include "edge/core/config/federation_load.h"
#include "global/core/config/delegation/config_tree.h"

#include <poll.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

static bool print_lints(const char *path, const struct am_config *c, bool federated,
                        enum strictness strict)
{
    struct lint_options options = {.wall_ms = clock_wall_ms(), .receivers_elsewhere = federated};
    struct error_list found = {0};

    config_lint(c, options, &found);
    return print_warnings(path, &found, strict);
}

static bool print_found(const char *path, const struct am_config *c, struct str text,
                        enum strictness strict)
{
    struct template_check_input s = {.receivers = &c->receivers, .routes = c->root, .text = text};

    (void)printf("Found:\n - global config\n - route\n - %zu inhibit rules\n - %zu receivers\n",
                 c->inhibit_rules_n, c->receivers.n);
    return check_templates(path, c->templates, s, strict);
}

/* Prints a warning and returns false if the file expects peers but an empty
 * --cluster.listen-address disables clustering. */
static bool print_peers(const char *path, const struct federation_config *f,
                        const char *cluster_address)
{
    if (cluster_address == NULL || cluster_address[0] != '\0' || f->peers.expected <= 1)
        return true;
    (void)printf("%s:%d: peers.expected is %zu, but clustering is disabled because "
                 "--cluster.listen-address is empty (warning)\n",
                 path, f->peers.line, f->peers.expected);
    return false;
}

/* Whether --web.config.file defines a way to log in. */
enum logins { LOGINS_UNKNOWN, LOGINS_NONE, LOGINS_SOME };

/* Warns if standby is configured but no user can log in to acknowledge incidents at the edge.
 * Returns false if the warning fails the check. */
static bool check_standby_logins(const char *path, const struct federation_config *f,
                                 enum logins logins, enum strictness strict)
{
    if (logins != LOGINS_NONE || f->standby.steps_n == 0)
        return true;
    (void)printf("%s: no users are configured in --web.config.file, so no one can acknowledge "
                 "incidents at the edge while it is on standby (warning)\n",
                 path);
    return !strict;
}

/* The Alertmanager file that other files of an edge are checked against. */
struct alertmanager {
    const struct named_file *file; /* NULL if the command names none for this edge. */
    struct am_config *config;      /* NULL if there is no file, or if it has errors. */
};

/* Adds a note that says what was skipped because the Alertmanager file is not available. */
static void note_unchecked(const struct check *check, const struct alertmanager *am,
                           const char *skipped, struct config_report *report)
{
    struct error_list *notes = &report->warnings;

    if (am->file != NULL)
        error_list_add_note(notes, 0, "%s, because %s has errors", skipped, am->file->path);
    else if (check->files.of_kind[CONFIG_OF_EDGE] == 0)
        error_list_add_note(notes, 0, "%s; also pass the edge's Alertmanager configuration file",
                            skipped);
    else
        error_list_add_note(notes, 0,
                            "%s; pass exactly one Alertmanager configuration file from the same "
                            "directory",
                            skipped);
}

static void print_heartbeats(const struct watch_config *w)
{
    if (w->heartbeats.n > 0)
        (void)printf(" - %zu heartbeat monitors\n", w->heartbeats.n);
    if (w->snitch.url.n > 0)
        (void)printf(" - dead man's switch\n");
}

static bool check_heartbeats(const struct named_file *f, const struct check *check,
                             struct config_report *report)
{
    struct edge_config c = {.arena = cli_arena()};
    bool valid = edge_config_add_watch(&c, buf_str(&f->text), check->mode, report) == 0;
    bool good = print_result(f, report, check->strict);

    if (valid) {
        (void)printf("Found:\n");
        print_heartbeats(&c.watch);
    }
    monitor_rules_clear(&c.watch.heartbeats);
    return good;
}

static enum logins find_logins(const struct file_list *files, const struct named_file *federation)
{
    enum logins logins = LOGINS_UNKNOWN;

    VEC_EACH (files, const struct named_file, f) {
        struct config_report report CLEARED_REPORT = {.name = str_from(f->path)};

        if (f->kind != CONFIG_OF_WEB || !file_list_web_applies(files, f, federation))
            continue;
        if (f->read_error.code == 0 && check_web(f->path, buf_str(&f->text), &report))
            logins = LOGINS_SOME;
        else if (logins == LOGINS_UNKNOWN && report.errors.n == 0 &&
                 (f->read_error.code == 0 || f->path[0] == '\0'))
            logins = LOGINS_NONE;
    }
    return logins;
}

/* Test-renders the templated fields of receivers whose template files are unknown. A call of an
 * undefined template is therefore not reported. */
static bool check_inline_templates(const char *path, struct template_check_input s,
                                   enum strictness strict)
{
    struct template_set *set = template_set_load(NULL, 0, NULL);
    struct error_list found CLEARED_ERRORS = {0}, kept = {0};

    s.templates = set;
    check_rendering(s, &found);
    VEC_EACH (&found, struct error_entry, it) {
        if (strstr(it->text, ": template \"") == NULL)
            (it->note ? error_list_add_note : error_list_add)(&kept, it->line, "%s", it->text);
    }
    template_set_free(set);
    return print_warnings(path, &kept, strict);
}

static void print_hub(const struct hub_sites *h)
{
    if (h->sites_n == 0)
        return;
    (void)printf(" - hub for these values of the label " STR_FMT, STR_ARG(h->label));
    for (size_t i = 0; i < h->sites_n; i++)
        (void)printf("%s " STR_FMT, i == 0 ? ":" : ",", STR_ARG(h->sites[i]));
    (void)printf("\n");
}

static void check_hub(const struct federation_config *c, int line, const struct check *check,
                      struct error_list *warnings)
{
    check_hub_permission(c->site, &c->reports_for, line, check, warnings);
    VEC_EACH (&c->watch.heartbeats, const struct monitor_rule, m) {
        if (m->per_site)
            return;
    }
    error_list_add_note(warnings, line,
                        "this hub has no heartbeat monitor with per_site, so a lost site would "
                        "look as if it had recovered; set \"per_site: true\" on the monitor for "
                        "Watchdog");
}

/* Prints the summary and the remaining warnings for a valid federation file. `am` may be NULL. */
static bool print_federation(const struct named_file *f, const struct federation_config *c,
                             const struct am_config *am, const struct check *check)
{
    struct template_check_input s = {.receivers = &c->receivers, .text = buf_str(&f->text)};
    enum logins logins = find_logins(&check->files, f);
    bool good = print_peers(f->path, c, check->cluster_address) || !check->strict;

    good = check_standby_logins(f->path, c, logins, check->strict) && good;
    (void)printf("Found:\n - site " STR_FMT "\n - %zu global nodes\n", STR_ARG(c->site),
                 c->uplink.globals_n);
    print_hub(&c->reports_for);
    if (c->standby.steps_n > 0)
        (void)printf(" - %zu standby steps%s\n", c->standby.steps_n,
                     logins == LOGINS_UNKNOWN
                         ? " (acknowledging at the edge requires a user in its --web.config.file)"
                         : "");
    print_heartbeats(&c->watch);
    if (c->receivers.n == 0)
        return good;
    (void)printf(" - %zu receivers\n", c->receivers.n);
    good = (am != NULL ? check_templates(f->path, am->templates, s, check->strict)
                       : check_inline_templates(f->path, s, check->strict)) &&
           good;
    return print_receiver_lints(f->path, &c->receivers, check->strict) && good;
}

/* Loads the parts that federation_load skips if it has no Alertmanager configuration. Returns
 * whether anything remains unchecked. */
static bool load_without_alertmanager(struct config_loader *l, const struct yaml_node *root,
                                      struct federation_config *c)
{
    l->tocsin_format = l->global_unknown = true;
    receivers_load(l, yaml_find(root, "receivers"), &c->receivers);
    return c->receivers.n + c->standby.steps_n + c->fallbacks_n + c->forward_receivers.n > 0;
}

static bool print_forwarding(const struct federation_config *c, const struct alertmanager *am,
                             enum strictness strict)
{
    struct error_list found = {0};

    check_forwarding(c, am->config, &found);
    return print_warnings(am->file->path, &found, strict);
}

static bool check_federation(const struct named_file *f, const struct alertmanager *am,
                             const struct check *check, struct config_report *report)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct config_loader l = {.arena = a,
                              .errors = &report->errors,
                              .warnings = &report->warnings,
                              .mode = check->mode,
                              .directory = config_report_directory(report)};
    struct federation_config c = {0};
    struct yaml_node *root;
    bool good, incomplete = false;

    if (config_report_parse(report, buf_str(&f->text), true, a, &root) == 0) {
        const struct yaml_node *forward;
        struct step_receivers receivers = {0};

        federation_load(&l, root, am->config, &c);
        incomplete = am->config == NULL && load_without_alertmanager(&l, root, &c);
        if (report->errors.n == 0)
            receivers = (struct step_receivers){&c.receivers,
                                                am->config != NULL ? &am->config->receivers : NULL};
        check_step_users(root, receivers, check, a, &report->warnings);
        forward = report->errors.n == 0 ? yaml_find(root, "forward") : NULL;
        if (forward != NULL)
            check_probe_forwarding(&c, am->config, forward->line, &report->warnings);
        if (report->errors.n == 0 && c.reports_for.sites_n > 0)
            check_hub(&c, yaml_find(root, "reports_for")->line, check, &report->warnings);
    }
    config_report_sort(report);
    if (incomplete && report->errors.n == 0)
        note_unchecked(check, am,
                       "references to receivers, global defaults and template files were not "
                       "checked",
                       report);
    good = print_result(f, report, check->strict);
    if (report->errors.n == 0)
        good = print_federation(f, &c, am->config, check) && good;
    if (report->errors.n == 0 && am->config != NULL)
        good = print_forwarding(&c, am, check->strict) && good;
    matchers_clear(&c.forward);
    monitor_rules_clear(&c.watch.heartbeats);
    return good;
}

/* Validates a file of route tests, and runs them if the Alertmanager configuration is available. */
static bool check_route_tests(const struct named_file *f, const struct alertmanager *am,
                              const struct check *check, struct config_report *report)
{
    struct route_tests t = {
        .name = str_from(f->path), .zones = cli_interval_zones(), .known = zoneinfo_known};
    size_t n = route_tests_check(buf_str(&f->text), report);
    struct buf results CLEARED = BUF_EMPTY;
    struct err err = {0};
    bool good;

    if (report->errors.n == 0 && am->config == NULL) {
        note_unchecked(check, am, "the route tests were not run", report);
        buf_add_fmt(&results, "Found:\n - %zu test cases\n", n);
    } else if (report->errors.n == 0 &&
               route_tests_run(&t, buf_str(&f->text), am->config, &results, &err) != 0) {
        error_list_add(&report->errors, 0, "the routes in %s do not pass these tests",
                       am->file->path);
    }
    good = print_result(f, report, check->strict);
    (void)fwrite(results.p, 1, results.n, stdout);
    return good;
}

/* Checks a file in Alertmanager's format. Sets am->config if the file is valid. */
static bool check_alertmanager(const struct named_file *f, struct alertmanager *am,
                               const struct check *check, struct config_report *report)
{
    struct am_config *c = NULL;
    bool valid = am_config_parse(buf_str(&f->text), check->mode, &c, report) == 0 &&
                 am_config_check_locations(c, report, zoneinfo_known, cli_zones()) == 0;
    bool good = print_result(f, report, check->strict), federated = false;

    VEC_EACH (&check->files, const struct named_file, it) {
        if (it->kind == CONFIG_OF_FEDERATION && it->alertmanager == f)
            federated = true;
    }
    if (valid)
        good = print_found(f->path, c, buf_str(&f->text), check->strict) && good;
    if (c != NULL)
        good = print_lints(f->path, c, federated, check->strict) && good;
    if (valid)
        am->config = c;
    else
        am_config_free(c);
    return good;
}

/* Checks a file that has no summary and does not depend on other files. */
static bool check_simple(const struct named_file *f, const struct check *check,
                         struct config_report *report)
{
    if (f->kind == CONFIG_OF_WEB)
        (void)check_web(f->path, buf_str(&f->text), report);
    else if (f->kind == CONFIG_OF_CLUSTER_TLS)
        check_cluster_tls(f->path, buf_str(&f->text), report);
    else if (f->kind == CONFIG_OF_HTTP)
        check_http_file(buf_str(&f->text), report);
    else
        check_settings_file(buf_str(&f->text), report);
    return print_result(f, report, check->strict);
}

/* Checks one file and prints the result. */
static bool check_file(const struct named_file *f, struct alertmanager *am,
                       const struct check *check)
{
    struct config_report report CLEARED_REPORT = {.name = str_from(f->path)};
    bool good;

    if (f->kind == CONFIG_OF_WEB && f->path[0] == '\0')
        return true; /* As in the daemons, an empty path means no file. */
    if (f->read_error.code != 0) {
        (void)printf("Checking '%s'  FAILED: %s\n\n", f->path, f->read_error.text);
        return false;
    }
    check_user_references(f, check, &report.warnings);
    switch (f->kind) {
    case CONFIG_OF_EDGE:
        good = check_alertmanager(f, am, check, &report);
        break;
    case CONFIG_OF_FEDERATION:
        good = check_federation(f, am, check, &report);
        break;
    case CONFIG_OF_ROUTE_TESTS:
        good = check_route_tests(f, am, check, &report);
        break;
    case CONFIG_OF_WATCH:
        good = check_heartbeats(f, check, &report);
        break;
    case CONFIG_OF_GLOBAL:
        good = check_global(f, check, &report);
        break;
    case CONFIG_OF_TEAM:
    case CONFIG_OF_USERS:
        good = check_team_file(f, check);
        break;
    case CONFIG_OF_SCENARIOS:
        good = check_scenarios(f, check, &report);
        break;
    default:
        good = check_simple(f, check, &report);
    }
    (void)printf("\n");
    return good;
}

static bool needs_alertmanager(const struct named_file *f)
{
    return f->kind == CONFIG_OF_FEDERATION || f->kind == CONFIG_OF_ROUTE_TESTS;
}

/* Checks an Alertmanager file followed by the files that belong to it. If `file` is NULL, checks
 * the files that lack an Alertmanager file. Returns the number of files that failed. */
static size_t check_edge(const struct named_file *file, const struct check *check)
{
    struct alertmanager am = {.file = file};
    size_t failed = file != NULL && !check_file(file, &am, check);

    VEC_EACH (&check->files, const struct named_file, f) {
        if (needs_alertmanager(f) && f->alertmanager == file)
            failed += !check_file(f, &am, check);
    }
    am_config_free(am.config);
    return failed;
}

static bool has_option(const struct file_list *files, enum config_kind_of kind)
{
    VEC_EACH (files, const struct named_file, f) {
        if (f->kind == kind && f->by_option)
            return true;
    }
    return false;
}

/* Returns whether the file was passed only so that a team's files can be checked against it. Errors
 * in the files of other teams must not fail that check. */
static bool is_only_context(const struct named_file *f, const struct file_list *files)
{
    return f->kind == CONFIG_OF_GLOBAL && f->by_option && f->read_error.code == 0 &&
           files->of_kind[CONFIG_OF_TEAM] > 0;
}

static int check_files(const struct check *check)
{
    const struct file_list *files = &check->files;
    struct alertmanager none = {0};
    size_t failed = 0;

    if (has_option(files, CONFIG_OF_FEDERATION) && has_option(files, CONFIG_OF_WATCH) &&
        files->of_kind[CONFIG_OF_EDGE] <= 1)
        return cli_fail("--heartbeats.config cannot be combined with --federation.config; put "
                        "\"heartbeats\" and \"snitch\" in the federation file instead");
    VEC_EACH (files, const struct named_file, f) {
        if (f->kind == CONFIG_OF_EDGE)
            failed += check_edge(f, check);
    }
    failed += check_edge(NULL, check);
    VEC_EACH (files, const struct named_file, f) {
        if (f->kind != CONFIG_OF_EDGE && !needs_alertmanager(f) && !is_only_context(f, files))
            failed += !check_file(f, &none, check);
    }
    return failed > 0 ? cli_fail("failed to validate %zu file(s)", failed) : 0;
}

static bool stdin_is_terminal(void)
{
    struct stat st;

    return fstat(STDIN_FILENO, &st) < 0 || S_ISCHR(st.st_mode);
}

static bool stdin_has_data(void)
{
    int bytes = 0;
    struct pollfd in = {.fd = STDIN_FILENO, .events = POLLIN};

    return poll(&in, 1, -1) == 1 && ioctl(STDIN_FILENO, FIONREAD, &bytes) == 0 && bytes > 0;
}

static int run(const struct cli_args *a)
{
    struct check check = {.cluster_address = cli_get(a, "cluster.listen-address"),
                          .ignore_team_errors = cli_on(a, "ignore-team-errors"),
                          .strict = cli_on(a, "pedantic") ? CHECK_PEDANTIC
                                    : cli_on(a, "strict") ? CHECK_STRICT
                                                          : CHECK_LENIENT};
    struct file_list *files = &check.files;
    struct err err;
    int status;

    if (am_features(cli_get(a, "enable-feature"), &check.mode, &err) < 0)
        return cli_fail("%s", err.text);
    file_list_read(a, files);
    /* Standard input is optional if the only files are those of --web.config.file. */
    if (a->args_n == 0 && files->n == files->of_kind[CONFIG_OF_WEB] && !stdin_is_terminal() &&
        (files->n == 0 || stdin_has_data()))
        file_list_add(files, "/dev/stdin");
    file_list_pair(files);
    check.contexts = check_contexts_new(files);
    status = files->n > 0
                 ? check_files(&check)
                 : cli_fail("no files to check; pass a file as an argument or on standard input");
    check_contexts_free(check.contexts);
    file_list_clear(files);
    return status;
}

static int print_reference(const struct cli_args *a UNUSED)
{
    struct buf b CLEARED = BUF_EMPTY;

    config_reference_add(&b, &federation_section, &global_section, &team_file_section);
    (void)fwrite(b.p, 1, b.n, stdout);
    return 0;
}

static int print_schema(const struct cli_args *a)
{
    struct buf b CLEARED = BUF_EMPTY;

    if (strcmp(a->args[0], "global") == 0)
        config_json_schema_add(&b, "tocsin global.yml", &global_section);
    else if (strcmp(a->args[0], "federation") == 0)
        config_json_schema_add(&b, "tocsin federation file", &federation_section);
    else if (strcmp(a->args[0], "team") == 0)
        config_json_schema_add(&b, "tocsin team file", &team_file_section);
    else
        return cli_fail("unknown schema \"%s\"; expected global, team or federation", a->args[0]);
    (void)fwrite(b.p, 1, b.n, stdout);
    return 0;
}

static const struct cli_option options[] = {
    {.name = "federation.config",
     .repeat = true,
     .value = "FILE",
     .help = "Federation file of an edge"},
    {.name = "heartbeats.config",
     .repeat = true,
     .value = "FILE",
     .help = "Heartbeats file of an edge that has no federation file"},
    {.name = "cluster.listen-address",
     .value = "ADDRESS",
     .help = "Cluster address that the edge is started with; empty if clustering is disabled"},
    {.name = "web.config.file",
     .repeat = true,
     .value = "FILE",
     .help = "Web configuration file with TLS settings and users; empty if the node has none"},
    {.name = "global.config",
     .repeat = true,
     .value = "FILE",
     .help = "Configuration file of the global tier"},
    {.name = "ignore-team-errors",
     .help = "Print errors in the team files and user files of global.yml, but do not fail"},
    {.name = "strict", .help = "Fail on warnings as well as errors"},
    {.name = "pedantic", .help = "Fail on notes as well as warnings and errors"},
};

static const struct cli_command commands[] = {
    {
        .name = "check-config",
        .args = "[FILE...]",
        .summary = "Validate configuration files",
        .text = "Validates configuration files and their templates in the same way as the\n"
                "daemons, without starting a daemon. The kind of each FILE is detected from its\n"
                "keys. It can be an Alertmanager configuration, a federation file, a heartbeats\n"
                "file, global.yml, a team file, a user file, paging scenarios, a web\n"
                "configuration, a cluster TLS configuration, route tests, tocsinctl.yml or an\n"
                "HTTP client configuration. If you specify no files, the command reads standard\n"
                "input.\n\n"
                "global.yml is checked together with all its team files. A team file is checked\n"
                "against the file given with --global.config, or else the nearest global.yml in\n"
                "a directory above it. Errors in other teams' files are then ignored, and no\n"
                "secret file is read. Without a global.yml, notes list the names that could not\n"
                "be checked. Paging scenarios are run against the same global.yml.\n\n"
                "A federation file is checked against the Alertmanager configuration file, and\n"
                "route tests are run against it. If you pass several Alertmanager files, the\n"
                "file in the same directory is used. If there is none, a note says what was not\n"
                "checked. Notes also show where paging can differ from the routes, such as time\n"
                "intervals that stop pages.\n\n"
                "If you pass global.yml together with federation files or web configurations,\n"
                "the command lists every standby step and login that names an unknown user. It\n"
                "also warns if a hub lists a site that global.yml does not permit.\n\n"
                "Each problem is printed with its file name and line number. Errors always\n"
                "cause exit status 1. Warnings describe valid settings that produce a wrong\n"
                "result, such as a route that no alert can reach, and cause exit status 1\n"
                "with --strict. Notes are advice, and cause exit status 1 only with\n"
                "--pedantic. New versions of tocsin can add notes. For details, see\n"
                "docs/operate/configuration.md.\n\n"
                "Examples:\n"
                "  tocsinctl check-config alertmanager.yml federation.yml\n"
                "  tocsinctl check-config teams/storage/team.yml\n"
                "  tocsinctl check-config --strict */*.yml",
        .sets = {CLI_SET(options), CLI_SET(am_options)},
        .run = run,
    },
    {
        .name = "config-reference",
        .summary = "Print the configuration reference",
        .text = "Prints a Markdown document that lists every configuration key with its type,\n"
                "default value and description.\n\n"
                "Example:\n"
                "  tocsinctl config-reference > reference.md",
        .run = print_reference,
    },
    {
        .name = "config-schema",
        .args = "KIND",
        .summary = "Print a JSON Schema for editors",
        .text = "Prints a JSON Schema (draft-07) that editors can use to complete and validate\n"
                "a configuration file. KIND is \"global\" for global.yml, \"team\" for a team\n"
                "file, or \"federation\" for the federation file.\n\n"
                "The schemas are also installed in /usr/share/tocsin/schemas. To use a schema\n"
                "with the YAML language server, add a comment at the top of the file:\n"
                "  # yaml-language-server: $schema=/usr/share/tocsin/schemas/global.schema.json\n\n"
                "A schema cannot detect every error, so also run check-config.\n\n"
                "Example:\n"
                "  tocsinctl config-schema global > global.schema.json",
        .run = print_schema,
    },
};

const struct cli_table cli_check_config = {.commands = commands, .n = ARRAY_SIZE(commands)};
