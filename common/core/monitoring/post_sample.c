#include "common/core/monitoring/post_sample.h"

#include "common/base/now.h"

/* Allows for a post that is in transit, and for samples that were taken at different times. */
#define SPREAD_MS (5 * MS_PER_S)

static const struct json_field post_fields[] = {
    JSON_FIELD_HEX(struct sampled_post, "fp", fp),
    JSON_FIELD(struct sampled_post, "ends_ms", ends_wall_ms),
    JSON_FIELD(struct sampled_post, "age_ms", age_ms),
};
static const struct json_field sample_fields[] = {
    JSON_FIELD_HEX(struct post_sample, "last_fp", last_fp),
    JSON_FIELD(struct post_sample, "uptime_ms", uptime_ms),
};

void post_sample_write(struct json_writer *w, const struct post_sample *s)
{
    json_key_object(w, "posts");
    JSON_PUT_FIELDS(w, sample_fields, s);
    JSON_PUT_STRUCTS(w, "alerts", post_fields, s->v, s->n);
    json_close_object(w);
}

bool post_sample_read(const struct json_view *probe, struct post_sample *ret)
{
    const struct json_view *o = NULL, *alerts = NULL;

    *ret = (struct post_sample){.n = 0};
    if (JSON_GET(probe, NULL, INTO_OBJECT("posts", &o)) < 0 || o == NULL)
        return false;
    if (JSON_GET_FIELDS(o, sample_fields, ret, NULL) < 0 ||
        JSON_GET(o, NULL, INTO_ARRAY("alerts", &alerts)) < 0)
        return false;
    JSON_VIEW_EACH (alerts, it) {
        if (ret->n == POST_SAMPLE_MAX ||
            JSON_GET_FIELDS(it, post_fields, &ret->v[ret->n], NULL) < 0)
            return false;
        ret->n++;
    }
    return true;
}

static bool clearly_exceeds(int64_t ms, int64_t other_ms)
{
    return ms > SPREAD_MS && ms - SPREAD_MS > other_ms;
}

static bool has_missed(const struct post_sample *s, const struct sampled_post *post)
{
    if (post->age_ms <= SPREAD_MS || !clearly_exceeds(s->uptime_ms, post->age_ms))
        return false;
    for (size_t i = 0; i < s->n; i++) {
        if (s->v[i].fp == post->fp)
            return clearly_exceeds(post->ends_wall_ms, s->v[i].ends_wall_ms);
    }
    return post->fp <= s->last_fp;
}

bool post_sample_has_missed(const struct post_sample *s, const struct post_sample *peer)
{
    for (size_t i = 0; i < peer->n; i++) {
        if (has_missed(s, &peer->v[i]))
            return true;
    }
    return false;
}
