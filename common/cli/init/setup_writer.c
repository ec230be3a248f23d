#include "common/cli/init/setup_writer.h"

#include "common/base/ascii_and_encodings.h"
#include "common/cli/init/config_files.h"
#include "common/cli/init/password.h"
#include "common/cli/init/scripts.h"
#include "common/cli/lib/temp_directory.h"
#include "common/io/sys/clock_and_entropy.h"
#include "common/io/sys/files.h"
#include "common/io/tls/pki.h"

#include <dirent.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define PASSWORD_BYTES 15
#define CLUSTER_KEY_BYTES 32
#define PEM_BYTES_MAX MIB(1)
#define PRIVATE_FILE 0600 /* Configuration files can contain passwords and secret URLs. */
#define PRIVATE_SCRIPT 0700

/* After the first failure every further write is skipped, so callers check `rc` only once. */
struct writer {
    const struct plan *plan;
    const char *root;   /* The temporary directory. */
    const char *target; /* Absolute path of the final directory. */
    const char *cluster_key, *password_hash;
    struct buf text; /* Content of the next file. */
    int rc;
    struct err *err;
};

static const char *path_of(const struct writer *w, const char *directory, const char *name)
{
    return arena_fmt(w->plan->arena, "%s/%s/%s", w->root, directory, name).p;
}

static void make_directory(struct writer *w, const char *directory)
{
    if (w->rc == 0)
        w->rc = dir_make(path_of(w, directory, ""), 0700, w->err);
}

/* Writes w->text to the file, and empties it for the next one. */
static void write_text(struct writer *w, const char *directory, const char *name, mode_t mode)
{
    if (w->rc == 0)
        w->rc = file_write_atomic(path_of(w, directory, name), buf_str(&w->text), mode, w->err);
    buf_reset(&w->text);
}

static void copy_from_pki(struct writer *w, const char *directory, const char *name)
{
    if (w->rc == 0)
        w->rc = file_read(path_of(w, "pki", name), PEM_BYTES_MAX, &w->text, w->err);
    write_text(w, directory, name, PRIVATE_FILE);
}

static const char *random_secret(struct arena *a, size_t bytes)
{
    char *random = arena_alloc(a, bytes);
    struct buf b = BUF_EMPTY;

    entropy_fill(random, bytes);
    base62_add(&b, (struct str){.p = random, .n = bytes});
    return buf_take(&b, a).p;
}

static struct pki_validity valid_for(int64_t days)
{
    int64_t now_ms = clock_wall_ms();

    return (struct pki_validity){now_ms - PKI_BACKDATE_MS, now_ms + days * MS_PER_DAY};
}

static void create_ca(struct writer *w)
{
    struct pki_validity term = valid_for(PKI_CA_DAYS);

    w->rc =
        pki_init(arena_fmt(w->plan->arena, "%s/pki", w->root).p, str_from(w->plan->trust_domain),
                 &term, valid_for(PKI_CRL_DAYS).until_wall_ms, clock_wall_ms(), false, w->err);
}

static void issue_certificate(struct writer *w, const struct plan_node *n)
{
    struct pki_request r = {.term = valid_for(PKI_NODE_DAYS)};
    struct pki_entry entry;

    (void)snprintf(r.identity.node, sizeof(r.identity.node), "%s", n->name);
    if (n->site != NULL) {
        r.identity.kind = IDENTITY_EDGE;
        (void)snprintf(r.identity.site, sizeof(r.identity.site), "%s", n->site);
        (void)snprintf(r.identity.group, sizeof(r.identity.group), IDENTITY_GROUP_DEFAULT);
    } else {
        r.identity.kind = IDENTITY_GLOBAL;
        r.dns = r.ip = &n->host;
        r.ip_n = plan_host_is_ip(n->host);
        r.dns_n = 1 - r.ip_n;
    }
    if (w->rc == 0)
        w->rc = pki_issue(arena_fmt(w->plan->arena, "%s/pki", w->root).p, &r, &entry, w->err);
    if (w->rc == 0)
        free(entry.file);
}

static void write_prometheus_yml(struct writer *w, const char *site, const char *edges_site)
{
    init_prometheus_yml(&w->text, w->plan, site, edges_site);
    write_text(w, ".", arena_fmt(w->plan->arena, "prometheus.%s.yml", site).p, PRIVATE_FILE);
}

static void write_node(struct writer *w, const struct plan_node *n)
{
    const struct plan *p = w->plan;

    make_directory(w, n->directory);
    issue_certificate(w, n);
    if (n->site != NULL) {
        init_alertmanager_yml(&w->text, p);
        write_text(w, n->directory, "alertmanager.yml", PRIVATE_FILE);
        init_federation_yml(&w->text, p, n);
        write_text(w, n->directory, "federation.yml", PRIVATE_FILE);
        if (!plan_is_hub(p, n->site))
            write_prometheus_yml(w, n->site, n->site);
    } else {
        init_global_yml(&w->text, p);
        write_text(w, n->directory, "global.yml", PRIVATE_FILE);
        init_web_yml(&w->text, p, n, w->password_hash);
        write_text(w, n->directory, "web.yml", PRIVATE_FILE);
        buf_add_fmt(&w->text, "%s\n", w->cluster_key);
        write_text(w, n->directory, "cluster.key", PRIVATE_FILE);
    }
    if (p->local)
        return;
    copy_from_pki(w, n->directory, "ca.pem");
    copy_from_pki(w, n->directory, "ca.crl");
    copy_from_pki(w, n->directory, arena_fmt(p->arena, "%s.pem", n->certificate).p);
    copy_from_pki(w, n->directory, arena_fmt(p->arena, "%s.key", n->certificate).p);
    init_install_script(&w->text, p, n);
    write_text(w, n->directory, "install", PRIVATE_SCRIPT);
}

