#include "common/cli/lib/json_labels.h"

bool labels_read_json(struct json_object *o, struct arena *a, struct labels *ret)
{
    struct label *v = ARENA_ARRAY(a, struct label, (size_t)json_object_object_length(o));
    size_t n = 0;

    json_object_object_foreach(o, name, value)
    {
        if (!json_object_is_type(value, json_type_string))
            return false;
        v[n++] = (struct label){.name = str_from(name), .value = json_str(value)};
    }
    *ret = (struct labels){.v = v, .n = labels_sort_all(v, n)};
    return true;
}
