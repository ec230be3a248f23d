#include "common/core/monitoring/heartbeat_monitors_load.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/text/search.h"
#include "common/core/schema/matchers_load.h"

#define TITLE_MAX 200

/* Shortest interval without a warning. Prometheus repeats an alert every one or two minutes, and
 * one repeat may be lost. */
#define EVERY_MS_SAFE (3 * MS_PER_MIN)

#define NAME_KEY \
    KEY(name, STR, \
        "Unique name of the heartbeat monitor. Use 1 to 63 letters, digits, periods, underscores " \
        "or hyphens, starting with a letter or digit.", \
        .required = true)
#define EVERY_KEY(doc_, ...) \
    KEY_AT(every, every_ms, DURATION, doc_, .min = MS_PER_S, .max = 400 * MS_PER_DAY, __VA_ARGS__)
#define ALERT_KEYS(when) \
    KEY(severity, STR, "Severity of the alert that fires when " when ".", .fallback = "critical"), \
        KEY(labels, MAP, \
            "Additional labels for the alert that fires when " when ", such as `team`.")

#define KEYS_OF struct monitor_rule
static const struct config_field fields[] = {
    NAME_KEY,
    KEY(matchers, MATCHERS,
        "Matchers that select the alerts that count as a heartbeat. An alert must satisfy all of "
        "them.",
        .required = true),
    EVERY_KEY("Maximum time between heartbeats. If no matching alert is received within this "
              "time, " MONITOR_ALERTNAME " fires.",
              .fallback = "10m"),
    KEY(wait_for_first, BOOL,
        "Whether to start monitoring only after the first heartbeat, so that no one is paged "
        "before the sender is set up. Until then, `tocsinctl status` shows a warning."),
    KEY(per_site, BOOL,
        "Whether to monitor each site of `reports_for` separately. An alarm then belongs to the "
        "site whose heartbeat is missing. At most 4 monitors can have this setting."),
    ALERT_KEYS("the heartbeat is missing"),
};
const struct config_section monitor_section = {"heartbeat", KEYS(fields)};

static const struct config_field job_fields[] = {
    NAME_KEY,
    EVERY_KEY("Maximum time between heartbeats before " MONITOR_ALERTNAME
              " fires. Allow for both the job's interval and its run time. Set either `every` or "
              "`cron`."),
    KEY(cron, STR,
        "Schedule of the job as a cron expression, such as `30 2 * * mon-fri` or `@daily`. A "
        "heartbeat is expected within `grace` after each scheduled start.",
        .excludes_previous = true, .required_or_previous = true),
    KEY_AT(grace, grace_ms, DURATION,
           "How long after a scheduled start the heartbeat may arrive. Allow for the job's longest "
           "run time. Required with `cron`.",
           .min = MS_PER_MIN, .max = 30 * MS_PER_DAY),
    KEY(time_zone, STR,
        "IANA time zone in which the job's scheduler interprets `cron`, such as `Europe/Berlin`. "
        "Defaults to UTC."),
    ALERT_KEYS("the heartbeat is missing or the job fails"),
};
const struct config_section monitor_job_section = {"heartbeat", KEYS(job_fields)};

static bool name_valid(struct str name)
{
    bool good = name.n > 0 && name.n <= MONITOR_NAME_MAX && ascii_is_alnum(name.p[0]);

    for (size_t i = 0; i < name.n && good; i++)
        good = ascii_is_alnum(name.p[i]) || (name.p[i] != '\0' && strchr("._-", name.p[i]) != NULL);
    return good;
}

static void check_labels(struct config_loader *l, int line, struct labels labels)
{
    LABELS_EACH (&labels, it) {
        if (!config_label_name_valid(l, it->name))
            config_error(l, line, "invalid label name \"" STR_FMT "\"",
                         STR_ARG(str_sub(it->name, 0, 100)));
        if (STR_IS_ONE_OF(it->name, "alertname", "name", "severity", "site"))
            config_error(l, line,
                         "a heartbeat monitor cannot set the label \"" STR_FMT
                         "\", because it is reserved for the " MONITOR_ALERTNAME " alert",
                         STR_ARG(it->name));
    }
}

static void check_rule(struct config_loader *l, int line, const struct monitor_rules *all, size_t i)
{
    const struct monitor_rule *r = &all->v[i];

    if (r->name.n > 0 && !name_valid(r->name))
        config_error(l, line,
                     "invalid heartbeat monitor name \"" STR_FMT
                     "\"; use 1 to 63 letters, digits, periods, underscores or hyphens, starting "
                     "with a letter or digit",
                     STR_ARG(str_sub(r->name, 0, 70)));
    for (size_t k = 0; k < i && r->name.n > 0; k++) {
        if (str_eq(all->v[k].name, r->name))
            config_error(l, line, "heartbeat monitor \"" STR_FMT "\" is defined more than once",
                         STR_ARG(r->name));
    }
    check_labels(l, line, r->labels);
    if (r->name.n > 0 && r->matchers.n > 0 && r->every_ms < EVERY_MS_SAFE)
        config_warn(l, line,
                    "heartbeat monitor \"" STR_FMT
                    "\": set \"every\" to at least 3m to avoid false alarms, because Prometheus "
                    "resends alerts only every one to two minutes",
                    STR_ARG(r->name));
}

