#include "common/core/model/labels_json.h"

#include "common/base/vec.h"

#include <errno.h>

int labels_read_json(struct json_object *o, struct arena *a, struct labels *ret, struct err *err)
{
    struct label *v = ARENA_ARRAY(a, struct label, (size_t)json_object_object_length(o) + 1);
    size_t n = 0;

    json_object_object_foreach(o, name, value)
    {
        if (!json_object_is_type(value, json_type_string))
            return err_set(err, -EINVAL, "the value of \"%s\" must be a string", name);
        v[n++] = (struct label){.name = str_from(name), .value = json_str(value)};
    }
    *ret = (struct labels){.v = v, .n = labels_sort_all(v, n)};
    return 0;
}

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
