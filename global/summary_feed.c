#include "global/summary_feed.h"

#include "common/base/hash.h"
#include "common/base/id_map.h"
#include "common/base/queue.h"
#include "common/base/vec.h"
#include "common/io/history/db.h"
#include "common/io/sys/clock_and_entropy.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/views/report/summarize.h"

#include <stdatomic.h>

/* Changes within this time share one summary. */
#define SETTLE_MS (30 * MS_PER_S)
#define BATCH_MS 2 /* The event loop handles other events at least this often. */

struct change {
    char id[INCIDENT_ID_N];
    int64_t due_mono_ms;
    TAILQ_ENTRY(change) link;
};

struct summary_feed {
    struct loop *loop;
    struct history *history;
    const struct global *node;
    loop_fn on_progress;
    void *arg;
    struct loop_timer timer;
    atomic_bool stopped;

    TAILQ_HEAD(, change) changes;
    struct id_map queued; /* The incidents in `changes`, by the hash of their ID. */
    /* The number of changes that were ever queued, were taken from the queue, and must not wait. */
    uint64_t added, taken, flushed;

    /* The hash of each incident's latest summary, by the hash of its ID. The history's query thread
     * owns the table until `loaded` is set. */
    struct id_map written;
    bool loaded;
};

static uint64_t hash_of(struct str text)
{
    return xxh64(text.p, text.n, 0) | 1;
}

static void schedule(struct summary_feed *f, int64_t earliest_mono_ms)
{
    const struct change *first = TAILQ_FIRST(&f->changes);

    if (!f->loaded || atomic_load(&f->stopped) || first == NULL)
        return;
    loop_timer_set(&f->timer, f->taken < f->flushed
                                  ? earliest_mono_ms
                                  : max_i64(earliest_mono_ms, first->due_mono_ms));
}

static void enqueue(struct summary_feed *f, struct str id, int64_t due_mono_ms)
{
    struct change *c;

    if (id.n != INCIDENT_ID_N || id_map_find(&f->queued, hash_of(id)) != 0)
        return;
    c = xcalloc(1, sizeof(*c));
    memcpy(c->id, id.p, id.n);
    c->due_mono_ms = due_mono_ms;
    TAILQ_INSERT_TAIL(&f->changes, c, link);
    id_map_add(&f->queued, hash_of(id), 1);
    f->added++;
}

/* ---- writing ---- */

/* Summaries that have expired from the history are not written again. */
static bool has_expired(const struct summary_feed *f, const struct incident *i)
{
    return i->facts.resolved &&
           i->resolved_wall_ms < loop_now(f->loop).wall_ms - history_retention_ms(f->history);
}

static void write_if_changed(struct summary_feed *f, struct str id)
{
    const struct incident *i = incident_get(f->node, id);
    uint64_t key = hash_of(id), before = id_map_find(&f->written, key);
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct buf json CLEARED = BUF_EMPTY;
    struct incident_summary summary;

    if (before != 0)
        id_map_drop(&f->written, key, before);
    if (i == NULL || has_expired(f, i) || !incident_summarize(f->node, i, a, &summary))
        return;
    incident_summary_write(&json, &summary);
    id_map_add(&f->written, key, hash_of(buf_str(&json)));
    if (hash_of(buf_str(&json)) == before)
        return;
    json_put_raw(history_begin(f->history, HISTORY_SUMMARY, loop_now(f->loop)), "summary",
                 buf_str(&json));
    history_end(f->history);
}

static void write_batch(void *arg)
{
    struct summary_feed *f = arg;
    int64_t now_mono_ms = clock_mono_ms();
    struct change *c;

    while ((c = TAILQ_FIRST(&f->changes)) != NULL && clock_mono_ms() - now_mono_ms < BATCH_MS &&
           (f->taken < f->flushed || c->due_mono_ms <= now_mono_ms)) {
        struct str id = {c->id, sizeof(c->id)};

        write_if_changed(f, id);
        id_map_drop(&f->queued, hash_of(id), 1);
        TAILQ_REMOVE(&f->changes, c, link);
        free(c);
        f->taken++;
    }
    schedule(f, clock_mono_ms() + 1);
    f->on_progress(f->arg);
}

