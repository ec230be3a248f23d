/* Plays the story (story.h) of each seed in a range twice, and compares the messages. */
#include "tests/sim/hubs/story.h"

#include <stdio.h>

/* The delay of a gossip packet is still random. */
#define TOLERANCE_MS 10
/* An additional mirror can postpone the last contact before a fault, and so its detection. */
#define TOLERANCE_AFTER_FAULT_MS 2000

/* README.md explains why the messages of these seeds differ. */
static bool is_known_difference(uint64_t seed)
{
    return seed == 32 || seed == 75;
}

static int by_text_and_time(const void *left, const void *right)
{
    const struct message *a = left, *b = right;
    int order = strcmp(a->text, b->text);

    return order != 0 ? order : (a->at_ms > b->at_ms) - (a->at_ms < b->at_ms);
}

static int compare(const struct message *a, const struct message *b)
{
    int64_t tolerance_ms = a->is_after_fault ? TOLERANCE_AFTER_FAULT_MS : TOLERANCE_MS;

    if (strcmp(a->text, b->text) == 0 && labs(a->at_ms - b->at_ms) <= tolerance_ms)
        return 0;
    return by_text_and_time(a, b);
}

/* Returns the earliest message that only one run has, or NULL if there is none. */
static const struct message *first_difference(struct outcome runs[2], bool *ret_is_mapped)
{
    const struct message *first = NULL;
    size_t at[2] = {0, 0};

    for (int k = 0; k < 2; k++) {
        if (runs[k].messages.n > 1)
            qsort(runs[k].messages.v, runs[k].messages.n, sizeof(struct message), by_text_and_time);
    }
    while (at[0] < runs[0].messages.n || at[1] < runs[1].messages.n) {
        int order = at[0] == runs[0].messages.n ? 1 : -1;

        if (at[0] < runs[0].messages.n && at[1] < runs[1].messages.n)
            order = compare(&runs[0].messages.v[at[0]], &runs[1].messages.v[at[1]]);
        if (order == 0) {
            at[0]++;
            at[1]++;
            continue;
        }
        const struct message *m = &runs[order > 0].messages.v[at[order > 0]++];

        if (first == NULL || m->at_ms < first->at_ms) {
            first = m;
            *ret_is_mapped = order > 0;
        }
    }
    return first;
}

int main(int argc, char **argv)
{
    bool trace = argc == 4 && strcmp(argv[3], "--trace") == 0;
    bool has_faults = argc != 4 || strcmp(argv[3], "--no-faults") != 0;
    struct outcome total = {.mapped = 0};
    unsigned failed = 0;
    uint64_t first, last;

    if (argc != 3 + (trace || !has_faults) || !str_to_u64(str_from(argv[1]), &first) ||
        !str_to_u64(str_from(argv[2]), &last)) {
        (void)fprintf(stderr, "usage: sim_hubs FIRST_SEED LAST_SEED [--trace | --no-faults]\n");
        return 2;
    }
    for (uint64_t seed = first; seed <= last; seed++) {
        struct outcome runs[2];
        bool is_mapped = false;

        for (int k = 0; k < 2; k++)
            runs[k] = story_play(seed, k == 1, has_faults, trace);
        const struct message *m = first_difference(runs, &is_mapped);
        bool is_known = has_faults && is_known_difference(seed);

        if (m != NULL)
            printf("seed %lu at %ld ms: only %s the mapping: %s%s\n", seed, m->at_ms,
                   is_mapped ? "with" : "without", m->text, is_known ? " (known)" : "");
        if (runs[0].is_stuck || runs[1].is_stuck)
            printf("seed %lu: virtual time stopped advancing\n", seed);
        (void)fflush(stdout);
        failed += (m != NULL && !is_known) || runs[0].is_stuck || runs[1].is_stuck;
        total.messages.n += runs[1].messages.n;
        total.mapped += runs[1].mapped;
        total.standby_pages += runs[1].standby_pages;
        total.answers += runs[1].answers;
        total.silences += runs[1].silences;
        total.faults += runs[1].faults;
        for (int k = 0; k < 2; k++)
            VEC_CLEAR(&runs[k].messages);
    }
    printf("%zu messages (%u name a site without edges), %u standby pages, %u answers, "
           "%u silences, %u faults\n",
           total.messages.n, total.mapped, total.standby_pages, total.answers, total.silences,
           total.faults);
    printf("%u failed seeds\n", failed);
    return failed > 0 || total.mapped == 0;
}
