#include "common/io/client/receiver_client_check.h"

#include "common/base/vec.h"
#include "common/core/integrations/integration.h"
#include "common/core/schema/schema_string_visitor.h"
#include "common/io/client/connection_settings.h"

#include <errno.h>

/* Keeps the transports referenced until the check ends. Most receivers share a transport, so its
 * files are then read only once. */
struct transports {
    struct client_transports *set;
    struct client_transport **v;
    size_t n, cap;
};

static void reject_secret_ref(const struct config_field *f, struct str text UNUSED, void *arg)
{
    struct err *err = arg;

    if (str_ends(str_from(f->name), STR("_ref")))
        err_set(err, -ENOTSUP, "%s is not supported; set the value inline or read it from a file",
                f->name);
}

static int check(struct transports *all, const struct http_config *c, struct err *err)
{
    struct client_transport *t =
        client_transport_get(all->set, &c->tls, &c->proxy, c->enable_http2);

    *VEC_PUSH(all) = t;
    err->code = 0;
    config_each_text(&http_config_section, c, tls_config_section.name, reject_secret_ref, err);
    return err->code < 0 ? err->code : client_transport_check(t, err);
}

static const struct http_config *http_config_of(const struct receiver_integration *in)
{
    const struct config_field *f = config_find_field(&in->integration->section, "http_config");

    return f == NULL ? NULL
                     : *(const struct http_config *const *)((const char *)in->config + f->offset);
}

int receivers_check_clients(const struct receivers *r, const bool *used,
                            struct config_report *report)
{
    struct transports all = {.set = client_transports_new()};
    bool ok = true;

    for (size_t i = 0; i < r->n; i++) {
        for (size_t k = 0; used[i] && k < r->v[i].n; k++) {
            const struct receiver_integration *in = &r->v[i].v[k];
            const struct http_config *c = http_config_of(in);
            struct err err;

            if (c == NULL || check(&all, c, &err) == 0)
                continue;
            error_list_add(
                &report->errors, r->v[i].line, "receiver \"" STR_FMT "\": %s[%zu]: http_config: %s",
                STR_ARG(str_sub(r->v[i].name, 0, 120)), in->integration->name, in->index, err.text);
            ok = false;
        }
    }
    VEC_EACH (&all, struct client_transport *, t)
        client_transport_unref(*t);
    VEC_CLEAR(&all);
    client_transports_free(all.set);
    config_report_sort(report);
    return ok ? 0 : -EINVAL;
}
