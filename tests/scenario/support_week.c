/* Simulates a week of a team whose support hours are Monday to Friday from 9:00 to 17:00 in Berlin.
 * Daylight saving time begins during the week, and nodes restart and fail at night.
 *
 * No one may be called outside support hours, the root team may not be paged for the team's
 * incidents, and each incident that waited must be paged when support hours begin. */
#include "common/core/api/http_params.h"
#include "common/core/notify/digest.h"
#include "tests/sim/twilio.h"

#include <stdio.h>

/* The week starts on Thursday, March 26, 2026, at midnight in Berlin. */
#define START_MS (84 * MS_PER_DAY - MS_PER_H)
#define CLOCK_CHANGE_MS (87 * MS_PER_DAY + MS_PER_H) /* Sunday at 2:00 in Berlin. */
#define SLACK_MS (10 * MS_PER_S)
#define CALL_AFTER_MS MS_PER_MIN
#define ACK_AFTER_MS (3 * MS_PER_MIN)

enum day { THU, FRI, SAT, SUN, MON, TUE, WED, NEXT_THU };
/* A local time, as the time that a clock in Berlin has advanced since the start of the week. */
#define AT(day, hour, minute) ((day)*MS_PER_DAY + (hour)*MS_PER_H + (minute)*MS_PER_MIN)

/* An alert's name selects its rule. */
static const struct alert_plan {
    const char *name;
    int64_t fires, resolves;
    int64_t due; /* When the team must be paged with high urgency, or 0 if it must not be. */
} alerts[] = {
    {"WaitEarly", AT(THU, 3, 0), AT(THU, 10, 0), AT(THU, 9, 0)},
    {"WaitDaytime", AT(THU, 11, 0), AT(THU, 12, 0), AT(THU, 11, 0)},
    /* Support hours end between the SMS and the call for these two alerts. */
    {"WaitAtClosing", AT(THU, 17, 0) - 30 * MS_PER_S, AT(FRI, 10, 0), AT(FRI, 9, 0)},
    {"LowAtClosing", AT(THU, 17, 0) - 30 * MS_PER_S, AT(FRI, 10, 0), AT(FRI, 9, 0)},
    {"WaitResolves", AT(THU, 22, 0), AT(FRI, 4, 0), 0},
    {"LowResolves", AT(FRI, 1, 0), AT(FRI, 5, 0), 0},
    {"WaitWeekend", AT(FRI, 18, 0), AT(MON, 10, 0), AT(MON, 9, 0)},
    {"LowWeekend", AT(SAT, 2, 0), AT(MON, 10, 0), AT(MON, 9, 0)},
    {"WaitSunday", AT(SUN, 3, 30), AT(MON, 10, 0), AT(MON, 9, 0)},
    {"LowEvening", AT(MON, 17, 30), AT(TUE, 10, 0), AT(TUE, 9, 0)},
    {"WaitLastMinute", AT(TUE, 8, 59), AT(TUE, 10, 0), AT(TUE, 9, 0)},
    {"WaitNight", AT(WED, 0, 30), AT(WED, 10, 0), AT(WED, 9, 0)},
    {"LowNight", AT(WED, 1, 59), AT(WED, 10, 0), AT(WED, 9, 0)},
};

static const struct outage {
    const char *node;
    int64_t from, to;
    bool crashes;
} outages[] = {
    {"g1", AT(FRI, 2, 0), AT(FRI, 2, 1), false},
    {"g2", AT(FRI, 3, 0), AT(FRI, 3, 1), true},
    {"ams1/e1", AT(SAT, 4, 0), AT(SAT, 4, 0) + 20 * MS_PER_S, false},
    {"g1", AT(SUN, 1, 0), AT(MON, 12, 0), true}, /* g2 has paging duty on Monday morning. */
    {"g2", AT(WED, 2, 0), AT(WED, 12, 0), true},
};

struct week {
    struct {
        bool texted, called; /* The page arrived when it was due. */
        bool notified;       /* A low-urgency page arrived when the alert started to fire. */
    } seen[ARRAY_SIZE(alerts)];
};

/* ---- Time ---- */

static int64_t sim_time(int64_t local)
{
    return START_MS + local - (local >= AT(SUN, 3, 0) ? MS_PER_H : 0);
}

static int64_t local_time(int64_t t)
{
    return t - START_MS + (t >= CLOCK_CHANGE_MS ? MS_PER_H : 0);
}

static bool in_support_hours(int64_t t)
{
    int64_t day = local_time(t) / MS_PER_DAY, hour = local_time(t) % MS_PER_DAY / MS_PER_H;

    return day != SAT && day != SUN && hour >= 9 && hour < 17;
}

static bool berlin_at(struct str location, int64_t epoch_s, int *ret_offset_s,
                      struct str *ret_abbreviation, void *arg UNUSED)
{
    bool summer = epoch_s * MS_PER_S >= SIM_WALL_START + CLOCK_CHANGE_MS;