void summary_feed_record(struct summary_feed *f, const struct engine_output *o, struct now now)
{
    bool was_empty = TAILQ_EMPTY(&f->changes);

    for (size_t n = 0; n < o->rows_n; n++)
        enqueue(f, incident_of_row(f->node, &o->rows[n]), now.mono_ms + SETTLE_MS);
    if (was_empty)
        schedule(f, now.mono_ms);
}

uint64_t summary_feed_flush(struct summary_feed *f)
{
    f->flushed = f->added;
    schedule(f, loop_now(f->loop).mono_ms);
    return f->flushed;
}

bool summary_feed_has_written(const struct summary_feed *f, uint64_t flush)
{
    return f->loaded && f->taken >= flush;
}

/* ---- startup ---- */

struct load_job {
    struct summary_feed *feed;
    struct id_map wanted; /* The restored incidents whose latest summary has not been found yet. */
};

static bool load_block(const struct history_block *b, void *arg)
{
    struct load_job *j = arg;
    struct str rest = b->text, line;
    struct {
        struct str *v;
        size_t n, cap;
    } lines = {0};

    while (str_split(&rest, '\n', &line)) {
        if (str_eq(entry_type(line), STR(HISTORY_SUMMARY)))
            *VEC_PUSH(&lines) = line;
    }
    while (lines.n > 0) {
        uint64_t key = hash_of(entry_summary_id(lines.v[--lines.n]));

        if (id_map_find(&j->wanted, key) == 0)
            continue;
        id_map_drop(&j->wanted, key, 1);
        id_map_add(&j->feed->written, key, hash_of(entry_summary(lines.v[lines.n])));
    }
    VEC_CLEAR(&lines);
    return j->wanted.n > 0 && !atomic_load(&j->feed->stopped);
}

/* If the history cannot be read, the remaining summaries are written again, which is harmless. */
static void load_work(const char *directory, void *arg)
{
    struct load_job *j = arg;
    struct err err;

    if (j->wanted.n > 0)
        (void)!history_file_each(directory, HISTORY_ALL, load_block, j, &err);
}

static void load_done(const struct err *err UNUSED, void *arg)
{
    struct load_job *j = arg;
    struct summary_feed *f = j->feed;

    id_map_clear(&j->wanted);
    free(j);
    f->loaded = true;
    schedule(f, loop_now(f->loop).mono_ms);
    if (!atomic_load(&f->stopped))
        f->on_progress(f->arg);
}

struct summary_feed *summary_feed_new(struct loop *loop, struct history *h, const struct global *g,
                                      loop_fn on_progress, void *arg)
{
    struct summary_feed *f = xcalloc(1, sizeof(*f));
    struct load_job *j = xcalloc(1, sizeof(*j));

    *f = (struct summary_feed){
        .loop = loop, .history = h, .node = g, .on_progress = on_progress, .arg = arg};
    TAILQ_INIT(&f->changes);
    loop_timer_init(&f->timer, loop, write_batch, f);
    j->feed = f;
    for (const struct incident *i = incident_first(g); i != NULL; i = incident_next(i)) {
        enqueue(f, incident_id(i), loop_now(loop).mono_ms + SETTLE_MS);
        id_map_add(&j->wanted, hash_of(incident_id(i)), 1);
    }
    if (history_submit_task(h, load_work, load_done, j) < 0)
        load_done(NULL, j);
    return f;
}

void summary_feed_stop(struct summary_feed *f)
{
    atomic_store(&f->stopped, true);
    loop_timer_cancel(&f->timer);
}

void summary_feed_free(struct summary_feed *f)
{
    if (f == NULL)
        return;
    for (struct change *c; (c = TAILQ_FIRST(&f->changes)) != NULL; free(c))
        TAILQ_REMOVE(&f->changes, c, link);
    id_map_clear(&f->queued);
    id_map_clear(&f->written);
    free(f);
}
