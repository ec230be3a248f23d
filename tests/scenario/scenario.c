/* Runs a scenario, which is a text file with one action or expectation per line, in the simulator
 * without random faults. README.md describes the syntax. Prints the expectations that failed, and
 * exits with status 1 if there are any. */
#include "tests/sim/checks/check.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#define LINE_MAX 400
#define WORDS_MAX 12
/* Time 0 of a scenario. The nodes have connected to each other by then. */
#define START_MS (60 * MS_PER_S)

struct expectation {
    int line;
    char *words[WORDS_MAX];
    size_t n;
};

struct scenario {
    struct sim *s;
    const char *file;
    int failures;
    int64_t end;
    struct {
        struct expectation *v;
        size_t n, cap;
    } expects;
};

static _Noreturn void die(const struct scenario *sc, int line, const char *what)
{
    fprintf(stderr, "%s:%d: %s\n", sc->file, line, what);
    exit(2);
}

static int64_t parse_time(const struct scenario *sc, int line, const char *word)
{
    char *end;
    double v = strtod(word, &end);

    if (strcmp(end, "s") != 0 && strcmp(end, "m") != 0)
        die(sc, line, "a time is 5s or 2m");
    return START_MS + (int64_t)(v * (*end == 'm' ? 60000 : 1000));
}

/* ---- Actions ---- */

static int site_of(struct sim *s, const char *name)
{
    for (int i = 0; i < s->sites_n; i++) {
        if (strcmp(s->site_names[i], name) == 0)
            return i;
    }
    return -1;
}

static struct sim_alert *alert_of(struct sim *s, int site, const char *name)
{
    VEC_EACH (&s->alerts, struct sim_alert, a) {
        if (a->site == site && strcmp(a->alertname, name) == 0)
            return a;
    }
    return work_alert(s, site, name, "db", "platform", "critical");
}

/* Partitions or reconnects links between the two tiers. `a` is a node or a site, and `b` is a node
 * of the other tier or `*` for all of them. */
static void cut(struct sim *s, const char *a, const char *b, bool on)
{
    for (int i = 0; i < s->nodes_n; i++) {
        if (strcmp(s->nodes[i].id, a) != 0 && strcmp(s->nodes[i].site, a) != 0)
            continue;
        for (int k = 0; k < s->nodes_n; k++) {
            if (k != i && s->nodes[k].edge != s->nodes[i].edge &&
                (strcmp(b, "*") == 0 || strcmp(s->nodes[k].id, b) == 0))
                fault_cut(s, i, k, on);
        }
    }
}

/* Parses a clock offset such as +10m or -3h into milliseconds. */
static int64_t parse_offset(const char *word)
{
    char *end;
    double v = strtod(word, &end);

    return (int64_t)(v * (*end == 'h' ? 3600000 : *end == 'm' ? 60000 : 1000));
}

/* Sets the wall clock offset of a node, a site, or `*` for all nodes. Shifting all nodes is
 * equivalent to shifting every Prometheus server in the opposite direction. Returns false if no
 * node matches. */
static bool set_clocks(struct sim *s, const char *who, int64_t ahead_ms)
{
    bool any = false;

    for (int i = 0; i < s->nodes_n; i++) {
        struct sim_node *n = &s->nodes[i];

        if (strcmp(who, "*") != 0 && strcmp(n->id, who) != 0 && strcmp(n->site, who) != 0)
            continue;
        n->wall_offset_ms = ahead_ms;
        any = true;
    }
    return any;
}

static void last_incident(struct sim *s, const char **ret_id, uint64_t *ret_generation)
{
    *ret_id = NULL;
    VEC_EACH (&s->h.pages, const struct h_page, p) {
        if (p->page && p->accepted) {
            *ret_id = p->incident;
            *ret_generation = p->generation;
        }
    }
}

static void act_on_last_incident(struct sim *s, const char *verb, const char *where)
{
    const char *id;
    uint64_t generation = 0;
    int g = sim_node_by_name(s, where);

    last_incident(s, &id, &generation);
    if (id == NULL || g < 0) {
        printf("nothing to %s at %s\n", verb, where);
        return;
    }
    human_ack(s, g, id, generation, verb, 0);
}

