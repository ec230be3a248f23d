/* Renews the named certificates or, with --all, the node certificates and the CRL that expire soon.
 * If --push-command is given, runs it to deliver the files to their nodes. A marker file NAME.push
 * next to a certificate means that delivery is pending. The marker is created before the
 * certificate and removed once the command succeeds, so the next run retries anything that
 * failed. */
#include "common/cli/admin/pki_renew.h"

#include "common/base/buf.h"
#include "common/base/text/time_text.h"
#include "common/io/sys/clock_and_entropy.h"
#include "common/io/sys/files.h"
#include "common/io/tls/pki.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#define TERM_DAYS 90
#define DAYS_MAX 3650

struct renewal {
    const struct cli_args *args;
    const char *dir, *push; /* `push` is the --push-command, or NULL. */
    int64_t now_ms, within_ms, term_ms;
    struct pki_index index;
    size_t done, failed;
};

static int read_days(const struct cli_args *a, const char *option, int64_t *ret_ms)
{
    const char *text = cli_get(a, option);
    uint64_t days;

    if (!str_to_u64(str_from(text), &days) || days == 0 || days > DAYS_MAX)
        return cli_fail("invalid --%s \"%s\": expected a number of days from 1 to %d", option, text,
                        DAYS_MAX);
    *ret_ms = (int64_t)days * MS_PER_DAY;
    return 0;
}

/* Appends the short name of the identity, such as "fra1/e1" (edge), "g1" (global node) or "ann"
 * (user). */
static void add_name(struct buf *b, const struct identity *i)
{
    if (i->kind == IDENTITY_EDGE)
        buf_add_fmt(b, "%s/", i->site);
    buf_add_fmt(b, "%s", i->node);
}

/* Returns whether the certificate is neither revoked nor overwritten by a newer one in the same
 * file. */
static bool is_in_use(const struct pki_index *x, const struct pki_entry *e)
{
    for (const struct pki_entry *later = e + 1; later < x->v + x->n; later++) {
        if (strcmp(later->file, e->file) == 0)
            return false;
    }
    return !e->revoked;
}

/* Returns whether the command line selects the certificate, regardless of its expiry. --all selects
 * all node certificates, but no user certificates. */
static bool is_selected(const struct renewal *r, const struct pki_entry *e)
{
    if (cli_on(r->args, "all"))
        return e->identity.kind != IDENTITY_USER;
    for (size_t i = 0; i < r->args->args_n; i++) {
        if (pki_is_named(e, str_from(r->args->args[i]), r->index.trust_domain))
            return true;
    }
    return false;
}

static bool is_due(const struct renewal *r, int64_t until_wall_ms)
{
    return !cli_on(r->args, "all") || until_wall_ms - r->now_ms <= r->within_ms;
}

/* ---- Marker files for pending pushes ---- */

static void mark_path(struct buf *b, const struct pki_entry *e)
{
    buf_add_fmt(b, "%.*s.push", (int)(strlen(e->file) - strlen(".pem")), e->file);
}

static bool is_marked(const struct pki_entry *e)
{
    struct buf path CLEARED = BUF_EMPTY;

    mark_path(&path, e);
    return access(path.p, F_OK) == 0;
}

static int mark(const struct renewal *r, const struct pki_entry *e, struct err *err)
{
    struct buf path CLEARED = BUF_EMPTY;

    if (r->push == NULL)
        return 0;
    mark_path(&path, e);
    return file_write_atomic(path.p, STR_EMPTY, 0644, err);
}

/* ---- The push command ---- */

static void put_variable(const char *name, const char *dir, const char *file)
{
    struct buf path CLEARED = BUF_EMPTY;

    buf_add_fmt(&path, "%s%s%s", dir, dir[0] != '\0' ? "/" : "", file);
    (void)setenv(name, path.p, 1);
}

/* Sets the environment variables and executes the push command. Runs in the child process. */
static _Noreturn void run_push(const struct renewal *r, const struct pki_entry *e)
{
    struct buf name CLEARED = BUF_EMPTY, key CLEARED = BUF_EMPTY;

    add_name(&name, &e->identity);
    buf_add_fmt(&key, "%.*s.key", (int)(strlen(e->file) - strlen(".pem")), e->file);
    put_variable("TOCSIN_SITE", "", e->identity.kind == IDENTITY_EDGE ? e->identity.site : "");
    put_variable("TOCSIN_NODE", "", e->identity.node);
    put_variable("TOCSIN_CERT", "", e->file);
    put_variable("TOCSIN_KEY", "", key.p);
    put_variable("TOCSIN_CA", r->dir, "ca.pem");
    put_variable("TOCSIN_CRL", r->dir, "ca.crl");
    (void)execl("/bin/sh", "sh", "-c", r->push, "push", name.p, (char *)NULL);
    _exit(127);
}

