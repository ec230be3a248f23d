/* One incident: what it is called, what is said of it, where it is found, and when it was
 * over. */
#include "global/core/api/api.h"
#include "global/core/incident/ack_coverage.h"
#include "global/core/lifecycle/reassign.h"
#include "global/core/paging/escalate.h"
#include "global/core/paging/pages.h"

#include "common/base/json/json.h"
#include "common/base/vec.h"
#include "global/core/sites/sites.h"

#include <assert.h>

#define COMPONENT "incident"
/* Nodes forget an incident within minutes of each other: the number is known for longer. */
#define DEDUP_KEPT_MS MS_PER_DAY

/* ---- small things ---- */

const char *severity_name(unsigned severity)
{
    static const char *const names[] = {"none", "info", "warning", "error", "critical"};

    return severity < ARRAY_SIZE(names) ? names[severity] : "critical";
}

unsigned severity_of(struct str label)
{
    static const struct {
        const char *text;
        unsigned severity;
    } words[] = {{"none", SEVERITY_INFO},       {"info", SEVERITY_INFO},
                 {"warning", SEVERITY_WARNING}, {"warn", SEVERITY_WARNING},
                 {"error", SEVERITY_ERROR},     {"high", SEVERITY_ERROR},
                 {"major", SEVERITY_ERROR},     {"critical", SEVERITY_CRITICAL},
                 {"page", SEVERITY_CRITICAL},   {"emergency", SEVERITY_CRITICAL}};

    for (size_t i = 0; i < ARRAY_SIZE(words); i++) {
        if (str_eq_nocase(label, str_from(words[i].text)))
            return words[i].severity;
    }
    return SEVERITY_INFO; /* forwarded, so it is not nothing */
}

struct str incident_id(const struct incident *i)
{
    return i != NULL ? str_from(i->id) : STR_EMPTY;
}

bool incident_has_ack(const struct incident *i)
{
    VEC_EACH (&i->acks, struct ack, a) {
        if (!a->revoked)
            return true;
    }
    return false;
}

bool incident_acked(const struct incident *i)
{
    VEC_EACH (&i->acks, struct ack, a) {
        if (!a->revoked && (i->new_alerts.n == 0 || a->lap >= i->at.lap))
            return true;
    }
    return false;
}

const char *incident_state(const struct incident *i)
{
    return i->resolved ? "resolved" : incident_acked(i) ? "acknowledged" : "triggered";
}

unsigned incident_severity(const struct global *g, const struct incident *i)
{
    unsigned max = SEVERITY_NONE;
    struct member *m;

    (void)g;
    if (i->system != NULL)
        return severity_of(labels_get(i->system->labels, STR("severity")));
    TAILQ_FOREACH (m, &i->holding, holding_link) {
        unsigned s;

        if (member_suppressed(m))
            continue;
        s = severity_of(labels_get(m->s.labels, STR("severity")));
        if (s > max)
            max = s;
        if (max == SEVERITY_CRITICAL)
            break; /* of thousands of members the first one usually is */
    }
    return max;
}

bool incident_suppressed(const struct global *g, const struct incident *i)
{
    struct member *m;

    if (i->system != NULL)
        return global_silences_mute(g, i->system->labels);
    TAILQ_FOREACH (m, &i->holding, holding_link) {
        if (!member_suppressed(m))
            return false;
    }
    return true;
}

/* Whether it is there; *ret: where, or where it would go. */
static bool find_site(const struct incident *i, struct str site, size_t *ret)
{
    size_t low = 0, high = i->sites.n;

    while (low < high) {
        size_t mid = low + (high - low) / 2;

        if (str_cmp(str_from(i->sites.v[mid]), site) < 0)
            low = mid + 1;
        else
            high = mid;
    }
    *ret = low;
    return low < i->sites.n && str_eq_c(site, i->sites.v[low]);
}

bool incident_has_site(const struct incident *i, struct str site)
{
    size_t at;

    return find_site(i, site, &at);
}

bool incident_add_site(struct incident *i, struct str site)
{
    size_t at;

    if (find_site(i, site, &at))
        return false;
    if (i->sites.n >= INCIDENT_SITES_MAX)
        return false;
    (void)VEC_PUSH(&i->sites);
    memmove(&i->sites.v[at + 1], &i->sites.v[at], (i->sites.n - 1 - at) * sizeof(char *));
    i->sites.v[at] = xstrndup(site.p, site.n);
    return true;
}

