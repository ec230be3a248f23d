#define WRITES_FACTS
#include "common/core/escalation/facts/messages.h"

#include "common/base/json/json_fields.h"
#include "common/base/vec.h"
#include "common/core/escalation/facts/shared_incident.h"
#include "common/core/escalation/standby_id.h"

/* Limit on the episodes and cursors of all messages, which keeps them well within a mirror. */
#define REFERENCES_MAX 400
#define RECIPIENT_MAX 512

static int message_cmp(const struct message_fact *a, const struct message_fact *b)
{
    int order = strcmp(a->recipient, b->recipient);

    if (a->clock != b->clock)
        return a->clock < b->clock ? -1 : 1;
    if (a->sent_wall_ms != b->sent_wall_ms)
        return a->sent_wall_ms < b->sent_wall_ms ? -1 : 1;
    return order != 0 ? order : strcmp(a->key, b->key);
}

static void message_clear(struct message_fact *m)
{
    free(m->recipient);
    firing_set_clear(&m->firings);
}

/* Drops the oldest messages that exceed the limits, and returns how many they were. Consecutive
 * messages with the same firings are encoded once, so they count once. */
static size_t compact(struct message_facts *l)
{
    size_t dropped = l->n - 1, references = 0;

    for (; dropped > 0 && l->n - dropped < MESSAGE_FACTS_MAX; dropped--) {
        const struct firing_set *s = &l->v[dropped - 1].firings;

        if (!firing_set_eq(s, &l->v[dropped].firings))
            references += s->listed.n + s->rows.n;
        if (references > REFERENCES_MAX)
            break;
    }
    for (size_t n = 0; n < dropped; n++) {
        message_clear(&l->v[0]);
        VEC_REMOVE(l, 0);
    }
    return dropped;
}

static bool add(struct message_facts *l, const struct message_fact *m)
{
    size_t at = l->n;

    while (at > 0 && message_cmp(&l->v[at - 1], m) > 0)
        at--;
    if (at > 0 && message_cmp(&l->v[at - 1], m) == 0) {
        struct message_fact *known = &l->v[at - 1];
        bool changed = firing_set_merge(&known->firings, &m->firings);

        changed |= RAISE(known->gaps, m->gaps);
        return RAISE(known->failed, m->failed) || changed;
    }
    (void)VEC_PUSH(l);
    memmove(&l->v[at + 1], &l->v[at], (l->n - 1 - at) * sizeof(*m));
    l->v[at] = *m;
    l->v[at].recipient = xstrdup(m->recipient);
    l->v[at].firings = (struct firing_set){0};
    (void)firing_set_merge(&l->v[at].firings, &m->firings);
    return compact(l) <= at;
}

void message_facts_record(struct message_facts *l, const struct message_fact *m)
{
    struct message_fact newest = *m;

    newest.clock = l->n > 0 ? l->v[l->n - 1].clock + 1 : 1;
    (void)add(l, &newest);
}

/* The newest messages come first, so that the ones that compaction drops again are no change. */
bool message_facts_merge(struct message_facts *l, const struct message_facts *other)
{
    bool changed = false;

    for (size_t n = other->n; n > 0; n--)
        changed |= add(l, &other->v[n - 1]);
    return changed;
}

void message_facts_fail(struct message_facts *l, const struct message_fact *m)
{
    l->v[m - l->v].failed = true;
}

void message_facts_extend(struct message_facts *l, const struct message_fact *m,
                          const struct firing_set *firings)
{
    (void)firing_set_merge(&l->v[m - l->v].firings, firings);
}

void message_facts_clear(struct message_facts *l)
{
    VEC_EACH (l, struct message_fact, m)
        message_clear(m);
    VEC_CLEAR(l);
}

/* ---- JSON ---- */

static const struct json_field fields[] = {
    JSON_FIELD(struct message_fact, "to", recipient, .max = RECIPIENT_MAX),
    JSON_FIELD(struct message_fact, "key", key, .optional = true),
    JSON_FIELD(struct message_fact, "at_ms", sent_wall_ms),
    JSON_FIELD(struct message_fact, "clock", clock),
    JSON_FIELD(struct message_fact, "owner", owner, .optional = true),
    JSON_FIELD(struct message_fact, "lap", lap, .optional = true),
    JSON_FIELD(struct message_fact, "gaps", gaps, .optional = true),
    JSON_FIELD(struct message_fact, "failed", failed, .optional = true),
};

void message_facts_write(struct json_writer *w, const struct message_facts *l)
{
    if (l->n == 0)
        return;
    json_key_array(w, "messages");
    VEC_EACH (l, const struct message_fact, m) {
        json_open_object(w);
        JSON_PUT_FIELDS(w, fields, m);
        if (m == l->v || !firing_set_eq(&m->firings, &m[-1].firings)) {
            firing_set_write_listed(w, "episodes", &m->firings);
            if (m->firings.rows.n > 0)
                stream_cursors_write(w, "rows", &m->firings.rows);
        }
        json_close_object(w);
    }
    json_close_array(w);
}

void message_facts_read(const struct json_view *o, struct message_facts *l)
{
    const struct json_view *list = NULL;
    struct firing_set firings = {0}; /* A message without episodes has those of the previous one. */

    if (JSON_GET(o, NULL, INTO_ARRAY("messages", &list)) < 0)
        return;
    JSON_VIEW_EACH (list, it) {
        const struct json_view *episodes = NULL, *rows = NULL;
        struct message_fact m = {.recipient = NULL};

        if (JSON_GET(it, NULL, INTO_OBJECT("episodes", &episodes), INTO_OBJECT("rows", &rows)) <
                0 ||
            episodes != NULL) {
            firing_set_clear(&firings);
            firing_set_read_listed(episodes, &firings);
            stream_cursors_read(rows, &firings.rows);
        }
        if (JSON_GET_FIELDS(it, fields, &m, NULL) == 0 && m.recipient != NULL && m.clock > 0 &&
            m.clock < INT64_MAX) {
            m.sent_wall_ms = standby_clamp_time(m.sent_wall_ms);
            m.firings = firings;
            (void)add(l, &m);
        }
        free(m.recipient);
    }
    firing_set_clear(&firings);
}
