#include "global/core/incidents/record/action_log.h"

#include "common/base/json/json_fields.h"
#include "common/base/vec.h"
#include "common/core/escalation/facts/attachments.h"
#include "common/core/metrics/metrics_writer.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/replication/mirror_kind.h"
#include "global/core/cluster/replication/mirrors.h"
#include "global/core/config/config.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/timeline.h"

struct actions {
    uint64_t last_number;
    uint64_t counts[ACTION_KINDS];
};

static struct actions *state_of(const struct global *g)
{
    return mirror_kind_state(g, &action_mirror_kind);
}

static void *new_state(void)
{
    return xcalloc(1, sizeof(struct actions));
}

uint64_t actions_next_number(struct global *g)
{
    return ++state_of(g)->last_number;
}

/* The stored and transmitted name of a run is "lap". */
static const struct json_field fields[] = {
    JSON_FIELD(struct incident_action, "id", id),
    JSON_FIELD(struct incident_action, "what", what),
    JSON_FIELD(struct incident_action, "by", by),
    JSON_FIELD(struct incident_action, "at_ms", at_wall_ms),
    JSON_FIELD(struct incident_action, "text", text, .optional = true),
    JSON_FIELD(struct incident_action, "lap", at.run, .optional = true),
    JSON_FIELD(struct incident_action, "phase", at.phase, .optional = true),
    JSON_FIELD(struct incident_action, "round", at.round, .optional = true),
    JSON_FIELD(struct incident_action, "step", at.step, .optional = true),
    JSON_FIELD(struct incident_action, "whom", target_kind, .optional = true),
    JSON_FIELD(struct incident_action, "name", name, .optional = true),
    JSON_FIELD(struct incident_action, "n", n, .optional = true),
    JSON_FIELD(struct incident_action, "paged", paged, .optional = true),
    JSON_FIELD(struct incident_action, "told", announced, .optional = true),
    JSON_FIELD(struct incident_action, "answered", answered, .optional = true),
    JSON_FIELD(struct incident_action, "overdue", overdue, .optional = true),
    JSON_FIELD(struct incident_action, "acks", acks, .optional = true),
    JSON_FIELD(struct incident_action, "outranks", outranks, .optional = true),
    JSON_FIELD(struct incident_action, "urgent", urgent, .optional = true),
    JSON_FIELD(struct incident_action, "begins_run", begins_run, .optional = true),
    JSON_FIELD(struct incident_action, "owner_n", owner_n, .optional = true),
};

/* Within this time, an identical action by the same user counts as a duplicate. */
static const int64_t duplicate_window_ms[ACTION_KINDS] = {
    [ACTION_NOTE] = 30 * MS_PER_S,      [ACTION_ESCALATED] = 10 * MS_PER_S,
    [ACTION_RESPONDER] = 30 * MS_PER_S, [ACTION_REASSIGNED] = 10 * MS_PER_S,
    [ACTION_UPDATE] = 30 * MS_PER_S,
};

/* ---- new actions ---- */

struct timeline_event action_timeline_entry(const struct incident_action *d, struct arena *a)
{
    struct str text = str_from(d->text);

    if (action_is(d, ACTION_ATTACHED))
        text = arena_fmt(a, "%s (incident %.8s)", d->text, d->name);
    else if (d->name[0] != '\0' && !action_is_update(d))
        text = arena_fmt(a, "%s %s%s%s", d->target_kind, d->name, text.n > 0 ? ": " : "", d->text);
    if (d->urgent)
        text = arena_fmt(a, STR_FMT "%s(urgency raised)", STR_ARG(text), text.n > 0 ? " " : "");
    return (struct timeline_event){.at_wall_ms = d->at_wall_ms,
                                   .what = str_from(d->what),
                                   .who = str_from(d->by),
                                   .text = text,
                                   .id = str_from(d->id)};
}