void incident_log(struct global *g, const struct incident *i, struct out *out, const char *cause)
{
    (void)g;
    out_ledger(out, &(struct ledger_row){.verdict = LEDGER_INCIDENT,
                                         .incident = incident_id(i),
                                         .generation = i->generation,
                                         .what = str_from(i->dedup_key),
                                         .cause = str_from(cause)});
    OUT_LOG(out, LOG_INFO, COMPONENT, "incident changed", KV("incident", incident_id(i)),
            KV("change", cause), KV("title", str_from(i->title)),
            KV("team", str_from(i->team_name)), KV("generation", i->generation),
            KV("sites", i->sites.n));
}

void incident_note_known(const struct incident *i, struct known *k)
{
    const struct stream *last = NULL; /* thousands of members come from few streams */
    const struct member *m;

    TAILQ_FOREACH (m, &i->members, incident_link) {
        if (m->stream != last)
            known_add(k, str_from(m->stream->uuid), &m->stream->at);
        last = m->stream;
        if (m->joined.epoch == last->at.epoch && m->joined.episode > last->at.cursor)
            known_add_row(k, str_from(last->uuid), m->joined.epoch, m->joined.episode);
    }
}

/* ---- the table ---- */

struct incident *incident_get(const struct global *g, struct str id)
{
    char key[INCIDENT_ID_N + 1] = {0};
    struct incident *i;

    if (id.n != INCIDENT_ID_N)
        return NULL;
    memcpy(key, id.p, id.n);
    HASH_FIND(hh, g->incidents->by_id, key, INCIDENT_ID_N, i);
    return i;
}

/* By an id that an edge gave it, which the alert's next incident may have as well: the newest. */
static struct incident *find_known_as(const struct global *g, struct str id)
{
    struct incident *i, *found = NULL;
    const char *called = NULL;

    TAILQ_FOREACH_REVERSE(i, &g->incidents->list, incident_list, list_link)
    {
        VEC_EACH (&i->known_as, char *const, name) {
            if (!str_starts(str_from(*name), id))
                continue;
            if (called != NULL && strcmp(*name, called) != 0)
                return NULL;
            called = *name;
            found = found != NULL ? found : i;
        }
    }
    return found;
}

struct incident *incident_find(const struct global *g, struct str id)
{
    struct incident *found = incident_get(g, id), *i;

    if (found != NULL || id.n < 6)
        return found;
    TAILQ_FOREACH (i, &g->incidents->list, list_link) {
        if (!str_starts(str_from(i->id), id))
            continue;
        if (found != NULL)
            return NULL;
        found = i;
    }
    return found != NULL ? found : find_known_as(g, id);
}

void incident_make_id(char ret[INCIDENT_ID_N + 1], struct str dedup_key, uint64_t generation)
{
    char hex[2 * SHA256_BYTES + 1], text[DEDUP_KEY_N + 24];
    int n = snprintf(text, sizeof(text), STR_FMT "|%lu", STR_ARG(dedup_key), generation);

    sha256_hex(text, (size_t)n, hex);
    memcpy(ret, hex, INCIDENT_ID_N);
    ret[INCIDENT_ID_N] = '\0';
}

struct incident *incident_new(struct global *g, struct dedup *d, uint64_t generation)
{
    struct incidents *t = g->incidents;
    struct incident *i = xcalloc(1, sizeof(*i));

    memcpy(i->dedup_key, d->key, DEDUP_KEY_N);
    i->generation = generation;
    i->at.step = -1;
    TAILQ_INIT(&i->members);
    TAILQ_INIT(&i->holding);
    TAILQ_INIT(&i->pages);
    incident_make_id(i->id, str_from(i->dedup_key), generation);
    HASH_ADD(hh, t->by_id, id, INCIDENT_ID_N, i);
    TAILQ_INSERT_TAIL(&t->list, i, list_link);
    t->n++;
    d->incidents_n++;
    if (d->last == NULL || generation > d->generation) {
        d->last = i;
        d->generation = generation;
    }
    return i;
}

void incident_changed(struct global *g, struct incident *i)
{
    i->pace.urgent = true;
    incident_alerts_changed(g, i);
}

void incident_alerts_changed(struct global *g, struct incident *i)
{
    if (i->as_restored && !i->dirty)
        TAILQ_REMOVE(&g->incidents->restored, i, dirty_link);
    i->as_restored = false;
    if (i->dirty)
        return;
    i->dirty = true;
    TAILQ_INSERT_TAIL(&g->incidents->dirty, i, dirty_link);
}

void incident_due(struct global *g, struct incident *i, int64_t at_mono_ms)
{
    if (at_mono_ms == TIME_NEVER)
        heap_remove(&g->incidents->due, &i->due);
    else
        heap_set(&g->incidents->due, &i->due, at_mono_ms);
}

void incident_count_rounds(struct incident *i, uint64_t rounds)
{
    if (rounds > i->rounds && rounds < UINT32_MAX)
        i->rounds = (unsigned)rounds;
}