static void on_action(struct sim *s, struct sim_event *e)
{
    char *w[WORDS_MAX], *save = NULL;
    size_t n = 0;
    int node, site;

    for (char *t = strtok_r(e->text, " ", &save); t != NULL && n < WORDS_MAX;
         t = strtok_r(NULL, " ", &save))
        w[n++] = t;
    assert(n > 0);
    node = n > 1 ? sim_node_by_name(s, w[1]) : -1;
    site = n > 2 ? site_of(s, w[1]) : -1;
    sim_trace(s, "deed: %s %s", w[0], n > 1 ? w[1] : "");
    if (strcmp(w[0], "fire") == 0 && site >= 0)
        work_fire(s, alert_of(s, site, w[2]), 0);
    else if (strcmp(w[0], "resolve") == 0 && site >= 0)
        work_resolve(s, alert_of(s, site, w[2]));
    else if ((strcmp(w[0], "cut") == 0 || strcmp(w[0], "heal") == 0) && n == 4)
        cut(s, w[1], w[3], strcmp(w[0], "cut") == 0);
    else if (strcmp(w[0], "kill") == 0 && node >= 0)
        node_crash(s, &s->nodes[node]);
    else if (strcmp(w[0], "start") == 0 && node >= 0)
        node_start(s, &s->nodes[node]);
    else if (strcmp(w[0], "disk") == 0 && node >= 0 && n == 3)
        node_disk_state(s, &s->nodes[node], strcmp(w[2], "full") == 0 ? STORE_FULL : STORE_OK);
    else if ((strcmp(w[0], "ack") == 0 || strcmp(w[0], "unack") == 0) && node >= 0)
        act_on_last_incident(s, w[0], w[1]);
    else if (strcmp(w[0], "clock") == 0 && n == 3 && set_clocks(s, w[1], parse_offset(w[2])))
        sim_trace(s, "clock set");
    else {
        fprintf(stderr, "no such deed: %s\n", w[0]);
        exit(2);
    }
}

/* Resends all alerts, as Prometheus does every minute. */
static void on_minute(struct sim *s, struct sim_event *e)
{
    (void)e;
    for (int i = 0; i < s->sites_n; i++)
        work_post(s, i);
    sim_schedule(s, s->now + MS_PER_MIN, on_minute);
}

/* ---- Expectations ---- */

static bool has_sites(const char *sites, const char *wanted)
{
    char copy[100], *save = NULL;

    (void)snprintf(copy, sizeof(copy), "%s", wanted);
    for (char *t = strtok_r(copy, ",", &save); t != NULL; t = strtok_r(NULL, ",", &save)) {
        char word[24];

        (void)snprintf(word, sizeof(word), " %s ", t);
        if (strstr(sites, word) == NULL)
            return false;
    }
    return true;
}

static const char *option(const struct expectation *e, const char *name)
{
    for (size_t i = 0; i + 1 < e->n; i++) {
        if (strcmp(e->words[i], name) == 0)
            return e->words[i + 1];
    }
    return NULL;
}

static uint64_t count(const struct scenario *sc, const struct expectation *e, int64_t from,
                      int64_t to)
{
    const struct history *h = &sc->s->h;
    const char *sites = option(e, "sites"), *what = e->words[2], *who = e->words[3];
    uint64_t n = 0, status = 0;

    (void)!str_to_u64(str_from(who), &status);
    VEC_EACH (&h->pages, const struct h_page, p)
        n += strcmp(what, "page") == 0 && p->page && p->accepted && p->got_at >= from &&
             p->got_at <= to && (strcmp(p->receiver, who) == 0 || strcmp(p->target, who) == 0) &&
             (sites == NULL || has_sites(p->sites, sites));
    VEC_EACH (&h->user_actions, const struct h_action, a)
        n += strcmp(what, "answer") == 0 && a->t >= from && a->t <= to && a->status == (int)status;
    VEC_EACH (&h->ledger, const struct h_ledger, l)
        n += strcmp(what, "site") == 0 && l->verdict == LEDGER_SITE && l->t >= from && l->t <= to &&
             strcmp(l->cause, who) == 0;
    return n;
}

