/* Implements "tocsinctl backup verify". It unpacks and checks a backup, starts the daemon on it in
 * a sandbox, and compares the counts that the daemon reports with the database contents. */
#include "common/cli/admin/backup.h"

#include "common/base/json/json_fields.h"
#include "common/cli/admin/isolated_daemon.h"
#include "common/cli/lib/temp_directory.h"
#include "common/cli/lib/time_args.h"
#include "common/io/store/online_copy.h"
#include "common/io/sys/clock_and_entropy.h"
#include "edge/core/alerts/offline_alert_reader.h"
#include "edge/core/node/rows.h"
#include "global/core/cluster/node/rows.h"
#include "global/core/config/manual_labels.h"

#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

/* Counts from the database. The started daemon must report at least these numbers. */
struct contents {
    bool global;
    int64_t now_ms;
    struct stored_alerts stored;
    uint64_t alerts, silences;  /* Used for an edge. */
    uint64_t incidents, open_n; /* Used for a global node. */
    /* Open incidents about tocsin itself. The test daemon resolves them, because it has another
     * name, configuration and certificate. */
    uint64_t alarms;
};

/* Counts a firing alert. Alerts about the edge itself are skipped because they resolve when the
 * edge starts. */
static void count_alert(uint64_t fp UNUSED, struct alert_row *row, bool logged UNUSED, void *arg)
{
    struct contents *c = arg;

    if (row->firing && !str_starts(labels_get(row->in.labels, STR("alertname")), STR("Tocsin")))
        c->alerts++;
}

static void count_object(struct contents *c, uint32_t kind, struct str value)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    const struct json_view *o = NULL, *system;
    int64_t expires_ms = 0;
    bool resolved = false;

    if (json_view_parse_object(value, a, &o, NULL) < 0)
        return; /* The daemon reports unparsable rows itself. */
    (void)!JSON_GET(o, NULL, INTO("expires_ms", &expires_ms), INTO("resolved", &resolved));
    if (kind == GLOBAL_ROW_INCIDENT && c->global) {
        c->incidents++;
        c->open_n += !resolved;
        system = json_view_find(o, STR("system"));
        c->alarms += !resolved && system != NULL &&
                     !str_eq(json_view_text(system, "alertname"), STR(MANUAL_ALERTNAME));
    } else if (expires_ms > c->now_ms + MS_PER_MIN) {
        c->silences++;
    }
}

static void count_row(const struct store_db_row *row, void *arg)
{
    struct contents *c = arg;

    if (!c->global) /* Errors are ignored because the daemon reports unreadable rows itself. */
        (void)!stored_alerts_read(&c->stored, row->kind, row->key, row->value, NULL);
    if (row->kind == (c->global ? (uint32_t)GLOBAL_ROW_INCIDENT : (uint32_t)EDGE_ROW_SILENCE))
        count_object(c, row->kind, row->value);
}

/* ---- Comparing with the running daemon ---- */

static int compare(uint64_t expected, uint64_t reported, const char *what, struct err *err)
{
    return reported >= expected
               ? 0
               : err_set(err, -EBADMSG,
                         "the test daemon reports fewer %s (%llu) than the backup contains (%llu)",
                         what, (unsigned long long)reported, (unsigned long long)expected);
}

static int compare_metric(const struct sandbox *a, const char *name, uint64_t expected,
                          const char *what, struct err *err)
{
    uint64_t reported = 0;
    int rc = sandbox_metric(a, name, &reported, err);

    return rc == 0 ? compare(expected, reported, what, err) : rc;
}

static int compare_incidents(const struct sandbox *a, const char *query, uint64_t expected,
                             const char *what, struct err *err)
{
    struct cli_response response CLEARED_RESPONSE = {0};
    uint64_t reported = 0;
    int rc;

    rc = cli_http_get(&a->http, cli_text("/api/v1/incidents?limit=1%s", query), &response, err);
    if (rc == 0)
        rc = JSON_GET(response.json, err, INTO("matching", &reported));
    return rc == 0 ? compare(expected, reported, what, err) : rc;
}

/* Compares all counts. Also checks the daemon's count of damaged rows, because it skips such rows
 * and the other counts could still match. */