    *ret_offset_s = summer ? 7200 : 3600;
    *ret_abbreviation = str_from(summer ? "CEST" : "CET");
    return str_eq_c(location, "Europe/Berlin");
}

/* ---- Configuration ---- */

#define TEXT \
    "'BEGIN,{{ .User.name }},{{ .Incident.ID }},{{ .Incident.Urgency }},{{ if .Digest }}" \
    "{{ range .Digest.Incidents }} {{ .Title }} {{ end }}" \
    "{{ else }} {{ .Incident.Title }} {{ end }},END'"
#define TWILIO \
    "twilio_configs: [{api_url: 'http://twilio', " TWILIO_ACCOUNT_YML \
    ", to: '{{ .User.phone }}', " \
    "send_resolved: false, send_acknowledged: false, "
#define NOTIFY "notify: [{receiver: sms}, {receiver: call, after: 1m}]"

static void add_global_yml(struct buf *b, const struct sim *s UNUSED)
{
    buf_add_str(
        b, STR("receivers:\n"
               "- {name: sms, " TWILIO "way: sms, text: " TEXT "}]}\n"
               "- {name: call, " TWILIO "way: call, speech: " TEXT "}]}\n"
               "users:\n"
               "- {name: olga, contacts: {phone: '+14155550110'}, " NOTIFY "}\n"
               "- {name: otto, contacts: {phone: '+14155550111'}, " NOTIFY "}\n"
               "- {name: rita, contacts: {phone: '+14155550112'}, " NOTIFY "}\n"
               "escalation_policies:\n"
               "- {name: sre, steps: [{notify: [{user: rita}], delay: 10m}]}\n"
               "- name: office\n"
               "  steps:\n"
               "  - {notify: [{user: olga}], delay: 5m}\n"
               "  - {notify: [{user: otto}], delay: 5m}\n"
               "  - {notify: [{team: parent}], delay: 5m}\n"
               "teams:\n"
               "- {name: root, escalation_policy: sre}\n"
               "- name: office\n"
               "  owns: ['team=\"office\"']\n"
               "  escalation_policy: office\n"
               "  support_hours:\n"
               "    time_zone: Europe/Berlin\n"
               "    time_intervals:\n"
               "    - weekdays: ['monday:friday']\n"
               "      times: [{start_time: '09:00', end_time: '17:00'}]\n"
               "rules:\n"
               "- {name: wait, matchers: ['alertname=~\"Wait.*\"'], outside_support_hours: wait}\n"
               "- {name: low, matchers: ['alertname=~\"Low.*\"'], outside_support_hours: low}\n"));
}

/* ---- Messages ---- */

struct message {
    struct str user, id, urgency, titles;
    bool is_call;
};

static bool is_soon_after(const struct sim *s, int64_t local, int64_t within_ms)
{
    return s->now >= sim_time(local) && s->now <= sim_time(local) + within_ms;
}

static void record_page(struct sim *s, const struct message *m, size_t i)
{
    struct week *w = s->o.state;
    bool is_low = str_eq_c(m->urgency, "low");

    if (!in_support_hours(s->now) && (!is_low || alerts[i].name[0] == 'W'))
        history_violation(s, s->now, "hours", "%s is paged outside support hours", alerts[i].name);
    if (!str_eq_c(m->user, "olga"))
        return;
    w->seen[i].notified |= is_soon_after(s, alerts[i].fires, SLACK_MS);
    if (m->is_call)
        w->seen[i].called |= is_soon_after(s, alerts[i].due, CALL_AFTER_MS + SLACK_MS);
    else if (!is_low)
        w->seen[i].texted |= is_soon_after(s, alerts[i].due, SLACK_MS);
}

/* The team acknowledges pages only during support hours. */
static void on_ack(struct sim *s, struct sim_event *e)
{
    if (in_support_hours(s->now))
        (void)net_web(s, (int)e->a, "POST", e->text, "", "{}", "olga");
}

/* The root team is responsible for the global nodes, so it is notified when one is down. */
static bool is_node_alarm(const struct message *m)
{
    return str_starts(m->titles, STR(" TocsinNodeSilent g")) && str_eq_c(m->urgency, "low") &&
           !m->is_call && m->id.n != DIGEST_ID_N;
}

