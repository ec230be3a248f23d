#include "edge/core/alerts/global_silences.h"

#include "common/base/json/json_fields.h"
#include "common/core/calendar/recurring.h"
#include "common/core/mute/global_silence_copy.h"
#include "common/core/mute/silence_row.h"
#include "edge/core/alerts/hooks.h"
#include "edge/core/alerts/mute.h"
#include "edge/core/node/node.h"
#include "edge/core/uplink/uplink.h"

#define COMPONENT "silence"
#define MIRROR_PREFIX "silence/"
/* M10: how often a disconnected edge looks for recurring silences that it has not seen yet. */
#define REPEAT_SCAN_MS MS_PER_MIN

/* Merges `s` into the local silences and gossips it, unless a newer version with the same ID
 * exists. */
static void merge_local(struct edge *e, const struct silence *s, struct now now, struct out *out)
{
    struct err err = {0};

    switch (edge_mute_merge_silence(e, s, now, out, &err)) {
    case SILENCE_MERGED:
        s = silence_set_find_stored(edge_silence_set(e), s->id);
        edge_alert_hooks(e)->on_org_silence(e, s);
        OUT_LOG(out, edge_options(e)->log_silences ? LOG_INFO : LOG_DEBUG, COMPONENT,
                "applied a silence from a global node", KV("id", s->id),
                KV("created_by", s->created_by));
        break;
    case SILENCE_INVALID:
    case SILENCE_FULL:
        OUT_LOG(out, LOG_WARN, COMPONENT,
                "cannot apply a silence from a global node; it has no effect on this edge",
                KV("id", s->id), KV("created_by", s->created_by),
                KV("err", err.text[0] != '\0' ? err.text : "too many silences"));
        break;
    case SILENCE_OLD:
    case SILENCE_GONE:
        break;
    }
}

/* ---- the origin of a copy ---- */

/* A hub translates the same version of a global silence again when its sites change, so the time of
 * its copy cannot be that version. The same applies to a recurring copy that a user has changed.
 * This annotation has the version and the hash of the sites. */
#define ORIGIN_ANNOTATION "translated_from"

static struct str origin_of(const struct silence *copy)
{
    return copy != NULL ? labels_get(copy->annotations, STR(ORIGIN_ANNOTATION)) : STR_EMPTY;
}

static struct str format_origin(const struct edge *e, int64_t version, struct arena *a)
{
    return arena_fmt(a, "%ld/%016lx", version, edge_config(e)->federation->reports_for.hash);
}

static int64_t version_of(const struct silence *copy)
{
    struct str origin = origin_of(copy);
    int64_t version;

    return str_to_i64(str_sub(origin, 0, str_find_char(origin, '/')), &version)
               ? version
               : copy->updated_wall_us;
}

/* Merges `copy`, which is made from `whole`. A hub's copy also replaces an untranslated copy of the
 * same version, which a peer without `reports_for` may have gossiped. */
static void merge_version(struct edge *e, const struct silence *whole, struct silence *copy,
                          struct now now, struct out *out)
{
    const struct hub_sites *hub = &edge_config(e)->federation->reports_for;
    const struct silence *old = silence_set_find_stored(edge_silence_set(e), copy->id);

    copy->updated_wall_us = whole->updated_wall_us;
    copy->expires_wall_ms = WALL_ABSENT;
    if (hub->sites_n > 0 || origin_of(old).n > 0) {
        struct arena *a = out_arena(out);
        struct str origin = format_origin(e, whole->updated_wall_us, a);
        int64_t latest_us = max_i64(whole->updated_wall_us, old != NULL ? old->updated_wall_us : 0);

        if (old != NULL &&
            (version_of(old) > whole->updated_wall_us || str_eq(origin_of(old), origin)))
            return;
        copy->annotations = labels_with(a, whole->annotations, STR(ORIGIN_ANNOTATION), origin);
        copy->updated_wall_us = min_i64(latest_us, INT64_MAX - 1) + 1;
    }
    merge_local(e, copy, now, out);
}

struct labels org_silence_keep_origin(struct edge *e, struct str id, struct labels annotations,
                                      struct now now, struct arena *a)
{
    const struct silence *old = silence_set_find(edge_silence_set(e), id);
    struct str origin = arena_str(a, origin_of(old));

    if (old == NULL || !silence_is_copy_id(id) || !edge_is_federated(e) ||
        silence_state(old, now) == SILENCE_EXPIRED)
        return annotations;
    if (origin.n == 0 && silence_repeats(old)) {
        struct silence marked = *old;

        origin = format_origin(e, marked.updated_wall_us++, a);
        marked.annotations = labels_with(a, old->annotations, STR(ORIGIN_ANNOTATION), origin);
        (void)silence_set_merge(edge_silence_set(e), &marked, now, NULL);
    }
    return labels_with(a, annotations, STR(ORIGIN_ANNOTATION), origin);
}

