#include "common/base/vec.h"
#include "common/core/monitoring/receiver_report.h"
#include "global/core/health/status/answer_internal.h"

#define LISTED_MAX 2000
#define NODES_BYTES_MAX 300

/* What one node has reported about one receiver. */
struct receiver_copy {
    const char *site; /* The edge group, or "" for the global tier. */
    struct str node;
    uint64_t key_id;
    struct receiver_report r;
};

void answer_note_receivers(struct answer *t, const char *site, struct str node,
                           const struct json_view *report)
{
    struct receiver_reports all = {.n = 0};

    (void)receiver_reports_read(&all, report);
    VEC_EACH (&all, const struct receiver_report, r)
        *VEC_PUSH(&t->receivers) = (struct receiver_copy){site, node, all.key_id, *r};
    VEC_CLEAR(&all);
}

static int by_receiver(const struct receiver_copy *a, const struct receiver_copy *b)
{
    int order = strcmp(a->site, b->site);

    return order != 0 ? order : str_cmp(a->r.name, b->r.name);
}

static int by_node(const void *x, const void *y)
{
    const struct receiver_copy *a = x, *b = y;

    return by_receiver(a, b) != 0 ? by_receiver(a, b) : str_cmp(a->node, b->node);
}

/* Compares the copies in [first, end) with the first one that has secret files. */
static bool compare_secrets(struct answer *t, const struct receiver_copy *first,
                            const struct receiver_copy *end)
{
    struct buf same CLEARED = BUF_EMPTY, other CLEARED = BUF_EMPTY;

    while (first < end && first->r.secrets == 0)
        first++;
    for (const struct receiver_copy *c = first; c < end; c++) {
        struct buf *b = c->r.secrets == first->r.secrets ? &same : &other;

        if (c->r.secrets != 0 && c->key_id == first->key_id && b->n < NODES_BYTES_MAX)
            buf_add_fmt(b, "%s" STR_FMT, b->n > 0 ? ", " : "", STR_ARG(c->node));
    }
    if (other.n > 0)
        findings_add(&t->f, CHECK_SECRETS, CHECK_WARNING,
                     "Copy the receiver's current secret files to every node, or run a rollout. "
                     "The nodes read them within seconds.",
                     "The secret files of receiver " STR_FMT "%s%s on %s differ from those on %s.",
                     STR_ARG(first->r.name), first->site[0] != '\0' ? " at site " : "", first->site,
                     other.p, same.p);
    return first < end;
}

static void write_receiver(struct answer *t, const struct receiver_copy *first,
                           const struct receiver_copy *end)
{
    int64_t ago_ms = TIME_NEVER;

    for (const struct receiver_copy *c = first; c < end; c++)
        ago_ms = min_i64(ago_ms, c->r.ago_ms);
    json_open_object(&t->w);
    JSON_PUT(&t->w, KV("name", first->r.name), KV("site", first->site));
    if (ago_ms < t->reports->wall_ms)
        json_put_time(&t->w, "last_delivered_at", t->reports->wall_ms - ago_ms);
    json_close_object(&t->w);
}

void answer_check_receivers(struct answer *t)
{
    struct receiver_copy *v = t->receivers.v;
    size_t listed = 0, with_secrets = 0;

    if (t->receivers.n > 1)
        qsort(v, t->receivers.n, sizeof(*v), by_node);
    json_key_array(&t->w, "receivers");
    for (size_t i = 0, next = 0; i < t->receivers.n; i = next) {
        while (next < t->receivers.n && by_receiver(&v[i], &v[next]) == 0)
            next++;
        with_secrets += compare_secrets(t, &v[i], &v[next]);
        if (listed++ < LISTED_MAX)
            write_receiver(t, &v[i], &v[next]);
    }
    json_close_array(&t->w);
    t->summaries[CHECK_SECRETS] = with_secrets == 0
                                      ? STR("no receiver has any")
                                      : arena_fmt(t->a, "the same on all nodes for %zu receiver%s",
                                                  with_secrets, with_secrets == 1 ? "" : "s");
    VEC_CLEAR(&t->receivers);
}
