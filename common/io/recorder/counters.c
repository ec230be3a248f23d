#include "common/io/recorder/counters.h"

void recorder_tally_add(struct recorder_tally *t, const char *type, uint64_t n, uint64_t bytes)
{
    size_t i = 0;

    while (i < t->n && strcmp(t->v[i].type, type) != 0)
        i++;
    if (i == RECORDER_TYPES_MAX)
        return;
    if (i == t->n)
        t->v[t->n++].type = type;
    t->v[i].n += n;
    t->v[i].bytes += bytes;
}

uint64_t recorder_tally_sum(const struct recorder_tally *t)
{
    uint64_t sum = 0;

    for (size_t i = 0; i < t->n; i++)
        sum += t->v[i].n;
    return sum;
}

void recorder_tally_merge(struct recorder_tally *to, const struct recorder_tally *t)
{
    for (size_t i = 0; i < t->n; i++)
        recorder_tally_add(to, t->v[i].type, t->v[i].n, t->v[i].bytes);
}
