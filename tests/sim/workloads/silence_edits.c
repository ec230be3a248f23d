/* Simulates users who create, edit and expire silences at a site whose edges form a cluster. Each
 * request goes to a random edge, so the edges must converge on the same versions. The silences
 * match no alerts. */
#include "tests/sim/sim.h"

#include "common/base/json/json.h"
#include "common/base/text/time_text.h"
#include "edge/core/node/rows.h"

#include <stdio.h>

#define SILENCES_PER_SITE 3
#define EDIT_MIN_MS (5 * MS_PER_S)
#define EDIT_MAX_MS (10 * MS_PER_MIN)
#define RETRY_MS (20 * MS_PER_S)

struct edit {
    int site, number;
    unsigned version;
    bool expires;      /* The current request expires the silence. */
    char id[40];       /* The silence ID, or "" if it has not been created yet. */
    int64_t starts_ms; /* An edit that keeps this start time updates the silence in place. */
};

static void on_edit(struct sim *s, struct sim_event *e);

static void schedule_edit(struct sim *s, const struct edit *t, int64_t after_ms)
{
    struct sim_event *e = sim_schedule(s, s->now + after_ms, on_edit);
    struct edit *copy = xmalloc(sizeof(*copy));

    *copy = *t;
    e->text = (char *)copy;
}

/* Reads the silence ID from the response, because an edit may replace the silence with a new one.
 * Also reads its start time from the edge's disk. */
static void read_id(struct sim *s, struct edit *t, const struct sim_call *c)
{
    struct json_object *o = NULL;
    struct str id = STR_EMPTY;
    const struct disk_row *r;

    if (json_parse((struct str){c->answer, c->answer_n}, (struct json_opt){0}, &o, NULL) < 0)
        return;
    if (json_get_str(o, "silenceID", &id, NULL) == 0)
        (void)snprintf(t->id, sizeof(t->id), STR_FMT, STR_ARG(id));
    json_object_put(o);
    r = disk_find(&s->nodes[c->to].disk, EDGE_ROW_SILENCE, str_from(t->id));
    if (r == NULL ||
        json_parse((struct str){r->value, r->value_n}, (struct json_opt){0}, &o, NULL) < 0)
        return;
    (void)!json_get_i64(o, "starts_ms", &t->starts_ms, NULL);
    json_object_put(o);
}

static void on_answer(struct sim *s, struct sim_call *c, enum send_outcome outcome)
{
    struct edit *t = c->arg;
    int status = outcome == SEND_ANSWERED ? c->status : 0;

    sim_trace(s, "human    %s %s-%d version %u at %s: %d", t->expires ? "ends" : "edits",
              s->site_names[t->site], t->number, t->version, s->nodes[c->to].id, status);
    if (status == 200 && !t->expires)
        read_id(s, t, c);
    if (s->work_stopped)
        return;
    if (status == 200) {
        t->version++;
        if (t->expires)
            t->id[0] = '\0', t->starts_ms = 0; /* The next request creates a new silence. */
        schedule_edit(s, t, rand_between(&s->rand.cluster, EDIT_MIN_MS, EDIT_MAX_MS));
    } else {
        schedule_edit(s, t, RETRY_MS);
    }
}

static struct sim_call *send_edit(struct sim *s, struct edit *t, int node)
{
    struct sim_call *c;
    char path[80];
    struct buf b;

    t->expires = t->id[0] != '\0' && rand_chance(&s->rand.cluster, 2500);
    if (t->expires) {
        (void)snprintf(path, sizeof(path), "/api/v2/silence/%s", t->id);
        return net_web(s, node, "DELETE", path, "", "", "bob");
    }
    buf_init(&b, 0);
    buf_add_fmt(&b,
                "{\"id\":\"%s\",\"matchers\":[{\"name\":\"alertname\",\"value\":\"Never%d\","
                "\"isRegex\":false}],\"createdBy\":\"bob\",\"comment\":\"version %u\","
                "\"endsAt\":\"2099-01-01T00:%02u:00Z\",\"startsAt\":\"",
                t->id, t->number, t->version, t->version % 60);
    time_add_rfc3339_ms(&b, t->starts_ms);
    buf_add_str(&b, STR("\"}"));
    c = net_web(s, node, "POST", "/api/v2/silences", "", b.p, "bob");
    buf_clear(&b);
    return c;
}

static void on_edit(struct sim *s, struct sim_event *e)
{
    struct edit *t;
    struct sim_call *c;
    int k;

    if (s->work_stopped)
        return;
    t = xmalloc(sizeof(*t));
    memcpy(t, e->text, sizeof(*t));
    k = (int)rand_below(&s->rand.cluster, (uint64_t)s->edges_n);
    c = send_edit(s, t, sim_site_edge(s, t->site, k));
    c->arg = t;
    c->on_answer = on_answer;
}

void silence_edits_start(struct sim *s)
{
    for (int site = 0; cluster_is_on(s) && site < s->sites_n; site++) {
        for (int i = 0; i < SILENCES_PER_SITE; i++)
            schedule_edit(s, &(struct edit){.site = site, .number = i},
                          rand_between(&s->rand.cluster, 5 * MS_PER_S, EDIT_MAX_MS));
    }
}
