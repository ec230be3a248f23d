/* Each global node deletes the site independently, so the request is sent to all of them. A node
 * that already deleted it in an earlier run responds with 404. That counts as success unless every
 * node responds with 404. */
#include "common/cli/sites/site_retire.h"

#include "common/base/json/json_fields.h"
#include "common/cli/lib/human_output.h"
#include "common/core/model/cert_identity.h"

#include <stdio.h>

struct retire_state {
    const char *kind; /* "site" or "edge" */
    const char *site, *path;
    size_t done, failed;
};

static void retire_on_node(const struct cli_http *http, struct str node, struct retire_state *r)
{
    struct cli_response response CLEARED_RESPONSE = {0};
    struct err err;

    if (cli_http_call(http, "DELETE", r->path, NULL, &response, &err) < 0) {
        (void)cli_fail(STR_FMT ": %s", STR_ARG(node), err.text);
        r->failed++;
    } else if (response.status == 200) {
        printf(STR_FMT ": retired %s %s\n", STR_ARG(node), r->kind, r->site);
        r->done++;
    } else if (response.status == 404) {
        printf(STR_FMT ": %s %s is unknown or already retired\n", STR_ARG(node), r->kind, r->site);
    } else {
        (void)cli_fail(STR_FMT ": %s", STR_ARG(node), cli_response_error(&response));
        r->failed++;
    }
}

static void retire_on_other_nodes(const struct cli_http *http, struct json_object *globals,
                                  struct str self, struct retire_state *r)
{
    JSON_EACH (globals, it) {
        struct str name = STR_EMPTY, url = STR_EMPTY;
        struct cli_http other = *http;

        if (JSON_GET(it.o, NULL, INTO("name", &name), INTO("url", &url)) < 0 || str_eq(name, self))
            continue;
        if (!cli_http_is_safe_url(http, url)) {
            (void)cli_fail("skipped " STR_FMT " because its URL under \"globals\" does not use "
                           "HTTPS, so credentials cannot be sent to it safely",
                           STR_ARG(name));
            r->failed++;
            continue;
        }
        other.url = arena_str(http->arena, url).p;
        retire_on_node(&other, name, r);
    }
}

int cli_site_retire(const struct cli_args *a)
{
    struct json_object *globals = NULL;
    const char *slash = strchr(a->args[0], '/');
    struct retire_state r = {.kind = slash != NULL ? "edge" : "site", .site = a->args[0]};
    struct str self = STR_EMPTY;
    struct cli_response first CLEARED_RESPONSE = {0};
    struct cli_http http;
    struct err err;

    if (!identity_name_valid((struct str){r.site, strcspn(r.site, "/")}) ||
        (slash != NULL && !identity_name_valid(str_from(slash + 1))))
        return cli_fail("\"%s\" is not a valid %s name", r.site, r.kind);
    if (cli_http_open(a, &http, &err) < 0 ||
        cli_http_get(&http, "/api/v1/incidents?limit=1", &first, &err) < 0 ||
        JSON_GET(first.json, &err, INTO("node", &self), INTO_ARRAY("globals", &globals)) < 0)
        return cli_fail("%s", err.text);
    r.path = cli_text("/api/v1/%ss/%s", r.kind, r.site);
    retire_on_node(&http, self, &r);
    retire_on_other_nodes(&http, globals, self, &r);
    if (r.done == 0 && r.failed == 0)
        return cli_fail("%s %s was not found on any global node", r.kind, r.site);
    return r.failed > 0;
}