static const struct incident_action *
find_duplicate(const struct global *g, const struct incident *i, const struct incident_action *d)
{
    int64_t since_mono_ms = node_now(g).mono_ms - duplicate_window_ms[action_kind(d)];
    int64_t since_wall_ms = node_now(g).wall_ms - duplicate_window_ms[action_kind(d)];
    bool is_text = action_is(d, ACTION_NOTE) || action_is(d, ACTION_UPDATE);

    /* Another node may have reassigned the incident while this node was down. */
    if (action_is(d, ACTION_REASSIGNED) && node_config(g)->nodes_n > 1)
        since_mono_ms = max_i64(since_mono_ms, node_context(g)->started_mono_ms);
    VEC_EACH (&i->facts.shared.acks, const struct ack, a) {
        if (!is_text)
            since_mono_ms = max_i64(since_mono_ms, a->at_mono_ms - 1);
    }

    for (size_t n = i->facts.actions.n; n-- > 0;) {
        const struct incident_action *other = &i->facts.actions.v[n];

        if (strcmp(other->what, d->what) == 0 && strcmp(other->by, d->by) == 0 &&
            strcmp(other->text, d->text) == 0 && strcmp(other->target_kind, d->target_kind) == 0 &&
            strcmp(other->name, d->name) == 0 && other->urgent == d->urgent && !other->answered &&
            other->received_mono_ms > since_mono_ms && other->at_wall_ms > since_wall_ms)
            return other;
        if (!is_text) /* Another action came in between, so this is no retry. */
            break;
    }
    return NULL;
}

bool action_record(struct global *g, struct incident *i, struct incident_action *d, struct out *out)
{
    const struct incident_action *duplicate = d->id[0] == '\0' ? find_duplicate(g, i, d) : NULL;
    struct timeline_event event;
    char hex[2 * SHA256_BYTES + 1];
    struct str text;

    if (duplicate != NULL) {
        *d = *duplicate;
        return false;
    }
    text = arena_fmt(out_arena(out), "%s\n%s\n%s\n%lu\ndeed", i->id, node_name(g),
                     node_context(g)->boot, actions_next_number(g));
    sha256_hex(text.p, text.n, hex);
    if (d->id[0] == '\0')
        memcpy(d->id, hex, sizeof(d->id) - 1);
    d->at_wall_ms = node_now(g).wall_ms;
    if (i->facts.actions.n > 0) /* Sort after all known actions, even if the clocks disagree. */
        d->at_wall_ms =
            max_i64(d->at_wall_ms, i->facts.actions.v[i->facts.actions.n - 1].at_wall_ms + 1);
    d->received_mono_ms = node_now(g).mono_ms;
    (void)facts_add_action(&i->facts, d);
    state_of(g)->counts[action_kind(d)]++;
    event = action_timeline_entry(d, out_arena(out));
    timeline_add(g, i, &event, max_i64(d->at_wall_ms, i->timeline.order_ms + 1), out);
    OUT_LOG(out, LOG_INFO, "incident", "incident action recorded", KV("incident", incident_id(i)),
            KV("what", d->what), KV("by", d->by));
    incident_changed(g, i);
    return true;
}

/* ---- replication ---- */

/* Writes the mirror body with the attachment and the actions from index `first` on. The body
 * includes the incident's state, so that edges can expire the mirror once the incident is resolved.
 */
static void write_body(struct json_writer *w, const struct incident *i, size_t first)
{
    JSON_PUT(w, KV("state", i->facts.resolved ? STR("resolved") : STR("open")));
    if (i->facts.resolved)
        JSON_PUT(w, KV("resolved_at_ms", i->resolved_wall_ms));
    json_key_array(w, "deeds");
    for (size_t n = 0; n < i->facts.actions.n; n++) {
        if (n < first && &i->facts.actions.v[n] != attachment_of(&i->facts))
            continue;
        json_open_object(w);
        JSON_PUT_FIELDS(w, fields, &i->facts.actions.v[n]);
        json_close_object(w);
    }
    json_close_array(w);
}

void actions_publish(struct global *g, const struct incident *i, struct out *out)
{
    bool fits = i->facts.actions.n == 0;

    for (size_t first = 0; !fits; first++) {
        /* Omit the oldest actions until the body fits. Only texts with many escaped characters can
         * overflow it. */
        struct buf b CLEARED = BUF_UP_TO(MIRROR_BODY_MAX);
        struct json_writer w = {.out = &b};

        json_open_object(&w);
        write_body(&w, i, first);
        json_close_object(&w);
        fits = !b.overflow;
        if (fits)
            mirror_publish(g, &action_mirror_kind, incident_id(i), buf_str(&b), out);
    }
}

/* Returns NULL if the body is invalid. */
static const struct json_view *parse_body(struct str body, struct arena *a)
{
    const struct json_view *o = NULL;

    return json_view_parse_object(body, a, &o, NULL) == 0 ? o : NULL;
}

