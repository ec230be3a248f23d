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
    free(m->awaited);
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

static void stop_awaiting(struct message_fact *m)
{
    free(m->awaited);
    m->awaited = NULL;
}

static bool merge_result(struct message_fact *known, const struct message_fact *m)
{
    bool changed = RAISE(known->failed, m->failed);

    if (known->awaited != NULL && m->awaited == NULL) {
        stop_awaiting(known);
        changed = true;
    }
    if (known->unconfirmed && !m->unconfirmed) {
        known->unconfirmed = false;
        changed = true;
    }
    return changed;
}

/* Removes the earlier retries of the message's series. Returns false if there is a later one. */
static bool replace_retries(struct message_facts *l, const struct message_fact *m)
{
    for (size_t n = m->retry_series != 0 ? l->n : 0; n-- > 0;) {
        int order = l->v[n].retry_series == m->retry_series ? message_cmp(&l->v[n], m) : 0;

        if (order > 0)
            return false;
        if (order < 0) {
            message_clear(&l->v[n]);
            VEC_REMOVE(l, n);
        }
    }
    return true;
}

static bool add(struct message_facts *l, const struct message_fact *m)
{
    if (!replace_retries(l, m))
        return false;
    size_t at = l->n;

    while (at > 0 && message_cmp(&l->v[at - 1], m) > 0)
        at--;
    if (at > 0 && message_cmp(&l->v[at - 1], m) == 0) {
        struct message_fact *known = &l->v[at - 1];
        bool changed = firing_set_merge(&known->firings, &m->firings);

        changed |= RAISE(known->gaps, m->gaps);
        changed |= RAISE(known->retry_series, m->retry_series);
        return merge_result(known, m) || changed;
    }
    (void)VEC_PUSH(l);
    memmove(&l->v[at + 1], &l->v[at], (l->n - 1 - at) * sizeof(*m));
    l->v[at] = *m;
    l->v[at].recipient = xstrdup(m->recipient);
    if (m->awaited != NULL) {
        l->v[at].awaited = xmalloc(sizeof(*m->awaited));
        *l->v[at].awaited = *m->awaited;
    }
    l->v[at].firings = (struct firing_set){0};
    (void)firing_set_merge(&l->v[at].firings, &m->firings);
    return compact(l) <= at;
}

uint64_t message_facts_record(struct message_facts *l, const struct message_fact *m)
{
    struct message_fact newest = *m;

    newest.clock = l->n > 0 ? l->v[l->n - 1].clock + 1 : 1;
    (void)add(l, &newest);
    return newest.clock;
}

/* The newest messages come first, so that the ones that compaction drops again are no change. */
bool message_facts_merge(struct message_facts *l, const struct message_facts *other)
{
    bool changed = false;

    for (size_t n = other->n; n > 0; n--)
        changed |= add(l, &other->v[n - 1]);
    return changed;
}

void message_facts_finish(struct message_facts *l, const struct message_fact *m,
                          enum message_result result)
{
    (void)merge_result(&l->v[m - l->v],
                       &(struct message_fact){.failed = result == MESSAGE_FAILED,
                                              .unconfirmed = result == MESSAGE_UNCONFIRMED});
}

bool message_facts_await_result(const struct message_facts *l)
{
    VEC_EACH (l, const struct message_fact, m) {
        if (m->awaited != NULL)
            return true;
    }
    return false;
}

void message_facts_clear(struct message_facts *l)
{
    VEC_EACH (l, struct message_fact, m)
        message_clear(m);
    VEC_CLEAR(l);
}

/* ---- JSON ---- */

/* A message is an array, because every mirror has one for each page. Its last two elements are
 * optional. */
enum { AT_RECIPIENT, AT_KEY, AT_TIME, AT_CLOCK, AT_EPISODES, AT_DETAILS };

/* The stored and transmitted name of a run is "lap". */
static const struct json_field details[] = {
    JSON_FIELD(struct message_fact, "owner", owner, .optional = true),
    JSON_FIELD(struct message_fact, "lap", run, .optional = true),
    JSON_FIELD(struct message_fact, "gaps", gaps, .optional = true),
    JSON_FIELD(struct message_fact, "failed", failed, .optional = true),
    JSON_FIELD(struct message_fact, "retry", retry_series, .optional = true),
    JSON_FIELD(struct message_fact, "omits_ms", firings.omits_wall_ms, .optional = true),
};

static const struct json_field awaited_fields[] = {
    JSON_FIELD(struct awaited_result, "node", node),
    JSON_FIELD(struct awaited_result, "integration", integration, .optional = true),
    JSON_FIELD(struct awaited_result, "order_ms", order_ms),
};

