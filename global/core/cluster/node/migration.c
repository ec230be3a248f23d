/* Releases 0.2.0 to 0.8.0 all wrote format 2, so each conversion recognizes its rows by their
 * members. The conversions change JSON trees and use no codec of the engine, so that they stay
 * valid when the engine changes. Mirrors are signed and cannot be converted, but the node's own
 * rows already contain what it has merged from them. */
#include "global/core/cluster/node/migration.h"

#include "common/base/arrays.h"
#include "common/base/json/json_fields.h"
#include "common/core/escalation/stream_cursor_snapshot.h"
#include "global/core/cluster/node/rows.h"

#include <stdlib.h>

/* A step in format 1 also stands for the alerts that arrived within this time after it. */
#define STEP_SPREAD_MS MS_PER_S

/* An alert's place in its stream, from a REPORT row in format 1. */
struct member {
    struct str incident, stream;
    uint64_t epoch, episode;
    int64_t first_seen_ms;
};

struct members {
    struct member *v;
    size_t n, cap;
    bool is_sorted; /* By incident. */
};

static struct json_object *member_of(struct json_object *o, const char *key)
{
    return json_object_object_get(o, key);
}

static int64_t number(struct json_object *o, const char *key)
{
    return json_object_get_int64(member_of(o, key));
}

static bool flag(struct json_object *o, const char *key)
{
    return json_object_get_boolean(member_of(o, key));
}

static struct json_object *list(struct json_object *o, const char *key)
{
    return json_object_is_type(member_of(o, key), json_type_array) ? member_of(o, key) : NULL;
}

static void set(struct json_object *o, const char *key, struct json_object *value)
{
    if (!json_object_is_type(o, json_type_object) || json_object_object_add(o, key, value) < 0)
        json_object_put(value);
}

/* ---- reports ---- */

static void note_member(struct row_migration *m, struct str key, struct json_object *o)
{
    struct members *all = m->state;
    struct member member = {.incident = STR_EMPTY};

    if (JSON_GET(o, NULL, INTO("incident", &member.incident), INTO("epoch", &member.epoch),
                 INTO("episode", &member.episode),
                 INTO("first_seen_ms", &member.first_seen_ms)) < 0)
        return;
    member.incident = arena_str(m->arena, member.incident);
    member.stream = arena_str(m->arena, str_sub(key, 0, str_find_char(key, ' ')));
    *ARENA_PUSH(m->arena, all) = member;
}

/* Up to 0.8.0, a suppressed alert in a resolved incident named that incident in another member. */
static bool rename_left_in(struct json_object *o)
{
    if (member_of(o, "left_in") == NULL)
        return false;
    set(o, "incident", json_object_get(member_of(o, "left_in")));
    json_object_object_del(o, "left_in");
    return true;
}

/* ---- incidents ---- */

/* Up to 0.4.0, an incident had flags and times instead of counting its gaps. They describe at most
 * two gaps: one that ended the firings, and a later one that did not. */
static bool count_gaps(struct json_object *o)
{
    bool has_gap = number(o, "reopened_at_ms") > 0;
    bool notified = flag(o, "flapping") || number(o, "last_flap_at_ms") > 0;

    if (number(o, "gaps") > 0)
        return false;
    JSON_EACH (list(o, "acks"), it) {
        has_gap |= flag(it.o, "outlived");
        notified |= flag(it.o, "lapsed");
    }

    int gaps = notified + has_gap;

    if (gaps == 0)
        return false;
    set(o, "gaps", json_object_new_int(gaps));
    set(o, "run_gaps", json_object_new_int(gaps));
    set(o, "notified_gap", json_object_new_int(notified));
    set(o, "gap_end_ms", json_object_new_int64(number(o, "reopened_at_ms")));
    JSON_EACH (list(o, "acks"), it) {
        if (!flag(it.o, "lapsed") && !flag(it.o, "revoked"))
            set(it.o, "gaps", json_object_new_int(flag(it.o, "outlived") ? notified : gaps));
    }
    return true;
}

/* Release 0.4.0 continued a round after the resolved notification. A page from before that
 * notification must not count as having reached someone. */