/* Checks one expectation and prints it if it fails. The syntax is:
 *   expect N|some|no page|answer|site WHO from T to T [sites A,B] */
static void check_expectation(struct scenario *sc, const struct expectation *e)
{
    const char *from = option(e, "from"), *to = option(e, "to"), *quantity = e->words[1];
    uint64_t n, wanted = 0;
    bool ok;

    if (e->n < 8 || from == NULL || to == NULL)
        die(sc, e->line, "expect N|some|no page|answer|site WHO from T to T [sites A,B]");
    n = count(sc, e, parse_time(sc, e->line, from), parse_time(sc, e->line, to));
    if (strcmp(quantity, "some") == 0)
        ok = n > 0;
    else if (strcmp(quantity, "no") == 0)
        ok = n == 0;
    else
        ok = str_to_u64(str_from(quantity), &wanted) && n == wanted;
    if (ok)
        return;
    sc->failures++;
    printf("%s:%d: expected %s %s %s from %s to %s, saw %lu\n", sc->file, e->line, quantity,
           e->words[2], e->words[3], from, to, n);
}

/* ---- Parsing ---- */

static void read_line(struct scenario *sc, char *text, int line)
{
    char *save = NULL, *word;
    struct expectation *e;
    struct sim_event *action;

    text[strcspn(text, "#\n")] = '\0';
    if (strncmp(text, "at ", 3) == 0) {
        word = strtok_r(text + 3, " ", &save);
        if (word == NULL || save == NULL || *save == '\0')
            die(sc, line, "at T DEED");
        action = sim_schedule(sc->s, parse_time(sc, line, word), on_action);
        action->text = xstrdup(save);
        return;
    }
    word = strtok_r(text, " ", &save);
    if (word == NULL || strcmp(word, "with") == 0)
        return;
    if (strcmp(word, "expect") != 0)
        die(sc, line, "a line begins with `at` or `expect`");
    e = VEC_PUSH(&sc->expects);
    *e = (struct expectation){.line = line};
    for (; word != NULL && e->n < WORDS_MAX; word = strtok_r(NULL, " ", &save))
        e->words[e->n++] = xstrdup(word);
    if (option(e, "to") != NULL)
        sc->end = max_i64(sc->end, parse_time(sc, line, option(e, "to")));
}

/* Returns whether any line starts with `begin`. This finds the `with` options, which are needed
 * before the nodes start. */
static bool has_line(FILE *f, const char *begin)
{
    char text[LINE_MAX];
    bool has = false;

    while (!has && fgets(text, sizeof(text), f) != NULL)
        has = strncmp(text, begin, strlen(begin)) == 0;
    rewind(f);
    return has;
}

int main(int argc, char **argv)
{
    struct sim_options o = {.seed = 1, .quiet = true, .sites = 2, .edges = 2, .globals = 2};
    struct scenario sc = {.file = argc > 1 ? argv[1] : "?"};
    char text[LINE_MAX];
    FILE *f = argc > 1 ? fopen(argv[1], "r") : NULL;

    if (f == NULL) {
        fprintf(stderr, "usage: scenario FILE [--trace]\n");
        return 2;
    }
    o.trace = argc > 2;
    o.standby = has_line(f, "with standby");
    o.heartbeats = has_line(f, "with heartbeats");
    o.clusters = has_line(f, "with clusters");
    o.people = has_line(f, "with people");
    sc.s = sim_new(&o);
    for (int line = 1; fgets(text, sizeof(text), f) != NULL; line++)
        read_line(&sc, text, line);
    (void)fclose(f);
    sim_schedule(sc.s, START_MS, on_minute);
    sim_run_until(sc.s, sc.end);
    VEC_EACH (&sc.expects, struct expectation, e) {
        check_expectation(&sc, e);
        for (size_t i = 0; i < e->n; i++)
            free(e->words[i]);
    }
    VEC_CLEAR(&sc.expects);
    sim_free(sc.s);
    return sc.failures > 0;
}
