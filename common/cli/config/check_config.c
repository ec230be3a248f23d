/* Implements "tocsinctl check-config", which validates configuration files as the daemons would,
 * without starting one. Also implements "config-reference" and "config-schema". */
#include "common/base/vec.h"
#include "common/cli/config/check_contacts.h"
#include "common/cli/config/check_postgres.h"
#include "common/cli/config/check_web_and_tls.h"
#include "common/cli/config/config_kind.h"
#include "common/cli/lib/am_client.h"
#include "common/core/config/json_schema.h"
#include "common/core/config/lint.h"
#include "common/core/config/lint_receivers.h"
#include "common/core/config/reference_doc.h"
#include "common/core/config/template_check.h"
#include "common/io/sys/clock_and_entropy.h"
#include "common/io/sys/files.h"
#include "common/io/sys/template_files.h"
#include "common/io/sys/zoneinfo.h"
#include "edge/core/config/config.h"
#include "edge/core/config/federation_load.h"
#include "global/core/config/config.h"
#include "global/core/config/oncall_coverage_check.h"

#include <poll.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

/* Errors always fail the check. --strict adds warnings, and --pedantic adds warnings and notes. */
enum strictness { CHECK_LENIENT, CHECK_STRICT, CHECK_PEDANTIC };

static bool passes(const struct error_list *warnings, enum strictness strict)
{
    return strict == CHECK_LENIENT ||
           warnings->n == (strict == CHECK_PEDANTIC ? 0 : warnings->notes);
}

/* Prints the errors of the report, followed by its warnings, which are labeled as such. */
static void print_reports(const struct config_report *r)
{
    struct buf b CLEARED = BUF_EMPTY;

    config_report_add_errors(&b, r);
    (void)fwrite(b.p, 1, b.n, stdout);
    buf_reset(&b);
    config_report_add_warnings(&b, r);
    (void)fwrite(b.p, 1, b.n, stdout);
}

static bool read_text(const char *path, struct buf *ret)
{
    struct err err = {0};

    buf_init(ret, YAML_BYTES_MAX + 1);
    if (file_read(path, YAML_BYTES_MAX, ret, &err) == 0)
        return true;
    (void)printf("Checking '%s'  FAILED: %s\n\n", path, err.text);
    buf_clear(ret);
    return false;
}

/* Prints the result line and the report for one file. Returns false if its warnings fail the check
 * at this strictness. The caller must check for errors separately. */
static bool print_result(const char *path, const struct config_report *r, struct str text,
                         enum config_kind_of kind, enum strictness strict)
{
    const char *other = r->errors.n > 0 ? config_kind_other(text, kind) : NULL;

    /* amtool prints its only error directly after "FAILED: ", so our first error goes there too. */
    (void)printf("Checking '%s'  %s", path, r->errors.n > 0 ? "FAILED: " : "SUCCESS\n");
    print_reports(r);
    if (other != NULL)
        (void)printf("%s: this looks like %s\n", path, other);
    return passes(&r->warnings, strict);
}

/* Loads the templates and prints a separate result for them, as amtool does. Returns NULL on
 * error. */
static struct template_set *print_templates(struct str_list patterns)
{
    struct template_set *set = NULL;
    struct error_list m;
    int rc;

    error_list_init(&m);
    rc = template_files_load(patterns, &set, &m);
    (void)printf(" - %zu templates\n", patterns.n);
    if (patterns.n > 0 && rc == 0)
        (void)printf("  SUCCESS\n");
    VEC_EACH (&m, struct error_entry, it)
        (void)printf("  FAILED: %s\n", it->text);
    error_list_clear(&m);
    return set;
}

/* Prints findings that are valid but probably unintended, and clears `found`. Returns false if they
 * fail the check at this strictness. */
static bool print_warnings(const char *path, struct error_list *found, enum strictness strict)
{
    bool good = passes(found, strict);

    VEC_EACH (found, struct error_entry, it)
        (void)printf("%s:%d: %s%s\n", path, it->line, it->text,
                     it->note ? " (note)"
                     : strict ? ""
                              : " (warning)");
    if (found->left_out > 0)
        (void)printf("%s: %zu more warnings are not shown\n", path, found->left_out);
    error_list_clear(found);
    return good;
}

