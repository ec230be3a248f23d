/* What has become of an incident at an edge that stands by, in the order in which it happened, as a
 * global node tells it. */
#include "common/base/vec.h"
#include "edge/core/standby/standby.h"

struct told {
    int64_t at_wall_ms;
    const char *what, *who;
    struct str text;
};

struct story {
    struct told *v;
    size_t n, cap;
};

static void add(struct story *t, const struct told *e)
{
    size_t at = t->n;

    (void)VEC_PUSH(t);
    while (at > 0 && t->v[at - 1].at_wall_ms > e->at_wall_ms) {
        t->v[at] = t->v[at - 1];
        at--;
    }
    t->v[at] = *e;
}

void standby_write_timeline(struct json_writer *w, const struct standby_incident *i,
                            struct arena *a)
{
    const struct standby_ack *ack = &i->r.ack;
    struct story t = {0};

    VEC_EACH (&i->paged, const struct standby_paged, p)
        add(&t, &(struct told){.at_wall_ms = p->at_wall_ms,
                               .what = p->refused ? "page refused" : "paged",
                               .who = p->to,
                               .text = arena_fmt(a, "standby, step %lu", p->step)});
    VEC_EACH (&i->notes, const struct standby_note, n)
        add(&t, &(struct told){.at_wall_ms = n->at_wall_ms,
                               .what = "note",
                               .who = n->by,
                               .text = str_from(n->text)});
    if (ack->id[0] != '\0')
        add(&t, &(struct told){.at_wall_ms = ack->at_wall_ms,
                               .what = "acknowledged",
                               .who = ack->by,
                               .text = str_from(ack->comment)});
    if (i->ack_timed_out)
        add(&t, &(struct told){.at_wall_ms = ack->at_wall_ms + ack->timeout_ms,
                               .what = "unacknowledged",
                               .who = "ack_timeout",
                               .text = STR("the acknowledgement timed out")});
    json_key_array(w, "timeline");
    VEC_EACH (&t, const struct told, e) {
        json_open_object(w);
        JSON_PUT(w, KV_TIME("at", e->at_wall_ms), KV("what", e->what), KV("who", e->who));
        if (e->text.n > 0)
            json_put_str(w, "text", e->text);
        json_close_object(w);
    }
    json_close_array(w);
    VEC_CLEAR(&t);
}
