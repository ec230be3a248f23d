#include "edge/core/sharing/parts.h"

#include "common/base/json/json.h"
#include "common/base/vec.h"

/* Many summaries contain a measurement, and therefore change with every evaluation. */
#define TEXT_INTERVAL_MS (5 * MS_PER_MIN)

struct sent_record {
    uint64_t key, hash, text_hash;
    int64_t sent_mono_ms;
};

struct part {
    struct json_writer *w;
    size_t until;
    struct part_result result;
};

static bool reserve_change(struct part *p)
{
    p->result.has_more = p->w->out->n >= p->until;
    p->result.changes += !p->result.has_more;
    return !p->result.has_more;
}

static void add_removed(struct part *p, struct sent_records *sent, const struct encoded_snapshot *s)
{
    size_t at = 0, kept = 0;

    for (size_t i = 0; i < sent->n; i++) {
        uint64_t key = sent->v[i].key;

        while (at < s->n && s->v[at].key < key)
            at++;
        if ((at == s->n || s->v[at].key != key) && reserve_change(p))
            json_add_hex(p->w, key);
        else
            sent->v[kept++] = sent->v[i];
    }
    sent->n = kept;
}

/* `sent` must have no key that the snapshot lacks. */
static void add_records(struct part *p, struct sent_records *sent, const struct encoded_snapshot *s,
                        bool with_texts, struct now now)
{
    struct sent_records next = {0};
    size_t at = 0;

    VEC_EACH (s, const struct encoded_record, r) {
        const struct sent_record *old =
            at < sent->n && sent->v[at].key == r->key ? &sent->v[at++] : NULL;
        bool is_due = old == NULL || old->hash != r->hash ||
                      (with_texts && old->text_hash != r->text_hash &&
                       now.mono_ms >= old->sent_mono_ms + TEXT_INTERVAL_MS);

        if (is_due && reserve_change(p)) {
            json_add_raw(p->w, r->json);
            *VEC_PUSH(&next) = (struct sent_record){r->key, r->hash, r->text_hash, now.mono_ms};
        } else if (old != NULL) {
            *VEC_PUSH(&next) = *old;
        }
    }
    VEC_CLEAR(sent);
    *sent = next;
}

struct part_result part_write_changes(struct json_writer *w, struct sent_records *sent,
                                      const struct encoded_snapshot *snapshot, size_t bytes,
                                      struct now now)
{
    struct part p = {.w = w, .until = w->out->n + bytes};
    bool complete;

    /* Removals come first, so that the node never holds more than the limits allow. */
    json_key_array(w, "removed");
    add_removed(&p, sent, snapshot);
    json_close_array(w);
    json_key_array(w, "records");
    if (!p.result.has_more)
        add_records(&p, sent, snapshot, false, now);
    complete = !p.result.has_more;
    if (complete)
        add_records(&p, sent, snapshot, true, now);
    json_close_array(w);
    json_put_bool(w, "complete", complete);
    return p.result;
}
