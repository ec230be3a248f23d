#include "common/core/model/labels_json.h"

#include "common/base/vec.h"

bool labels_read_view(const struct json_view *o, struct arena *a, struct labels *ret)
{
    struct label *v = ARENA_ARRAY(a, struct label, json_view_count(o));
    size_t n = 0;

    JSON_VIEW_EACH (o, it) {
        if (it->kind != JSON_STRING)
            return false;
        v[n++] = (struct label){.name = it->key, .value = it->text};
    }
    *ret = (struct labels){.v = v, .n = labels_sort_all(v, n)};
    return true;
}

bool labels_read_text(struct json_reader *r, struct arena *a, struct labels *ret)
{
    struct {
        struct label *v;
        size_t n, cap;
    } pairs = {0};
    bool good = json_reader_kind(r) == JSON_OBJECT;
    struct label *v;
    struct str key;

    if (!good)
        return false;
    for (json_reader_open(r); good && json_reader_key(r, &key);) {
        struct label *l = VEC_PUSH(&pairs);

        /* Copy the key if it is in the reader's scratch buffer, which reading the value
         * overwrites. */
        l->name = key.p == r->text.p ? arena_str(a, key) : key;
        good = json_reader_get_str(r, a, &l->value);
    }
    v = arena_alloc_raw(a, pairs.n * sizeof(*v));
    if (pairs.n > 0)
        memcpy(v, pairs.v, pairs.n * sizeof(*v));
    *ret = (struct labels){.v = v, .n = pairs.n};
    VEC_CLEAR(&pairs);
    return good;
}
