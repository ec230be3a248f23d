#include "global/core/health/file_alarms.h"

#include "common/base/arrays.h"
#include "common/base/hash.h"
#include "common/base/vec.h"
#include "common/core/metrics/metrics_writer.h"
#include "common/core/monitoring/load_alarm.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/replication/file_hashes.h"
#include "global/core/config/config.h"
#include "global/core/health/missing_users.h"
#include "global/core/incidents/lifecycle/lifecycle.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/system_alert.h"

/* After a start, the other nodes' hashes need time to arrive before an incident can be resolved. */
#define STARTUP_DELAY_MS MS_PER_MIN
#define CHECK_MS (10 * MS_PER_S)

struct known_differences {
    struct known_difference {
        uint64_t key; /* See key_of. It must be the first member. */
        int64_t since_mono_ms;
    } * v; /* Sorted by key. */
    size_t n, cap;
};

struct file_alarms {
    struct known_differences known;
    bool has_reviewed; /* The incidents have been reviewed since a difference last ended. */
    int64_t check_mono_ms;
    struct load_alarm load;
};

struct file_alarms *file_alarms_new(void)
{
    return xcalloc(1, sizeof(struct file_alarms));
}

void file_alarms_free(struct global *g)
{
    VEC_CLEAR(&node_modules(g)->file_alarms->known);
    free(node_modules(g)->file_alarms);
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
static const struct alarm config_mismatch = {CONFIG_MISMATCH_ALERTNAME, "differing",
                                             "config-mismatch", "the nodes no longer differ"};

static struct str key_of(const struct alarm *alarm, const struct config_place *p, struct arena *a)
{
    struct str key =
        arena_fmt(a, "%s\xff%s\xff" STR_FMT, alarm->alertname, alarm->state, STR_ARG(p->file));

    return p->site.n == 0 ? key
                          : arena_fmt(a, STR_FMT "\xff" STR_FMT "\xff" STR_FMT, STR_ARG(key),
                                      STR_ARG(p->site), STR_ARG(p->group));
}

/* Opens or updates the file's incident, or resolves it if `summary` is empty. */
static void update(struct global *g, const struct alarm *alarm, const struct config_place *p,
                   struct str summary, struct out *out)
{
    struct arena *a = out_arena(out);
    struct label v[] = {{STR_INIT("alertname"), str_from(alarm->alertname)},
                        {STR_INIT("file"), p->file},
                        {STR_INIT("group"), p->group},
                        {STR_INIT("severity"), STR_INIT("warning")},
                        {STR_INIT("site"), p->site},
                        {STR_INIT("state"), str_from(alarm->state)},
                        {STR_INIT("team"), p->team}};
    struct system_alert alert = {.labels = {v, 0}, .summary = summary, .resolved = summary.n == 0};
    struct incident *i;

    for (size_t k = 0; k < ARRAY_SIZE(v); k++) {
        if (v[k].value.n > 0)
            v[alert.labels.n++] = v[k];
    }
    i = incident_update_system(
        g, key_of(alarm, p, a), &alert, str_from(alarm->rule),
        arena_fmt(a, "%s " STR_FMT, alarm->alertname, STR_ARG(config_place_text(p, a))),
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

    for (const struct incident *i = active_first(g); i != NULL; i = active_next(i)) {
        for (const struct alarm *alarm = rejected; alarm < rejected + ARRAY_SIZE(rejected);
             alarm++) {
            struct str file = file_of(i, alarm, a);

            if (file.n > 0 && !has_alarm(c, file, alarm) &&
                (old == NULL || has_alarm(old, file, alarm)))
                update(g, alarm, &(struct config_place){.file = file}, STR_EMPTY, out);
        }
    }
    for (size_t i = 0; i < c->files_n; i++) {
        const struct config_file *f = c->files[i];

        if (f->error.n > 0)
            update(g, alarm_of(f), &(struct config_place){.file = f->name, .team = f->team->name},
                   arena_fmt(a, STR_FMT "%s %s", STR_ARG(f->error),
                             str_ends(f->error, STR("?")) ? "" : ".", consequence(f)),
                   out);
    }
    missing_users_on_config(g, old, out);
    node_modules(g)->file_alarms->has_reviewed = false;
}

/* ---- files that differ between nodes ---- */

static const struct alarm *mismatch_of(const struct config_place *p)
{
    return p->team.n > 0 ? &mismatch : &config_mismatch;
}

/* Returns the entry from the last check, or a new entry with a start time of TIME_NEVER. */
static struct known_difference recall(const struct global *g, const struct config_place *p,
                                      struct arena *a)
{
    const struct known_differences *all = &node_modules(g)->file_alarms->known;
    struct str text = key_of(mismatch_of(p), p, a);
    struct known_difference d = {.key = xxh64(text.p, text.n, 0), .since_mono_ms = TIME_NEVER};
    const struct known_difference *found =
        all->n > 0 ? bsearch(&d, all->v, all->n, sizeof(d), order_by_u64) : NULL;

    return found != NULL ? *found : d;
}

struct config_differences config_differences(const struct global *g, struct arena *a)
{
    struct config_differences all = config_compare(g, a);

    for (size_t i = 0; i < all.n; i++) {
        int64_t since_ms = recall(g, &all.v[i].place, a).since_mono_ms;

        all.v[i].since_wall_ms = node_now(g).wall_ms - max_i64(node_now(g).mono_ms - since_ms, 0);
    }
    return all;
}

static void report(struct global *g, const struct config_difference *d, struct out *out)
{
    struct arena *a = out_arena(out);

    update(g, mismatch_of(&d->place), &d->place,
           arena_fmt(a,
                     "The %s have different versions of " STR_FMT ": " STR_FMT
                     ".%s Deploy the same "
                     "configuration to all of them, reload them, and check it with \"tocsinctl "
                     "config files\".",
                     d->place.site.n > 0 ? "edges" : "global nodes",
                     STR_ARG(config_place_text(&d->place, a)), STR_ARG(d->text),
                     d->place.team.n > 0 ? " The team may be paged twice." : ""),
           out);
}

static void resolve_ended(struct global *g, const struct alarm *alarm, struct out *out)
{
    struct arena *a = out_arena(out);

    for (const struct incident *i = active_first(g); i != NULL; i = active_next(i)) {
        struct config_place p = {.file = file_of(i, alarm, a)};

        if (p.file.n == 0)
            continue;
        p.team = labels_get(i->system->labels, STR("team"));
        p.site = labels_get(i->system->labels, STR("site"));
        p.group = labels_get(i->system->labels, STR("group"));
        if (recall(g, &p, a).since_mono_ms == TIME_NEVER)
            update(g, alarm, &p, STR_EMPTY, out);
    }
}

static void check_mismatches(struct global *g, struct file_alarms *t, struct out *out)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct config_differences all = config_compare(g, a);
    int64_t now_ms = node_now(g).mono_ms;
    struct known_differences known = {.n = 0};
    size_t kept = 0;

    for (const struct config_difference *d = all.v; d != all.v + all.n; d++) {
        struct known_difference k = recall(g, &d->place, a);

        kept += k.since_mono_ms != TIME_NEVER;
        k.since_mono_ms = min_i64(k.since_mono_ms, now_ms);
        if (now_ms - k.since_mono_ms >= FILE_MISMATCH_ALARM_MS && !d->is_unnamed)
            report(g, d, out);
        *VEC_PUSH(&known) = k;
    }
    if (known.n > 1)
        qsort(known.v, known.n, sizeof(*known.v), order_by_u64);
    t->has_reviewed &= kept == t->known.n;
    VEC_CLEAR(&t->known);
    t->known = known;
    if (t->has_reviewed || now_ms < node_context(g)->started_mono_ms + STARTUP_DELAY_MS)
        return;
    t->has_reviewed = true;
    resolve_ended(g, &mismatch, out);
    resolve_ended(g, &config_mismatch, out);
}

void file_alarms_on_health(struct global *g, struct out *out)
{
    const struct label v[] = {{STR_INIT("alertname"), STR_INIT(LOAD_ALERTNAME)},
                              {STR_INIT("node"), str_from(node_name(g))},
                              {STR_INIT("severity"), STR_INIT("warning")}};
    struct str title = arena_fmt(out_arena(out), LOAD_ALERTNAME " %s", node_name(g));
    struct system_alert alert = {.labels = {v, ARRAY_SIZE(v)}, .summary = STR(LOAD_ALARM_SUMMARY)};
    bool firing;

    if (!load_alarm_review(&node_modules(g)->file_alarms->load, &node_context(g)->health,
                           node_now(g).mono_ms, &firing))
        return;
    alert.resolved = !firing;
    (void)incident_update_system(g, title, &alert, STR("reload-failing"), title,
                                 "the node has loaded all its files", out);
}

int64_t file_alarms_run(struct global *g, struct out *out)
{
    struct file_alarms *t = node_modules(g)->file_alarms;

    if (t->check_mono_ms <= node_now(g).mono_ms) {
        t->check_mono_ms = node_now(g).mono_ms + CHECK_MS;
        check_mismatches(g, t, out);
    }
    /* A new difference needs no timer, because live edges and peers cause steps regularly. */
    return t->known.n > 0 ? t->check_mono_ms : TIME_NEVER;
}

void file_alarms_metrics(const struct global *g, struct metrics *m)
{
    const struct global_config *c = node_config(g);
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct config_differences all = config_compare(g, a);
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
    metrics_gauge(m, "tocsin_global_config_differences",
                  "Number of files that differ between global nodes or the edges of a group.",
                  (int64_t)all.n);
    metrics_family(m, "tocsin_global_config_difference_info", "gauge",
                   "A file that differs, with the nodes that have each version. Always 1.");
    for (const struct config_difference *d = all.v; d != all.v + all.n; d++) {
        const struct metric_label labels[] = {{"file", d->place.file},
                                              {"group", d->place.group},
                                              {"nodes", d->text},
                                              {"site", d->place.site}};

        metrics_u64(m, "tocsin_global_config_difference_info", labels, ARRAY_SIZE(labels), 1);
    }
}
