#include "common/core/mute/inhibit.h"

#include "common/base/map.h"
#include "common/base/queue.h"
#include "common/base/vec.h"
#include "common/core/mute/match_index.h"

#include <assert.h>

/* One alert acting as a source for one rule. It is linked into both its slot's list and its alert's
 * list. */
struct source {
    TAILQ_ENTRY(source) in_slot;
    struct source *next; /* Next source that belongs to the same alert. */
    struct slot *slot;
    uint64_t fp, order;
    bool own;
    bool two_sided; /* True if the alert also matches the rule's target matchers. */
};
TAILQ_HEAD(source_list, source);

/* The firing sources of one rule that have the same values for its `equal` labels. Both lists are
 * ordered oldest first. */
struct slot {
    char *key; /* Built by slot_key. */
    size_t key_n;
    struct rule *rule;
    struct source_list one_sided, two_sided;
    UT_hash_handle hh;
};

struct rule {
    const struct inhibit_rule *config;
    struct match_entry source, target;
    size_t sources;
};

struct alert_key {
    uint64_t origin, fp;
};

struct source_alert {
    struct alert_key key;
    /* Never NULL, because an alert that is not a source of any rule is not stored. */
    struct source *sources;
    UT_hash_handle hh;
};

struct inhibit {
    struct rule *rules;
    size_t rules_n;
    struct match_index *by_source, *by_target;
    struct slot *slots;
    struct source_alert *alerts;
    struct match_hits hits; /* Scratch space for index lookups. */
    struct buf key;         /* Scratch buffer for slot_key. */
    uint64_t next_order, refused;
    size_t sources, others;
    uint64_t changes;
    /* Ring buffer of the keys of recently changed slots, indexed by change number. */
    struct buf changed[INHIBIT_CHANGES_KEPT];
};

struct inhibit *inhibit_new(const struct inhibit_rule *rules, size_t n)
{
    struct inhibit *ih = xcalloc(1, sizeof(*ih));

    ih->rules = xcalloc(n, sizeof(*ih->rules));
    ih->rules_n = n;
    ih->by_source = match_index_new();
    ih->by_target = match_index_new();
    buf_init(&ih->key, 0);
    for (size_t i = 0; i < INHIBIT_CHANGES_KEPT; i++)
        buf_init(&ih->changed[i], 0);
    for (size_t i = 0; i < n; i++) {
        struct rule *r = &ih->rules[i];

        r->config = &rules[i];
        r->source = (struct match_entry){.matchers = &rules[i].source, .owner = r, .order = i};
        r->target = (struct match_entry){.matchers = &rules[i].target, .owner = r, .order = i};
        if (!rules[i].never) {
            match_index_add(ih->by_source, &r->source);
            match_index_add(ih->by_target, &r->target);
        }
    }
    return ih;
}

/* ---- slots ---- */

/* Builds a slot's key from the rule's index and the length-prefixed values of its `equal`
 * labels. */
static struct str slot_key(struct inhibit *ih, const struct rule *r, struct labels l)
{
    uint64_t rule_index = (uint64_t)(r - ih->rules);

    buf_reset(&ih->key);
    buf_add(&ih->key, &rule_index, sizeof(rule_index));
    for (size_t i = 0; i < r->config->equal_n; i++) {
        struct str value = labels_get(l, r->config->equal[i]);

        buf_add(&ih->key, &value.n, sizeof(value.n));
        buf_add_str(&ih->key, value);
    }
    assert(!ih->key.overflow);
    return buf_str(&ih->key);
}

static struct slot *slot_find(const struct inhibit *ih, struct str key)
{
    struct slot *s;

    HASH_FIND(hh, ih->slots, key.p, key.n, s);
    return s;
}

static struct slot *slot_get(struct inhibit *ih, struct rule *r, struct labels l)
{
    struct str key = slot_key(ih, r, l);
    struct slot *s = slot_find(ih, key);

    if (s == NULL) {
        s = xcalloc(1, sizeof(*s));
        s->key = xmalloc(key.n);
        memcpy(s->key, key.p, key.n);
        s->key_n = key.n;
        s->rule = r;
        TAILQ_INIT(&s->one_sided);
        TAILQ_INIT(&s->two_sided);
        HASH_ADD_KEYPTR(hh, ih->slots, s->key, s->key_n, s);
    }
    return s;
}

/* Returns the slot list that the source belongs in. Only whether each list is empty affects which
 * alerts the slot inhibits. */