static void write_login(struct writer *w)
{
    const char *password = random_secret(w->plan->arena, PASSWORD_BYTES);

    make_directory(w, "config/tocsin");
    buf_add_fmt(&w->text, "%s\n", password);
    write_text(w, "config", "password", PRIVATE_FILE);
    init_tocsinctl_yml(&w->text, w->plan, w->target);
    write_text(w, "config/tocsin", "tocsinctl.yml", PRIVATE_FILE);
    if (w->rc == 0)
        w->rc = password_hash(w->plan->arena, password, &w->password_hash, w->err);
}

static void write_scripts(struct writer *w)
{
    char *self = realpath("/proc/self/exe", NULL);
    const char *binaries = self != NULL ? dirname(self) : "/usr/bin";

    init_wrapper_script(&w->text, w->plan, binaries);
    write_text(w, ".", "tocsinctl", PRIVATE_SCRIPT);
    if (w->plan->local) {
        init_start_script(&w->text, w->plan, binaries);
        write_text(w, ".", "start", PRIVATE_SCRIPT);
        init_stop_script(&w->text, w->plan);
        write_text(w, ".", "stop", PRIVATE_SCRIPT);
    } else {
        init_push_script(&w->text, w->plan);
        write_text(w, ".", "push", PRIVATE_SCRIPT);
        init_renewal_script(&w->text, w->plan);
        write_text(w, ".", "schedule-renewal", PRIVATE_SCRIPT);
    }
    if (w->plan->contact == CONTACT_LOG)
        make_directory(w, "page-log");
    free(self);
}

int setup_check_directory(const char *directory, struct err *err)
{
    DIR *d = opendir(directory);
    const struct dirent *e;
    bool empty = true;

    if (d == NULL && errno == ENOENT && directory[0] != '\0')
        return 0;
    if (d == NULL)
        return err_set(err, -errno, "cannot use \"%s\" as the directory: %s", directory,
                       strerror(errno));
    while (empty && (e = readdir(d)) != NULL)
        empty = strcmp(e->d_name, ".") == 0 || strcmp(e->d_name, "..") == 0;
    (void)closedir(d);
    if (!empty)
        return err_set(err, -EEXIST,
                       "%s is not empty, and init never overwrites files; choose a new directory",
                       directory);
    if (file_id_eq(file_id(directory), file_id(".")))
        return err_set(err, -EINVAL,
                       "init creates its own directory; give a name, as in \"tocsinctl init "
                       "tocsin\"");
    return 0;
}

/* Returns the absolute path of a directory that may not exist yet, or NULL if its parent is
 * missing. */
static const char *absolute_path(struct arena *a, const char *directory)
{
    const char *slash = strrchr(directory, '/'), *name = slash != NULL ? slash + 1 : directory;
    char *parent = realpath(arena_fmt(a, "%.*s.", (int)(name - directory), directory).p, NULL);
    const char *path = NULL;

    if (parent != NULL)
        path = arena_fmt(a, "%s/%s", strcmp(parent, "/") != 0 ? parent : "", name).p;
    free(parent);
    return path;
}

int setup_write(const struct plan *p, const char *directory, struct err *err)
{
    struct writer w = {.plan = p,
                       .target = absolute_path(p->arena, directory),
                       .cluster_key = random_secret(p->arena, CLUSTER_KEY_BYTES),
                       .text = BUF_EMPTY,
                       .err = err};
    struct buf temporary CLEARED = BUF_EMPTY;
    const struct plan_node *n;

    if (w.target != NULL) {
        buf_add_fmt(&temporary, "%s.XXXXXX", w.target);
        w.root = mkdtemp(temporary.p);
    }
    if (w.root == NULL)
        return err_set(err, -errno, "cannot create %s: %s", directory, strerror(errno));
    create_ca(&w);
    write_login(&w);
    for (size_t i = 0; w.rc == 0 && (n = plan_node_at(p, i)) != NULL; i++)
        write_node(&w, n);
    for (size_t i = 0; i < p->reports_for.sites_n; i++)
        write_prometheus_yml(&w, p->reports_for.sites[i].p, p->hub);
    init_watchdog_rules_yml(&w.text);
    write_text(&w, ".", "watchdog.rules.yml", PRIVATE_FILE);
    write_scripts(&w);
    buf_clear(&w.text);
    if (w.rc == 0 && rename(w.root, w.target) < 0)
        w.rc = err_set(err, -errno, "cannot create %s: %s", directory, strerror(errno));
    if (w.rc < 0)
        temp_directory_remove(w.root);
    return w.rc;
}
