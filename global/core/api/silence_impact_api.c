/* Reports the current effect of existing silences, and previews the effect of a silence without
 * creating it. */
#include "global/core/api/silence_impact_api.h"

#include "common/core/api/response.h"
#include "common/core/api/silence_json.h"
#include "common/core/calendar/recurring.h"
#include "common/core/mute/silence_check.h"
#include "global/core/api/access/sessions.h"
#include "global/core/api/silence_warnings.h"
#include "global/core/api/silences_api.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/config/local_time.h"
#include "global/core/incidents/record/holder.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/system_alert.h"
#include "global/core/incidents/silences/silence_teams.h"
#include "global/core/incidents/silences/silences.h"
#include "global/core/incidents/silences/team_scope_matchers.h"
#include "global/core/views/sharing/local_alerts.h"
#include "global/core/views/sharing/local_silences.h"

#define EXPIRED_SHOWN_MS MS_PER_DAY /* How long an expired silence stays in the list. */
/* Maximum number of alert-to-silence comparisons per request. Silences beyond it are listed without
 * an alert count. */
#define COMPARISONS_MAX 2000000
#define INCIDENTS_SHOWN_MAX 20
#define NEXT_SHOWN 3
#define NOT_OF_SITE_GRANT \
    "you can only expire silences that were created with a grant for one of your sites"

static const char *state_of(const struct silence *s, struct now now)
{
    bool is_long = s->ends_wall_ms - s->starts_wall_ms > MS_PER_DAY;

    if (silence_state(s, now) == SILENCE_ACTIVE && is_long &&
        s->ends_wall_ms - now.wall_ms <= MS_PER_DAY)
        return "ending";
    return silence_state_text(silence_state(s, now));
}

static void add_silence(struct json_writer *w, const struct global *g, const struct silence *s,
                        bool count, struct str edit_error, struct str expire_error)
{
    struct buf b CLEARED = BUF_EMPTY;

    matchers_add_text(&b, &s->sets[0]);
    json_open_object(w);
    JSON_PUT(w, KV("id", s->id), KV("state", state_of(s, node_now(g))), KV("matchers", buf_str(&b)),
             KV("created_by", s->created_by), KV("comment", s->comment),
             KV_TIME("starts_at", s->starts_wall_ms), KV_TIME("ends_at", s->ends_wall_ms));
    if (silence_repeats(s)) {
        struct str zone = labels_get(s->annotations, STR(REPEAT_ZONE));

        JSON_PUT(w, KV("every", labels_get(s->annotations, STR(REPEAT_EVERY))),
                 KV("time_zone", zone.n > 0 ? zone : STR("UTC")));
    }
    if (count)
        json_put_u64(w, "alerts", global_silences_count(g, s, NULL));
    json_put_bool(w, "at_edges", global_silence_applies_at_edges(g, s));
    silence_teams_write(w, node_config(g), s);
    if (edit_error.n + expire_error.n > 0) {
        json_key_object(w, "denied");
        json_put_nonempty(w, "silence.save", edit_error);
        json_put_nonempty(w, "silence.expire", expire_error);
        json_close_object(w);
    }
    json_close_object(w);
}

void global_silences_overview(struct global *g, const struct engine_request *r, struct out *out)
{
    static const struct silence_query all = {.states = BIT(SILENCE_PENDING) | BIT(SILENCE_ACTIVE) |
                                                       BIT(SILENCE_EXPIRED)};
    const struct silence *const *v;
    size_t n = silence_set_query(global_silences_set(g), &all, node_now(g), out_arena(out), &v);
    const bool *authorized =
        login_authorized_teams(node_config(g), request_subject(r), out_arena(out));
    struct str_list sites = subject_sites(node_config(g), request_subject(r), out_arena(out));
    size_t compared = 0;
    struct http_params q = http_query_parse(r->query, out_arena(out));
    struct silence_filter filter;
    struct json_writer *w;

    if (!silence_filter_parse(g, &q, out_arena(out), &filter)) {
        out_reply_error(out, r->id, 400, "team not found");
        return;
    }
    w = response_begin(out);
    if (http_param_bool(&q, "local", false))
        local_silences_put(w, g, &filter);
    json_key_array(w, "silences");
    for (size_t i = 0; i < n; i++) {
        if (v[i]->ends_wall_ms < node_now(g).wall_ms - EXPIRED_SHOWN_MS ||
            !silence_filter_passes(g, &filter, v[i]))
            continue;
        compared += report_count(g);
        add_silence(w, g, v[i], compared <= COMPARISONS_MAX,
                    global_silence_edit_error(g, v[i], sites, authorized, out_arena(out)),
                    sites.n == 0 || global_silence_may_expire(g, r, v[i]) ? STR_EMPTY
                                                                          : STR(NOT_OF_SITE_GRANT));
    }
    json_close_array(w);
    out_reply_json(out, r->id, 200, json_finish(w));
}

