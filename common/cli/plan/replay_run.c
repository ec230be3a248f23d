#include "common/cli/plan/replay_run.h"

#include "common/base/hash.h"
#include "common/base/vec.h"
#include "global/core/config/local_time.h"
#include "global/core/global.h"
#include "global/core/views/simulation/dry_run.h"

/* Events are referred to by their index plus one, so that 0 means none. */
struct run {
    const struct replay *replay;
    const struct recording *recording;
    struct template_zones zones;
    struct global_config *config;
    struct dry_run *engine;
    struct replay_result result;
    struct id_map incident_ids;
    int64_t *awake_until_ms; /* By user index. */
    uint32_t *firing_event;  /* For each alert, the event since which it has been firing. */
    bool *seen;              /* For each alert, whether it has fired or resolved yet. */
    /* For each recorded incident, a linked list of the events that made its alerts fire. */
    uint32_t *first_event, *next_event;
};

struct str replay_recipient_name(const struct global_config *c, uint32_t recipient)
{
    return recipient < c->users_n ? c->users[recipient].user.name
                                  : c->receivers.by_name[recipient - c->users_n]->name;
}

static uint32_t recipient_of(const struct global_config *c, const struct dry_run_page *page)
{
    size_t from = 0, to = c->receivers.n;

    if (page->user != NULL)
        return (uint32_t)(page->user - c->users);
    while (from + 1 < to) {
        size_t middle = from + (to - from) / 2;

        if (str_cmp(c->receivers.by_name[middle]->name, page->receiver->name) <= 0)
            from = middle;
        else
            to = middle;
    }
    return (uint32_t)(c->users_n + from);
}

/* Returns the incident's index plus one. */
static uint32_t track_incident(struct run *r, const struct incident *i)
{
    uint64_t key = xxh64(i->id, INCIDENT_ID_N, (uint64_t)i->opened_wall_ms); /* IDs are reused. */
    uint64_t value = id_map_find(&r->incident_ids, key);
    struct replayed_incident *added;

    if (value != 0)
        return (uint32_t)value;
    added = VEC_PUSH(&r->result.incidents);
    *added = (struct replayed_incident){.team = i->team};
    memcpy(added->id, i->id, INCIDENT_ID_N);
    id_map_add(&r->incident_ids, key, r->result.incidents.n);
    return (uint32_t)r->result.incidents.n;
}

/* ---- pages ---- */

static bool wakes_up(struct run *r, const struct dry_run_page *page, uint32_t user)
{
    return page_wakes_up(&(struct personal_page){.wall_ms = page->wall_ms,
                                                 .receiver = page->receiver,
                                                 .low_urgency = page->low_urgency,
                                                 .continues_open_page = page->continues_open_page},
                         person_time_zone(r->config, page->user), zones_of_templates(&r->zones),
                         &r->awake_until_ms[user]);
}

static void list_page(struct run *r, const struct dry_run_page *page)
{
    *VEC_PUSH(&r->result.pages) =
        (struct replayed_page){.wall_ms = page->wall_ms,
                               .title = arena_str(r->result.arena, str_from(page->incident->title)),
                               .reason = arena_str(r->result.arena, page->reason),
                               .team = page->team,
                               .user = page->user,
                               .receiver = page->receiver,
                               .step = page->at.step};
}

static void on_page(const struct dry_run_page *page, void *arg)
{
    struct run *r = arg;
    uint32_t index = track_incident(r, page->incident) - 1;
    struct replayed_incident *incident = &r->result.incidents.v[index];
    uint32_t recipient = recipient_of(r->config, page);
    bool wakes = page->user != NULL && wakes_up(r, page, recipient);

    r->result.by_recipient[recipient].pages++;
    r->result.by_recipient[recipient].wake_ups += wakes;
    r->result.by_team[page->team->index].pages++;
    r->result.by_team[page->team->index].wake_ups += wakes;
    if (r->replay->list_pages)
        list_page(r, page);
    VEC_EACH (&incident->recipients, const uint32_t, known) {
        if (*known == recipient)
            return;
    }
    *VEC_PUSH(&incident->recipients) = recipient;
}

/* ---- alerts ---- */

static const struct incident *report_alert(struct run *r, const struct event *e,
                                           struct str suppressed)
{
    const struct recorded_alert *a = &r->recording->alerts.v[e->alert];

    return dry_run_alert(r->engine, &(struct dry_run_alert){.site = a->site,
                                                            .labels = a->labels,
                                                            .fp = a->fp,
                                                            .resolved = e->kind == EVENT_ENDS,
                                                            .suppressed = suppressed});
}

