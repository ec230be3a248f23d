#include "edge/core/senders/record.h"

#include "common/base/vec.h"

void record_trigger_close(struct record_trigger *t)
{
    free(t->content);
    t->content = NULL;
}

bool record_close(struct sender_record *r)
{
    bool was_open = record_current(r) != NULL;

    VEC_EACH (r, struct record_trigger, t)
        record_trigger_close(t);
    return was_open;
}

void record_clear(struct sender_record *r)
{
    (void)record_close(r);
    free(r->v);
    r->v = NULL;
    r->n = 0;
}

const struct record_trigger *record_current(const struct sender_record *r)
{
    const struct record_trigger *current = NULL;

    VEC_EACH (r, const struct record_trigger, t) {
        if (t->content != NULL && (current == NULL || t->rank >= current->rank))
            current = t;
    }
    return current;
}

static struct record_trigger *find_run(const struct sender_record *r, uint64_t run)
{
    VEC_EACH (r, struct record_trigger, t) {
        if (t->run == run)
            return t;
    }
    return NULL;
}

static bool precedes(const struct record_trigger *a, const struct record_trigger *b)
{
    return a->seq != b->seq ? a->seq < b->seq : a->run < b->run;
}

/* Adds a trigger in place of its run's previous one, and takes its content. */
static void put(struct sender_record *r, struct record_trigger t)
{
    struct record_trigger *old = find_run(r, t.run);
    size_t at;

    if (old == NULL && r->n == RECORD_TRIGGERS_MAX)
        old = &r->v[0];
    if (old != NULL) {
        record_trigger_close(old);
        VEC_REMOVE(r, (size_t)(old - r->v));
    }
    r->v = xrealloc(r->v, r->n + 1, sizeof(t));
    for (at = r->n++; at > 0 && precedes(&t, &r->v[at - 1]); at--)
        r->v[at] = r->v[at - 1];
    r->v[at] = t;
}

void record_trigger(struct sender_record *r, struct record_author *author, struct str content,
                    uint64_t fp, unsigned rank, struct now now)
{
    const struct record_trigger *open = record_current(r);
    uint64_t known = r->n > 0 ? r->v[r->n - 1].seq : 0;
    struct record_trigger t = {.run = author->run,
                               .starts_wall_ms = now.wall_ms,
                               .wall_ms = now.wall_ms,
                               .mono_ms = now.mono_ms,
                               .content = xstrndup(content.p, content.n),
                               .fp = fp,
                               .rank = rank};

    /* The wall clock only decides which of two concurrent triggers provides the text. */
    author->seq =
        (uint64_t)max_i64(max_i64((int64_t)author->seq, (int64_t)known) + 1, now.wall_ms * 1000);
    t.seq = author->seq;
    if (open != NULL) {
        t.starts_wall_ms = open->starts_wall_ms;
        t.wall_ms = max_i64(now.wall_ms, open->wall_ms + 1);
    }
    (void)record_close(r);
    put(r, t);
}

/* The time of a known trigger is corrected only if it was delayed. Otherwise a peer whose wall
 * clock jumped during a restart could make an open trigger look older than an earlier resolve. */
static bool merge_known(const struct sender_record *r, struct record_trigger *own,
                        const struct record_trigger *t)
{
    bool corrects_time = own->delayed && !t->delayed;
    bool restarts = t->starts_wall_ms > own->starts_wall_ms;

    if (own->content == NULL)
        return false;
    if (t->content == NULL || (corrects_time && t->mono_ms < r->resolved_mono_ms)) {
        record_trigger_close(own);
        return true;
    }
    if (corrects_time) {
        own->mono_ms = min_i64(own->mono_ms, t->mono_ms);
        own->delayed = false;
    }
    if (restarts)
        own->starts_wall_ms = t->starts_wall_ms;
    return corrects_time || restarts;
}

static bool merge_trigger(struct sender_record *r, struct record_trigger t)
{
    struct record_trigger *own = find_run(r, t.run);

    if (own != NULL && own->seq >= t.seq)
        return own->seq == t.seq && merge_known(r, own, &t);
    if (r->n == RECORD_TRIGGERS_MAX && precedes(&t, &r->v[0]))
        return false;
    t.content = t.content != NULL && t.mono_ms >= r->resolved_mono_ms ? xstrdup(t.content) : NULL;
    put(r, t);
    return true;
}

void record_expire(struct sender_record *r)
{
    (void)record_close(r);
    r->expired_seq = r->v[r->n - 1].seq;
}

bool record_has_expired(const struct sender_record *r)
{
    return r->n > 0 && r->v[r->n - 1].seq == r->expired_seq;
}

bool record_merge(struct sender_record *r, const struct sender_record *other)
{
    bool changed = false;

    /* This alone is no change, because it matters only when the triggers close. */
    if (other->expired_seq > r->expired_seq)
        r->expired_seq = other->expired_seq;
    VEC_EACH (other, const struct record_trigger, t)
        changed |= merge_trigger(r, *t);
    return changed;
}

bool record_eq(const struct sender_record *a, const struct sender_record *b)
{
    for (size_t i = 0; i < a->n && i < b->n; i++) {
        const struct record_trigger *x = &a->v[i], *y = &b->v[i];

        if (x->run != y->run || x->seq != y->seq || (x->content == NULL) != (y->content == NULL) ||
            (x->content != NULL &&
             (x->starts_wall_ms != y->starts_wall_ms || x->delayed != y->delayed)))
            return false;
    }
    return a->n == b->n;
}