static int compare_all(const struct sandbox *a, const struct contents *c, struct err *err)
{
    uint64_t bad = 0;
    int rc = sandbox_metric(
        a, c->global ? "tocsin_global_store_rows_damaged_total" : "tocsin_bad_rows_total", &bad,
        err);

    if (rc == 0 && bad > 0)
        return err_set(err, -EBADMSG,
                       "the test daemon found %llu damaged database records in the backup",
                       (unsigned long long)bad);
    if (rc == 0 && c->global)
        rc = compare_incidents(a, "", c->incidents, "incidents", err);
    if (rc == 0 && c->global)
        rc = compare_incidents(a, "&state=open", c->open_n - c->alarms, "open incidents", err);
    if (rc == 0 && !c->global)
        rc = compare_metric(a, "alertmanager_alerts", c->alerts, "firing alerts", err);
    if (rc == 0 && !c->global)
        rc = compare_metric(a, "alertmanager_silences", c->silences, "silences", err);
    return rc;
}

static void print_contents(const struct contents *c)
{
    if (c->global)
        printf("the test daemon started and loaded %llu incident%s (%llu open)\n",
               (unsigned long long)c->incidents, c->incidents == 1 ? "" : "s",
               (unsigned long long)c->open_n);
    else
        printf("the test daemon started and loaded %llu firing alert%s and %llu silence%s\n",
               (unsigned long long)c->alerts, c->alerts == 1 ? "" : "s",
               (unsigned long long)c->silences, c->silences == 1 ? "" : "s");
}

static int try_start(const struct backup_manifest *m, const char *directory, struct err *err)
{
    struct contents c = {.global = strcmp(m->program, "tocsin-global") == 0,
                         .now_ms = clock_wall_ms(),
                         .stored = {.on_alert = count_alert, .arg = &c}};
    struct store_contents ignored;
    struct sandbox sandbox;
    int rc;

    rc = store_examine(cli_text("%s/data/" BACKUP_STORE, directory), &ignored, count_row, &c, err);
    stored_alerts_clear(&c.stored);
    if (rc == 0)
        rc = sandbox_start(&sandbox, m->program, directory, err);
    if (rc < 0)
        return rc;
    rc = compare_all(&sandbox, &c, err);
    sandbox_stop(&sandbox);
    if (rc == 0)
        print_contents(&c);
    return rc;
}

/* ---- The command ---- */

/* Appends the path of the temporary directory, which is in TMPDIR if that is set and otherwise next
 * to the backup. The unpacked database needs as much space as the backup itself. */
static const char *work_path(const char *file)
{
    const char *tmp = getenv("TMPDIR");

    if (tmp != NULL && tmp[0] != '\0')
        return cli_text("%s/tocsin-verify-%ld", tmp, (long)getpid());
    return cli_text("%s.verify-%ld", file, (long)getpid());
}

static int verify(const char *file, bool start, const char *directory, struct backup_manifest *ret,
                  struct err *err)
{
    const char *data = cli_text("%s/data", directory);
    int rc;

    if (mkdir(data, 0700) < 0)
        return err_set(err, -errno, "%s: %s", data, strerror(errno));
    rc = backup_open(file, data, ret, err);
    if (rc == 0 && start) {
        rc = try_start(ret, directory, err);
        if (rc == -ENOENT)
            err_wrap(err, "cannot start the test daemon (use --no-start to check only the file)");
    }
    return rc;
}

int backup_verify(const char *path, bool start)
{
    struct backup_manifest m;
    struct temp_directory directory;
    struct err err;
    int rc;

    if (access(path, R_OK) < 0)
        return cli_fail("%s: %s", path, strerror(errno));
    if (temp_directory_open(&directory, work_path(path), &err) < 0)
        return cli_fail("%s", err.text);
    rc = verify(path, start, directory.path, &m, &err);
    temp_directory_close(&directory);
    if (rc < 0)
        return cli_fail("%s", err.text);
    printf("%s: verified successfully (backup of %s on %s, created %s, %llu database records)\n",
           path, m.program, m.host, cli_timestamp(m.made_wall_ms), (unsigned long long)m.rows);
    return 0;
}

int cli_backup_verify(const struct cli_args *a)
{
    return backup_verify(a->args[0], cli_on(a, "start"));
}