static void fire(struct run *r, uint32_t index)
{
    const struct event *e = &r->recording->events.v[index], *next = e + 1;
    struct str suppressed = STR_EMPTY;
    const struct incident *i;

    /* Another edge of the site can report the alert again. */
    if (r->firing_event[e->alert] != 0 || r->recording->alerts.v[e->alert].site.n == 0)
        return;
    /* An alert that arrives suppressed is recorded as two consecutive entries. */
    if (index + 1 < r->recording->events.n && next->kind == EVENT_SUPPRESSED &&
        next->alert == e->alert && next->wall_ms == e->wall_ms)
        suppressed = r->recording->names.v[next->name];
    i = report_alert(r, e, suppressed);
    r->seen[e->alert] = true;
    r->firing_event[e->alert] = index + 1;
    if (i == NULL)
        return;
    r->result.incident_of_event[index] = track_incident(r, i);
    r->next_event[index] = r->first_event[e->incident];
    r->first_event[e->incident] = index + 1;
}

static void change_alert(struct run *r, const struct event *e)
{
    if (r->firing_event[e->alert] != 0)
        (void)report_alert(r, e, r->recording->names.v[e->name]);
    if (e->kind != EVENT_ENDS)
        return;
    r->result.ended_without_start += !r->seen[e->alert];
    r->seen[e->alert] = true;
    r->firing_event[e->alert] = 0;
}

/* ---- actions ---- */

/* Applies the action once to each incident that contains a firing alert of the recorded incident,
 * because the configuration may group the alerts differently. */
static void apply_action(struct run *r, const struct event *action,
                         bool (*apply)(struct dry_run *d, struct str incident_id, struct str user))
{
    for (uint32_t *link = &r->first_event[action->incident]; *link != 0;) {
        uint32_t index = *link - 1;
        struct replayed_incident *i =
            &r->result.incidents.v[r->result.incident_of_event[index] - 1];
        char id[sizeof(i->id)]; /* The action can cause a page, which can move the incidents. */

        if (r->firing_event[r->recording->events.v[index].alert] != *link) {
            *link = r->next_event[index];
            continue;
        }
        link = &r->next_event[index];
        if (i->last_action == action)
            continue;
        i->last_action = action;
        memcpy(id, i->id, sizeof(id));
        (void)apply(r->engine, str_from(id), r->recording->names.v[action->name]);
    }
}

static void apply_event(struct run *r, uint32_t index)
{
    const struct event *e = &r->recording->events.v[index];

    if (e->kind > EVENT_RESOLVED)
        return;
    dry_run_advance(r->engine, min_i64(e->wall_ms, r->replay->until_wall_ms));
    if (e->kind == EVENT_FIRES)
        fire(r, index);
    else if (e->kind == EVENT_ACKNOWLEDGED)
        apply_action(r, e, dry_run_acknowledge);
    else if (e->kind == EVENT_UNACKNOWLEDGED)
        apply_action(r, e, dry_run_unacknowledge);
    else if (e->kind == EVENT_RESOLVED)
        apply_action(r, e, dry_run_resolve);
    else
        change_alert(r, e);
}

struct replay_result replay_run(const struct replay *replay, enum side side,
                                struct template_zones zones, struct progress *p)
{
    const struct recording *recording = replay->recording;
    struct global_config *config = replay->comparison->configs[side];
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct run r = {
        .replay = replay,
        .recording = recording,
        .zones = zones,
        .config = config,
        .result = {.arena = arena_new(0),
                   .by_recipient = xcalloc(config->users_n + config->receivers.n + 1,
                                           sizeof(struct page_count)),
                   .by_team = xcalloc(config->teams_n, sizeof(struct page_count)),
                   .incident_of_event = xcalloc(recording->events.n + 1, sizeof(uint32_t))},
        .awake_until_ms = ARENA_ARRAY(a, int64_t, config->users_n),
        .firing_event = ARENA_ARRAY(a, uint32_t, recording->alerts.n),
        .seen = ARENA_ARRAY(a, bool, recording->alerts.n),
        .first_event = ARENA_ARRAY(a, uint32_t, recording->incident_ids.n),
        .next_event = ARENA_ARRAY(a, uint32_t, recording->events.n)};

    r.engine = dry_run_new(&(struct dry_run_options){.new_engine = global_new,
                                                     .config = config,
                                                     .zones = zones,
                                                     .start_wall_ms = replay->from_wall_ms,
                                                     .overrides = replay->comparison->overrides,
                                                     .on_page = on_page,
                                                     .arg = &r});
    for (uint32_t i = 0; i < recording->events.n; i++) {
        apply_event(&r, i);
        progress_set(p, i, (int64_t)recording->events.n);
    }
    dry_run_advance(r.engine, replay->until_wall_ms);
    dry_run_free(r.engine);
    id_map_clear(&r.incident_ids);
    return r.result;
}

void replay_result_clear(struct replay_result *r)
{
    VEC_EACH (&r->incidents, struct replayed_incident, i)
        VEC_CLEAR(&i->recipients);
    VEC_CLEAR(&r->incidents);
    VEC_CLEAR(&r->pages);
    arena_free(r->arena);
    free(r->by_recipient);
    free(r->by_team);
    free(r->incident_of_event);
}
