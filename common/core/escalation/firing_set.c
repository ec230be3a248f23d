#include "common/core/escalation/firing_set.h"

#include "common/base/vec.h"
#include "common/core/escalation/stale_state.h"
#include "common/core/escalation/standby_id.h"

#define CMP(a, b) (((a) > (b)) - ((a) < (b)))
#define VALUES_PER_EPISODE 4

int episode_id_cmp(struct episode_id a, struct episode_id b)
{
    return a.epoch != b.epoch ? CMP(a.epoch, b.epoch) : CMP(a.episode, b.episode);
}

uint64_t firing_alert_id(struct str site, uint64_t fp)
{
    return standby_site_firing_id(site, fp, 0);
}

/* ---- building sets ---- */

static int listed_cmp(const struct listed_episode *a, const struct listed_episode *b)
{
    int order = strcmp(a->stream, b->stream);

    if (order == 0)
        order = episode_id_cmp(a->id, b->id);
    if (order == 0)
        order = CMP(a->alert, b->alert);
    return order != 0 ? order : CMP(a->starts_wall_ms, b->starts_wall_ms);
}

static bool add_listed(struct firing_set *s, const struct listed_episode *e)
{
    size_t at = s->listed.n;

    while (at > 0 && listed_cmp(&s->listed.v[at - 1], e) > 0)
        at--;
    if (at == LISTED_EPISODES_MAX || (at > 0 && listed_cmp(&s->listed.v[at - 1], e) == 0))
        return false;
    if (s->listed.n < LISTED_EPISODES_MAX)
        (void)VEC_PUSH(&s->listed);
    memmove(&s->listed.v[at + 1], &s->listed.v[at], (s->listed.n - 1 - at) * sizeof(*e));
    s->listed.v[at] = *e;
    return true;
}

bool firing_set_add(struct firing_set *s, const struct firing *f)
{
    struct listed_episode e = {.id = f->last,
                               .alert = f->alert,
                               .starts_wall_ms = standby_clamp_time(f->last_starts_wall_ms)};

    str_copy(e.stream, sizeof(e.stream), str_from(f->stream));
    return add_listed(s, &e);
}

bool firing_set_merge(struct firing_set *s, const struct firing_set *other)
{
    bool changed = !stream_cursors_has_all(&s->rows, &other->rows);

    if (other->omits_wall_ms > s->omits_wall_ms) {
        s->omits_wall_ms = other->omits_wall_ms;
        changed = true;
    }
    stream_cursors_add_all(&s->rows, &other->rows);
    VEC_EACH (&other->listed, const struct listed_episode, e)
        changed |= add_listed(s, e);
    return changed;
}

void firing_set_unlist(struct firing_set *s, uint64_t alert)
{
    for (size_t n = s->listed.n; n-- > 0;) {
        if (s->listed.v[n].alert == alert)
            VEC_REMOVE(&s->listed, n);
    }
}

void firing_set_clear(struct firing_set *s)
{
    s->omits_wall_ms = 0;
    VEC_CLEAR(&s->listed);
    stream_cursors_clear(&s->rows);
}

/* ---- queries ---- */

static bool has_same_start(const struct listed_episode *e, const struct firing *f)
{
    return e->starts_wall_ms != 0 && (is_same_firing(e->starts_wall_ms, f->first_starts_wall_ms) ||
                                      is_same_firing(e->starts_wall_ms, f->last_starts_wall_ms));
}

bool firing_set_rows_apply(const struct firing_set *s, const struct firing *f)
{
    return s->omits_wall_ms == 0 || f->suppressed_until_wall_ms <= s->omits_wall_ms;
}

/* The firing's own edge knows whether the alert resolved in between, so startsAt decides only if
 * the set has no report of the alert from that edge. */
