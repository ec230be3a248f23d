#include "common/cli/sites/site_list.h"

#include "common/cli/lib/am_client.h"
#include "common/cli/lib/human_output.h"

static void add_sites(struct json_object *all, struct json_object *sites)
{
    JSON_EACH (sites, site) {
        struct buf text CLEARED = BUF_EMPTY;
        struct json_object *copy = json_object_new_object();

        objects_merge(copy, site.o);
        JSON_EACH (am_list_of(site.o, "hubs"), hub)
            buf_add_fmt(&text, "%s" STR_FMT "%s", text.n > 0 ? ", " : "",
                        STR_ARG(am_text_of(hub.o, "site")),
                        am_flag_of(hub.o, "reachable", true) ? "" : " (unreachable)");
        if (text.n > 0)
            objects_set_text(copy, "hub", buf_str(&text));
        json_object_array_add(all, copy);
    }
}

struct json_object *site_list_of(struct json_object *response)
{
    struct json_object *all = json_object_new_array();

    add_sites(all, am_list_of(response, "sites"));
    add_sites(all, am_list_of(response, "sites_without_edges"));
    return all;
}

bool site_list_has_hub(struct json_object *sites)
{
    JSON_EACH (sites, site) {
        if (am_text_of(site.o, "hub").n > 0)
            return true;
    }
    return false;
}
