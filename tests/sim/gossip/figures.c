#include "tests/sim/gossip/figures.h"

#include "common/base/rand.h"
#include "common/base/vec.h"

#include <math.h>
#include <stdlib.h>

#define DRAWS 20000
#define GOSSIP_MS 200
#define GOSSIP_NODES 3

/* ---- Samples ---- */

void samples_add(struct samples *s, int64_t v)
{
    *VEC_PUSH(s) = v;
}

static int by_size(const void *a, const void *b)
{
    int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;

    return (x > y) - (x < y);
}

int64_t samples_at(struct samples *s, unsigned per_1000)
{
    size_t at;

    if (s->n == 0)
        return -1;
    qsort(s->v, s->n, sizeof(s->v[0]), by_size);
    at = (s->n * per_1000 + 999) / 1000;
    return s->v[at > 0 ? at - 1 : 0];
}

void samples_clear(struct samples *s)
{
    VEC_CLEAR(s);
}

/* ---- Expected failure detection times ---- */

int64_t expect_suspicion_ms(size_t n, unsigned confirmations)
{
    double scale = fmax(1.0, floor(log10((double)n) * 1000) / 1000);
    double min = 4 * scale * 1000, max = 6 * min;

    if (n < 4 || confirmations >= 2)
        return (int64_t)min;
    return (int64_t)fmax(min, floor(max - (max - min) * log(confirmations + 1.0) / log(3.0)));
}

static double draw(struct rand *r, double below)
{
    return (double)(rand_u64(r) >> 11) / 9007199254740992.0 * below;
}

/* Returns a random time until one node first probes the killed node. Each node probes its peers in
 * turn, one per second, and shuffles them after each round. */
static int64_t first_probe_ms(struct rand *r, double others)
{
    double now = draw(r, others), turn = draw(r, others);

    return (int64_t)(1000 * (now < turn ? turn - now : others - now + draw(r, others)));
}

/* Returns when the killed node is declared dead. `failed` holds the time of each peer's first
 * failed probe, in ascending order. */
static int64_t death_ms(const int64_t *failed, size_t accusers, size_t n)
{
    int64_t at = failed[0] + expect_suspicion_ms(n, 0);

    for (size_t i = 1; i < accusers && failed[i] < at; i++)
        at = min_i64(
            at, max_i64(failed[i], failed[0] + expect_suspicion_ms(n, (unsigned)(i > 2 ? 2 : i))));
    return at;
}

struct expect_death expect_death(size_t n)
{
    struct samples suspected = {0}, dead = {0};
    struct expect_death e;
    int64_t failed[256];
    struct rand r;

    rand_seed(&r, 1);
    for (int i = 0; i < DRAWS; i++) {
        for (size_t k = 0; k < n - 1; k++)
            failed[k] = first_probe_ms(&r, (double)n - 1) + 1000;
        qsort(failed, n - 1, sizeof(failed[0]), by_size);
        samples_add(&suspected, failed[0]);
        samples_add(&dead, death_ms(failed, n - 1, n));
    }
    e = (struct expect_death){{samples_at(&suspected, 500), samples_at(&suspected, 990)},
                              {samples_at(&dead, 500), samples_at(&dead, 990)}};
    samples_clear(&suspected);
    samples_clear(&dead);
    return e;
}

/* ---- Expected propagation ---- */

int64_t expect_serf_ms(size_t n, double share, double loss)
{
    double contact = GOSSIP_NODES * (1 - loss) * 0.5;
    double rounds = log(((double)n + 1) / (1 / share - 1)) / contact;

    return (int64_t)ceil(GOSSIP_MS * rounds);
}

double expect_missed(size_t n, double loss)
{
    double transmissions = ((double)n - 1) * 3 * ceil(log10((double)n + 1));
    double missed = (double)n * pow(1 - (1 - loss) / ((double)n - 1), transmissions);

    /* With at most four nodes, one round of gossip to three peers reaches them all. */
    return n <= 4 && loss == 0 ? 0 : 1 - exp(-missed);
}
