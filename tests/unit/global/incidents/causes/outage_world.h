/* Test fixture with one global node and four teams. Team NAME pages the user NAME-1 at
 * http://NAME/, and a backup at http://backup/ after 3 minutes. */
#pragma once

#include "common/core/escalation/facts/attachments.h"
#include "tests/unit/global/incident_world.h"

#define EACH_TEAM(f) f("net") f("db") f("web") f("app")
#define HOOK(name) \
    "- {name: " name ", digest: false, webhook_configs: [{url: 'http://" name "/', " \
    "send_acknowledged: true, send_resolved: false}]}\n"
#define USER(name) "- {name: " name "-1, notify: [{receiver: " name "}]}\n"
#define TEAM(name) \
    "- {name: " name ", owns: ['team=\"" name "\"'], escalation_policy: team, " \
    "roles: {primary: " name "-1}}\n"
/* clang-format off */
#define COMPANY \
    "receivers:\n" EACH_TEAM(HOOK) HOOK("root") HOOK("backup") \
    "users:\n" EACH_TEAM(USER) \
    "rules: [{name: low, matchers: ['alertname=\"Low\"'], urgency: low}]\n" \
    "escalation_policies:\n" \
    "- {name: root, steps: [{notify: [{receiver: root}], delay: 12h}]}\n" \
    "- name: team\n" \
    "  steps:\n" \
    "  - {notify: [{role: primary}], delay: 3m}\n" \
    "  - {notify: [{receiver: backup}], delay: 12h}\n" \
    "teams:\n" \
    "- {name: root, escalation_policy: root}\n" EACH_TEAM(TEAM)
/* clang-format on */

#define TWO_NODES \
    "cluster: {secret_file: key}\n" \
    "globals: [{name: g1, url: 'https://g1:9193'}, {name: g2, url: 'https://g2:9193'}]\n"

#define PAGE "\"event\":\"page\""
#define UPDATE "\"notification_reason\":\"update\""

static uint64_t last_row;
static struct test_alert hosts[16]; /* The last row of each alert, by fingerprint. */

static inline void run(struct world *w, int seconds)
{
    for (int n = 0; n < seconds; n += 5) {
        grant(w, fra_e1, UUID_A);
        advance(w, 5 * MS_PER_S);
        deliver_all(w);
    }
}

static inline void start(struct world *w, const char *config)
{
    last_row = 0;
    world_init_config(w, "g1", config);
    grant(w, fra_e1, UUID_A);
}

static inline void send_host(struct world *w, uint64_t host)
{
    hosts[host].seq = ++last_row;
    (void)send_alert_row(w, fra_e1, UUID_A, hosts[host]);
    deliver_all(w);
}

static inline void fire(struct world *w, uint64_t host, const char *name, const char *team)
{
    hosts[host] = (struct test_alert){.name = name,
                                      .team = team,
                                      .fp = host,
                                      .episode = last_row + 1,
                                      .starts_ms = w->now.wall_ms,
                                      .first_seen_ms = w->now.wall_ms};
    send_host(w, host);
}

static inline void resolve(struct world *w, uint64_t host)
{
    hosts[host].state = "resolved";
    send_host(w, host);
}

/* Returns the newest incident with this title. */
static inline struct incident *named(struct world *w, const char *title)
{
    struct incident *i = newest(w);

    while (i != NULL && strcmp(i->title, title) != 0)
        i = incident_prev(i);
    if (i == NULL)
        abort();
    return i;
}

static inline uint64_t act(struct world *w, const char *title, const char *verb, const char *body)
{
    (void)world_heartbeat(w, fra_e1, UUID_A, 0, "");
    return incident_request(w, named(w, title), verb, body);
}

/* `symptoms` are titles, separated by spaces. `more` continues the JSON object. */
static inline uint64_t attach(struct world *w, const char *cause, const char *symptoms,
                              const char *more)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct buf ids CLEARED = BUF_EMPTY;
    struct str rest = str_from(symptoms), title;

    while (str_split(&rest, ' ', &title))
        buf_add_fmt(&ids, "%s\"%s\"", ids.n > 0 ? "," : "", named(w, arena_str(a, title).p)->id);
    return act(w, cause, "attach", arena_fmt(a, "{\"incidents\":[%s]%s}", ids.p, more).p);
}

/* Counts the messages whose URL contains `to` and whose body contains `text`. */
static inline size_t sent(const struct world *w, const char *to, const char *text)
{
    size_t n = 0;

    VEC_EACH (&w->sent, const struct page_sent, m)
        n += strstr(m->url, to) != NULL && strstr(m->body, text) != NULL;
    return n;
}

enum { SWITCH = 1, DATABASE, REPLICA, SHOP, OTHER_HOST };

/* Opens and pages four incidents of three teams. */
static inline void start_outage(struct world *w, const char *config)
{
    start(w, config);
    fire(w, SWITCH, "Switch", "net");
    fire(w, DATABASE, "Database", "db");
    fire(w, REPLICA, "Replica", "db");
    fire(w, SHOP, "Shop", "web");
    run(w, 10);
}

static inline void start_attached(struct world *w)
{
    start_outage(w, COMPANY);
    assert_answer(w, attach(w, "Switch", "Database Replica Shop", ""), 200, "\"attached\":3");
    run(w, 5);
}