/* ---- copies ---- */

enum version_source { FROM_GLOBAL, FROM_RECURRENCE };

/* Expires the local silence `id`, because the global silence `whole` has expired or does not
 * include it anymore. This modifies the local copy, because `whole` may have expired too long ago
 * to be merged. A copy that has already ended gets the new version too, so that an outdated mirror
 * cannot make it repeat. */
static void expire_local(struct edge *e, const struct silence *whole, struct str id, struct now now,
                         struct out *out)
{
    const struct silence *old = silence_set_find(edge_silence_set(e), id);
    struct silence s;

    if (old == NULL ||
        (silence_state(old, now) == SILENCE_EXPIRED && version_of(old) >= whole->updated_wall_us))
        return;
    s = *old;
    s.id = id; /* old->id is freed when the old version is replaced */
    s.starts_wall_ms = min_i64(s.starts_wall_ms, now.wall_ms);
    s.ends_wall_ms = min_i64(s.ends_wall_ms, now.wall_ms);
    merge_version(e, whole, &s, now, out);
}

static void expire_copies(struct edge *e, const struct silence *whole, struct str id,
                          struct now now, struct out *out)
{
    char second_id[37];

    silence_exported_copy_id(id, second_id);
    expire_local(e, whole, id, now, out);
    expire_local(e, whole, str_from(second_id), now, out);
}

/* An empty set withdraws only a hub's copy, because another one may come from another site. */
static void merge_copy(struct edge *e, const struct silence *whole, struct str id,
                       struct matchers *set, enum version_source source, struct now now,
                       struct out *out)
{
    const struct silence *old = silence_set_find(edge_silence_set(e), id);
    struct silence s = *whole;

    /* Without a copy, the edge cannot know whether the mirror is outdated. */
    if (source == FROM_RECURRENCE && (old == NULL || silence_state(old, now) != SILENCE_EXPIRED))
        return;
    s.id = id;
    s.sets = set;
    s.sets_n = 1;
    s.annotations = labels_with(out_arena(out), s.annotations, STR(ORIGIN_ANNOTATION), STR_EMPTY);
    if (set->n > 0)
        merge_version(e, whole, &s, now, out);
    else if (origin_of(old).n > 0)
        expire_local(e, whole, id, now, out);
}

/* Creates, updates or expires the local silences for one matcher set of the global silence `whole`.
 */
static void apply_matcher_set(struct edge *e, const struct silence *whole,
                              const struct matchers *set, enum version_source source,
                              struct now now, struct out *out)
{
    const struct federation_config *f = edge_config(e)->federation;
    struct silence_copy_sets sets;
    char id[37], second_id[37];
    struct err err;

    silence_copy_id(whole->id, set, id);
    if (silence_state(whole, now) == SILENCE_EXPIRED) {
        expire_copies(e, whole, str_from(id), now, out);
        return;
    }
    if (silence_copy_translate(set, f->site, &f->reports_for, out_arena(out), &sets, &err) == 0) {
        silence_exported_copy_id(str_from(id), second_id);
        merge_copy(e, whole, str_from(id), &sets.first, source, now, out);
        merge_copy(e, whole, str_from(second_id), &sets.second, source, now, out);
    }
    matchers_clear(&sets.first);
    matchers_clear(&sets.second);
}

/* Applies a version of the global silence with the matcher sets in its mirror's body. */
static int apply_version(struct edge *e, const struct silence *whole, struct str body,
                         enum version_source source, struct now now, struct out *out,
                         struct err *err)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    const struct json_view *o = NULL, *gone = NULL;
    struct matchers *sets = NULL;
    size_t n = 0;
    int rc = json_view_parse_object(body, scratch, &o, err);

    if (rc == 0)
        rc = silence_sets_read(body, "at_edges", out_arena(out), &sets, &n, err);
    if (rc == 0)
        rc = JSON_GET(o, err, INTO_ARRAY("gone", &gone));
    for (size_t i = 0; rc == 0 && i < n; i++)
        apply_matcher_set(e, whole, &sets[i], source, now, out);
    JSON_VIEW_EACH (rc == 0 ? gone : NULL, it) {
        if (json_view_is(it, JSON_STRING))
            expire_copies(e, whole, it->text, now, out);
    }
    return rc;
}

static void apply_or_log(struct edge *e, struct str name, struct str body, struct now now,
                         struct out *out)
{
    struct silence whole;
    struct err err;

