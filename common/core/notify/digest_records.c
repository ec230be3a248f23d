#include "common/core/notify/digest_records.h"

#include "common/base/json/json_fields.h"
#include "common/base/vec.h"
#include "common/core/notify/digest.h"

#define FIELD(name, member, ...) JSON_FIELD(struct digest_record, name, member, __VA_ARGS__)

static const struct json_field fields[] = {
    JSON_FIELD_HEX(struct digest_record, "id", id),
    FIELD("count", count),
    FIELD("at_ms", at_wall_ms),
    FIELD("target", target, .max = 256),
    FIELD("reason", reason, .max = 64),
    FIELD("page", key, .max = 32),
    FIELD("integration", integration, .optional = true),
    FIELD("button_epoch", button_epoch, .optional = true),
};

static void record_clear(struct digest_record *r)
{
    free(r->target);
    free(r->reason);
    free(r->key);
}

void digest_records_clear(struct digest_records *l)
{
    VEC_EACH (l, struct digest_record, r)
        record_clear(r);
    VEC_CLEAR(l);
}

const struct digest_record *digest_records_find(const struct digest_records *l, uint64_t id)
{
    VEC_EACH (l, const struct digest_record, r) {
        if (r->id == id)
            return r;
    }
    return NULL;
}

static bool is_older(const struct digest_record *a, const struct digest_record *b)
{
    return a->at_wall_ms != b->at_wall_ms ? a->at_wall_ms < b->at_wall_ms : a->id < b->id;
}

/* All nodes evict the same records, so they do not keep sending an evicted one to each other. */
static bool make_room(struct digest_records *l, const struct digest_record *r)
{
    size_t oldest = 0;

    if (l->n < DIGESTS_PER_INCIDENT_MAX)
        return true;
    for (size_t n = 1; n < l->n; n++)
        oldest = is_older(&l->v[n], &l->v[oldest]) ? n : oldest;
    if (is_older(r, &l->v[oldest]))
        return false;
    record_clear(&l->v[oldest]);
    VEC_REMOVE(l, oldest);
    return true;
}

bool digest_records_add(struct digest_records *l, const struct digest_record *r)
{
    struct digest_record *copy = unconst(digest_records_find(l, r->id));

    /* A retry has the same ID, but also shows the alerts that have joined since. */
    if (copy != NULL && r->at_wall_ms > copy->at_wall_ms) {
        copy->at_wall_ms = r->at_wall_ms;
        return true;
    }
    if (copy != NULL || !make_room(l, r))
        return false;
    copy = VEC_PUSH(l);
    *copy = *r;
    copy->target = xstrdup(r->target);
    copy->reason = xstrdup(r->reason);
    copy->key = xstrdup(r->key);
    return true;
}

bool digest_records_merge(struct digest_records *l, const struct digest_records *other)
{
    bool changed = false;

    VEC_EACH (other, const struct digest_record, r)
        changed |= digest_records_add(l, r);
    return changed;
}

void digest_records_write(struct json_writer *w, const struct digest_records *l)
{
    if (l->n == 0)
        return;
    JSON_PUT_STRUCTS(w, "digests", fields, l->v, l->n);
}

bool digest_records_read(const struct json_view *o, struct digest_records *l)
{
    const struct json_view *list = NULL;
    bool added = false;

    if (JSON_GET(o, NULL, INTO_ARRAY("digests", &list)) < 0)
        return false;
    JSON_VIEW_EACH (list, it) {
        struct digest_record r = {.id = 0};

        added |= JSON_GET_FIELDS(it, fields, &r, NULL) == 0 && r.id != 0 && r.target != NULL &&
                 r.reason != NULL && r.key != NULL && digest_records_add(l, &r);
        record_clear(&r);
    }
    return added;
}
