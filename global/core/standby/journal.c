/* What a site's edges did while they reached no global node, as they bring it. */
#include "global/core/standby/journal.h"

#include "common/base/json/json_fields.h"
#include "common/base/vec.h"
#include "global/core/config/config.h"
#include "global/core/node/node.h"
#include "global/core/replication/mirror_codec.h"
#include "global/core/replication/mirrors.h"
#include "global/core/sites/members.h"
#include "global/core/standby/journal_pages.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#define DONE_MAX 20000          /* records of a site */
#define NOTES_BYTES_MAX KIB(64) /* of a record */
#define NEXT_MAX_MS MS_PER_H    /* so long a step at the edge holds up one here at most */
#define COVERED_MAX 1000        /* alerts of a record; its edges name fewer */
#define TOGETHER_MS (3 * MS_PER_S)

static const struct json_field fields[] = {
    JSON_FIELD(struct standby_done, "incident", id),
    JSON_FIELD(struct standby_done, "generation", generation),
    JSON_FIELD(struct standby_done, "steps", steps),
    JSON_FIELD(struct standby_done, "step_at_ms", step_wall_ms),
    JSON_FIELD(struct standby_done, "next_ms", next_ms),
    JSON_FIELD(struct standby_done, "paged", paged, .optional = true),
    JSON_FIELD(struct standby_done, "ack", ack.id, .optional = true),
    JSON_FIELD(struct standby_done, "ack_by", ack.by, .optional = true),
    JSON_FIELD(struct standby_done, "ack_comment", ack.comment, .optional = true),
    JSON_FIELD(struct standby_done, "ack_at_ms", ack.at_wall_ms, .optional = true),
    JSON_FIELD(struct standby_done, "ack_timeout_ms", ack.timeout_ms, .optional = true),
    JSON_FIELD(struct standby_done, "ack_stream", ack.stream, .optional = true),
    JSON_FIELD(struct standby_done, "ack_epoch", ack.epoch, .optional = true),
    JSON_FIELD(struct standby_done, "ack_seq", ack.seq, .optional = true),
};

static struct json_object *notes_of(struct json_object *o) /* NULL: there are none */
{
    struct json_object *list = NULL;

    return json_get_array(o, "notes", &list, NULL) == 0 && list != NULL &&
                   json_object_array_length(list) > 0
               ? list
               : NULL;
}

static int read_done(struct json_object *o, struct now now, struct standby_done *ret,
                     struct err *err)
{
    *ret = (struct standby_done){0};
    if (!json_object_is_type(o, json_type_object))
        return err_set(err, -EINVAL, "standby: not an array of objects");
    if (JSON_GET_FIELDS(o, fields, ret, err) < 0 ||
        standby_read_age(o, "step_ago_ms", now, &ret->step_wall_ms, err) < 0 ||
        standby_read_age(o, "ack_ago_ms", now, &ret->ack.at_wall_ms, err) < 0)
        return -EINVAL;
    if (ret->id[0] == '\0' || (ret->steps == 0 && ret->ack.id[0] == '\0' && notes_of(o) == NULL) ||
        ret->next_ms < 0)
        return err_set(err, -EINVAL, "standby: a field is out of bounds");
    ret->next_ms = min_i64(ret->next_ms, NEXT_MAX_MS);
    /* Both wall clocks may be wrong. */
    ret->taken_mono_ms = now.mono_ms;
    ret->step_mono_ms = now.mono_ms - clamp_i64(now.wall_ms - ret->step_wall_ms, 0, NEXT_MAX_MS);
    ret->ack.mono_ms = now.mono_ms - max_i64(now.wall_ms - ret->ack.at_wall_ms, 0);
    return 0;
}

/* The edges of a site may number generations and steps differently, so the later step counts: word
 * of the same one comes within TOGETHER_MS. */
static bool is_later(const struct standby_done *a, const struct standby_done *b)
{
    if (a->steps == 0 || b->steps == 0)
        return a->steps > b->steps;
    if (llabs(a->step_mono_ms - b->step_mono_ms) > TOGETHER_MS)
        return a->step_mono_ms > b->step_mono_ms;
    if (a->generation != b->generation)
        return a->generation > b->generation;
    return a->steps != b->steps ? a->steps > b->steps : a->paged && !b->paged;
}