static void write_message(struct json_writer *w, const struct message_fact *m, bool with_firings)
{
    bool with_rows = with_firings && m->firings.rows.n > 0;
    bool is_first_run = m->owner == 0 && m->run == 0 && m->gaps == 0;
    bool with_details = with_rows || !is_first_run || m->failed || m->firings.omits_wall_ms != 0 ||
                        m->awaited != NULL || m->retry_series != 0;

    json_open_array(w);
    json_add_str(w, str_from(m->recipient));
    json_add_str(w, str_from(m->key));
    json_add_u64(w, (uint64_t)m->sent_wall_ms);
    json_add_u64(w, m->clock);
    if (with_firings)
        firing_set_write_listed(w, NULL, &m->firings);
    else if (with_details)
        json_add_u64(w, 0);
    if (with_details) {
        json_open_object(w);
        JSON_PUT_FIELDS(w, details, m);
        if (m->awaited != NULL)
            JSON_PUT_FIELDS(w, awaited_fields, m->awaited);
        if (with_rows)
            stream_cursors_write(w, "rows", &m->firings.rows);
        json_close_object(w);
    }
    json_close_array(w);
}

static void write_list(struct json_writer *w, const struct message_facts *l, bool unconfirmed)
{
    const struct message_fact *previous = NULL;

    VEC_EACH (l, const struct message_fact, m) {
        if (m->unconfirmed != unconfirmed)
            continue;
        if (previous == NULL)
            json_key_array(w, unconfirmed ? "unconfirmed" : "messages");
        write_message(w, m, previous == NULL || !firing_set_eq(&m->firings, &previous->firings));
        previous = m;
    }
    if (previous != NULL)
        json_close_array(w);
}

void message_facts_write(struct json_writer *w, const struct message_facts *l)
{
    write_list(w, l, false);
    write_list(w, l, true);
}

static const struct json_view *element(const struct json_view *message, size_t n,
                                       enum json_kind kind)
{
    return message->kind == JSON_ARRAY && n < message->n && message->v[n].kind == kind
               ? &message->v[n]
               : NULL;
}

static bool read_message(const struct json_view *message, struct message_fact *m)
{
    const struct json_view *to = element(message, AT_RECIPIENT, JSON_STRING),
                           *key = element(message, AT_KEY, JSON_STRING),
                           *rest = element(message, AT_DETAILS, JSON_OBJECT);

    if (to == NULL || to->text.n > RECIPIENT_MAX || key == NULL || message->n <= AT_CLOCK ||
        !json_view_i64(&message->v[AT_TIME], &m->sent_wall_ms) ||
        !json_view_u64(&message->v[AT_CLOCK], &m->clock) ||
        (rest != NULL && JSON_GET_FIELDS(rest, details, m, NULL) < 0))
        return false;
    m->recipient = unconst(to->text.p);
    m->sent_wall_ms = standby_clamp_time(m->sent_wall_ms);
    str_copy(m->key, sizeof(m->key), key->text);
    return key->text.n < sizeof(m->key) && m->clock > 0 && m->clock < INT64_MAX;
}

static bool read_awaited(const struct json_view *o, struct awaited_result *ret)
{
    if (o == NULL || JSON_GET_FIELDS(o, awaited_fields, ret, NULL) < 0)
        return false;
    ret->order_ms = standby_clamp_time(ret->order_ms);
    return ret->node[0] != '\0';
}

static void read_list(const struct json_view *list, bool unconfirmed, struct message_facts *l)
{
    struct firing_set firings = {0}; /* A message without episodes has those of the previous one. */

    JSON_VIEW_EACH (list, it) {
        const struct json_view *episodes = element(it, AT_EPISODES, JSON_OBJECT),
                               *rest = element(it, AT_DETAILS, JSON_OBJECT);
        struct message_fact m = {.unconfirmed = unconfirmed};
        struct awaited_result awaited = {.integration = 0};
        bool is_valid = read_message(it, &m);

        if (!is_valid || episodes != NULL) {
            firing_set_clear(&firings);
            firing_set_read_listed(episodes, &firings);
            stream_cursors_read(rest != NULL ? json_view_find(rest, STR("rows")) : NULL,
                                &firings.rows);
        }
        firings.omits_wall_ms = m.firings.omits_wall_ms;
        m.firings = firings;
        if (unconfirmed && read_awaited(rest, &awaited))
            m.awaited = &awaited;
        if (is_valid)
            (void)add(l, &m);
    }
    firing_set_clear(&firings);
}

void message_facts_read(const struct json_view *o, struct message_facts *l)
{
    const struct json_view *confirmed = NULL, *unconfirmed = NULL;

    if (JSON_GET(o, NULL, INTO_ARRAY("messages", &confirmed),
                 INTO_ARRAY("unconfirmed", &unconfirmed)) < 0)
        return;
    read_list(confirmed, false, l);
    read_list(unconfirmed, true, l);
}