static int push(const struct renewal *r, const struct pki_entry *e)
{
    int status = 0;
    pid_t child;

    (void)fflush(NULL);
    child = fork();
    if (child == 0)
        run_push(r, e);
    if (child < 0)
        return -errno;
    while (waitpid(child, &status, 0) < 0 && errno == EINTR)
        ;
    return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

static void push_marked(struct renewal *r)
{
    for (size_t i = 0; i < r->index.n; i++) {
        const struct pki_entry *e = &r->index.v[i];
        struct buf name CLEARED = BUF_EMPTY, path CLEARED = BUF_EMPTY, until CLEARED = BUF_EMPTY;
        int rc;

        if (!is_in_use(&r->index, e) || !is_marked(e))
            continue;
        add_name(&name, &e->identity);
        rc = push(r, e);
        if (rc == 0) {
            mark_path(&path, e);
            (void)unlink(path.p);
            printf("%s  pushed\n", name.p);
            continue;
        }
        time_add_rfc3339_ms(&until, e->term.until_wall_ms);
        (void)cli_fail("%s: the push command failed with status %d, so the node may still have its "
                       "old files; the next run will try again to push %s (expires %s)",
                       name.p, rc, e->file, until.p);
        r->failed++;
    }
}

/* ---- Renewal ---- */

static void renew_one(struct renewal *r, const struct pki_entry *old)
{
    struct pki_validity term = {r->now_ms - PKI_BACKDATE_MS, r->now_ms + r->term_ms};
    struct buf name CLEARED = BUF_EMPTY, old_until CLEARED = BUF_EMPTY, until CLEARED = BUF_EMPTY;
    struct pki_entry new;
    struct err err;

    add_name(&name, &old->identity);
    time_add_rfc3339_ms(&old_until, old->term.until_wall_ms);
    if (mark(r, old, &err) < 0 || pki_renew(r->dir, old, &term, &new, &err) < 0) {
        (void)cli_fail("%s: cannot renew %s, which expires %s: %s", name.p, old->file, old_until.p,
                       err.text);
        r->failed++;
        return;
    }
    time_add_rfc3339_ms(&until, new.term.until_wall_ms);
    printf("%s  %s  renewed, expires %s\n", name.p, new.file, until.p);
    free(new.file);
    r->done++;
}

/* With --all, signs a new CRL if it expires soon, and marks every node for a push because they all
 * need the new list. */
static void renew_crl(struct renewal *r)
{
    struct buf path CLEARED = BUF_EMPTY, until CLEARED = BUF_EMPTY;
    struct err err;
    int rc = 0;

    buf_add_fmt(&path, "%s/ca.crl", r->dir);
    if (!cli_on(r->args, "all") || !is_due(r, pki_crl_until(path.p)))
        return;
    for (size_t i = 0; rc == 0 && i < r->index.n; i++) {
        if (is_in_use(&r->index, &r->index.v[i]) && is_selected(r, &r->index.v[i]))
            rc = mark(r, &r->index.v[i], &err);
    }
    if (rc == 0)
        rc = pki_crl(r->dir, r->now_ms, r->now_ms + TERM_DAYS * MS_PER_DAY, &err);
    if (rc < 0) {
        (void)cli_fail("cannot renew the revocation list %s: %s", path.p, err.text);
        r->failed++;
        return;
    }
    time_add_rfc3339_ms(&until, pki_crl_until(path.p));
    printf("revocation list  %s  renewed, expires %s\n", path.p, until.p);
    r->done++;
}

static int check_names(const struct renewal *r)
{
    for (size_t k = 0; k < r->args->args_n; k++) {
        bool found = false;

        for (size_t i = 0; i < r->index.n; i++)
            found |=
                is_in_use(&r->index, &r->index.v[i]) &&
                pki_is_named(&r->index.v[i], str_from(r->args->args[k]), r->index.trust_domain);
        if (!found)
            return cli_fail("certificate \"%s\" does not exist or has been revoked; run "
                            "\"tocsinctl pki list\" to see all certificates",
                            r->args->args[k]);
    }
    return 0;
}

static int renew_all(struct renewal *r)
{
    struct err err;

    if (check_names(r) != 0)
        return 1;
    for (size_t i = 0; i < r->index.n; i++) {
        const struct pki_entry *e = &r->index.v[i];

        if (is_in_use(&r->index, e) && is_selected(r, e) && is_due(r, e->term.until_wall_ms))
            renew_one(r, e);
    }
    renew_crl(r);
    if (r->push != NULL) {
        pki_index_clear(&r->index);
        if (pki_index_read(r->dir, &r->index, &err) < 0)
            return cli_fail("%s", err.text);
        push_marked(r);
    }
    if (r->done == 0 && r->failed == 0)
        printf("nothing to renew: the node certificates and the revocation list are valid for more "
               "than %lld days\n",
               (long long)(r->within_ms / MS_PER_DAY));
    return r->failed > 0;
}

int cli_pki_renew(const struct cli_args *a)
{
    struct renewal r = {.args = a, .dir = cli_get(a, "dir"), .push = cli_get(a, "push-command")};
    struct err err;
    int rc;

    if (cli_on(a, "all") == (a->args_n > 0))
        return cli_fail("specify either certificate names or --all");
    if (read_days(a, "within", &r.within_ms) != 0 || read_days(a, "days", &r.term_ms) != 0)
        return 1;
    if (r.term_ms <= r.within_ms && cli_on(a, "all"))
        return cli_fail("--days must be greater than --within; otherwise every run would renew all "
                        "certificates");
    r.now_ms = clock_wall_ms() / MS_PER_S * MS_PER_S;
    if (pki_index_read(r.dir, &r.index, &err) < 0)
        return cli_fail("%s", err.text);
    rc = renew_all(&r);
    pki_index_clear(&r.index);
    return rc;
}
