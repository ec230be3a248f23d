/* Fuzzes the sample of posts in an edge's probe. A global node copies the sample for its peers, and
 * the copy must compare like the original. */
#include "tests/fuzz/fuzz.h"

#include "common/base/json/json_output.h"
#include "common/core/monitoring/post_sample.h"

static bool read_sample(struct str text, struct arena *a, struct post_sample *ret)
{
    const struct json_view *probe;

    return json_view_parse_object(text, a, &probe, NULL) == 0 && post_sample_read(probe, ret);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct post_sample sample, copy;
    struct json_writer *w;
    bool is_read;

    if (!read_sample(fuzz_text(data, size), a, &sample))
        return 0;
    w = json_start(a);
    post_sample_write(w, &sample);
    is_read = read_sample(json_finish(w), a, &copy);
    assert(is_read && copy.n == sample.n);
    assert(post_sample_has_missed(&copy, &sample) == post_sample_has_missed(&sample, &copy));
    return 0;
}