/* A step that happened elsewhere or before a restart: its age comes from wall clocks, so it is
 * bounded by what the step may last: a wrong clock makes the next step at most a whole delay late,
 * or early, but never lost. */
void incident_adopt_step(struct global *g, struct incident *i, struct position at,
                         int64_t step_wall_ms)
{
    const struct policy *p;
    int64_t age, delay;

    i->at = at;
    incident_count_rounds(i, at.round);
    if (at.phase > 0 && i->team != NULL) /* the owner's, of which an earlier version says nothing */
        incident_count_rounds(i, i->team->policy->repeat);
    i->step_wall_ms = step_wall_ms;
    delay = escalate_after(g, i).delay_ms;
    /* A step that reached nobody gets its full delay back if a later page reaches someone. */
    p = escalate_policy(g, i, at.phase);
    if (at.step >= 0 && (size_t)at.step < p->steps_n)
        delay = max_i64(delay, p->steps[at.step].delay_ms);
    age = clamp_i64(g->now.wall_ms - step_wall_ms, 0, delay);
    i->step_mono_ms = g->now.mono_ms - age;
    i->heard_mono_ms = g->now.mono_ms;
    i->other_since_mono_ms = 0;
}

static const struct rule *rule_named(const struct global_config *c, const char *name)
{
    for (size_t n = 0; n < c->rules_n; n++) {
        if (str_eq_c(c->rules[n].name, name))
            return &c->rules[n];
    }
    return NULL;
}

/* Of what fires. NULL: nothing does. */
static const struct rule *rule_now(const struct global *g, const struct incident *i)
{
    const struct member *m;

    TAILQ_FOREACH (m, &i->members, incident_link) {
        if (member_holds_open(g, m))
            return rule_for(g->config, m->s.labels);
    }
    return NULL;
}

/* A name may be gone, and the same team or rule there under another one. */
void incident_bind(struct global *g, struct incident *i)
{
    i->team = global_config_find_team(g->config, str_from(i->team_name));
    if (i->team == NULL)
        i->team = owner_wanted(g, i);
    if (i->team == NULL)
        i->team = g->config->root;
    i->rule = rule_named(g->config, i->rule_name);
    if (i->rule == NULL)
        i->rule = rule_now(g, i);
    new_alerts_review(g, i);
}

/* ---- by key ---- */

/* What is known of the dedup keys: the newest incident of each here, and what other nodes told of
 * it. All nodes number the incidents of a key alike as long as they remember the same. */
struct dedup *dedup_find(const struct global *g, struct str key)
{
    struct dedup *d;

    assert(key.n == DEDUP_KEY_N);
    HASH_FIND(hh, g->incidents->by_key, key.p, DEDUP_KEY_N, d);
    return d;
}

struct dedup *dedup_get(struct global *g, struct str key)
{
    struct dedup *d = dedup_find(g, key);

    if (d != NULL)
        return d;
    d = xcalloc(1, sizeof(*d));
    memcpy(d->key, key.p, DEDUP_KEY_N);
    d->idle_mono_ms = g->now.mono_ms;
    HASH_ADD(hh, g->incidents->by_key, key, DEDUP_KEY_N, d);
    return d;
}

bool dedup_link(struct global *g, struct str key, struct str to)
{
    if (str_eq(key, to))
        return false;
    memcpy(dedup_get(g, key)->leads_to, to.p, DEDUP_KEY_N);
    return true;
}

static bool goes_on(const struct global *g, const struct dedup *d)
{
    const struct incident *i = d != NULL ? d->last : NULL;

    return i != NULL && (!i->resolved || (!i->forced && g->now.mono_ms - i->resolved_mono_ms <
                                                            g->config->reopen_window_ms));
}

static struct dedup *led_to(const struct global *g, const struct dedup *d)
{
    struct dedup *to = d->leads_to[0] != '\0' ? dedup_find(g, str_from(d->leads_to)) : NULL;

    return goes_on(g, to) ? to : NULL;
}

struct dedup *dedup_lead(struct global *g, struct str key)
{
    struct dedup *d = dedup_get(g, key), *to;

    if (d->last != NULL && !d->last->resolved)
        return d;
    to = led_to(g, d);
    if (to == NULL)
        d->leads_to[0] = '\0';
    return to != NULL ? to : d;
}

/* What another node has open is remembered, and what it closed for as long as incidents are. */
static bool is_idle(const struct global *g, const struct dedup *d)
{
    if (d->incidents_n > 0 || g->now.mono_ms - d->idle_mono_ms < DEDUP_KEPT_MS ||
        led_to(g, d) != NULL)
        return false;
    return d->mirror_generation == 0 ||
           (!d->mirror_open &&
            g->now.wall_ms - d->mirror_resolved_wall_ms > g->config->retention_ms + DEDUP_KEPT_MS);
}