static void read_message(struct sim *s, const struct sim_node *from, const struct message *m)
{
    struct sim_event *ack = sim_schedule(s, s->now + ACK_AFTER_MS, on_ack);

    ack->a = (uint64_t)from->index;
    ack->text = xstrdup(arena_fmt(s->arena, "/api/v1/%s/" STR_FMT "/ack",
                                  m->id.n == DIGEST_ID_N ? "digests" : "incidents", STR_ARG(m->id))
                            .p);
    sim_trace(s, "message  from %s to " STR_FMT "/%s, " STR_FMT ":" STR_FMT, from->id,
              STR_ARG(m->user), m->is_call ? "call" : "sms", STR_ARG(m->urgency),
              STR_ARG(m->titles));
    if (m->is_call && !in_support_hours(s->now))
        history_violation(s, s->now, "call", "a phone rings for" STR_FMT, STR_ARG(m->titles));
    if (str_eq_c(m->user, "rita") && !is_node_alarm(m))
        history_violation(s, s->now, "root", "the root team is paged for" STR_FMT,
                          STR_ARG(m->titles));
    for (size_t i = 0; i < ARRAY_SIZE(alerts); i++) {
        if (str_contains(m->titles, arena_fmt(s->arena, " %s ", alerts[i].name)))
            record_page(s, m, i);
    }
}

static void on_response(struct sim *s, struct sim_event *e)
{
    provider_respond(s, e->node, e->a, 201);
}

static void receive(struct sim *s, struct sim_node *from, const struct engine_send *send)
{
    struct http_params form;
    struct message m;
    struct str rest;

    sim_schedule_for(s, s->now + 100, on_response, from)->a = send->id;
    if (from->edge)
        return;
    form = http_query_parse(send->body, s->arena);
    m.is_call = http_param_get(&form, "Twiml").n > 0;
    rest = text_between(http_param_get(&form, m.is_call ? "Twiml" : "Body"), STR("BEGIN,"),
                        STR("END"));
    if (!str_split(&rest, ',', &m.user) || !str_split(&rest, ',', &m.id) ||
        !str_split(&rest, ',', &m.urgency) || !str_split(&rest, ',', &m.titles))
        abort();
    read_message(s, from, &m);
}

/* ---- The week ---- */

static void on_fire(struct sim *s, struct sim_event *e)
{
    work_fire(s, &s->alerts.v[e->a], sim_time(alerts[e->a].resolves) - s->now);
}

static void on_resend(struct sim *s, struct sim_event *e UNUSED)
{
    work_post(s, 0);
    sim_schedule(s, s->now + MS_PER_MIN, on_resend);
}

static void on_outage_ends(struct sim *s, struct sim_event *e)
{
    node_start(s, &s->nodes[e->a]);
}

static void on_outage(struct sim *s, struct sim_event *e)
{
    const struct outage *o = &outages[e->a];
    int node = sim_node_by_name(s, o->node);

    (o->crashes ? node_crash : node_stop)(s, &s->nodes[node]);
    sim_schedule(s, sim_time(o->to), on_outage_ends)->a = (uint64_t)node;
}

static void check_alerts(struct sim *s, const struct week *w)
{
    for (size_t i = 0; i < ARRAY_SIZE(alerts); i++) {
        const struct alert_plan *a = &alerts[i];

        if (a->due != 0 && !(w->seen[i].texted && w->seen[i].called))
            history_violation(s, sim_time(a->due), "due", "%s gets no %s", a->name,
                              w->seen[i].texted ? "call" : "SMS");
        if (a->name[0] == 'L' && !w->seen[i].notified)
            history_violation(s, sim_time(a->fires), "low", "%s gets no SMS", a->name);
    }
}

static int report(const struct sim *s)
{
    static const char *const days[] = {"Thu", "Fri", "Sat", "Sun", "Mon", "Tue", "Wed", "Thu"};

    VEC_EACH (&s->h.violations, const struct violation, v) {
        int64_t t = local_time(v->t);

        printf("%s %02ld:%02ld:%02ld %s: %s\n", days[t / MS_PER_DAY], t % MS_PER_DAY / MS_PER_H,
               t % MS_PER_H / MS_PER_MIN, t % MS_PER_MIN / MS_PER_S, v->invariant, v->text);
    }
    return s->h.violations.n > 0;
}

int main(int argc, char **argv)
{
    static const struct sim_setup setup = {.add_global_yml = add_global_yml,
                                           .receive = receive,
                                           .zones = {.at = berlin_at},
                                           .start_ms = START_MS};
    struct week w = {0};
    struct sim *s =
        sim_new(&(struct sim_options){.seed = 1,
                                      .trace = argc > 1 && strcmp(argv[1], "--trace") == 0,
                                      .quiet = true,
                                      .sites = 1,
                                      .edges = 1,
                                      .globals = 2,
                                      .setup = &setup,
                                      .state = &w});
    int status;

    for (size_t i = 0; i < ARRAY_SIZE(alerts); i++) {
        (void)work_alert(s, 0, alerts[i].name, "db", "office", "critical");
        sim_schedule(s, sim_time(alerts[i].fires), on_fire)->a = i;
    }
    for (size_t i = 0; i < ARRAY_SIZE(outages); i++)
        sim_schedule(s, sim_time(outages[i].from), on_outage)->a = i;
    sim_schedule(s, s->now, on_resend);
    sim_run_until(s, sim_time(AT(NEXT_THU, 0, 0)));
    check_alerts(s, &w);
    status = report(s);
    sim_free(s);
    return status;
}
