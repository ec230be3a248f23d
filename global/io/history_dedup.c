#include "global/io/history_dedup.h"

#include "common/base/hash.h"
#include "common/base/map.h"

#include <stdlib.h>

#define ALERTS_MAX 100000
#define KEPT_MS (10 * MS_PER_MIN)

struct last_lines {
    uint64_t alert; /* Hash of the alert's site and fingerprint. */
    struct {
        /* Hashes of the line's text and of the edge's name. 0 if there is no line. */
        uint64_t text, edge;
    } by_kind[HISTORY_MUTE + 1];
    int64_t written_mono_ms;
    UT_hash_handle hh;
};

struct history_repeats {
    struct last_lines *by_alert; /* Ordered by last write, oldest first. */
};

struct history_repeats *history_repeats_new(void)
{
    return xcalloc(1, sizeof(struct history_repeats));
}

static void drop_oldest(struct history_repeats *t)
{
    struct last_lines *oldest = t->by_alert;

    HASH_DEL(t->by_alert, oldest);
    free(oldest);
}

void history_repeats_free(struct history_repeats *t)
{
    while (t != NULL && t->by_alert != NULL)
        drop_oldest(t);
    free(t);
}

static uint64_t hash_text(struct str text, uint64_t seed)
{
    return fnv1a_64(hash_mix(FNV1A_64_BASIS, seed), text.p, text.n);
}

bool history_is_repeat(struct history_repeats *t, const struct ledger_row *report,
                       enum history_change kind, struct str text, struct now now)
{
    uint64_t alert = hash_text(report->site, report->fp), edge = hash_text(report->node, 0);
    uint64_t line = hash_text(text, hash_text(report->incident, 0));
    struct last_lines *last;

    /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): uthash unlinks an entry before it is freed */
    while (t->by_alert != NULL && (HASH_COUNT(t->by_alert) > ALERTS_MAX ||
                                   now.mono_ms - t->by_alert->written_mono_ms > KEPT_MS))
        drop_oldest(t);
    HASH_FIND(hh, t->by_alert, &alert, sizeof(alert), last);
    if (last != NULL && last->by_kind[kind].text == line && last->by_kind[kind].edge != edge)
        return true;
    if (last != NULL)
        HASH_DEL(t->by_alert, last);
    else
        last = xcalloc(1, sizeof(*last));
    last->alert = alert;
    /* Each time the alert fires, its mute is recorded again. */
    last->by_kind[HISTORY_MUTE].text = 0;
    last->by_kind[kind].text = line;
    last->by_kind[kind].edge = edge;
    last->written_mono_ms = now.mono_ms;
    HASH_ADD(hh, t->by_alert, alert, sizeof(last->alert), last);
    return false;
}
