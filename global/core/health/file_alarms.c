#include "global/core/health/file_alarms.h"

#include "common/core/metrics/metrics_writer.h"
#include "global/core/config/config.h"
#include "global/core/health/missing_users.h"
#include "global/core/incident/incident.h"
#include "global/core/incident/incident_table.h"
#include "global/core/incident/system_alert.h"
#include "global/core/lifecycle/lifecycle.h"
#include "global/core/node/node.h"
#include "global/core/replication/file_hashes.h"

/* After a start, the other nodes' hashes need time to arrive before an incident can be resolved. */
#define STARTUP_DELAY_MS MS_PER_MIN

struct file_alarms {
    uint64_t generation; /* The file_hashes_generation at the last check. */
    int64_t check_mono_ms;
};

struct file_alarms *file_alarms_new(void)
{
    return xcalloc(1, sizeof(struct file_alarms));
}

void file_alarms_free(struct global *g)
{
    free(node_file_alarms(g));
}

struct alarm {
    const char *alertname, *state, *rule, *resolve_cause;
};

/* Each state has its own incident, so that someone is notified again if the last good version of a
 * rejected file is lost. */
static const struct alarm rejected[] = {
    {FILE_REJECTED_ALERTNAME, "last_good", "file-rejected", "the state of the file has changed"},
    {FILE_REJECTED_ALERTNAME, "not_loaded", "file-rejected", "the state of the file has changed"}};
static const struct alarm mismatch = {FILE_MISMATCH_ALERTNAME, "differing", "file-mismatch",
                                      "the global nodes have the same version of the file"};

/* Opens or updates the file's incident, or resolves it if `summary` is empty. */
static void update(struct global *g, const struct alarm *alarm, struct str file, struct str team,
                   struct str summary, struct out *out)
{
    struct arena *a = out_arena(out);
    struct label v[] = {{STR_INIT("alertname"), str_from(alarm->alertname)},
                        {STR_INIT("file"), file},
                        {STR_INIT("severity"), STR_INIT("warning")},
                        {STR_INIT("state"), str_from(alarm->state)},
                        {STR_INIT("team"), team}};
    struct system_alert alert = {
        .labels = {v, ARRAY_SIZE(v)}, .summary = summary, .resolved = summary.n == 0};
    struct incident *i = incident_update_system(
        g, arena_fmt(a, "%s\xff%s\xff" STR_FMT, alarm->alertname, alarm->state, STR_ARG(file)),
        &alert, str_from(alarm->rule), arena_fmt(a, "%s " STR_FMT, alarm->alertname, STR_ARG(file)),
        alarm->resolve_cause, out);

    if (summary.n > 0)
        incident_set_system_summary(g, i, summary);
}

/* Returns the file that the incident's alarm is about, or "" if that alarm is not active. */
static struct str file_of(const struct incident *i, const struct alarm *alarm, struct arena *a)
{
    if (i->system == NULL || i->system->resolved ||
        !str_eq_c(labels_get(i->system->labels, STR("alertname")), alarm->alertname) ||
        !str_eq_c(labels_get(i->system->labels, STR("state")), alarm->state))
        return STR_EMPTY;
    return arena_str(a, labels_get(i->system->labels, STR("file")));
}

/* ---- rejected files ---- */

static const struct alarm *alarm_of(const struct config_file *f)
{
    return &rejected[f->state == CONFIG_FILE_NOT_LOADED];
}

static bool has_alarm(const struct global_config *c, struct str name, const struct alarm *alarm)
{
    for (size_t i = 0; i < c->files_n; i++) {
        if (c->files[i]->error.n > 0 && str_eq(c->files[i]->name, name))
            return alarm_of(c->files[i]) == alarm;
    }
    return false;
}

static const char *consequence(const struct config_file *f)
{
    if (f->state == CONFIG_FILE_LAST_GOOD)
        return "The last good version of the file stays active.";
    return f->has_only_users ? "The users in the file are not available."
                             : "There is no usable earlier version, so the parent team's "
                               "escalation policy applies to the team's alerts.";
}