bool firing_set_has(const struct firing_set *s, const struct firing *f)
{
    bool has_other_firing = false, has_start = false;

    VEC_EACH (&s->listed, const struct listed_episode, e) {
        if (e->alert != f->alert)
            continue;
        has_start |= has_same_start(e, f);
        if (strcmp(e->stream, f->stream) != 0)
            continue;
        if (episode_id_cmp(f->first, e->id) <= 0 && episode_id_cmp(e->id, f->last) <= 0)
            return true;
        has_other_firing |= e->id.epoch == f->last.epoch;
    }
    if (has_start && !has_other_firing)
        return true;
    if (!firing_set_rows_apply(s, f))
        return false;
    if (stream_cursors_has(&s->rows, f->stream, f->first.epoch, f->first.episode))
        return true;
    return episode_id_cmp(f->first, f->last) != 0 &&
           stream_cursors_has(&s->rows, f->stream, f->last.epoch, f->last.episode);
}

bool firing_set_lists_alert(const struct firing_set *s, uint64_t alert)
{
    VEC_EACH (&s->listed, const struct listed_episode, e) {
        if (e->alert == alert)
            return true;
    }
    return false;
}

bool firing_set_eq(const struct firing_set *a, const struct firing_set *b)
{
    if (a->listed.n != b->listed.n)
        return false;
    if (a->rows.n > 0 && a->omits_wall_ms != b->omits_wall_ms)
        return false;
    for (size_t n = 0; n < a->listed.n; n++) {
        if (listed_cmp(&a->listed.v[n], &b->listed.v[n]) != 0)
            return false;
    }
    return stream_cursors_has_all(&a->rows, &b->rows) && stream_cursors_has_all(&b->rows, &a->rows);
}

/* ---- JSON ---- */

void firing_set_write_listed(struct json_writer *w, const char *key, const struct firing_set *s)
{
    if (key != NULL)
        json_key_object(w, key);
    else
        json_open_object(w);
    for (size_t n = 0; n < s->listed.n;) {
        const char *stream = s->listed.v[n].stream;

        json_key_array(w, stream);
        for (; n < s->listed.n && strcmp(s->listed.v[n].stream, stream) == 0; n++) {
            const struct listed_episode *e = &s->listed.v[n], *same = s->listed.v;

            while (same->alert != e->alert)
                same++;
            if (same == e)
                json_add_hex(w, e->alert);
            else
                json_add_u64(w, (uint64_t)(same - s->listed.v));
            json_add_u64(w, e->id.epoch);
            json_add_u64(w, e->id.episode);
            json_add_i64(w, e->starts_wall_ms - (same != e ? same->starts_wall_ms : 0));
        }
        json_close_array(w);
    }
    json_close_object(w);
}

static bool read_episode(const struct json_view v[VALUES_PER_EPISODE],
                         const struct firing_set *earlier, struct listed_episode *e)
{
    int64_t starts_wall_ms;
    uint64_t index;

    if (!json_view_u64(&v[1], &e->id.epoch) || !json_view_u64(&v[2], &e->id.episode) ||
        !json_view_i64(&v[3], &starts_wall_ms))
        return false;
    if (json_view_u64(&v[0], &index) && index < earlier->listed.n) {
        e->alert = earlier->listed.v[index].alert;
        e->starts_wall_ms = standby_clamp_time(earlier->listed.v[index].starts_wall_ms +
                                               min_i64(starts_wall_ms, INT64_MAX / 2));
        return true;
    }
    e->starts_wall_ms = standby_clamp_time(starts_wall_ms);
    return json_view_is(&v[0], JSON_STRING) && str_to_hex_u64(v[0].text, &e->alert);
}

void firing_set_read_listed(const struct json_view *o, struct firing_set *s)
{
    struct firing_set read = {0};

    if (!json_view_is(o, JSON_OBJECT))
        return;
    JSON_VIEW_EACH (o, it) {
        struct listed_episode e = {.alert = 0};

        if (!json_view_is(it, JSON_ARRAY) || it->key.n > STREAM_UUID_MAX)
            continue;
        str_copy(e.stream, sizeof(e.stream), it->key);
        for (size_t n = 0; n + VALUES_PER_EPISODE <= it->n; n += VALUES_PER_EPISODE) {
            if (read_episode(&it->v[n], &read, &e))
                (void)add_listed(&read, &e);
        }
    }
    (void)firing_set_merge(s, &read);
    firing_set_clear(&read);
}
