#include "global/core/views/simulation/simulate_api.h"

#include "common/base/vec.h"
#include "common/core/api/response.h"
#include "common/core/calendar/recurring.h"
#include "common/core/model/site_label.h"
#include "global/core/cluster/node/events.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/stream_site_tables.h"
#include "global/core/config/policy_reach.h"
#include "global/core/incidents/silences/silence_teams.h"
#include "global/core/incidents/silences/silences.h"
#include "global/core/views/simulation/simulation.h"

#include <errno.h>

struct job {
    uint64_t request_id;
    struct simulation *simulation;
};

struct simulations {
    struct job *v; /* Oldest first. */
    size_t n, cap;
    uint64_t completed, rejected;
};

struct simulations *simulations_new(void)
{
    return xcalloc(1, sizeof(struct simulations));
}

void simulations_free(struct global *g)
{
    struct simulations *t = node_modules(g)->simulations;

    VEC_EACH (t, struct job, j)
        simulation_free(j->simulation);
    VEC_CLEAR(t);
    free(t);
}

/* ---- selecting the state that concerns the alert ---- */

static bool overlaps(const struct simulation_request *r, int64_t starts_ms, int64_t ends_ms)
{
    return ends_ms > r->wall_ms && starts_ms <= r->wall_ms + SIMULATION_MS_MAX;
}

static bool reaches_schedule(const struct reach *reach, const char *name)
{
    VEC_EACH (&reach->schedules, const struct schedule *, s) {
        if (str_eq_c((*s)->name, name))
            return true;
    }
    return false;
}

static int select_overrides(const struct global *g, const struct simulation_request *r,
                            struct arena *a, struct dry_run_options *to, struct err *err)
{
    struct override_list all = overrides_all(g);
    struct override *v = ARENA_ARRAY(a, struct override, min_i64(all.n, SIMULATION_OVERRIDES_MAX));
    struct reach reach = {0};
    size_t n = 0;

    reach_add_policy(&reach, team_owner(node_config(g), r->labels));
    reach_add_policy(&reach, node_config(g)->root);
    VEC_EACH (&all, const struct override, o) {
        if (!o->cancelled && overlaps(r, o->starts_wall_ms, o->ends_wall_ms) &&
            reaches_schedule(&reach, o->schedule) && n++ < SIMULATION_OVERRIDES_MAX)
            v[n - 1] = *o;
    }
    reach_clear(&reach);
    if (n > SIMULATION_OVERRIDES_MAX)
        return err_set(err, -E2BIG, "too many schedule overrides concern this alert (maximum %d)",
                       SIMULATION_OVERRIDES_MAX);
    to->overrides = (struct override_list){v, n};
    return 0;
}

static bool silence_matches(const struct silence *s, struct labels labels)
{
    for (size_t n = 0; n < s->sets_n; n++) {
        if (matchers_match(&s->sets[n], labels))
            return true;
    }
    return false;
}

/* Returns the silence, or its first occurrence that has not ended when the alert fires. */
static const struct silence *occurrence_at(const struct global *g, const struct silence *s,
                                           int64_t wall_ms, struct arena *a)
{
    struct silence *next;

    if (s->ends_wall_ms > wall_ms || !silence_repeats(s))
        return s;
    next = ARENA_NEW(a, struct silence);
    *next = silence_repeat_next(s, &node_context(g)->zones, (struct now){.wall_ms = wall_ms}, a);
    return next;
}

static int select_silences(const struct global *g, const struct simulation_request *r,
                           struct arena *a, struct dry_run_options *to, struct err *err)
{
    static const struct silence_query any = {.states = BIT(SILENCE_PENDING) | BIT(SILENCE_ACTIVE) |
                                                       BIT(SILENCE_EXPIRED)};
    const struct silence **v = ARENA_ARRAY(a, const struct silence *, SIMULATION_SILENCES_MAX);
    const struct team *owner = team_owner(node_config(g), r->labels);
    const struct silence *const *all;
    size_t all_n = silence_set_query(global_silences_set(g), &any, node_now(g), a, &all);

