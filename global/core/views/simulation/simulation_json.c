/* Writes the result of a simulation as JSON. The format is in docs/reference/global-api.md. */
#include "common/base/json/json_output.h"
#include "common/base/vec.h"
#include "global/core/config/config.h"
#include "global/core/views/simulation/simulation.h"

static void put_matchers(struct json_writer *w, const char *key, const struct matchers *m)
{
    struct buf b CLEARED = BUF_EMPTY;

    matchers_add_text(&b, m);
    json_put_str(w, key, buf_str(&b));
}

static void add_path(struct json_writer *w, const struct team *t)
{
    if (t->parent != NULL)
        add_path(w, t->parent);
    json_add_str(w, t->name);
}

static void put_team(struct json_writer *w, const struct team *t)
{
    struct buf why CLEARED = BUF_EMPTY;

    if (t->parent == NULL) {
        buf_add_str(&why, STR("no other team owns the alert"));
    } else {
        buf_add_str(&why, STR("it is the deepest team that matches the alert, with "));
        matchers_add_text(&why, &t->owns);
    }
    json_key_object(w, "team");
    JSON_PUT(w, KV("name", t->name), KV("why", buf_str(&why)), KV("line", t->line));
    if (t->declared_in != NULL)
        json_put_str(w, "file", t->declared_in->name);
    put_matchers(w, "owns", &t->owns);
    json_key_array(w, "path");
    add_path(w, t);
    json_close_array(w);
    json_close_object(w);
}

static void put_rule(struct json_writer *w, const struct rule *r)
{
    struct buf why CLEARED = BUF_EMPTY;

    if (r->line == 0) {
        buf_add_str(&why, STR("no configured rule matches the alert"));
    } else {
        buf_add_str(&why, STR("it is the first rule that matches the alert, with "));
        matchers_add_text(&why, &r->matchers);
    }
    json_key_object(w, "rule");
    JSON_PUT(w, KV("name", r->name), KV("why", buf_str(&why)));
    if (r->line > 0)
        json_put_i64(w, "line", r->line);
    if (r->file != NULL)
        json_put_str(w, "file", r->file->name);
    put_matchers(w, "matchers", &r->matchers);
    json_close_object(w);
}

const char *simulation_urgency(const struct simulation_result *r)
{
    return r->waits_for_support_hours ? "wait" : r->low_urgency ? "low" : "high";
}

static const char *why_urgency(const struct simulation_result *r)
{
    if (r->waits_for_support_hours)
        return "the rule holds back pages until the team's support hours begin";
    if (r->rule->low_urgency)
        return "the rule sets low urgency";
    return r->low_urgency ? "the rule sets low urgency outside the team's support hours"
                          : "the rule does not lower the urgency at this time";
}

static void add_entry(struct json_writer *w, const struct simulation_entry *e, int64_t start_ms)
{
    json_open_object(w);
    json_put_str(w, "event", e->receiver != NULL ? STR("page") : STR("no_one_on_call"));
    json_put_time(w, "at", e->wall_ms);
    JSON_PUT(w, KV("after_ms", e->wall_ms - start_ms), KV("team", e->at.team->name),
             KV("policy", e->at.policy->name), KV("round", e->at.round), KV("step", e->at.step));
    if (e->user != NULL)
        json_put_str(w, "user", e->user->user.name);
    if (e->receiver != NULL)
        JSON_PUT(w, KV("receiver", e->receiver->name), KV("method", e->method),
                 KV("reason", e->reason), KV("urgency", e->low_urgency ? STR("low") : STR("high")));
    json_put_flag(w, "continues_open_page", e->continues_open_page);
    json_close_object(w);
}

static void put_end(struct json_writer *w, const struct simulation_result *r)
{
    static const char *const kinds[] = {[SIMULATION_RUNNING] = "running",
                                        [SIMULATION_ENDED] = "ended",
                                        [SIMULATION_REPEATS] = "repeats",
                                        [SIMULATION_LIMIT] = "limit"};

    json_key(w, "end");
    JSON_OBJECT(w, KV("kind", kinds[r->end]), KV("why", r->end_reason),
                KV("after_ms", r->end_wall_ms - r->request.wall_ms), KV_TIME("at", r->end_wall_ms));
}

static void put_node_state(struct json_writer *w, const struct simulation_result *r,
                           struct str node)
{
    JSON_PUT(w, KV("node", node), KV("overrides", (uint64_t)r->overrides_n));
    json_key_array(w, "silences");
    for (size_t n = 0; n < r->silences_n; n++) {
        const struct simulation_silence *s = &r->silences[n];

        JSON_OBJECT(w, KV("id", s->id), KV("created_by", s->created_by), KV("comment", s->comment),
                    KV_TIME("starts_at", s->starts_wall_ms), KV_TIME("ends_at", s->ends_wall_ms));
    }
    json_close_array(w);
}

static void put_not_simulated(struct json_writer *w, bool has_node_state)
{
    json_key_array(w, "not_simulated");
    json_add_str(w, STR("whether an edge forwards the alert, or suppresses it"));
    if (!has_node_state)
        json_add_str(w, STR("edits, schedule overrides, global silences and maintenance windows"));
    json_add_str(w, STR("other incidents, which the alert could join or be inhibited by"));
    json_add_str(w, STR("failures, such as undelivered pages and unanswered calls"));
    json_close_array(w);
}

void simulation_write(struct json_writer *w, const struct simulation_result *r, struct str node)
{
    labels_put_json(w, "labels", r->request.labels);
    json_put_str(w, "site", r->request.site);
    json_put_time(w, "at", r->request.wall_ms);
    put_team(w, r->team);
    put_rule(w, r->rule);
    json_key(w, "urgency");
    JSON_OBJECT(w, KV("name", simulation_urgency(r)), KV("why", why_urgency(r)));
    json_key_array(w, "timeline");
    VEC_EACH (&r->timeline, const struct simulation_entry, e)
        add_entry(w, e, r->request.wall_ms);
    json_close_array(w);
    put_end(w, r);
    if (node.n > 0)
        put_node_state(w, r, node);
    put_not_simulated(w, node.n > 0);
}