static void merge_body(struct global *g, struct incident *i, const struct json_view *o,
                       bool replayed)
{
    const struct json_view *list = NULL;

    if (JSON_GET(o, NULL, INTO_ARRAY("deeds", &list)) < 0)
        return;
    JSON_VIEW_EACH (list, it) {
        struct incident_action d = {.at_wall_ms = 0};

        if (JSON_GET_FIELDS(it, fields, &d, NULL) < 0 || strlen(d.id) != sizeof(d.id) - 1 ||
            d.what[0] == '\0') {
            mirrors_note_bad_body(g);
            continue;
        }
        d.received_mono_ms = node_now(g).mono_ms;
        /* The action is from before this node's start, so estimate its age from the wall clock. */
        if (replayed || (action_is(&d, ACTION_REASSIGNED) &&
                         node_now(g).wall_ms - d.at_wall_ms >
                             node_now(g).mono_ms - node_context(g)->started_mono_ms))
            d.received_mono_ms -= max_i64(0, node_now(g).wall_ms - d.at_wall_ms);
        if (facts_add_action(&i->facts, &d) && !replayed)
            incident_changed(g, i);
    }
}

/* Merges the actions in a mirror. Any change marks the incident as changed, so actions_publish
 * publishes the result at the end of the engine step. */
static enum merge_result merge(struct global *g, const struct mirror_update *u,
                               struct out *out UNUSED)
{
    struct incident *i = incident_get(g, u->id);
    struct arena *a CLEARED_ARENA = arena_new(0);
    const struct json_view *o = parse_body(u->body, a);

    mirror_note_end(u, mirror_read_end(o));
    if (i != NULL)
        merge_body(g, i, o, u->own && u->replayed);
    return u->replayed ? MERGE_IGNORED : MERGE_UNCHANGED;
}

/* Republishes this node's mirror after a database loss. If the incident has not been recreated yet,
 * the body is stored unchanged so that actions_merge_mirrors can merge it later. */
static void republish(struct global *g, const struct mirror_update *u, struct out *out)
{
    struct incident *i = incident_get(g, u->id);

    if (i != NULL)
        incident_changed(g, i);
    else if (u->stored == NULL && mirror_read_end(parse_body(u->body, out_arena(out))) == 0)
        mirror_publish(g, &action_mirror_kind, u->id, u->body, out);
}

const struct mirror_kind action_mirror_kind = {
    .prefix = ACTIONS_KEY,
    .per_incident = true,
    .new_state = new_state,
    .free_state = free,
    .merge = merge,
    .republish = republish,
    .has_subject = incident_exists,
};

void actions_merge_mirrors(struct global *g, struct incident *i, struct out *out)
{
    struct str name = mirror_name(&action_mirror_kind, incident_id(i), out_arena(out));
    const struct mirror *m = mirror_find(g, str_from(node_name(g)), name);

    if (m != NULL)
        merge_body(g, i, parse_body(m->body, out_arena(out)), false);
    for (size_t n = 0; n < node_config(g)->nodes_n; n++) {
        m = mirror_find(g, node_config(g)->nodes[n].name, name);
        if (m != NULL && !m->own)
            merge_body(g, i, parse_body(m->body, out_arena(out)), false);
    }
}

void actions_forget(struct global *g, const struct incident *i, struct out *out)
{
    if (i->facts.actions.n > 0)
        mirror_forget(g, mirror_name(&action_mirror_kind, incident_id(i), out_arena(out)), out);
}

bool action_is_stored(const struct global *g, const struct incident *i, struct str id)
{
    const struct mirror *m = mirror_find_own(g, &action_mirror_kind, incident_id(i));

    return action_find(&i->facts, id) != NULL && m != NULL && !m->pending;
}

void actions_metrics(const struct global *g, struct metrics *m)
{
    metrics_family(m, "tocsin_global_acts_total", "counter",
                   "Total number of notes, manual escalations, responder requests, reassignments, "
                   "attachments and updates accepted by this node, by type.");
    for (enum incident_action_kind k = 0; k < ACTION_KINDS; k++)
        metrics_labeled(m, "tocsin_global_acts_total", "what", action_kind_name(k),
                        state_of(g)->counts[k]);
}

void action_add_known_answers(const struct incident *i, struct incident_action *d)
{
    size_t at = strlen(d->acks);

    VEC_EACH (&i->facts.shared.acks, const struct ack, a) {
        if (a->revoked || strlen(a->id) < ACTION_ACK_ID_N ||
            at + ACTION_ACK_ID_N >= sizeof(d->acks) || request_knew_answer(d, a))
            continue;
        memcpy(d->acks + at, a->id, ACTION_ACK_ID_N);
        at += ACTION_ACK_ID_N;
    }
}

void action_set_position(const struct incident *i, struct incident_action *d)
{
    d->at.run = i->facts.shared.at.run;
    d->at.phase = i->facts.shared.at.phase;
    d->at.round = i->facts.shared.at.round;
    d->at.step = i->facts.shared.at.step;
}
