/* Adds inhibition rules to the configuration, and records what the global nodes' APIs report about
 * them. */
#include "tests/sim/escalation/escalation.h"

#include "common/base/json/json_fields.h"

#define POLL_EVERY_MS (5 * MS_PER_S)

/* The rules form a chain, which every third seed closes into a cycle. */
static bool has_rule(const struct sim *s, int source, int target)
{
    return target == source + 1 ||
           (s->o.seed % 3 == 0 && target == 0 && source == 1 + (int)(s->o.seed % 2));
}

bool esc_inhibits(const struct sim *s, int source, int target)
{
    return has_rule(s, source % ESC_ALERTS_PER_SITE, target % ESC_ALERTS_PER_SITE);
}

void esc_add_inhibit_rules(struct buf *b, const struct sim *s)
{
    buf_add_str(b, STR("inhibit_rules:\n"));
    for (int source = 0; source < ESC_ALERTS_PER_SITE; source++) {
        for (int target = 0; target < ESC_ALERTS_PER_SITE; target++) {
            if (has_rule(s, source, target))
                buf_add_fmt(
                    b, "- {source_matchers: [alertname=%s], target_matchers: [alertname=%s]}\n",
                    esc_alert_names[source], esc_alert_names[target]);
        }
    }
}

/* ---- Polling the API ---- */

static struct str text_of(struct json_object *o, const char *key)
{
    struct str text = STR_EMPTY;

    (void)!json_get_str(o, key, &text, NULL);
    return text;
}

/* Returns the alert of an incident, or -1 for an incident about tocsin itself. */
static int alert_of(const struct sim *s, struct json_object *incident)
{
    struct json_object *sites = json_object_object_get(incident, "affected_sites");

    VEC_EACH (&s->alerts, const struct sim_alert, a) {
        if (str_eq_c(text_of(incident, "title"), a->alertname) &&
            str_eq_c(json_str(json_object_array_get_idx(sites, 0)), s->site_names[a->site]))
            return (int)(a - s->alerts.v);
    }
    return -1;
}

/* Returns the alert of the listed incident with this ID as a bit mask, or 0 if there is none. */
static unsigned find_source(const struct sim *s, struct json_object *list, struct str id)
{
    JSON_EACH (list, it) {
        if (str_eq(text_of(it.o, "id"), id) && alert_of(s, it.o) >= 0)
            return BIT(alert_of(s, it.o));
    }
    return 0;
}

static void read_incident(const struct sim *s, struct json_object *list,
                          struct json_object *incident, struct esc_view *view)
{
    struct json_object *sources = NULL;
    int alert = alert_of(s, incident);

    if (alert < 0 || str_eq_c(text_of(incident, "state"), "resolved"))
        return;
    view->open |= BIT(alert);
    if (text_of(incident, "suppressed").n > 0)
        view->inhibited |= BIT(alert);
    (void)!json_get_array(incident, "inhibited_by", &sources, NULL);
    JSON_EACH (sources, it)
        view->sources[alert] |= find_source(s, list, text_of(it.o, "id"));
}

static void on_answer(struct sim *s, struct sim_call *c, enum send_outcome outcome)
{
    struct esc_view view = {.asked_at = c->sent_at, .answered_at = s->now, .node = c->to};
    struct json_object *o = NULL, *list = NULL;

    if (outcome != SEND_ANSWERED || c->status != 200)
        return;
    if (json_parse((struct str){c->answer, c->answer_n}, (struct json_opt){0}, &o, NULL) < 0 ||
        json_get_array(o, "incidents", &list, NULL) < 0)
        abort();
    JSON_EACH (list, it)
        read_incident(s, list, it.o, &view);
    json_object_put(o);
    sim_trace(s, "view     %s: open %#x, inhibited %#x", s->nodes[c->to].id, view.open,
              view.inhibited);
    *VEC_PUSH(&s->escalation->views) = view;
}

static void on_poll(struct sim *s, struct sim_event *e)
{
    (void)e;
    for (int n = sim_global(s, 0); n < s->nodes_n; n++) {
        if (s->nodes[n].engine != NULL)
            net_web(s, n, "GET", "/api/v1/incidents", "", "", esc_user_names[0])->on_answer =
                on_answer;
    }
    sim_schedule(s, s->now + POLL_EVERY_MS, on_poll);
}

void esc_inhibition_start(struct sim *s)
{
    sim_schedule(s, ESC_WARM_UP_MS, on_poll);
}
