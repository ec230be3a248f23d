#include "global/config_reload.h"

#include "common/base/hash.h"
#include "common/core/config/template_check.h"
#include "common/daemon/daemon.h"
#include "common/io/store/db.h"
#include "common/io/sys/clock_and_entropy.h"
#include "common/io/sys/files.h"
#include "common/io/sys/log_writer.h"
#include "common/io/sys/zoneinfo.h"
#include "global/core/cluster/node/stored_versions.h"
#include "global/core/config/settings/oidc_client.h"
#include "global/io/config_loader.h"
#include "global/recorded_names.h"
#include "global/single_node_key.h"

#include <unistd.h>

#define LOG_COMPONENT "config"
#define LAST_GOOD_NAME "last-good-files"
#define LAST_GOOD_BYTES_MAX MIB(512)

/* ---- last good versions ---- */

static const char *last_good_path(const struct config_reload *r, struct arena *a)
{
    return arena_fmt(a, "%s/" LAST_GOOD_NAME, r->storage_path).p;
}

static struct file_versions read_last_good(struct config_reload *r, struct arena *a)
{
    struct file_versions ret;
    struct err err;

    if (!r->has_last_good) {
        buf_init(&r->last_good, LAST_GOOD_BYTES_MAX + 1);
        r->has_last_good = r->is_saved = true;
        if (file_read_regular(last_good_path(r, a), LAST_GOOD_BYTES_MAX, &r->last_good, &err) < 0 &&
            err.code != -ENOENT)
            log_error("cannot read the last good versions of the team files", KV("err", err.text));
        r->saved_hash = xxh64(buf_str(&r->last_good).p, r->last_good.n, 0);
    }
    if (!file_versions_parse(buf_str(&r->last_good), a, &ret))
        log_error("the last good versions of the team files are damaged; using the readable part",
                  KV("path", last_good_path(r, a)));
    return ret;
}

static bool collect_row(const struct store_db_row *row, void *arg)
{
    stored_versions_add_row(arg, row->kind, row->key, row->value);
    return true;
}

/* The copy in the database begins with the hash of the file at that time. If the file has changed
 * since, a crash has left the copy outdated. */
static struct str hash_line(const struct config_reload *r, struct arena *a)
{
    return arena_fmt(a, "%016lx\n", r->saved_hash);
}

/* Switches to the versions in the database if they are newer than those in the file, and returns
 * whether it did. The database must not be open yet. */
static bool read_database(struct config_reload *r, struct arena *a)
{
    struct stored_versions rows = {0};
    struct buf b CLEARED = BUF_UP_TO(LAST_GOOD_BYTES_MAX);
    struct str line = hash_line(r, a), text;

    store_db_rescue(arena_fmt(a, "%s/tocsin.db", r->storage_path).p, NULL, collect_row, &rows);
    stored_versions_take(&rows, &b);
    text = str_sub(buf_str(&b), line.n, b.n);
    if (text.n == 0 || (r->last_good.n > 0 && !str_starts(buf_str(&b), line)) ||
        str_eq(text, buf_str(&r->last_good)))
        return false;
    buf_reset(&r->last_good);
    buf_add_str(&r->last_good, text);
    r->is_saved = false;
    return true;
}

static void attach_last_good(const struct config_reload *r, struct arena *a)
{
    struct buf b = BUF_UP_TO(LAST_GOOD_BYTES_MAX);

    if (r->last_good.n > 0)
        buf_add_str(&b, hash_line(r, a));
    buf_add_str(&b, buf_str(&r->last_good));
    r->config->stored_versions = buf_take(&b, r->config->arena);
}

/* The file can contain secrets, because team files can. */
static void save_last_good(struct config_reload *r, const struct file_versions *previous,
                           struct arena *a)
{
    struct buf b = BUF_UP_TO(LAST_GOOD_BYTES_MAX);
    struct err err;

    config_tree_write_versions(&b, r->config, previous);
    r->is_saved &= str_eq(buf_str(&b), buf_str(&r->last_good));
    buf_clear(&r->last_good);
    r->last_good = b;
    if (r->is_saved)
        return;
    r->is_saved = dir_make(r->storage_path, 0700, &err) == 0 &&
                  file_write_atomic(last_good_path(r, a), buf_str(&b), 0600, &err) == 0;
    if (r->is_saved)
        r->saved_hash = xxh64(buf_str(&b).p, b.n, 0);
    else
        log_error("cannot save the last good versions of the team files outside the database",
                  KV("err", err.text));
}

