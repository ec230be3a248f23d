#include "common/core/notify/pacer.h"

#include "common/base/hash.h"
#include "common/base/map.h"

struct paced_account {
    uint64_t key;
    int64_t idle_mono_ms; /* When the provider will have processed all requests. */
    UT_hash_handle hh;
};

static uint64_t key_of(const struct account_rate *rate, struct str recipient)
{
    return rate->per_recipient ? xxh64(recipient.p, recipient.n, rate->account) : rate->account;
}

static struct paced_account *find(const struct pacer *p, uint64_t key)
{
    struct paced_account *a;

    HASH_FIND(hh, p->accounts, &key, sizeof(key), a);
    return a;
}

static void purge(struct pacer *p, int64_t mono_ms)
{
    struct paced_account *a, *next;

    p->purged_mono_ms = mono_ms;
    HASH_ITER (hh, p->accounts, a, next) {
        if (a->idle_mono_ms > mono_ms)
            continue;
        HASH_DEL(p->accounts, a);
        free(a);
    }
}

void pacer_clear(struct pacer *p)
{
    purge(p, TIME_NEVER);
}

/* Returns the longest backlog at which a message may be sent. */
static int64_t backlog_max_ms(const struct account_rate *rate, bool is_page)
{
    return ((is_page ? rate->burst : (rate->burst + 1) / 2) - 1) * rate->interval_ms;
}

int64_t pacer_next_ms(const struct pacer *p, const struct account_rate *rate, struct str recipient,
                      bool is_page)
{
    const struct paced_account *a = rate->interval_ms > 0 ? find(p, key_of(rate, recipient)) : NULL;

    return a != NULL ? a->idle_mono_ms - backlog_max_ms(rate, is_page) : INT64_MIN;
}

static struct paced_account *find_or_add(struct pacer *p, const struct account_rate *rate,
                                         struct str recipient, struct now now)
{
    struct paced_account *a;

    if (now.mono_ms - p->purged_mono_ms > MS_PER_H)
        purge(p, now.mono_ms);
    a = find(p, key_of(rate, recipient));
    if (a == NULL) {
        a = xcalloc(1, sizeof(*a));
        *a = (struct paced_account){.key = key_of(rate, recipient), .idle_mono_ms = now.mono_ms};
        HASH_ADD(hh, p->accounts, key, sizeof(a->key), a);
    }
    return a;
}

void pacer_count_request(struct pacer *p, const struct account_rate *rate, struct str recipient,
                         struct now now)
{
    struct paced_account *a;

    if (rate->interval_ms == 0)
        return;
    a = find_or_add(p, rate, recipient, now);
    a->idle_mono_ms = max_i64(a->idle_mono_ms, now.mono_ms) + rate->interval_ms;
}

void pacer_hold(struct pacer *p, const struct account_rate *rate, struct str recipient,
                int64_t wait_ms, struct now now)
{
    struct paced_account *a = find_or_add(p, rate, recipient, now);

    a->idle_mono_ms = max_i64(a->idle_mono_ms, now.mono_ms + wait_ms + backlog_max_ms(rate, false));
}