static struct source_list *list_of(const struct source *src)
{
    return src->two_sided ? &src->slot->two_sided : &src->slot->one_sided;
}

static void record_change_if_empty(struct inhibit *ih, const struct source *src)
{
    struct buf *b = &ih->changed[ih->changes % INHIBIT_CHANGES_KEPT];

    if (!TAILQ_EMPTY(list_of(src)))
        return;
    buf_reset(b);
    buf_add(b, src->slot->key, src->slot->key_n);
    ih->changes++;
}

static void source_drop(struct inhibit *ih, struct source *src)
{
    struct slot *s = src->slot;

    TAILQ_REMOVE(list_of(src), src, in_slot);
    record_change_if_empty(ih, src);
    s->rule->sources--;
    ih->sources--;
    ih->others -= !src->own;
    free(src);
    if (TAILQ_EMPTY(&s->one_sided) && TAILQ_EMPTY(&s->two_sided)) {
        HASH_DELETE(hh, ih->slots, s);
        free(s->key);
        free(s);
    }
}

/* ---- alerts ---- */

static struct source_alert *alert_find(const struct inhibit *ih, uint64_t origin, uint64_t fp)
{
    struct alert_key key = {.origin = origin, .fp = fp};
    struct source_alert *a;

    HASH_FIND(hh, ih->alerts, &key, sizeof(key), a);
    return a;
}

static void source_add(struct inhibit *ih, struct rule *r, struct source_alert *a, struct labels l)
{
    struct source *src = xcalloc(1, sizeof(*src));

    src->slot = slot_get(ih, r, l);
    src->fp = a->key.fp;
    src->own = a->key.origin == INHIBIT_ORIGIN_LOCAL;
    src->order = ih->next_order++;
    src->two_sided = matchers_match(&r->config->target, l);
    src->next = a->sources;
    a->sources = src;
    record_change_if_empty(ih, src);
    TAILQ_INSERT_TAIL(list_of(src), src, in_slot);
    r->sources++;
    ih->sources++;
    ih->others += !src->own;
}

static bool has_capacity(const struct inhibit *ih, uint64_t origin, size_t more)
{
    return ih->sources + more <= INHIBIT_SOURCES_MAX &&
           (origin == INHIBIT_ORIGIN_LOCAL || ih->others + more <= INHIBIT_REMOTE_SOURCES_MAX);
}

bool inhibit_put(struct inhibit *ih, uint64_t origin, uint64_t fp, struct labels l)
{
    struct source_alert *a = alert_find(ih, origin, fp);

    if (a != NULL)
        return false;
    match_index_find(ih->by_source, l, NULL, NULL, &ih->hits);
    if (ih->hits.n == 0)
        return false;
    if (!has_capacity(ih, origin, ih->hits.n)) {
        ih->refused++;
        return false;
    }
    a = xcalloc(1, sizeof(*a));
    a->key = (struct alert_key){.origin = origin, .fp = fp};
    HASH_ADD(hh, ih->alerts, key, sizeof(a->key), a);
    for (size_t i = 0; i < ih->hits.n; i++)
        source_add(ih, ih->hits.v[i]->owner, a, l);
    return true;
}

static void alert_free(struct inhibit *ih, struct source_alert *a)
{
    struct source *next;

    for (struct source *src = a->sources; src != NULL; src = next) {
        next = src->next;
        source_drop(ih, src);
    }
    HASH_DELETE(hh, ih->alerts, a);
    free(a);
}

bool inhibit_drop(struct inhibit *ih, uint64_t origin, uint64_t fp)
{
    struct source_alert *a = alert_find(ih, origin, fp);

    if (a == NULL)
        return false;
    alert_free(ih, a);
    return true;
}

bool inhibit_has(const struct inhibit *ih, uint64_t origin, uint64_t fp)
{
    return alert_find(ih, origin, fp) != NULL;
}

void inhibit_each(const struct inhibit *ih,
                  bool (*on_alert)(uint64_t origin, uint64_t fp, void *arg), void *arg)
{
    const struct source_alert *a = ih->alerts;

    while (a != NULL && on_alert(a->key.origin, a->key.fp, arg))
        a = a->hh.next;
}

void inhibit_each_rule(const struct inhibit *ih, uint64_t origin, uint64_t fp,
                       void (*on_rule)(const struct inhibit_rule *rule, void *arg), void *arg)
{
    const struct source_alert *a = alert_find(ih, origin, fp);

    for (const struct source *src = a != NULL ? a->sources : NULL; src != NULL; src = src->next)
        on_rule(src->slot->rule->config, arg);
}

