#include "global/core/api/federation/anti_entropy.h"

#include "common/core/api/response.h"
#include "global/core/api/federation/federation_internal.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/federation_codec.h"
#include "global/core/cluster/sites/reported_alerts.h"

#include <errno.h>
#include <stdio.h>

#define DIGEST_BYTES_MAX KIB(64)

/* The checksums that an edge has sent: either one for each bucket, or only their sum. */
struct checksums {
    bool only_total;
    uint64_t total, buckets[DIGEST_BUCKETS];
};

static int read_checksums(const struct json_view *o, struct checksums *ret, struct err *err)
{
    const struct json_view *v = NULL;
    struct str total = STR_EMPTY;

    if (JSON_GET(o, err, INTO_ARRAY("buckets", &v), INTO("total", &total)) < 0)
        return -EINVAL;
    ret->only_total = v == NULL && str_to_hex_u64(total, &ret->total);
    if (ret->only_total)
        return 0;
    if (v == NULL || v->n != DIGEST_BUCKETS)
        return err_set(err, -EINVAL, "buckets: must be an array of %d elements", DIGEST_BUCKETS);
    for (size_t i = 0; i < DIGEST_BUCKETS; i++) {
        const struct json_view *sum = &v->v[i];

        if (!json_view_is(sum, JSON_STRING) || !str_to_hex_u64(sum->text, &ret->buckets[i]))
            return err_set(err, -EINVAL,
                           "buckets: each element must be a string of 16 hexadecimal digits");
    }
    return 0;
}

static void sum_buckets(const struct stream *s, uint64_t ret[DIGEST_BUCKETS])
{
    const struct report *report;

    memset(ret, 0, DIGEST_BUCKETS * sizeof(*ret));
    TAILQ_FOREACH (report, &s->reports, stream_link) {
        if (report->s.firing)
            ret[report->fp % DIGEST_BUCKETS] += hash_mix(report->fp, report->s.seq);
    }
}

static bool checksums_match(const struct checksums *edge, const uint64_t local[DIGEST_BUCKETS])
{
    uint64_t total = 0;

    if (!edge->only_total)
        return memcmp(local, edge->buckets, sizeof(edge->buckets)) == 0;
    for (size_t i = 0; i < DIGEST_BUCKETS; i++)
        total += local[i];
    return total == edge->total;
}

static void put_report(struct json_writer *w, const struct report *report)
{
    json_open_array(w);
    json_add_hex(w, report->fp);
    json_add_u64(w, report->s.epoch);
    json_add_u64(w, report->s.seq);
    json_close_array(w);
}

/* Writes the "have" object, which lists this node's firing alerts in up to DIGEST_ANSWER_BUCKETS of
 * the buckets that differ. */
static void put_have(struct json_writer *w, const struct stream *s,
                     const uint64_t edge_sums[DIGEST_BUCKETS],
                     const uint64_t local_sums[DIGEST_BUCKETS])
{
    size_t written = 0;

    json_key_object(w, "have");
    for (size_t i = 0; i < DIGEST_BUCKETS && written < DIGEST_ANSWER_BUCKETS; i++) {
        const struct report *report;
        char key[8];

        if (edge_sums[i] == local_sums[i])
            continue;
        written++;
        (void)snprintf(key, sizeof(key), "%zu", i);
        json_key_array(w, key);
        TAILQ_FOREACH (report, &s->reports, stream_link) {
            if (report->s.firing && report->fp % DIGEST_BUCKETS == i)
                put_report(w, report);
        }
        json_close_array(w);
    }
    json_close_object(w);
}

static void send_response(struct global *g, const struct engine_request *r, struct stream *s,
                          bool comparable, const struct checksums *edge, struct out *out)
{
    uint64_t local_sums[DIGEST_BUCKETS];
    struct json_writer *w = response_begin(out);

    sum_buckets(s, local_sums);
    json_key(w, "match");
    if (comparable && checksums_match(edge, local_sums)) {
        node_modules(g)->federation_counts->digests_matched++;
        s->digest_matched = true;
        json_add_bool(w, true);
        json_put_bool(w, "totals", true);
    } else if (!comparable || edge->only_total) {
        node_modules(g)->federation_counts->digests_deferred++;
        json_add_null(w);
    } else {
        node_modules(g)->federation_counts->digests_differed++;
        json_add_bool(w, false);
        put_have(w, s, edge->buckets, local_sums);
    }
    out_reply_json(out, r->id, 200, json_finish(w));
}

void digest_request(struct global *g, const struct engine_request *r, struct out *out)
{
    const struct json_view *body = NULL;
    struct stream *s = wire_request(g, r, DIGEST_BYTES_MAX, out_arena(out), &body, out);
    uint64_t epoch = 0, high = 0;
    struct checksums edge = {0};
    struct err err;

    if (s == NULL)
        return;
    if (JSON_GET(body, &err, INTO("epoch", &epoch), INTO("high", &high)) < 0 ||
        read_checksums(body, &edge, &err) < 0) {
        wire_bad_request(g, r, &err, out);
    } else {
        bool comparable = s->at.live_to == 0 && ((s->at.epoch == epoch && s->at.cursor == high) ||
                                                 (s->at.epoch < epoch && high == 0));

        send_response(g, r, s, comparable, &edge, out);
    }
}
