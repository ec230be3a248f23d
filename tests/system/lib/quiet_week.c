/* Simulates a period of normal operation to produce metrics for testing the alerting rules in
 * deploy/monitoring. Alerts fire and resolve, users acknowledge incidents, and the nodes are
 * upgraded one at a time. No faults are injected.
 *
 *     quiet_week HOURS METRIC...
 *
 * It prints the samples that Prometheus would scrape once a minute, one series per line, as
 * "SERIES<tab>VALUE VALUE ...". The value is `_` while the node is down. The output includes `up`
 * and the requested engine metrics. Process metrics are not available in the simulator. */
#include "tests/sim/checks/check.h"

#include <stdio.h>
#include <stdlib.h>

#define START_MS (2 * MS_PER_MIN) /* Time by which the nodes have found each other. */
#define DOWN_MS (2 * MS_PER_MIN)  /* Downtime of a node during a slow upgrade. */
#define ALERTS 6                  /* Number of alerts per site. */

struct series {
    char *name;
    struct buf values;
    size_t n;
    UT_hash_handle hh;
};

struct week {
    char **names;
    int names_n;
    size_t minute;
    struct series *all;
};

static struct week week;

static bool is_wanted(struct str metric)
{
    for (int i = 0; i < week.names_n; i++) {
        if (str_eq_c(metric, week.names[i]))
            return true;
    }
    return false;
}

static void add_sample(const char *name, struct str value)
{
    struct series *v;

    HASH_FIND_STR(week.all, name, v);
    if (v == NULL) {
        v = xcalloc(1, sizeof(*v));
        v->name = xstrndup(name, strlen(name));
        buf_init(&v->values, 0);
        HASH_ADD_KEYPTR(hh, week.all, v->name, strlen(v->name), v);
    }
    for (; v->n < week.minute; v->n++)
        buf_add_str(&v->values, STR("_ "));
    if (v->n == week.minute) {
        buf_add_fmt(&v->values, STR_FMT " ", STR_ARG(value));
        v->n++;
    }
}

/* Records a sample from a node, adding the target labels that Prometheus would attach. */
static void add_node_sample(const struct sim_node *n, struct str metric, struct str labels,
                            struct str value)
{
    char name[400], target[100];

    (void)snprintf(target, sizeof(target), "instance=\"%s\",job=\"%s\"%s%s%s", n->id,
                   n->edge ? "alertmanager" : "tocsin-global", n->edge ? ",site=\"" : "", n->site,
                   n->edge ? "\"" : "");
    (void)snprintf(name, sizeof(name), STR_FMT "{%s%s" STR_FMT "}", STR_ARG(metric), target,
                   labels.n > 0 ? "," : "", STR_ARG(labels));
    add_sample(name, value);
}

static void on_metrics(struct sim *s, struct sim_call *c, enum send_outcome outcome)
{
    struct str rest = {c->answer, c->answer_n}, line;

    if (outcome != SEND_ANSWERED || c->status != 200)
        return;
    while (str_split(&rest, '\n', &line)) {
        size_t space = str_find_char(line, ' '), brace = str_find_char(line, '{');
        struct str metric = str_sub(line, 0, brace < space ? brace : space), labels = STR_EMPTY;

        if (!is_wanted(metric))
            continue;
        if (brace < line.n) {
            /* Label values can contain spaces but never a brace here, so look for the closing
             * brace. */
            size_t end = str_find_char(line, '}');

            labels = str_sub(line, brace + 1, end);
            space = end + 1;
        }
        add_node_sample(&s->nodes[c->to], metric, labels, str_sub(line, space + 1, line.n));
    }
}

static void on_scrape(struct sim *s, struct sim_event *e)
{
    (void)e;
    week.minute = (size_t)((s->now - START_MS) / MS_PER_MIN);
    for (int i = 0; i < s->nodes_n; i++) {
        bool up = s->nodes[i].engine != NULL;

        add_node_sample(&s->nodes[i], STR("up"), STR_EMPTY, up ? STR("1") : STR("0"));
        if (up)
            net_web(s, i, "GET", "/metrics", "", "", "alice")->on_answer = on_metrics;
    }
    for (int i = 0; i < s->sites_n; i++)
        work_post(s, i);
    sim_schedule(s, s->now + MS_PER_MIN, on_scrape);
}

/* Fires an alert and schedules its next occurrence. The alert resolves within 8 minutes, before the
 * escalation policy is exhausted. */
static void on_alert(struct sim *s, struct sim_event *e)
{
    struct sim_alert *a = &s->alerts.v[e->a];

    if (!a->firing)
        work_fire(s, a, rand_between(&s->rand.work, MS_PER_MIN, 8 * MS_PER_MIN));
    sim_schedule(s, s->now + rand_between(&s->rand.work, MS_PER_H, 12 * MS_PER_H), on_alert)->a =
        e->a;
}

static void on_restart(struct sim *s, struct sim_event *e)
{
    node_start(s, &s->nodes[e->a]);
}

static void on_upgrade(struct sim *s, struct sim_event *e)
{
    node_stop(s, &s->nodes[e->a]);
    sim_schedule(s, s->now + DOWN_MS, on_restart)->a = e->a;
}

int main(int argc, char **argv)
{
    struct sim_options o = {.seed = 1, .sites = 2, .edges = 2, .globals = 2, .cuts = true};
    int64_t hours = argc > 2 ? strtol(argv[1], NULL, 10) : 0, end;
    struct series *v, *next;
    struct sim *s;

    if (hours < 1) {
        fprintf(stderr, "usage: quiet_week HOURS METRIC…\n");
        return 2;
    }
    week.names = argv + 2;
    week.names_n = argc - 2;
    s = sim_new(&o);
    for (int i = 0; i < s->sites_n; i++) {
        for (int k = 0; k < ALERTS; k++) {
            char name[16];

            (void)snprintf(name, sizeof(name), "Alert%d", k);
            (void)work_alert(s, i, name, "db", "platform", k % 2 == 0 ? "critical" : "warning");
        }
    }
    for (size_t i = 0; i < s->alerts.n; i++)
        sim_schedule(s, START_MS + rand_between(&s->rand.work, 0, MS_PER_H), on_alert)->a = i;
    end = START_MS + hours * MS_PER_H;
    for (int i = 0; i < s->nodes_n; i++)
        sim_schedule(s, START_MS + (i + 1) * hours * MS_PER_H / (s->nodes_n + 1), on_upgrade)->a =
            (uint64_t)i;
    sim_schedule(s, START_MS, on_scrape);
    sim_run_until(s, end);
    HASH_ITER (hh, week.all, v, next) {
        printf("%s\t%s\n", v->name, v->values.p);
        HASH_DELETE(hh, week.all, v);
        buf_clear(&v->values);
        free(v->name);
        free(v);
    }
    sim_free(s);
    return 0;
}