    to->silences = v;
    for (size_t n = 0; n < all_n; n++) {
        const struct silence *s = all[n];

        if (!silence_matches(s, r->labels))
            continue;
        s = occurrence_at(g, s, r->wall_ms, a);
        if (!overlaps(r, s->starts_wall_ms, s->ends_wall_ms) ||
            !silence_covers_team(node_config(g), s, owner))
            continue;
        if (to->silences_n == SIMULATION_SILENCES_MAX)
            return err_set(err, -E2BIG, "too many silences match this alert (maximum %d)",
                           SIMULATION_SILENCES_MAX);
        v[to->silences_n++] = s;
    }
    return 0;
}

/* ---- requests ---- */

/* If the request names a hub or no site, the hub's edges would name the alert's site (R18). */
static void follow_hubs(const struct global *g, struct simulation_request *r, struct arena *a)
{
    bool has_site = !str_eq_c(r->site, SIMULATION_DEFAULT_SITE);

    for (const struct stream *s = stream_first(g); s != NULL; s = stream_next(s)) {
        struct str named = hub_sites_of_alert(&s->hub.list, r->sent_labels);

        if (named.n == 0 || (has_site && !str_eq_c(r->site, s->site->name)))
            continue;
        r->site = hub_site_of(g, s, r->sent_labels, named);
        r->labels = labels_at_site(a, r->sent_labels, r->site);
        return;
    }
}

void simulate_post(struct global *g, const struct engine_request *r, struct out *out)
{
    struct dry_run_options options = {.new_engine = node_events(g)->new_engine,
                                      .config = node_config(g),
                                      .zones = node_context(g)->zones};
    struct simulations *t = node_modules(g)->simulations;
    struct arena *a = out_arena(out);
    struct simulation_request request;
    struct err err;

    if (simulation_request_parse(r->body, node_now(g).wall_ms, a, &request, &err) < 0) {
        out_reply_error(out, r->id, 400, "%s", err.text);
        return;
    }
    follow_hubs(g, &request, a);
    if (t->n == SIMULATIONS_MAX) {
        t->rejected++;
        out_reply_error(out, r->id, 429,
                        "too many simulations are running (maximum %d); try again in a moment",
                        SIMULATIONS_MAX);
    } else if (select_overrides(g, &request, a, &options, &err) < 0 ||
               select_silences(g, &request, a, &options, &err) < 0) {
        t->rejected++;
        out_reply_error(out, r->id, 422, "%s; simulate the configuration file instead", err.text);
    } else {
        struct job job = {r->id, simulation_new(&request, options)};

        *VEC_PUSH(t) = job;
    }
}

static void remove_job(struct simulations *t, size_t n)
{
    simulation_free(t->v[n].simulation);
    VEC_REMOVE(t, n);
}

static void respond(const struct global *g, const struct job *j, struct out *out)
{
    struct json_writer *w = response_begin(out);

    simulation_write(w, simulation_result(j->simulation), str_from(node_name(g)));
    out_reply_json(out, j->request_id, 200, json_finish(w));
}

int64_t simulations_run(struct global *g, bool busy, struct out *out)
{
    struct simulations *t = node_modules(g)->simulations;

    if (t->n > 0 && !busy && !simulation_step(t->v[0].simulation)) {
        respond(g, &t->v[0], out);
        remove_job(t, 0);
        t->completed++;
    }
    return t->n > 0 ? node_now(g).mono_ms : TIME_NEVER;
}

void simulations_client_gone(struct global *g, uint64_t request_id)
{
    struct simulations *t = node_modules(g)->simulations;

    for (size_t n = t->n; n-- > 0;) {
        if (t->v[n].request_id == request_id)
            remove_job(t, n);
    }
}

void simulations_metrics(const struct global *g, struct metrics *m)
{
    metrics_counter(m, "tocsin_global_simulations_total", "Total number of completed simulations.",
                    node_modules(g)->simulations->completed);
    metrics_counter(m, "tocsin_global_simulations_rejected_total",
                    "Total number of simulations that were rejected because a limit was exceeded.",
                    node_modules(g)->simulations->rejected);
}
