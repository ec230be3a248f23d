#include "common/cli/backtest/input/input.h"

#include "common/base/arrays.h"
#include "common/base/utf8.h"
#include "common/cli/backtest/input/csv.h"
#include "common/cli/backtest/input/prometheus.h"
#include "common/cli/lib/http_config_file.h"
#include "common/cli/lib/time_args.h"
#include "common/io/sys/clock_and_entropy.h"
#include "common/io/sys/files.h"

#include <libgen.h>
#include <sys/stat.h>

#define DEFAULT_PERIOD_MS (15 * MS_PER_DAY) /* Prometheus's default retention. */

const struct cli_option backtest_input_options[BACKTEST_INPUT_OPTIONS_N] = {
    {.name = "since",
     .value = "TIME",
     .help = "Start of the period, such as 30d (default: 15 days, or the whole file)"},
    {.name = "until",
     .value = "TIME",
     .help = "End of the period (default: now, or the end of the file)"},
    {.name = "start", .value = "TIME", .help = "Time of second 0 in a file with start_s and end_s"},
    {.name = "label",
     .value = "NAME=VALUE",
     .help = "Label to add to the alerts that lack it",
     .repeat = true},
    {.name = "site-label",
     .value = "NAME",
     .help = "Label that names an alert's site (default: site)"},
    {.name = "drop-label",
     .value = "NAME",
     .help = "Label to remove, such as the one that differs between replicas",
     .repeat = true},
    {.name = "save", .value = "FILE", .help = "Save the alerts as a CSV file for later backtests"},
    {.name = "http.config.file",
     .value = "FILE",
     .help = "Credentials, headers and TLS settings for the servers"},
    {.name = "timeout", .value = "DURATION", .help = "Timeout for each request", .fallback = "1m"},
};

/* ---- Options ---- */

static int read_time(const struct cli_args *a, const char *flag, const struct input_options *o,
                     int64_t *ret_wall_ms, struct err *err)
{
    struct time_context c = {
        .flag = flag, .zone = o->zone, .past = true, .now_wall_ms = o->now_wall_ms};
    struct go_time t;

    if (cli_get_given(a, flag) == NULL)
        return 0;
    if (time_arg(&c, str_from(cli_get_given(a, flag)), &t, err) < 0)
        return err_wrap(err, "--%s", flag);
    *ret_wall_ms = max_i64(time_wall_ms(t), 1);
    return 0;
}

static int read_default_labels(const struct cli_args *a, struct labels *labels, struct err *err)
{
    const char *text;

    for (size_t at = 0; (text = cli_next(a, "label", &at)) != NULL;) {
        struct str value = str_from(text), name = STR_EMPTY;

        str_split(&value, '=', &name);
        if (str_starts(value, STR("\"")) && str_ends(value, STR("\"")))
            value = str_sub(value, 1, value.n - 1);
        if (name.n == 0 || value.n == 0 || !utf8_valid(str_from(text)))
            return err_set(err, -EINVAL, "invalid --label \"%s\": expected NAME=VALUE", text);
        *labels = labels_with(cli_arena(), *labels, name, value);
    }
    return 0;
}

static int read_options(const struct cli_args *a, struct input_options *o, struct err *err)
{
    o->site_label = cli_get(a, "site-label");
    o->dropped_labels = cli_get_all(a, "drop-label", &o->dropped_labels_n);
    if (read_time(a, "since", o, &o->since_wall_ms, err) < 0 ||
        read_time(a, "until", o, &o->until_wall_ms, err) < 0 ||
        read_time(a, "start", o, &o->start_wall_ms, err) < 0)
        return -EINVAL;
    return read_default_labels(a, &o->default_labels, err);
}

/* ---- Sources ---- */

static bool is_url(const char *source)
{
    return strstr(source, "://") != NULL;
}

static int read_file(const char *path, const struct input_options *o, struct trace *t,
                     struct err *err)
{
    struct buf bytes CLEARED = BUF_EMPTY;
    int rc =
        file_read(strcmp(path, "-") == 0 ? "/dev/stdin" : path, TRACE_FILE_BYTES_MAX, &bytes, err);

    if (rc == -ENOENT)
        return err_set(err, rc,
                       "%s is neither a file nor a URL that starts with http:// or https://", path);
    if (rc == -EFBIG)
        return err_set(err, rc, "%s is larger than %zu MiB; split the file", path,
                       TRACE_FILE_BYTES_MAX / MIB(1));
    if (rc < 0)
        return rc;
    return trace_read_csv(t, buf_str(&bytes), o, err) < 0 ? err_wrap(err, "%s", path) : 0;
}

static int open_servers(const struct cli_args *a, struct query_server *servers, struct err *err)
{
    /* The file in the settings has the credentials of an edge, which these servers must not get. */
    const char *http_file = cli_get_given(a, "http.config.file");
    struct cli_http http = {.arena = cli_arena()};

    if (cli_http_timeout(cli_get(a, "timeout"), &http.timeout_ms, err) < 0)
        return err->code;
    if (http_file != NULL && http_file_load(http_file, &http, err) < 0)
        return err->code;
    for (size_t i = 0; i < a->args_n; i++) {
        if (!is_url(a->args[i]))
            return err_set(
                err, -EINVAL,
                "specify either one CSV file, or URLs that start with http:// or https://");
        if (server_open(&servers[i], &http, str_from(a->args[i]), err) < 0)
            return err->code;
    }
    return 0;
}

