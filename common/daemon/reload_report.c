#include "common/daemon/reload_report.h"

#include "common/base/json/json.h"
#include "common/daemon/daemon_internal.h"
#include "common/io/cluster/transport.h"

struct row {
    const char *name;
    bool independent; /* True if these files do not affect whether a reload counts as successful. */
    struct reload_status load;
};

#define ROWS_MAX 5

static size_t collect(const struct daemon *d, struct row rows[ROWS_MAX])
{
    struct secret_watch_stats secrets;
    struct web_config_stats web;
    struct tls_server_info federation;
    size_t n = 0;

    rows[n++] = (struct row){.name = "configuration", .load = d->config_load};
    if (daemon_certificates_get(d, &federation))
        rows[n++] = (struct row){.name = "certificates", .load = federation.load};
    if (web_config_has_file(d->web)) {
        web_config_stats_get(d->web, &web);
        rows[n++] = (struct row){.name = "web", .load = web.load};
    }
    if (d->transport != NULL && transport_has_tls(d->transport))
        rows[n++] = (struct row){.name = "cluster", .load = transport_tls_state(d->transport)};
    secret_watch_stats_get(d->secrets, &secrets);
    if (secrets.files > 0)
        rows[n++] = (struct row){.name = "receivers", .independent = true, .load = secrets.load};
    return n;
}

bool reload_status_ok(const struct daemon *d)
{
    struct row rows[ROWS_MAX];
    size_t n = collect(d, rows);
    bool good = true;

    for (size_t i = 0; i < n; i++)
        good = good && (rows[i].independent || !reload_status_is_failing(&rows[i].load));
    return good;
}

void reload_status_error(const struct daemon *d, char *ret, size_t size)
{
    struct row rows[ROWS_MAX];

    for (size_t i = collect(d, rows); i-- > 0;) {
        if (reload_status_is_failing(&rows[i].load))
            (void)snprintf(ret, size, "%s", rows[i].load.reason);
    }
}

void reload_status_metrics(const struct daemon *d, struct buf *b)
{
    static const char name[] = "tocsin_files_failing";
    struct row rows[ROWS_MAX];
    size_t n = collect(d, rows);

    buf_add_fmt(b,
                "# HELP %s Whether a set of files is failing to load. After a failed reload, the "
                "previously loaded version stays active.\n"
                "# TYPE %s gauge\n",
                name, name);
    for (size_t i = 0; i < n; i++)
        buf_add_fmt(b, "%s{files=\"%s\"} %d\n", name, rows[i].name,
                    reload_status_is_failing(&rows[i].load));
}

void reload_status_json(const struct daemon *d, struct buf *b)
{
    struct row rows[ROWS_MAX];
    size_t n = collect(d, rows);
    struct json_writer w = {.out = b};

    json_open_object(&w);
    json_key_array(&w, "files");
    for (size_t i = 0; i < n; i++) {
        const struct reload_status *s = &rows[i].load;

        json_open_object(&w);
        JSON_PUT(&w, KV("name", rows[i].name), kv_bool("in_force", !reload_status_is_failing(s)));
        if (reload_status_is_failing(s))
            JSON_PUT(&w, KV_TIME("failing_since", s->failing_wall_ms), KV("reason", s->reason));
        json_close_object(&w);
    }
    json_close_array(&w);
    json_close_object(&w);
}