/* A node resolves only an incident that it has had a reason for, because another node may have read
 * a newer version of the file. */
void file_alarms_on_config(struct global *g, const struct global_config *old, struct out *out)
{
    const struct global_config *c = node_config(g);
    struct arena *a = out_arena(out);

    for (const struct incident *i = incident_first(g); i != NULL; i = incident_next(i)) {
        for (const struct alarm *alarm = rejected; alarm < rejected + ARRAY_SIZE(rejected);
             alarm++) {
            struct str file = file_of(i, alarm, a);

            if (file.n > 0 && !has_alarm(c, file, alarm) &&
                (old == NULL || has_alarm(old, file, alarm)))
                update(g, alarm, file, STR_EMPTY, STR_EMPTY, out);
        }
    }
    for (size_t i = 0; i < c->files_n; i++) {
        const struct config_file *f = c->files[i];

        if (f->error.n > 0)
            update(g, alarm_of(f), f->name, f->team->name,
                   arena_fmt(a, STR_FMT "%s %s", STR_ARG(f->error),
                             str_ends(f->error, STR("?")) ? "" : ".", consequence(f)),
                   out);
    }
    missing_users_on_config(g, old, out);
    node_file_alarms(g)->check_mono_ms = node_context(g)->started_mono_ms + STARTUP_DELAY_MS;
}

/* ---- files that differ between nodes ---- */

static int64_t check_mismatches(struct global *g, struct out *out)
{
    const struct global_config *c = node_config(g);
    struct arena *a = out_arena(out);
    int64_t next_ms = TIME_NEVER;

    for (const struct incident *i = incident_first(g); i != NULL; i = incident_next(i)) {
        struct str file = file_of(i, &mismatch, a);

        if (file.n > 0 && file_differs_since(g, file) == TIME_NEVER)
            update(g, &mismatch, file, STR_EMPTY, STR_EMPTY, out);
    }
    for (size_t i = 0; i < c->files_n; i++) {
        const struct config_file *f = c->files[i];
        int64_t since_ms = file_differs_since(g, f->name);

        if (since_ms == TIME_NEVER)
            continue;
        if (since_ms + FILE_MISMATCH_ALARM_MS > node_now(g).mono_ms)
            next_ms = min_i64(next_ms, since_ms + FILE_MISMATCH_ALARM_MS);
        else
            update(g, &mismatch, f->name, f->team->name,
                   arena_fmt(a,
                             "The global nodes have different versions of " STR_FMT ", so the team "
                             "may be paged twice. Run \"tocsinctl config files\" to compare them.",
                             STR_ARG(f->name)),
                   out);
    }
    return next_ms;
}

int64_t file_alarms_run(struct global *g, struct out *out)
{
    struct file_alarms *t = node_file_alarms(g);

    if (node_config(g)->nodes_n <= 1 && t->generation == 0)
        return TIME_NEVER;
    if (t->generation != file_hashes_generation(g))
        t->check_mono_ms = node_context(g)->started_mono_ms + STARTUP_DELAY_MS;
    t->generation = file_hashes_generation(g);
    if (t->check_mono_ms <= node_now(g).mono_ms)
        t->check_mono_ms = check_mismatches(g, out);
    /* Without team files, a check that is due can wait for the next step. */
    return node_config(g)->files_n > 0 ? t->check_mono_ms : TIME_NEVER;
}

void file_alarms_metrics(const struct global *g, struct metrics *m)
{
    const struct global_config *c = node_config(g);
    int64_t rejected_n = 0;

    for (size_t i = 0; i < c->files_n; i++)
        rejected_n += c->files[i]->error.n > 0;
    metrics_gauge(m, "tocsin_global_team_files", "Number of team files and user files.",
                  (int64_t)c->files_n);
    metrics_gauge(m, "tocsin_global_team_files_rejected",
                  "Number of team files and user files whose version on disk was rejected.",
                  rejected_n);
    metrics_gauge(m, "tocsin_global_team_files_differing",
                  "Number of team files and user files that differ between the live global nodes.",
                  (int64_t)file_hashes_differing(g));
}