/* One edge may know of a later step, and another one of a later acknowledgement. */
static void merge(struct standby_done *d, const struct standby_done *done)
{
    if (is_later(done, d)) {
        d->generation = done->generation;
        d->steps = done->steps;
        d->step_wall_ms = done->step_wall_ms;
        d->next_ms = done->next_ms;
        d->paged = done->paged;
        d->step_mono_ms = done->step_mono_ms;
        d->taken_mono_ms = done->taken_mono_ms;
    }
    if (done->ack.id[0] != '\0' && (d->ack.id[0] == '\0' || done->ack.mono_ms > d->ack.mono_ms))
        d->ack = done->ack;
}

/* Of two lists the longer one has what the other has: edges share them. */
static void keep_notes(struct standby_done *d, struct json_object *o)
{
    struct json_object *list = notes_of(o);
    const char *text =
        list != NULL ? json_object_to_json_string_ext(list, JSON_C_TO_STRING_PLAIN) : "";

    if (strlen(text) > NOTES_BYTES_MAX || strlen(text) <= (d->notes != NULL ? strlen(d->notes) : 0))
        return;
    free(d->notes);
    d->notes = xstrdup(text);
}

static bool is_covered(const struct standby_done *d, uint64_t name)
{
    VEC_EACH (&d->covered, uint64_t, v) {
        if (*v == name)
            return true;
    }
    return false;
}

static void keep_covered(struct standby_done *d, struct json_object *o)
{
    struct json_object *list = NULL;
    uint64_t name;

    (void)!json_get_array(o, "covered", &list, NULL);
    JSON_EACH (list, it) {
        if (json_object_is_type(it.o, json_type_string) && str_to_hex_u64(json_str(it.o), &name) &&
            d->covered.n < COVERED_MAX && !is_covered(d, name))
            *VEC_PUSH(&d->covered) = name;
    }
}

bool standby_done_covers(const struct standby_done *d, const struct member *m)
{
    return is_covered(d, standby_name_of(m->fp, m->s.starts_wall_ms));
}

static void take(struct site *site, const struct standby_done *done, struct json_object *o)
{
    struct standby_done *d;

    HASH_FIND(hh, site->standby, done->id, strlen(done->id), d);
    if (d != NULL) {
        merge(d, done);
        keep_notes(d, o);
        keep_covered(d, o);
        return;
    }
    if (HASH_COUNT(site->standby) >= DONE_MAX) /* too many: steps may be repeated */
        standby_forget(site);
    d = xmalloc(sizeof(*d));
    *d = *done;
    keep_notes(d, o);
    keep_covered(d, o);
    HASH_ADD_KEYPTR(hh, site->standby, d->id, strlen(d->id), d);
}

int standby_take_journal(struct global *g, const struct stream *s, struct json_object *list,
                         struct err *err)
{
    struct standby_done done;

    JSON_EACH (list, it) {
        if (read_done(it.o, node_now(g), &done, err) < 0)
            return -EINVAL;
    }
    JSON_EACH (list, it) {
        if (read_done(it.o, node_now(g), &done, NULL) < 0)
            continue;
        take(s->site, &done, it.o);
        standby_keep_pages(g, s, it.o);
    }
    return 0;
}

void standby_forget(struct site *site)
{
    struct standby_done *d, *next;

    HASH_ITER (hh, site->standby, d, next) {
        HASH_DELETE(hh, site->standby, d);
        free(d->notes);
        VEC_CLEAR(&d->covered);
        VEC_CLEAR(&d->pages);
        free(d);
    }
}

struct standby_done *standby_done_find(const struct site *site, const char *id)
{
    struct standby_done *d;

    HASH_FIND(hh, site->standby, id, strlen(id), d);
    return d;
}

void standby_write_key(const struct global *g, const struct site *site, struct json_writer *w)
{
    char text[sizeof("site key ") + IDENTITY_NAME_MAX], key[MIRROR_MAC_HEX + 1];

    json_put_i64(w, "reopen_window_ms", node_config(g)->reopen_window_ms);
    if (node_config(g)->secret.n == 0)
        return;
    (void)snprintf(text, sizeof(text), "site key %s", site->name);
    global_seal(g, str_from(text), key);
    json_put_str(w, "site_key", str_from(key));
}
