#include "common/cli/backtest/findings.h"

#include "common/base/arrays.h"
#include "common/base/hash.h"
#include "common/base/vec.h"
#include "global/core/incidents/record/incident.h"

struct finding *findings_get(struct arena *a, struct findings *list, struct finding key)
{
    uint64_t hash =
        hash_mix(hash_mix(str_hash(key.name), str_hash(key.severity)), str_hash(key.cause));
    uint64_t position = id_map_find(&list->by_key, hash);

    if (position == 0) {
        key.cause = arena_str(a, key.cause);
        *VEC_PUSH(list) = arena_copy(a, &key, sizeof(key));
        position = list->n;
        id_map_add(&list->by_key, hash, position);
    }
    return list->v[position - 1];
}

void finding_add_firing(struct finding *to, struct finding_example example)
{
    to->firings++;
    for (size_t i = 0; i < FINDING_EXAMPLES_MAX; i++) {
        struct finding_example other = to->examples[i];

        if (example.ms > other.ms) {
            to->examples[i] = example;
            example = other;
        }
    }
}

static int compare_findings(const void *pa, const void *pb)
{
    const struct finding *a = *(struct finding *const *)pa, *b = *(struct finding *const *)pb;
    const int orders[] = {COMPARE(a->level, b->level),
                          COMPARE(a->kind, b->kind),
                          COMPARE(severity_of(b->severity), severity_of(a->severity)),
                          COMPARE(b->tally.pages, a->tally.pages),
                          COMPARE(b->firings, a->firings),
                          str_cmp(a->name, b->name),
                          str_cmp(a->severity, b->severity)};

    for (size_t i = 0; i < ARRAY_SIZE(orders); i++) {
        if (orders[i] != 0)
            return orders[i];
    }
    return str_cmp(a->cause, b->cause);
}

void findings_clear(struct findings *list)
{
    VEC_CLEAR(list);
    id_map_clear(&list->by_key);
}

void findings_sort(struct findings *list)
{
    if (list->n > 0)
        qsort(list->v, list->n, sizeof(struct finding *), compare_findings);
}

size_t findings_count(const struct findings *list, enum cause_level level)
{
    size_t n = 0;

    for (size_t i = 0; i < list->n; i++)
        n += list->v[i]->level == level;
    return n;
}