void dedups_purge(struct global *g)
{
    struct dedup *d, *next;

    HASH_ITER (hh, g->incidents->by_key, d, next) {
        if (!is_idle(g, d))
            continue;
        HASH_DEL(g->incidents->by_key, d);
        free(d);
    }
}

/* ---- the pause before an alert fires again ---- */

/* After an outage the end of an alert and a new beginning may come at once, hours after they
 * happened. Then the pause between them counts, as the sources saw it: an ack that was given before
 * does not hold for what began long after. */
static void note_end(const struct global *g, struct incident *i, const struct site *site,
                     int64_t ended_wall_ms)
{
    if (ended_wall_ms > 0 && i->ended_site != NULL && ended_wall_ms <= i->ended_wall_ms)
        return; /* no news: an edge that is back says what it knew */
    i->ended_site = ended_wall_ms > 0 ? site : NULL;
    i->ended_wall_ms = ended_wall_ms;
    i->ended_mono_ms = site_unheard_since(g, site);
}

void incident_note_end(const struct global *g, struct incident *i, const struct member *m)
{
    const struct member *ended = m->s.firing ? member_ended_elsewhere(g, m) : m;

    note_end(g, i, m->stream->site, ended != NULL ? ended->s.ends_wall_ms : 0);
}

void incident_note_past_end(const struct global *g, struct incident *i, const struct site *site,
                            int64_t ended_wall_ms)
{
    if (ended_wall_ms > 0)
        note_end(g, i, site, ended_wall_ms);
}

bool incident_is_told(const struct incident *i, const struct member *m)
{
    if (known_has(&i->notified_known, m->stream->uuid, m->s.epoch, m->s.episode))
        return true;
    VEC_EACH (&i->acks, const struct ack, a) {
        if (known_has(&a->known, m->stream->uuid, m->s.epoch, m->s.episode))
            return true;
    }
    return false;
}

/* A node that was away may have the incident's name from the others, and only then hear of the end
 * before: that was the end of an earlier one. */
int64_t incident_pause_ms(const struct global *g, const struct incident *i, const struct member *m)
{
    int64_t most = g->config->reopen_window_ms;

    if (i->ended_site == NULL || m->s.starts_wall_ms <= i->ended_wall_ms || incident_is_told(i, m))
        return 0;
    if (i->ended_site != m->stream->site) /* two clocks, of which one may be wrong */
        most = min_i64(most, g->now.mono_ms - i->ended_mono_ms);
    return min_i64(m->s.starts_wall_ms - i->ended_wall_ms, most);
}

bool incident_may_pause(const struct incident *i, int64_t ms)
{
    return i->ended_site != NULL && i->started_wall_ms - i->ended_wall_ms >= ms;
}

static bool is_outdated(const struct global *g, const struct member *m, const struct member *anew,
                        int64_t ended_wall_ms)
{
    if (m->fp == anew->fp && m->stream->site == anew->stream->site)
        return m->s.starts_wall_ms <= ended_wall_ms;
    return member_ended_elsewhere(g, m);
}

/* An alert fires anew after such a pause. Edges that have not reported the end yet keep open what
 * was over. */
bool incident_was_over(const struct global *g, const struct incident *i, const struct member *m)
{
    const struct member *other;

    if (i->resolved || incident_pause_ms(g, i, m) < g->config->reopen_window_ms)
        return false;
    TAILQ_FOREACH (other, &i->holding, holding_link) {
        if (other != m && !is_outdated(g, other, m, i->ended_wall_ms))
            return false;
    }
    return true;
}

/* Has nobody been notified of the incident since then, nor acknowledged it, and will nobody be? */
static bool is_quiet_since(const struct incident *i, int64_t mono_ms)
{
    if (i->terminal == NULL && !incident_acked(i))
        return false;
    VEC_EACH (&i->acks, struct ack, a) {
        if (!a->revoked && a->at_mono_ms >= mono_ms)
            return false;
    }
    return i->at.step < 0 || i->step_mono_ms < mono_ms;
}

/* The same when the end is reported after the new beginning, which went on under the old ack. */
bool incident_began_anew(const struct global *g, const struct incident *i)
{
    int64_t first = TIME_NEVER, window_ms = g->config->reopen_window_ms;
    const struct member *m;

    if (i->resolved || (window_ms > 0 && !incident_may_pause(i, window_ms)))
        return false;
    TAILQ_FOREACH (m, &i->holding, holding_link) {
        if (member_ended_elsewhere(g, m))
            continue;
        if (incident_pause_ms(g, i, m) < window_ms)
            return false;
        first = min_i64(first, m->opened_mono_ms);
    }
    return first != TIME_NEVER && is_quiet_since(i, first);
}