static bool print_lints(const char *path, const struct am_config *c, bool federated,
                        enum strictness strict)
{
    struct lint_options options = {.wall_ms = clock_wall_ms(), .receivers_elsewhere = federated};
    struct error_list found;

    error_list_init(&found);
    config_lint(c, options, &found);
    return print_warnings(path, &found, strict);
}

/* Parses the template files and test-renders every templated field. The caller fills in `s` except
 * for the templates, the time zones and the current time. */
static bool check_templates(const char *path, struct str_list patterns,
                            struct template_check_input s, enum strictness strict)
{
    struct template_set *set = print_templates(patterns);
    struct zoneinfo *zones = zoneinfo_new(NULL);
    struct error_list found;
    bool good = set != NULL;

    error_list_init(&found);
    s.templates = set;
    s.zones = (struct template_zones){.at = zoneinfo_at, .arg = zones};
    s.now = clock_now();
    if (set != NULL)
        (void)template_check_config(&s, &found);
    good = print_warnings(path, &found, strict) && good;
    zoneinfo_free(zones);
    template_set_free(set);
    return good;
}

static bool print_found(const char *path, const struct am_config *c, struct str text,
                        enum strictness strict)
{
    struct template_check_input s = {.receivers = &c->receivers, .routes = c->root, .text = text};

    (void)printf("Found:\n - global config\n - route\n - %zu inhibit rules\n - %zu receivers\n",
                 c->inhibit_rules_n, c->receivers.n);
    return check_templates(path, c->templates, s, strict);
}