/* ---- checks that need I/O ---- */

static int read_secret(const struct config_reload *r, struct arena *a, struct err *err)
{
    struct str secret;

    if (r->config->secret_file.n == 0) {
        secret = cluster_key(r->config_file, r->storage_path, r->node, a);
        return secret.n > 0 ? global_config_set_secret(r->config, secret, err) : 0;
    }
    if (daemon_read_file(daemon_path_beside(a, r->config_file, r->config->secret_file), a, &secret,
                         err) < 0 ||
        global_config_set_secret(r->config, secret, err) < 0)
        return err_wrap(err, "cluster.secret_file");
    return 0;
}

static int read_client_secret(const struct config_reload *r, const struct oidc_client *client,
                              struct arena *a, struct err *err)
{
    struct oidc_client *writable = unconst(client);
    struct str content;

    if (client->secret_file.n == 0)
        return 0;
    writable->secret_file = arena_str(
        r->config->arena, str_from(daemon_path_beside(a, r->config_file, client->secret_file)));
    if (daemon_read_file(client->secret_file.p, a, &content, err) < 0 ||
        oidc_secret_decode(content, r->config->arena, &writable->secret, err) < 0)
        return err_wrap(err, "access.oidc");
    return 0;
}

/* Reads the secrets of the `access` section. A reload must not remove the section, because that
 * would give every login all permissions. */
static int load_access(const struct config_reload *r, struct arena *a, struct err *err)
{
    const struct access_config *access = r->config->access;

    if (access == NULL && r->has_access)
        return err_set(
            err, -EPERM,
            "reloading %s would remove the \"access\" section; restart the node to apply "
            "the change",
            r->config_file);
    if (access == NULL || access->oidc == NULL)
        return 0;
    if (read_client_secret(r, &access->oidc->client, a, err) < 0)
        return err->code;
    return read_client_secret(r, &access->oidc->device_client, a, err);
}

/* Checks that `globals`, if it is set, lists this node. Otherwise API responses could not direct
 * clients to this node. */
static int check_node(const struct config_reload *r, struct err *err)
{
    if (r->config->nodes_n == 0 || global_config_find_node(r->config, str_from(r->node)) != NULL)
        return 0;
    return err_set(err, -EINVAL,
                   "%s: \"globals\" must include this node, which is named %s in its certificate",
                   r->config_file, r->node);
}

static int check_editing(const struct config_reload *r, struct err *err)
{
    if (r->has_cluster || r->config->nodes_n <= 1 || !editing_is_on(&r->config->editing))
        return 0;
    return err_set(err, -EINVAL,
                   "%s: editing requires a cluster, because edits are never replicated through "
                   "edges; set --cluster.listen-address and --cluster.peer",
                   r->config_file);
}

/* Test-renders the templates of one file's receivers, and adds a warning for each failure. */
static void check_templates(struct config_reload *r, const struct global_config *part,
                            struct str text, struct config_report *report)
{
    struct template_check_input subject = {.receivers = &part->receivers,
                                           .templates = r->config->templates,
                                           .zones = {.at = zoneinfo_at, .arg = r->zones},
                                           .now = clock_now(),
                                           .text = text,
                                           .texts_max = TEMPLATE_TEXTS_AT_RELOAD};

    r->template_faults += template_check_config(&subject, &report->warnings);
}

static bool is_unchanged(const struct config_file *f, const struct file_versions *previous)
{
    const struct file_version *before = file_versions_find(previous, f->name);

    return before != NULL && file_version_hash(before) == f->hash;
}

static void report_file(struct config_reload *r, struct config_file *f,
                        const struct file_versions *previous)
{
    if (f->state == CONFIG_FILE_CURRENT && f->part->receivers.n > 0)
        check_templates(r, f->part, f->version->inputs[0].text, &f->report);
    if (f->error.n > 0 || !is_unchanged(f, previous))
        daemon_log_report(&f->report);
    if (f->error.n > 0)
        log_error(f->state == CONFIG_FILE_LAST_GOOD
                      ? "file rejected; its last good version stays active"
                      : "file rejected, and there is no usable earlier version",
                  KV("file", f->name), KV("team", f->team->name));
}