/* ---- Previewing a new silence ---- */

static bool affects_incident(const struct global *g, const struct silence *s,
                             const struct incident *i)
{
    const struct report *report;

    if (i->system != NULL)
        return matchers_match(&s->sets[0], i->system->labels) &&
               silence_covers(node_config(g), s, incident_team_for(g, i, i->system->labels),
                              ALERT_FROM_GLOBAL);
    TAILQ_FOREACH (report, &i->reports, incident_link) {
        if (report->holds_open && matchers_match(&s->sets[0], report->s.labels) &&
            silence_covers_team(node_config(g), s, incident_team_for(g, i, report->s.labels)))
            return true;
    }
    return false;
}

static void add_incidents(struct json_writer *w, const struct global *g, const struct silence *s)
{
    size_t n = 0;

    json_key_array(w, "incidents");
    for (const struct incident *i = active_first(g); i != NULL; i = active_next(i)) {
        if (i->facts.resolved || n == INCIDENTS_SHOWN_MAX || !affects_incident(g, s, i))
            continue;
        n++;
        JSON_OBJECT(w, KV("id", incident_id(i)), KV("title", i->title),
                    KV("team", i->facts.shared.team_name));
    }
    json_close_array(w);
}

/* Writes the start times of the next occurrences of a recurring silence, in the time zone of its
 * recurrence. */
static void add_next_occurrences(struct json_writer *w, const struct global *g,
                                 const struct silence *s, struct arena *a)
{
    struct str zone = labels_get(s->annotations, STR(REPEAT_ZONE));
    struct silence next = *s;

    json_key_array(w, "next");
    for (size_t i = 0; i < NEXT_SHOWN && silence_repeats(s); i++) {
        next = silence_repeat_next(&next, &node_context(g)->zones,
                                   (struct now){.wall_ms = next.ends_wall_ms}, a);
        json_add_str(w, zone_rfc3339(a, zone, next.starts_wall_ms,
                                     zones_of_templates(&node_context(g)->zones)));
    }
    json_close_array(w);
}

static void put_local_matches(struct json_writer *w, struct local_matches m)
{
    if (m.covered + m.others == 0 && !m.incomplete)
        return;
    json_key(w, "local");
    JSON_OBJECT(w, KV("alerts", m.covered), KV("of_other_teams", m.others),
                kv_bool("incomplete", m.incomplete));
}

void global_silences_preview(struct global *g, const struct engine_request *r, struct out *out)
{
    struct arena *a = out_arena(out);
    size_t others, alerts, n;
    struct local_matches local;
    struct matchers *sets;
    struct json_writer *w;
    struct silence s;
    struct str warning;

    if (!global_silence_read(g, r, &s, out))
        return;
    alerts = global_silences_count(g, &s, &others);
    local = local_alerts_match(g, &s);
    w = response_begin(out);
    JSON_PUT(w, KV("alerts", alerts), KV("of_other_teams", others),
             kv_bool("at_edges", silence_scope(node_config(g), silence_teams(node_config(g), &s, a),
                                               &s.sets[0], a, &sets, &n)));
    put_local_matches(w, local);
    if (others + local.others > 0)
        json_put_nonempty(w, "hint", site_grant_hint(g, &s, a));
    add_incidents(w, g, &s);
    add_next_occurrences(w, g, &s, a);
    silence_teams_write(w, node_config(g), &s);
    warning = silence_match_warning(g, &s, &local, a);
    json_put_nonempty(w, "warning", warning);
    out_reply_json(out, r->id, 200, json_finish(w));
    silence_clear(&s);
}