static void check_schedule(struct config_loader *l, struct monitor_rule *r)
{
    struct err err;

    if (r->cron.n == 0) {
        if (r->grace_ms > 0 || r->time_zone.n > 0)
            config_error(l, r->line,
                         "heartbeat monitor \"" STR_FMT
                         "\": \"grace\" and \"time_zone\" require \"cron\"; to allow for the "
                         "job's run time, increase \"every\"",
                         STR_ARG(r->name));
        return;
    }
    r->cron = str_trim(r->cron);
    if (cron_parse(r->cron, &r->schedule, &err) < 0)
        config_error(l, r->line, "heartbeat monitor \"" STR_FMT "\": invalid cron expression: %s",
                     STR_ARG(r->name), err.text);
    if (r->grace_ms == 0)
        config_error(l, r->line,
                     "heartbeat monitor \"" STR_FMT
                     "\": \"cron\" requires \"grace\"; set it to the job's longest run time, "
                     "such as 1h",
                     STR_ARG(r->name));
    if (str_eq_c(r->time_zone, "Local") || str_eq_c(r->time_zone, "localtime"))
        config_error(l, r->line,
                     "heartbeat monitor \"" STR_FMT "\": the time zone " STR_FMT
                     " depends on the host; use a name such as Europe/Berlin",
                     STR_ARG(r->name), STR_ARG(r->time_zone));
    if (r->time_zone.n == 0)
        r->time_zone = STR("UTC");
}

static void parse(struct config_loader *l, const struct yaml_node *n,
                  const struct config_section *section, struct monitor_rules *rules)
{
    if (!config_is_list(l, n, "heartbeats"))
        return;
    if (n->n > MONITORS_MAX) {
        config_error(l, n->line, "too many heartbeat monitors (maximum %d)", MONITORS_MAX);
        return;
    }
    rules->v = ARENA_ARRAY(l->arena, struct monitor_rule, n->n);
    for (size_t i = 0; i < n->n; i++) {
        size_t before = l->errors->n;

        config_load(l, n->items[i], section, &rules->v[i]);
        rules->n = i + 1;
        rules->v[i].line = n->items[i]->line;
        if (l->errors->n == before)
            check_schedule(l, &rules->v[i]);
        if (section == &monitor_section && rules->v[i].matchers.n == 0 && l->errors->n == before)
            config_error(l, n->items[i]->line,
                         "a heartbeat monitor needs at least one matcher; otherwise every alert "
                         "would count as a heartbeat");
        check_rule(l, n->items[i]->line, rules, i);
    }
}

void monitor_rules_parse(struct config_loader *l, const struct yaml_node *n, void *ret)
{
    parse(l, n, &monitor_section, ret);
}

void monitor_jobs_parse(struct config_loader *l, const struct yaml_node *n, void *ret)
{
    parse(l, n, &monitor_job_section, ret);
}

void monitor_rules_clear(struct monitor_rules *r)
{
    for (size_t i = 0; i < r->n; i++)
        matchers_clear(&r->v[i].matchers);
}

struct labels monitor_job_labels(const struct monitor_rule *r, struct str name,
                                 struct str alertname, struct arena *a)
{
    size_t more = r != NULL ? r->labels.n : 0, n = 0;
    struct label *v = ARENA_ARRAY(a, struct label, 3 + more);

    v[n++] = (struct label){STR("alertname"), alertname};
    v[n++] = (struct label){STR("name"), name};
    v[n++] = (struct label){STR("severity"), r != NULL ? r->severity : STR("critical")};
    for (size_t i = 0; i < more; i++)
        v[n++] = r->labels.v[i];
    return (struct labels){.v = v, .n = labels_sort(v, n)};
}

static bool has_word(struct str title, struct str word)
{
    struct str rest = title, part;

    while (str_split(&rest, ' ', &part)) {
        if (str_ends(part, STR(",")))
            part.n--;
        if (str_eq(part, word))
            return true;
    }
    return false;
}

struct str monitor_title(struct str title, struct str alertname, struct str name, struct arena *a)
{
    if (!str_eq_c(alertname, MONITOR_ALERTNAME) || name.n == 0)
        return title.n > 0 ? title : alertname;
    if (title.n == 0)
        return arena_fmt(a, MONITOR_ALERTNAME " " STR_FMT, STR_ARG(name));
    if (title.n + name.n > TITLE_MAX || has_word(title, name))
        return title;
    return arena_fmt(a, STR_FMT ", " STR_FMT, STR_ARG(title), STR_ARG(name));
}