static int read_servers(const struct cli_args *a, const struct input_options *o, struct trace *t,
                        struct err *err)
{
    struct query_server *servers = ARENA_ARRAY(cli_arena(), struct query_server, a->args_n);
    int64_t until_ms =
        o->until_wall_ms != 0 ? min_i64(o->until_wall_ms, o->now_wall_ms) : o->now_wall_ms;
    int64_t since_ms = o->since_wall_ms != 0 ? o->since_wall_ms : until_ms - DEFAULT_PERIOD_MS;

    if (o->start_wall_ms != 0)
        return err_set(err, -EINVAL,
                       "--start applies only to a CSV file; use --since for a server");
    if (trace_set_period(t, since_ms, until_ms, err) < 0 || open_servers(a, servers, err) < 0)
        return err->code;
    for (size_t i = 0; i < a->args_n; i++) {
        if (trace_read_server(t, &servers[i], o, err) < 0)
            return err->code;
    }
    return 0;
}

/* ---- The result ---- */

static bool has_label(const struct trace *t, const char *name)
{
    VEC_EACH (&t->alerts, const struct trace_alert, alert) {
        if (labels_get(alert->labels, str_from(name)).n > 0)
            return true;
    }
    return false;
}

static bool has_sites(const struct trace *t)
{
    return t->sites.n > 1 || !str_eq_c(t->sites.v[0], "default");
}

static bool has_several_values(const struct trace *t, const char *name)
{
    struct str first = STR_EMPTY;

    VEC_EACH (&t->alerts, const struct trace_alert, alert) {
        struct str value = labels_get(alert->labels, str_from(name));

        if (first.n == 0)
            first = value;
        else if (value.n > 0 && !str_eq(value, first))
            return true;
    }
    return false;
}

const char *backtest_find_site_label(const struct trace *t)
{
    static const char *const names[] = {"datacenter", "data_center", "dc",     "colo",
                                        "location",   "region",      "cluster"};

    for (size_t i = 0; i < ARRAY_SIZE(names) && !has_sites(t); i++) {
        if (has_several_values(t, names[i]))
            return names[i];
    }
    return NULL;
}

static void note_missing_sites(struct trace *t)
{
    VEC_EACH (&t->sites, const struct str, site) {
        if (t->sites.n > 1 && str_eq_c(*site, "default"))
            trace_add_note(t, "Alerts without the site label form the separate site \"default\", "
                              "and the Alertmanager file's inhibition rules apply only within a "
                              "site. Use --label to give those alerts a site.");
    }
}

static int check_labels(struct trace *t, const struct input_options *o, struct err *err)
{
    static const char *const replica_labels[] = {"replica", "prometheus_replica", "rule_replica",
                                                 "thanos_ruler_replica", "__replica__"};

    if (!has_sites(t) && o->site_label != NULL && !has_label(t, o->site_label))
        return err_set(err, -EINVAL, "--site-label: no alert has the label \"%s\"", o->site_label);
    if (!has_sites(t) && !o->is_hub)
        trace_add_note(t, "All alerts belong to one site. If you have several, use --site-label.");
    note_missing_sites(t);
    for (size_t i = 0; i < ARRAY_SIZE(replica_labels); i++) {
        if (has_label(t, replica_labels[i]))
            trace_add_note(t,
                           "Alerts that differ in the label %s count separately. If it names "
                           "Prometheus replicas, use --drop-label=%s.",
                           replica_labels[i], replica_labels[i]);
    }
    return 0;
}

int backtest_check_output_path(const struct cli_args *a, const char *flag, struct err *err)
{
    const char *path = cli_get(a, flag);
    struct stat st;

    if (path == NULL)
        return 0;
    if (dir_accessible(dirname(arena_copy(cli_arena(), path, strlen(path) + 1)), err) < 0)
        return err_wrap(err, "--%s", flag);
    if (lstat(path, &st) < 0)
        return 0;
    if (!S_ISREG(st.st_mode))
        return err_set(err, -EINVAL, "--%s: %s is not a regular file", flag, path);
    if (file_id_eq(file_id(path), file_id(a->args[0])))
        return err_set(err, -EINVAL, "--%s would overwrite the input; choose another file", flag);
    return 0;
}

static int save(const struct trace *t, const char *path, struct err *err)
{
    struct buf text CLEARED = BUF_UP_TO(TRACE_FILE_BYTES_MAX);

    trace_write_csv(t, &text);
    if (text.overflow)
        return err_set(err, -E2BIG, "--save: the file would exceed %zu MiB; use a shorter period",
                       TRACE_FILE_BYTES_MAX / MIB(1));
    return file_write_atomic(path, buf_str(&text), 0644, err) < 0 ? err_wrap(err, "--save") : 0;
}

int backtest_input_read(const struct cli_args *a, const char *zone, bool is_hub, struct trace *ret,
                        struct err *err)
{
    struct input_options o = {.zone = zone, .now_wall_ms = clock_wall_ms(), .is_hub = is_hub};
    const char *save_path = cli_get(a, "save");
    bool is_file = a->args_n == 1 && !is_url(a->args[0]);

    if (read_options(a, &o, err) < 0 || backtest_check_output_path(a, "save", err) < 0)
        return err->code;
    if ((is_file ? read_file(a->args[0], &o, ret, err) : read_servers(a, &o, ret, err)) < 0)
        return err->code;
    trace_finish(ret);
    if (ret->firings.n == 0)
        return err_set(err, -ENODATA, "found no firing alerts from %s to %s; check --since%s",
                       cli_timestamp(ret->since_wall_ms), cli_timestamp(ret->until_wall_ms),
                       is_file ? " and --until" : ", and that the server has the ALERTS metric");
    if (check_labels(ret, &o, err) < 0)
        return err->code;
    return save_path != NULL ? save(ret, save_path, err) : 0;
}
