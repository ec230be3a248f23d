/* Queries the API of every node at the end of a run and records the alerts, incidents and silences
 * that it returns. */
#include "tests/sim/sim.h"

#include "common/base/json/json.h"
#include "common/base/text/time_text.h"

#define TIMELINES_MAX 20 /* Maximum number of incident timelines fetched from each node. */

static struct str get_string(struct json_object *o, const char *key)
{
    struct str v = STR_EMPTY;

    (void)!json_get_str(o, key, &v, NULL);
    return v;
}

static void on_alerts(struct sim *s, struct sim_call *c, enum send_outcome outcome)
{
    struct json_object *a = NULL, *labels;

    if (outcome != SEND_ANSWERED || c->status != 200 ||
        json_parse((struct str){c->answer, c->answer_n}, (struct json_opt){0}, &a, NULL) < 0) {
        history_violation(s, s->now, "I7", "%s does not show its alerts", s->nodes[c->to].id);
        return;
    }
    for (size_t i = 0; i < json_object_array_length(a); i++) {
        if (json_get_object(json_object_array_get_idx(a, i), "labels", &labels, NULL) < 0)
            continue;
        *VEC_PUSH(&s->h.views) =
            (struct h_view){.node = c->to,
                            .site = history_text(&s->h, get_string(labels, "site")),
                            .aid = history_text(&s->h, get_string(labels, "instance"))};
    }
    json_object_put(a);
}

static const char *intern_sites(struct sim *s, struct json_object *o)
{
    struct json_object *a = NULL;
    const char *ret;
    struct buf b;

    buf_init(&b, 0);
    buf_add_char(&b, ' ');
    (void)!json_get_array(o, "affected_sites", &a, NULL);
    for (size_t i = 0; a != NULL && i < json_object_array_length(a); i++) {
        buf_add_str(&b, json_str(json_object_array_get_idx(a, i)));
        buf_add_char(&b, ' ');
    }
    ret = history_text(&s->h, buf_str(&b));
    buf_clear(&b);
    return ret;
}

/* Records an incident's timeline. Entries made after the faults ended are left out, because they
 * may still be replicating to the other nodes. */
static void on_timeline(struct sim *s, struct sim_call *c, enum send_outcome outcome)
{
    int64_t until_wall_ms = SIM_WALL_START + s->h.heal_at; /* All nodes use the same cutoff. */
    struct json_object *o = NULL, *timeline = NULL;
    struct buf b;

    if (outcome != SEND_ANSWERED || c->status != 200 ||
        json_parse((struct str){c->answer, c->answer_n}, (struct json_opt){0}, &o, NULL) < 0 ||
        json_get_array(o, "timeline", &timeline, NULL) < 0) {
        history_violation(s, s->now, "story", "%s does not show an incident that it has",
                          s->nodes[c->to].id);
        json_object_put(o);
        return;
    }
    buf_init(&b, 0);
    JSON_EACH (timeline, it) {
        int64_t at_wall_ms = 0;

        if (time_parse(get_string(it.o, "at"), &at_wall_ms, NULL) == 0 &&
            at_wall_ms < until_wall_ms)
            buf_add_fmt(&b, "%s\n", json_object_to_json_string_ext(it.o, JSON_C_TO_STRING_PLAIN));
    }
    *VEC_PUSH(&s->h.timelines) = (struct h_timeline){.node = c->to,
                                                     .id = history_text(&s->h, get_string(o, "id")),
                                                     .text = history_text(&s->h, buf_str(&b))};
    buf_clear(&b);
    json_object_put(o);
}

static void fetch_timeline(struct sim *s, int node, struct str id)
{
    struct buf path;

    buf_init(&path, 0);
    buf_add_fmt(&path, "/api/v1/incidents/" STR_FMT, STR_ARG(id));
    net_web(s, node, "GET", path.p, "", "", "alice")->on_answer = on_timeline;
    buf_clear(&path);
}

static void on_incidents(struct sim *s, struct sim_call *c, enum send_outcome outcome)
{
    struct json_object *o = NULL, *a = NULL;

    if (outcome != SEND_ANSWERED || c->status != 200 ||
        json_parse((struct str){c->answer, c->answer_n}, (struct json_opt){0}, &o, NULL) < 0 ||
        json_get_array(o, "incidents", &a, NULL) < 0) {
        history_violation(s, s->now, "I7", "%s does not show its incidents", s->nodes[c->to].id);
        return;
    }
    for (size_t i = 0; i < json_object_array_length(a); i++) {
        struct json_object *e = json_object_array_get_idx(a, i);

        *VEC_PUSH(&s->h.incidents) =
            (struct h_incident){.node = c->to,
                                .id = history_text(&s->h, get_string(e, "id")),
                                .state = history_text(&s->h, get_string(e, "state")),
                                .severity = history_text(&s->h, get_string(e, "severity")),
                                .team = history_text(&s->h, get_string(e, "team")),
                                .sites = intern_sites(s, e)};
        if (i < TIMELINES_MAX)
            fetch_timeline(s, c->to, get_string(e, "id"));
    }
    json_object_put(o);
}

static void on_silences(struct sim *s, struct sim_call *c, enum send_outcome outcome)
{
    struct json_object *a = NULL;

    if (outcome != SEND_ANSWERED || c->status != 200 ||
        json_parse((struct str){c->answer, c->answer_n}, (struct json_opt){0}, &a, NULL) < 0) {
        history_violation(s, s->now, "mesh", "%s does not show its silences", s->nodes[c->to].id);
        return;
    }
    for (size_t i = 0; i < json_object_array_length(a); i++) {
        struct json_object *o = json_object_array_get_idx(a, i);
        struct h_silence v = {.t = s->now,
                              .node = c->to,
                              .id = history_text(&s->h, get_string(o, "id")),
                              .comment = history_text(&s->h, get_string(o, "comment"))};

        if (time_parse(get_string(o, "updatedAt"), &v.updated_ms, NULL) < 0 ||
            time_parse(get_string(o, "endsAt"), &v.ends_ms, NULL) < 0)
            history_violation(s, s->now, "mesh", "a silence without times");
        *VEC_PUSH(&s->h.silence_views) = v;
    }
    json_object_put(a);
}

void api_snapshots_fetch(struct sim *s)
{
    for (int i = 0; i < s->nodes_n; i++) {
        net_web(s, i, "GET", "/api/v2/alerts", "", "", "alice")->on_answer = on_alerts;
        if (s->nodes[i].edge && cluster_is_on(s))
            net_web(s, i, "GET", "/api/v2/silences", "", "", "alice")->on_answer = on_silences;
        if (!s->nodes[i].edge)
            net_web(s, i, "GET", "/api/v1/incidents", "state=open&limit=10000", "", "alice")
                ->on_answer = on_incidents;
    }
}