static bool check_locations(const struct edge_config *c, struct config_report *report)
{
    struct zoneinfo *zones = zoneinfo_new(NULL);
    bool good = am_config_check_locations(c->am, report, zoneinfo_known, zones) == 0;

    zoneinfo_free(zones);
    return good;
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

static bool print_receiver_lints(const char *path, const struct receivers *all,
                                 enum strictness strict)
{
    struct error_list found;

    error_list_init(&found);
    for (size_t i = 0; i < all->n; i++)
        lint_receiver(&all->v[i], &found);
    return print_warnings(path, &found, strict);
}

/* Checks the receivers defined in the federation file. */
static bool check_own_receivers(const char *path, const struct edge_config *c, struct str text,
                                enum strictness strict)
{
    const struct receivers *own = &c->federation->receivers;
    struct template_check_input s = {.receivers = own, .text = text};

    if (own->n == 0)
        return true;
    (void)printf(" - %zu receivers\n", own->n);
    return check_templates(path, c->am->templates, s, strict) &&
           print_receiver_lints(path, own, strict);
}

struct edge_check {
    const char *federation; /* Path of the federation file, or NULL. */
    /* Path of the heartbeats file of an edge without federation, or NULL. */
    const char *heartbeats;
    /* Value of --cluster.listen-address, or NULL if it is not given. */
    const char *cluster_address;
    enum logins logins;
    enum matcher_mode mode;
    enum strictness strict;
};

static void print_heartbeats(const struct watch_config *w)
{
    if (w->heartbeats.n > 0)
        (void)printf(" - %zu heartbeat monitors\n", w->heartbeats.n);
    if (w->snitch.url.n > 0)
        (void)printf(" - dead man's switch\n");
}

/* Checks the --heartbeats.config file by loading it into the edge's configuration. */
static bool check_heartbeats_file(const char *path, struct edge_config *c,
                                  const struct edge_check *check)
{
    struct config_report report;
    struct buf text;
    bool good, warnings_ok;

    if (!read_text(path, &text))
        return false;
    config_report_init(&report, str_from(path));
    good = edge_config_add_watch(c, buf_str(&text), check->mode, &report) == 0;
    warnings_ok = print_result(path, &report, buf_str(&text), CONFIG_OF_WATCH, check->strict);
    if (good) {
        (void)printf("Found:\n");
        print_heartbeats(&c->watch);
    }
    (void)printf("\n");
    config_report_clear(&report);
    buf_clear(&text);
    return good && warnings_ok;
}

/* Checks a file in Alertmanager's format, together with the federation or heartbeats file if there
 * is one. */
static bool check_edge(const char *path, const struct edge_check *check)
{
    const char *federation_path = check->federation;
    struct config_report am, federation;
    struct edge_config *c = NULL;
    struct buf am_text, federation_text;
    bool warnings_ok;

    if (!read_text(path, &am_text))
        return false;
    if (federation_path != NULL && !read_text(federation_path, &federation_text)) {
        buf_clear(&am_text);
        return false;
    }
    config_report_init(&am, str_from(path));
    config_report_init(&federation, str_from(federation_path));

    struct str text = federation_path != NULL ? buf_str(&federation_text) : STR_EMPTY;
    bool good = edge_config_parse(buf_str(&am_text), federation_path != NULL ? &text : NULL,
                                  check->mode, &c, &am, &federation) == 0;

    good = good && check_locations(c, &am);
    warnings_ok = print_result(path, &am, buf_str(&am_text), CONFIG_OF_EDGE, check->strict);
    if (good)
        good = print_found(path, c->am, buf_str(&am_text), check->strict) && warnings_ok;
    if (c != NULL)
        good = print_lints(path, c->am, federation_path != NULL, check->strict) && good;
    (void)printf("\n");
    if (federation_path != NULL) {
        good =
            print_result(federation_path, &federation, text, CONFIG_OF_FEDERATION, check->strict) &&
            good;
        if (federation.errors.n == 0 && c != NULL) {
            if (!print_peers(federation_path, c->federation, check->cluster_address))
                good = good && !check->strict;
            good = check_standby_logins(federation_path, c->federation, check->logins,
                                        check->strict) &&
                   good;
            (void)printf("Found:\n - site " STR_FMT "\n - %zu global nodes\n",
                         STR_ARG(c->federation->site), c->federation->uplink.globals_n);
            if (c->federation->standby.steps_n > 0)
                (void)printf(
                    " - %zu standby steps%s\n", c->federation->standby.steps_n,
                    check->logins == LOGINS_UNKNOWN
                        ? " (acknowledging at the edge requires a user in its --web.config.file)"
                        : "");
            print_heartbeats(&c->watch);
            good = check_own_receivers(federation_path, c, text, check->strict) && good;
        }
        (void)printf("\n");
        buf_clear(&federation_text);
    }
    if (check->heartbeats != NULL && c != NULL)
        good = check_heartbeats_file(check->heartbeats, c, check) && good;
    edge_config_unref(c);
    config_report_clear(&am);
    config_report_clear(&federation);
    buf_clear(&am_text);
    return good;
}

static bool print_coverage(const char *path, const struct global_config *c, struct zoneinfo *zones,
                           enum strictness strict)
{
    struct error_list found;

    error_list_init(&found);
    coverage_check(c, clock_wall_ms(),
                   (struct interval_zones){.offset_s = zoneinfo_offset_s, .arg = zones}, &found);
    return print_warnings(path, &found, strict);
}

/* Adds a missing-contact finding with the template position removed from the message. The result
 * looks like 'receiver "mail": email[0]: to: user ann has no contact named "email"'. */
static void add_missing_contact(const struct person *p, const char *text, const char *missing,
                                struct error_list *ret)
{
    const char *where = strstr(text, ": template: ");
    const char *user = missing;

    while (user > text && strncmp(user, ": user ", strlen(": user ")) != 0)
        user--;
    if (where != NULL && where < user)
        error_list_add(ret, p->line, "%.*s%s", (int)(where - text), text, user);
    else
        error_list_add(ret, p->line, "%s", text);
}

/* Finds contacts that the user's receivers need but the user does not have. Other template errors
 * affect every user and have already been reported. */
static void find_missing_contacts(const struct person *p, struct template_check_input s,
                                  struct error_list *ret)
{
    struct receiver own[USER_RULES_MAX];
    struct receivers receivers = {.v = own, .n = p->rules_n};
    struct error_list found;

    for (size_t i = 0; i < p->rules_n; i++)
        own[i] = *p->rules[i].receiver;
    s.receivers = &receivers;
    s.user = &p->user;
    error_list_init(&found);
    (void)template_check_config(&s, &found);
    VEC_EACH (&found, struct error_entry, it) {
        const char *missing = strstr(it->text, " has no contact ");

        if (missing != NULL)
            add_missing_contact(p, it->text, missing, ret);
    }
    error_list_clear(&found);
}

static bool print_contacts(const char *path, const struct global_config *c, struct zoneinfo *zones,
                           enum strictness strict)
{
    struct template_check_input s = {.zones = {.at = zoneinfo_at, .arg = zones},
                                     .now = clock_now()};
    struct template_set *set = NULL;
    struct error_list missing;

    error_list_init(&missing);
    if (template_files_load(c->template_files, &set, &missing) == 0) {
        s.templates = set;
        for (size_t i = 0; i < c->users_n; i++) {
            find_missing_contacts(&c->users[i], s, &missing);
            check_contacts(&c->users[i], &missing);
        }
    }
    template_set_free(set);
    return print_warnings(path, &missing, strict);
}

static bool print_postgres(const char *path, const struct postgres_config *c,
                           enum strictness strict)
{
    struct error_list warnings;
    struct err err = {0};
    bool good;

    if (!postgres_is_configured(c))
        return true;
    (void)printf(" - PostgreSQL history\n");
    error_list_init(&warnings);
    good = check_postgres(c, path, &warnings, &err);
    if (!good)
        (void)printf("%s:%d: %s\n", path, c->line, err.text);
    return print_warnings(path, &warnings, strict) && good;
}

static bool check_global(const char *path, enum matcher_mode mode, enum strictness strict)
{
    struct zoneinfo *zones;
    struct config_report report;
    struct global_config *c = NULL;
    struct buf text;

    if (!read_text(path, &text))
        return false;
    config_report_init(&report, str_from(path));
    zones = zoneinfo_new(NULL);

    bool good = global_config_parse(buf_str(&text), mode, &c, &report) == 0 &&
                global_config_check_zones(c, &report, zoneinfo_known, zones) == 0;
    bool warnings_ok;

    warnings_ok = print_result(path, &report, buf_str(&text), CONFIG_OF_GLOBAL, strict);
    if (good) {
        struct template_check_input s = {.receivers = &c->receivers, .text = buf_str(&text)};

        (void)printf("Found:\n - %zu teams\n - %zu escalation policies\n - %zu rules\n"
                     " - %zu receivers\n",
                     c->teams_n, c->policies_n, c->rules_n - 1, c->receivers.n);
        if (c->users_n > 0)
            (void)printf(" - %zu users\n - %zu schedules\n", c->users_n, c->schedules_n);
        good = check_templates(path, c->template_files, s, strict) && warnings_ok;
        good = print_postgres(path, &c->history.postgres, strict) && good;
        good = print_receiver_lints(path, &c->receivers, strict) && good;
        good = print_contacts(path, c, zones, strict) && good;
        good = print_coverage(path, c, zones, strict) && good;
    }
    (void)printf("\n");
    global_config_unref(c);
    zoneinfo_free(zones);
    config_report_clear(&report);
    buf_clear(&text);
    return good;
}

static bool stdin_is_terminal(void)
{
    struct stat st;

    return fstat(STDIN_FILENO, &st) < 0 || S_ISCHR(st.st_mode);
}

static bool check_listener(const char *path, enum config_kind_of kind, struct edge_check *check)
{
    struct config_report report;
    struct buf text;
    bool good;

    if (kind == CONFIG_OF_WEB && path[0] == '\0') {
        /* As in the daemons, an empty path means no file. */
        check->logins = LOGINS_NONE;
        return true;
    }
    if (!read_text(path, &text))
        return false;
    config_report_init(&report, str_from(path));
    if (kind == CONFIG_OF_CLUSTER_TLS)
        check_cluster_tls(path, buf_str(&text), &report);
    else if (check_web(path, buf_str(&text), &report))
        check->logins = LOGINS_SOME;
    else if (report.errors.n == 0 && check->logins == LOGINS_UNKNOWN)
        check->logins = LOGINS_NONE;
    good = print_result(path, &report, buf_str(&text), kind, check->strict);
    good = good && report.errors.n == 0;
    (void)printf("\n");
    config_report_clear(&report);
    buf_clear(&text);
    return good;
}

/* Detects the kind of a configuration file from its keys. Assumes Alertmanager's format when
 * running as amtool, which supports no other, and for a pipe, which cannot be read twice. */
static enum config_kind_of detect_kind(const char *path)
{
    struct buf text CLEARED = BUF_UP_TO(YAML_BYTES_MAX + 1);
    struct stat st;
    struct err err;

    if (strcmp(cli_program(), "amtool") == 0 || stat(path, &st) < 0 || !S_ISREG(st.st_mode) ||
        file_read(path, YAML_BYTES_MAX, &text, &err) < 0)
        return CONFIG_OF_EDGE;
    return config_kind_detect(buf_str(&text), CONFIG_OF_EDGE);
}

struct paths {
    const char **v;
    size_t n, cap;
};

static void classify_files(const struct cli_args *a, struct paths ret[CONFIG_KINDS])
{
    static const char *const flags[CONFIG_KINDS] = {[CONFIG_OF_WATCH] = "heartbeats.config",
                                                    [CONFIG_OF_FEDERATION] = "federation.config",
                                                    [CONFIG_OF_GLOBAL] = "global.config",
                                                    [CONFIG_OF_WEB] = "web.config.file"};

    for (size_t kind = 0; kind < CONFIG_KINDS; kind++) {
        const char *path;

        for (size_t at = 0; flags[kind] != NULL && (path = cli_next(a, flags[kind], &at)) != NULL;)
            *VEC_PUSH(&ret[kind]) = path;
    }
    for (size_t i = 0; i < a->args_n; i++) {
        struct paths *of_kind = &ret[detect_kind(a->args[i])];

        *VEC_PUSH(of_kind) = a->args[i];
    }
}

/* Checks all edge configurations and returns the number of failed checks. */
static size_t check_edges(const struct paths files[CONFIG_KINDS], struct edge_check check)
{
    const struct paths *edges = &files[CONFIG_OF_EDGE], *watches = &files[CONFIG_OF_WATCH],
                       *federations = &files[CONFIG_OF_FEDERATION];
    size_t failed = 0;

    for (size_t i = 0; i < federations->n; i++) {
        check.federation = federations->v[i];
        failed += !check_edge(edges->v[0], &check);
    }
    for (size_t i = 0; i < watches->n; i++) {
        check.heartbeats = watches->v[i];
        failed += !check_edge(edges->v[0], &check);
    }
    for (size_t i = 0; federations->n + watches->n == 0 && i < edges->n; i++)
        failed += !check_edge(edges->v[i], &check);
    return failed;
}

static int check_files(const struct paths files[CONFIG_KINDS], struct edge_check check)
{
    const struct paths *watches = &files[CONFIG_OF_WATCH], *globals = &files[CONFIG_OF_GLOBAL],
                       *federations = &files[CONFIG_OF_FEDERATION];
    size_t failed = 0;

    if (federations->n + watches->n > 0 && files[CONFIG_OF_EDGE].n != 1)
        return cli_fail("--%s.config requires exactly one Alertmanager configuration file as an "
                        "argument, because %s is checked against it",
                        federations->n > 0 ? "federation" : "heartbeats",
                        federations->n > 0 ? federations->v[0] : watches->v[0]);
    if (federations->n > 0 && watches->n > 0)
        return cli_fail("--heartbeats.config cannot be combined with --federation.config; put "
                        "\"heartbeats\" and \"snitch\" in the federation file instead");
    for (enum config_kind_of kind = CONFIG_OF_WEB; kind <= CONFIG_OF_CLUSTER_TLS; kind++) {
        for (size_t i = 0; i < files[kind].n; i++)
            failed += !check_listener(files[kind].v[i], kind, &check);
    }
    failed += check_edges(files, check);
    for (size_t i = 0; i < globals->n; i++)
        failed += !check_global(globals->v[i], check.mode, check.strict);
    return failed > 0 ? cli_fail("failed to validate %zu file(s)", failed) : 0;
}

static bool stdin_has_data(void)
{
    int bytes = 0;
    struct pollfd in = {.fd = STDIN_FILENO, .events = POLLIN};

    return poll(&in, 1, -1) == 1 && ioctl(STDIN_FILENO, FIONREAD, &bytes) == 0 && bytes > 0;
}

static int run(const struct cli_args *a)
{
    struct edge_check check = {.cluster_address = cli_get(a, "cluster.listen-address"),
                               .strict = cli_on(a, "pedantic") ? CHECK_PEDANTIC
                                         : cli_on(a, "strict") ? CHECK_STRICT
                                                               : CHECK_LENIENT};
    struct paths files[CONFIG_KINDS] = {0};
    struct err err;
    int status;

    if (am_features(cli_get(a, "enable-feature"), &check.mode, &err) < 0)
        return cli_fail("%s", err.text);
    classify_files(a, files);
    if (a->args_n == 0 && files[CONFIG_OF_GLOBAL].n == 0 && files[CONFIG_OF_WATCH].n == 0 &&
        files[CONFIG_OF_FEDERATION].n == 0) {
        bool has_web = files[CONFIG_OF_WEB].n > 0;

        if (!has_web && stdin_is_terminal())
            return cli_fail("no files to check; pass a file as an argument or on standard input");
        if (!has_web || (!stdin_is_terminal() && stdin_has_data()))
            *VEC_PUSH(&files[CONFIG_OF_EDGE]) = "/dev/stdin";
    }
    status = check_files(files, check);
    for (size_t kind = 0; kind < CONFIG_KINDS; kind++)
        VEC_CLEAR(&files[kind]);
    return status;
}

static int print_reference(const struct cli_args *a)
{
    struct buf b CLEARED = BUF_EMPTY;

    (void)a;
    config_reference_add(&b, &federation_section, &global_section);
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
    else
        return cli_fail("unknown schema \"%s\"; expected global or federation", a->args[0]);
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
    {.name = "strict", .help = "Fail on warnings as well as errors"},
    {.name = "pedantic", .help = "Fail on notes as well as warnings and errors"},
};

static const struct cli_command commands[] = {
    {
        .name = "check-config",
        .args = "[FILE...]",
        .args_max = CLI_ARGS_ANY,
        .summary = "Validate configuration files",
        .text = "Validates configuration files and their templates in the same way as the\n"
                "daemons, without starting a daemon. The type of each FILE is detected from\n"
                "its keys. If you specify no files, the command reads an Alertmanager\n"
                "configuration from standard input.\n\n"
                "To check a federation file or a heartbeats file, also pass the edge's\n"
                "Alertmanager configuration file.\n\n"
                "Each problem is printed with its file name and line number. Errors always\n"
                "cause exit status 1. Warnings describe valid settings that produce a wrong\n"
                "result, such as a route that no alert can reach, and cause exit status 1\n"
                "with --strict. Notes are advice, and cause exit status 1 only with\n"
                "--pedantic. New versions of tocsin can add notes. For details, see\n"
                "docs/operate/configuration.md.\n\n"
                "Examples:\n"
                "  tocsinctl check-config alertmanager.yml --federation.config federation.yml\n"
                "  tocsinctl check-config --strict --global.config global.yml",
        .sets = {CLI_SET(options), CLI_SET(am_options)},
        .settings = CLI_SETTINGS_AMTOOL,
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
        .args_min = 1,
        .args_max = 1,
        .summary = "Print a JSON Schema for editors",
        .text = "Prints a JSON Schema (draft-07) that editors can use to complete and validate\n"
                "a configuration file. KIND is \"global\" for global.yml, or \"federation\" for\n"
                "the federation file.\n\n"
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
