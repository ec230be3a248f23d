/* Renews the named certificates or, with --all, the node certificates and the CRL that expire soon.
 * If --push-command is given, runs it to deliver the files to their nodes. A marker file NAME.push
 * next to a certificate means that delivery is pending. The marker is created before the
 * certificate and removed once the command succeeds, so the next run retries anything that
 * failed. */
#include "common/cli/admin/pki_renew.h"

#include "common/cli/lib/time_args.h"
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
/* The defaults of --within. Nodes raise an alarm 30 days before a file expires, so renewal starts
 * earlier unless the new certificates would then be due immediately. */
#define WITHIN_MS (40 * MS_PER_DAY)
#define SHORT_TERM_WITHIN_MS (30 * MS_PER_DAY)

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
static const char *name_of(const struct pki_entry *e)
{
    const struct identity *i = &e->identity;

    return i->kind == IDENTITY_EDGE ? cli_text("%s/%s", i->site, i->node) : i->node;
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

static const char *path_of(const struct pki_entry *e, const char *suffix)
{
    return cli_text("%.*s%s", (int)(strlen(e->file) - strlen(".pem")), e->file, suffix);
}

static int mark(const struct renewal *r, const struct pki_entry *e, struct err *err)
{
    return r->push != NULL ? file_write_atomic(path_of(e, ".push"), STR_EMPTY, 0644, err) : 0;
}

/* ---- The push command ---- */

/* Sets the environment variables and executes the push command. Runs in the child process. */
static _Noreturn void run_push(const struct renewal *r, const struct pki_entry *e)
{
    (void)setenv("TOCSIN_SITE", e->identity.kind == IDENTITY_EDGE ? e->identity.site : "", 1);
    (void)setenv("TOCSIN_NODE", e->identity.node, 1);
    (void)setenv("TOCSIN_CERT", e->file, 1);
    (void)setenv("TOCSIN_KEY", path_of(e, ".key"), 1);
    (void)setenv("TOCSIN_CA", cli_text("%s/ca.pem", r->dir), 1);
    (void)setenv("TOCSIN_CRL", cli_text("%s/ca.crl", r->dir), 1);
    (void)execl("/bin/sh", "sh", "-c", r->push, "push", name_of(e), (char *)NULL);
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
        int rc;

        if (!is_in_use(&r->index, e) || access(path_of(e, ".push"), F_OK) < 0)
            continue;
        rc = push(r, e);
        if (rc == 0) {
            (void)unlink(path_of(e, ".push"));
            printf("%s  pushed\n", name_of(e));
            continue;
        }
        (void)cli_fail("%s: the push command failed with status %d, so the node may still have its "
                       "old files; the next run will try again to push %s (expires %s)",
                       name_of(e), rc, e->file, cli_timestamp(e->term.until_wall_ms));
        r->failed++;
    }
}

/* ---- Renewal ---- */

static void renew_one(struct renewal *r, const struct pki_entry *old)
{
    struct pki_validity term = {r->now_ms - PKI_BACKDATE_MS, r->now_ms + r->term_ms};
    struct pki_entry new;
    struct err err;

    if (mark(r, old, &err) < 0 || pki_renew(r->dir, old, &term, &new, &err) < 0) {
        (void)cli_fail("%s: cannot renew %s, which expires %s: %s", name_of(old), old->file,
                       cli_timestamp(old->term.until_wall_ms), err.text);
        r->failed++;
        return;
    }
    printf("%s  %s  renewed, expires %s\n", name_of(old), new.file,
           cli_timestamp(new.term.until_wall_ms));
    free(new.file);
    r->done++;
}

/* With --all, signs a new CRL if it expires soon, and marks every node for a push because they all
 * need the new list. */
static void renew_crl(struct renewal *r)
{
    const char *path = cli_text("%s/ca.crl", r->dir);
    struct err err;
    int rc = 0;

    if (!cli_on(r->args, "all") || !is_due(r, pki_crl_until(path)))
        return;
    for (size_t i = 0; rc == 0 && i < r->index.n; i++) {
        if (is_in_use(&r->index, &r->index.v[i]) && is_selected(r, &r->index.v[i]))
            rc = mark(r, &r->index.v[i], &err);
    }
    if (rc == 0)
        rc = pki_crl(r->dir, r->now_ms, r->now_ms + TERM_DAYS * MS_PER_DAY, &err);
    if (rc < 0) {
        (void)cli_fail("cannot renew the revocation list %s: %s", path, err.text);
        r->failed++;
        return;
    }
    printf("revocation list  %s  renewed, expires %s\n", path, cli_timestamp(pki_crl_until(path)));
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
    if (read_days(a, "days", &r.term_ms) != 0)
        return 1;
    r.within_ms = r.term_ms > WITHIN_MS ? WITHIN_MS : SHORT_TERM_WITHIN_MS;
    if (cli_get(a, "within") != NULL && read_days(a, "within", &r.within_ms) != 0)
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