static void mark_if_rejected(struct config_reload *r, const struct config_file *f, struct arena *a)
{
    struct file_digest *digest;

    if (f->state == CONFIG_FILE_CURRENT)
        return;
    digest = file_digests_add(&r->digests, str_from(daemon_path_beside(a, r->config_file, f->name)),
                              NULL);
    digest->is_rejected = true;
    if (f->version != NULL)
        sha256_hex(f->version->inputs[0].text.p, f->version->inputs[0].text.n,
                   digest->active_sha256);
}

/* ---- loading ---- */

static int load(struct config_reload *r, const struct file_versions *last_good, struct arena *a)
{
    const struct config_load_options options = {.mode = MATCHER_FALLBACK,
                                                .zones = r->zones,
                                                .last_good = *last_good,
                                                .allows_missing_users = true,
                                                .recorded_names =
                                                    recorded_names_load(r->storage_path, a),
                                                .watched = &r->watched,
                                                .digests = &r->digests};
    struct config_report report;
    struct str text;
    int rc = daemon_read_file(r->config_file, a, &text, &r->err);

    file_digests_add(&r->digests, str_from(r->config_file), rc == 0 ? &text : NULL)->is_main = true;
    if (rc < 0)
        return rc;
    buf_init(&r->text, 0);
    buf_add_str(&r->text, text);
    config_report_init(&report, str_from(r->config_file));
    rc = global_files_load(text, &options, &r->config, &report);
    if (rc == 0)
        check_templates(r, r->config->root_part, text, &report);
    else
        daemon_first_error(r->config_file, &report.errors, rc, &r->err);
    daemon_log_report(&report);
    config_report_clear(&report);
    return rc;
}

static void compile_regexes(const struct matchers *m)
{
    for (size_t i = 0; i < m->n; i++) {
        if (m->v[i].regex != NULL)
            (void)regex_match(m->v[i].regex, STR("x"));
    }
}

/* A regex is compiled on first use. The engine matches all open incidents against the new
 * configuration in one step, so it would otherwise compile those of all teams while pages wait. */
static void prepare_matchers(const struct global_config *part)
{
    for (size_t i = 0; part != NULL && i < part->teams_n; i++)
        compile_regexes(&part->teams[i].written_owns);
    for (size_t i = 0; part != NULL && i < part->rules_n; i++)
        compile_regexes(&part->rules[i].matchers);
}

static void clear_result(struct config_reload *r)
{
    global_config_unref(r->config);
    r->config = NULL;
    zoneinfo_free(r->zones);
    r->zones = NULL;
    stamped_files_clear(&r->watched);
    file_digests_clear(&r->digests);
    r->template_faults = 0;
    buf_clear(&r->text);
    r->err = (struct err){0};
}

static bool has_rejected_file(const struct global_config *c)
{
    for (size_t i = 0; i < c->files_n; i++) {
        if (c->files[i]->state != CONFIG_FILE_CURRENT)
            return true;
    }
    return false;
}

static int load_again(struct config_reload *r, struct file_versions *ret_last_good, struct arena *a)
{
    *ret_last_good = read_last_good(r, a);
    clear_result(r);
    /* A separate copy, so that the active time zones are kept if the configuration is rejected. */
    r->zones = zoneinfo_new(NULL);
    return load(r, ret_last_good, a);
}

void config_reload_run(struct config_reload *r)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    bool is_startup = !r->has_last_good;
    struct file_versions last_good;

    if (load_again(r, &last_good, a) < 0)
        return;
    /* Reading the database is slow, and only a rejected file needs it. */
    if (is_startup && has_rejected_file(r->config) && read_database(r, a) &&
        load_again(r, &last_good, a) < 0)
        return;
    if (read_secret(r, a, &r->err) < 0 || load_access(r, a, &r->err) < 0 ||
        check_node(r, &r->err) < 0 || check_editing(r, &r->err) < 0) {
        global_config_unref(r->config);
        r->config = NULL;
        return;
    }
    for (size_t i = 0; i < r->config->files_n; i++) {
        report_file(r, r->config->files[i], &last_good);
        mark_if_rejected(r, r->config->files[i], a);
        prepare_matchers(r->config->files[i]->part);
    }
    if (r->config->files_n > 0)
        prepare_matchers(r->config->root_part);
    r->has_access = r->config->access != NULL;
    save_last_good(r, &last_good, a);
    attach_last_good(r, a);
}

void config_reload_clear(struct config_reload *r)
{
    clear_result(r);
    buf_clear(&r->last_good);
}
