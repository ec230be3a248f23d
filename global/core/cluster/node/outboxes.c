#include "global/core/cluster/node/outboxes.h"

#include "global/core/cluster/node/node.h"
#include "global/core/cluster/node/rows.h"
#include "global/core/config/config.h"

#include <assert.h>

/* If an outbox has more messages than this, delivery results are committed in batches. Committing
 * every few results would use a sixth of the time and delay the remaining pages. The cost is that
 * the messages of the last STORM_COMMIT_DELAY_MS are sent again after a crash. */
#define STORM_MESSAGES 200
#define STORM_COMMIT_DELAY_MS 4

struct outboxes {
    struct pacer pacer;
    struct outages outages;
    size_t n;
    struct seeded_outbox {
        struct outbox outbox;
        struct rand rand;
    } v[];
};

static const void *current_config(const void *g)
{
    return node_config(g);
}

static const struct secret_files *secret_files(const void *g)
{
    return node_context(g)->files;
}

static void ref_config(void *config)
{
    (void)global_config_ref(config);
}

static void retire_config(void *g, void *config)
{
    global_retire_config(g, config);
}

static struct integration_env env(const void *g, const void *config)
{
    return (struct integration_env){.templates = ((const struct global_config *)config)->templates,
                                    .zones = node_context(g)->zones,
                                    .host = str_from(node_context(g)->host),
                                    .aws = node_context(g)->aws};
}

static bool is_committing(const void *g, uint64_t txn)
{
    return node_is_committing(g, txn);
}

static struct pacer *pacer(const void *g)
{
    return &node_modules(g)->outboxes->pacer;
}

static const struct outbox_host host = {.current_config = current_config,
                                        .secret_files = secret_files,
                                        .ref_config = ref_config,
                                        .retire_config = retire_config,
                                        .env = env,
                                        .is_committing = is_committing,
                                        .pacer = pacer};

struct outboxes *outboxes_new(struct global *g, const struct outbox_kind *const *kinds,
                              uint64_t seed)
{
    struct outboxes *all;
    size_t n = 0;

    while (kinds[n] != NULL)
        n++;
    all = xcalloc(1, sizeof(*all) + n * sizeof(all->v[0]));
    all->n = n;
    all->outages.row_kind = GLOBAL_ROW_META;
    for (size_t i = 0; i < n; i++) {
        rand_seed(&all->v[i].rand, seed);
        outbox_init(&all->v[i].outbox, kinds[i], &host, g, &all->v[i].rand);
        all->v[i].outbox.attempts.outages = &all->outages;
    }
    return all;
}

void outboxes_free(struct global *g)
{
    struct outboxes *all = node_modules(g)->outboxes;

    for (size_t i = 0; i < all->n; i++)
        outbox_clear(&all->v[i].outbox);
    pacer_clear(&all->pacer);
    outages_clear(&all->outages);
    free(all);
}

struct outages *outboxes_outages(const struct global *g)
{
    return &node_modules(g)->outboxes->outages;
}

void outboxes_set_dry_run(struct global *g)
{
    struct outboxes *all = node_modules(g)->outboxes;

    for (size_t i = 0; i < all->n; i++)
        all->v[i].outbox.attempts.dry_run = true;
}

struct outbox *outbox_of(const struct global *g, const struct outbox_kind *kind)
{
    struct outboxes *all = node_modules(g)->outboxes;
    size_t i = 0;

    while (i < all->n && all->v[i].outbox.kind != kind)
        i++;
    assert(i < all->n);
    return &all->v[i].outbox;
}

void outboxes_run(struct global *g, struct out *out)
{
    struct outboxes *all = node_modules(g)->outboxes;

    for (size_t i = 0; i < all->n; i++)
        outbox_run(&all->v[i].outbox, node_now(g), out);
}

int64_t outboxes_next_ms(const struct global *g)
{
    const struct outboxes *all = node_modules(g)->outboxes;
    int64_t next = TIME_NEVER;

    for (size_t i = 0; i < all->n; i++)
        next = min_i64(next, outbox_next_ms(&all->v[i].outbox));
    return next;
}

void outboxes_delivered(struct global *g, const struct engine_delivery *d, struct out *out)
{
    struct outboxes *all = node_modules(g)->outboxes;

    for (size_t i = 0; i < all->n; i++) {
        if (all->v[i].outbox.n > STORM_MESSAGES)
            out_delay_rows(out, STORM_COMMIT_DELAY_MS);
        if (outbox_delivered(&all->v[i].outbox, d, node_now(g), out))
            return;
    }
}

void outboxes_metrics(const struct global *g, struct metrics *m)
{
    const struct outboxes *all = node_modules(g)->outboxes;

    for (size_t i = 0; i < all->n; i++) {
        if (all->v[i].outbox.kind->metrics != NULL)
            all->v[i].outbox.kind->metrics(g, m);
    }
}