void inhibit_free(struct inhibit *ih)
{
    struct source_alert *a, *next;

    if (ih == NULL)
        return;
    HASH_ITER (hh, ih->alerts, a, next)
        alert_free(ih, a);
    for (size_t i = 0; i < ih->rules_n; i++) {
        if (!ih->rules[i].config->never) {
            match_index_remove(ih->by_source, &ih->rules[i].source);
            match_index_remove(ih->by_target, &ih->rules[i].target);
        }
    }
    match_index_free(ih->by_source);
    match_index_free(ih->by_target);
    VEC_CLEAR(&ih->hits);
    buf_clear(&ih->key);
    for (size_t i = 0; i < INHIBIT_CHANGES_KEPT; i++)
        buf_clear(&ih->changed[i]);
    free(ih->rules);
    free(ih);
}

/* ---- lookups ---- */

static bool has_sources(const struct match_entry *e, void *arg UNUSED)
{
    return ((const struct rule *)e->owner)->sources > 0;
}

static const struct source *oldest(const struct slot *s)
{
    const struct source *one = TAILQ_FIRST(&s->one_sided), *two = TAILQ_FIRST(&s->two_sided);

    if (one == NULL || two == NULL)
        return one != NULL ? one : two;
    return one->order < two->order ? one : two;
}

/* Returns the source that inhibits an alert with labels `l` under this rule, or NULL if there is
 * none. The rule's target matchers must already match `l`. */
static const struct source *muted_by(struct inhibit *ih, const struct rule *r, struct labels l)
{
    const struct slot *s = slot_find(ih, slot_key(ih, r, l));

    if (s == NULL)
        return NULL;
    return matchers_match(&r->config->source, l) ? TAILQ_FIRST(&s->one_sided) : oldest(s);
}

bool inhibit_decide(struct inhibit *ih, struct labels l, struct inhibit_result *ret)
{
    if (ih->sources == 0)
        return false;
    match_index_find(ih->by_target, l, has_sources, NULL, &ih->hits);
    for (size_t i = 0; i < ih->hits.n; i++) {
        const struct rule *r = ih->hits.v[i]->owner;
        const struct source *src = muted_by(ih, r, l);

        if (src != NULL) {
            *ret = (struct inhibit_result){.source_fp = src->fp, .rule = (size_t)(r - ih->rules)};
            return true;
        }
    }
    return false;
}

uint64_t inhibit_changes(const struct inhibit *ih)
{
    return ih->changes;
}

bool inhibit_changed(const struct inhibit *ih, uint64_t n, struct arena *a, struct labels *ret)
{
    /* The key has the format written by slot_key. */
    const char *key = ih->changed[n % INHIBIT_CHANGES_KEPT].p;
    const struct inhibit_rule *rule;
    struct label *v;
    uint64_t rule_index;

    if (n >= ih->changes || ih->changes - n > INHIBIT_CHANGES_KEPT)
        return false;
    memcpy(&rule_index, key, sizeof(rule_index));
    key += sizeof(rule_index);
    rule = ih->rules[rule_index].config;
    v = ARENA_ARRAY(a, struct label, rule->equal_n);
    for (size_t i = 0; i < rule->equal_n; i++) {
        v[i].name = rule->equal[i];
        memcpy(&v[i].value.n, key, sizeof(v[i].value.n));
        key += sizeof(v[i].value.n);
        v[i].value = arena_str(a, (struct str){.p = key, .n = v[i].value.n});
        key += v[i].value.n;
    }
    *ret = (struct labels){.v = v, .n = rule->equal_n};
    return true;
}

struct inhibit_stats inhibit_stats(const struct inhibit *ih)
{
    return (struct inhibit_stats){.alerts = HASH_CNT(hh, ih->alerts),
                                  .sources = ih->sources,
                                  .remote_sources = ih->others,
                                  .unkeyed = match_index_stats(ih->by_target).unkeyed,
                                  .rejected = ih->refused};
}

uint64_t inhibit_digest(const struct inhibit *ih)
{
    uint64_t sum = 0;

    for (const struct source_alert *a = ih->alerts; a != NULL; a = a->hh.next) {
        for (const struct source *src = a->sources; src != NULL; src = src->next)
            sum += hash_mix(
                hash_mix(fnv1a_64(FNV1A_64_BASIS, src->slot->key, src->slot->key_n), src->fp),
                src->two_sided);
    }
    return sum;
}