static bool forget_outdated_round(struct json_object *o)
{
    if (!flag(o, "round_reopened"))
        return false;
    json_object_object_del(o, "round_reopened");
    json_object_object_del(o, "reached");
    return true;
}

/* Before deliveries were recorded, a finished policy counted as having reached someone. */
static bool mark_finished_policy_reached(struct json_object *o)
{
    if (member_of(o, "terminal") == NULL || list(o, "deliveries") != NULL || flag(o, "reached"))
        return false;
    set(o, "reached", json_object_new_boolean(true));
    return true;
}

/* Release 0.1.0 recorded the recipients of a run only in the pages of its current step. */
static bool list_recipients(struct json_object *o)
{
    if (member_of(o, "owners") != NULL || member_of(o, "told_to") != NULL)
        return false;
    set(o, "told_to", json_object_new_object());
    JSON_EACH (list(o, "pages"), it) {
        const char *target = json_object_get_string(member_of(it.o, "target"));

        if (target != NULL)
            set(member_of(o, "told_to"), target,
                json_object_new_boolean(flag(it.o, "done") ||
                                        flag(member_of(o, "told_to"), target)));
    }
    return true;
}

static int by_incident(const void *a, const void *b)
{
    return str_cmp(((const struct member *)a)->incident, ((const struct member *)b)->incident);
}

/* Returns the index of the incident's first member, or all->n. */
static size_t first_member(struct members *all, struct str incident)
{
    const struct member *found;

    if (all->n == 0)
        return 0;
    if (!all->is_sorted)
        qsort(all->v, all->n, sizeof(*all->v), by_incident);
    all->is_sorted = true;
    found = bsearch(&(struct member){.incident = incident}, all->v, all->n, sizeof(*all->v),
                    by_incident);
    while (found != NULL && found > all->v && str_eq(found[-1].incident, incident))
        found--;
    return found != NULL ? (size_t)(found - all->v) : all->n;
}

/* Release 0.1.0 stored only the time of a step, and not the alerts that the step was for. */
static bool list_paged_alerts(struct members *all, struct str id, struct json_object *o)
{
    struct stream_cursors paged = {};
    struct buf text CLEARED = BUF_EMPTY;
    struct json_writer w;
    struct json_object *written = NULL;
    int64_t until_ms = min_i64(number(o, "step_at_ms"), INT64_MAX / 2) + STEP_SPREAD_MS;

    if (member_of(o, "owners") != NULL || member_of(o, "told_known") != NULL ||
        flag(o, "resolved") || number(o, "step") < 0)
        return false;
    for (size_t n = first_member(all, id); n < all->n && str_eq(all->v[n].incident, id); n++) {
        if (all->v[n].first_seen_ms <= until_ms)
            stream_cursors_add_row(&paged, all->v[n].stream, all->v[n].epoch, all->v[n].episode);
    }
    json_begin(&w, &text);
    stream_cursors_write(&w, "told_known", &paged);
    stream_cursors_clear(&paged);
    if (json_parse_object(json_end(&w), &written, NULL) < 0)
        return false;
    set(o, "told_known", json_object_get(member_of(written, "told_known")));
    json_object_put(written);
    return true;
}

void global_migrate_row(struct row_migration *m, struct row_op *row)
{
    struct json_object *o = NULL;
    bool changed = false;

    if ((row->kind != GLOBAL_ROW_REPORT && row->kind != GLOBAL_ROW_INCIDENT) ||
        json_parse_object(row->value, &o, NULL) < 0)
        return;
    if (m->state == NULL)
        m->state = ARENA_NEW(m->arena, struct members);
    if (row->kind == GLOBAL_ROW_REPORT) {
        changed |= rename_left_in(o);
        if (m->format == 1)
            note_member(m, row->key, o);
    } else {
        changed |= count_gaps(o);
        changed |= forget_outdated_round(o);
        changed |= mark_finished_policy_reached(o);
        changed |= list_recipients(o);
        changed |= list_paged_alerts(m->state, row->key, o);
    }
    if (changed)
        row->value = arena_str(m->arena, json_plain_text(o));
    json_object_put(o);
}