    if (str_starts(name, STR(MIRROR_PREFIX)) &&
        (silence_row_parse(body, out_arena(out), &whole, &err) < 0 ||
         apply_version(e, &whole, body, FROM_GLOBAL, now, out, &err) < 0))
        OUT_LOG(out, LOG_WARN, COMPONENT, "cannot parse a silence from a global node; ignoring it",
                KV("id", str_sub(name, strlen(MIRROR_PREFIX), name.n)), KV("err", err.text));
}

void org_silences_receive(struct edge *e, struct str answer, struct now now, struct out *out)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    const struct json_view *o = NULL, *list = NULL;

    if (!str_contains(answer, STR("\"" MIRROR_PREFIX)) ||
        json_view_parse_object(answer, scratch, &o, NULL) < 0)
        return;
    (void)!JSON_GET(o, NULL, INTO_ARRAY("mirrors", &list));
    JSON_VIEW_EACH (list, it) {
        struct str name = STR_EMPTY, body = STR_EMPTY;

        if (JSON_GET(it, NULL, INTO("incident", &name), INTO("body", &body)) == 0)
            apply_or_log(e, name, body, now, out);
    }
}

struct start {
    struct edge *e;
    struct now now;
    struct out *out;
};

static void on_mirror(struct str name, struct str body, int64_t taken_mono_ms, void *arg)
{
    const struct start *s = arg;

    (void)taken_mono_ms;
    apply_or_log(s->e, name, body, s->now, s->out);
}

void org_silences_start(struct edge *e, struct now now, struct out *out)
{
    uplink_each_mirror(edge_uplink(e), INT64_MIN, on_mirror, &(struct start){e, now, out});
}

/* ---- repeating without a global node ---- */

struct repeat_scan {
    struct edge *e;
    struct now now;
    struct out *out;
    int64_t wait_ms;
};

/* An edge that lacks the time zone does not repeat the silence, because it could mute the wrong
 * hour. */
static void repeat_mirror(struct str name, struct str body, int64_t taken_mono_ms UNUSED, void *arg)
{
    struct repeat_scan *s = arg;
    const struct template_zones *zones = &edge_options(s->e)->template_zones;
    struct silence whole;

    if (!str_starts(name, STR(MIRROR_PREFIX)) || !str_contains(body, STR(REPEAT_EVERY)) ||
        silence_row_parse(body, out_arena(s->out), &whole, NULL) < 0 || !silence_repeats(&whole) ||
        silence_repeat_check(&whole, zones, NULL) < 0)
        return;
    if (silence_state(&whole, s->now) == SILENCE_EXPIRED) {
        whole = silence_repeat_next(&whole, zones, s->now, out_arena(s->out));
        (void)apply_version(s->e, &whole, body, FROM_RECURRENCE, s->now, s->out, NULL);
    }
    s->wait_ms = min_i64(s->wait_ms, whole.ends_wall_ms - s->now.wall_ms);
}

int64_t org_silences_repeat(struct edge *e, struct now now, struct out *out)
{
    struct repeat_scan s = {e, now, out, REPEAT_SCAN_MS};

    uplink_each_mirror(edge_uplink(e), INT64_MIN, repeat_mirror, &s);
    return now.mono_ms + s.wait_ms;
}

/* ---- finding the original of a copy ---- */

struct search {
    struct str copy, original;
    struct arena *arena;
};

static void search_mirror(struct str name, struct str body, int64_t taken_mono_ms UNUSED, void *arg)
{
    struct arena *scratch CLEARED_ARENA = NULL;
    struct search *s = arg;
    struct matchers *sets = NULL;
    size_t n = 0;

    if (s->original.n > 0 || !str_starts(name, STR(MIRROR_PREFIX)))
        return;
    name = str_sub(name, strlen(MIRROR_PREFIX), name.n);
    scratch = arena_new(0);
    if (silence_sets_read(body, "at_edges", scratch, &sets, &n, NULL) < 0)
        return;
    for (size_t i = 0; i < n; i++) {
        char id[37], second_id[37];

        silence_copy_id(name, &sets[i], id);
        silence_exported_copy_id(str_from(id), second_id);
        if (str_eq_c(s->copy, id) || str_eq_c(s->copy, second_id))
            s->original = arena_str(s->arena, name);
    }
}

struct str org_silence_of_copy(const struct edge *e, struct str copy, struct arena *a)
{
    struct search s = {.copy = copy, .original = STR_EMPTY, .arena = a};

    if (silence_is_copy_id(copy))
        uplink_each_mirror(edge_uplink(e), INT64_MIN, search_mirror, &s);
    return s.original;
}
