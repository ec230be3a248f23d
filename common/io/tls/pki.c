#include "common/io/tls/pki.h"

#include "common/base/text/time_text.h"
#include "common/base/vec.h"
#include "common/io/sys/files.h"
#include "common/io/tls/pki_x509.h"

#include <errno.h>
#include <openssl/crypto.h>
#include <unistd.h>

#define INDEX_BYTES_MAX MIB(64)
#define INDEX_HEAD "# tocsin pki 1 "
#define INDEX_COLUMNS "# serial\tstate\tname\tfrom\tuntil\trevoked\tfile\n"

/* Returns the path "dir/file", which the caller must clear. */
static struct buf path_in(const char *dir, const char *file)
{
    struct buf b = BUF_EMPTY;

    buf_add_fmt(&b, "%s/%s", dir, file);
    return b;
}

static int lock_dir(const char *dir, int *ret_fd, struct err *err)
{
    struct buf path CLEARED = path_in(dir, "lock");
    int rc = file_lock(path.p, ret_fd, err);

    return rc == -EBUSY ? err_wrap(err, "another tocsinctl process is using %s", dir) : rc;
}

static int write_in(const char *dir, const char *file, const struct buf *content, mode_t mode,
                    struct err *err)
{
    struct buf path CLEARED = path_in(dir, file);

    return file_write_atomic(path.p, buf_str(content), mode, err);
}

/* ---- Index ---- */

void pki_index_clear(struct pki_index *x)
{
    VEC_EACH (x, struct pki_entry, e)
        free(e->file);
    VEC_CLEAR(x);
    free(x->trust_domain);
    *x = (struct pki_index){0};
}

static int parse_row(struct str line, struct str trust_domain, struct pki_entry *ret,
                     struct err *err)
{
    struct str column[7];
    struct pki_entry e = {0};
    int rc = 0;

    for (size_t i = 0; i < ARRAY_SIZE(column); i++)
        if (!str_split(&line, '\t', &column[i]))
            return err_set(err, -EINVAL, "expected %zu columns", ARRAY_SIZE(column));
    if (column[0].n != PKI_SERIAL_HEX)
        return err_set(err, -EINVAL, "invalid serial number");
    memcpy(e.serial, column[0].p, PKI_SERIAL_HEX);
    e.revoked = str_eq_c(column[1], "revoked");
    if (!e.revoked && !str_eq_c(column[1], "valid"))
        return err_set(err, -EINVAL, "the state must be \"valid\" or \"revoked\"");
    rc = identity_parse(column[2], trust_domain, &e.identity, err);
    if (rc == 0)
        rc = time_parse(column[3], &e.term.from_wall_ms, err);
    if (rc == 0)
        rc = time_parse(column[4], &e.term.until_wall_ms, err);
    if (rc == 0 && e.revoked)
        rc = time_parse(column[5], &e.revoked_wall_ms, err);
    if (rc < 0)
        return rc;
    e.file = xstrndup(column[6].p, column[6].n);
    *ret = e;
    return 0;
}

static int parse_index(struct str text, struct pki_index *x, struct err *err)
{
    struct str line, head = STR(INDEX_HEAD);
    size_t n = 1;

    if (!str_split(&text, '\n', &line) || !str_starts(line, head) ||
        !trust_domain_valid(str_sub(line, head.n, line.n)))
        return err_set(err, -EINVAL, "line 1: expected \"" INDEX_HEAD "TRUST-DOMAIN\"");
    x->trust_domain = xstrndup(line.p + head.n, line.n - head.n);
    while (str_split(&text, '\n', &line)) {
        struct pki_entry e;
        int rc;

        n++;
        if (line.n == 0 || line.p[0] == '#')
            continue;
        rc = parse_row(line, str_from(x->trust_domain), &e, err);
        if (rc < 0)
            return err_wrap(err, "line %zu", n);
        *VEC_PUSH(x) = e;
    }
    return 0;
}

/* Appends the default file name for an identity, for example site.fra1.group.db.edge.e1. It is the
 * URI path with dots instead of slashes, and is unique because names contain neither character. */
static void add_file_name(struct buf *b, const char *uri, const char *trust_domain)
{
    for (const char *p = uri + strlen("spiffe://") + strlen(trust_domain) + 1; *p != '\0'; p++)
        buf_add_char(b, (char)(*p == '/' ? '.' : *p));
}

/* Corrects e->file if the CA directory has moved or is accessed through a different path. A
 * certificate with the default file name is looked up in `dir`. The recorded path is kept if that
 * file exists outside any CA directory, because the user chose that location. */
static void relocate_file(const char *dir, const char *trust_domain, struct pki_entry *e)
{
    const char *slash = strrchr(e->file, '/');
    int dir_len = slash != NULL ? (int)(slash + 1 - e->file) : 0;
    struct buf uri CLEARED = BUF_EMPTY, name CLEARED = BUF_EMPTY, other CLEARED = BUF_EMPTY;
    struct buf here CLEARED = BUF_EMPTY;

    identity_format(&e->identity, str_from(trust_domain), &uri);
    add_file_name(&name, uri.p, trust_domain);
    buf_add_fmt(&name, ".pem");
    if (strcmp(e->file + dir_len, name.p) != 0)
        return;
    buf_add_fmt(&other, "%.*sindex.tsv", dir_len, e->file);
    here = path_in(dir, name.p);
    if (access(here.p, F_OK) == 0 && (access(e->file, F_OK) < 0 || access(other.p, F_OK) == 0)) {
        free(e->file);
        e->file = xstrdup(here.p);
    }
}

int pki_index_read(const char *dir, struct pki_index *ret, struct err *err)
{
    struct buf path CLEARED = path_in(dir, "index.tsv");
    struct pki_index x = {0};
    struct buf text CLEARED = BUF_EMPTY;
    int rc = file_read(path.p, INDEX_BYTES_MAX, &text, err);

    if (rc == -ENOENT)
        rc =
            err_set(err, -ENOENT,
                    "no CA found in %s; create one with \"tocsinctl pki init --dir %s\"", dir, dir);
    if (rc == 0 && parse_index(buf_str(&text), &x, err) < 0)
        rc = err_wrap(err, "%s", path.p);
    VEC_EACH (&x, struct pki_entry, e)
        relocate_file(dir, x.trust_domain, e);
    if (rc < 0)
        pki_index_clear(&x);
    else
        *ret = x;
    return rc;
}

static int index_write(const char *dir, const struct pki_index *x, struct err *err)
{
    struct str domain = str_from(x->trust_domain);
    struct buf b CLEARED = BUF_EMPTY;

    buf_add_fmt(&b, INDEX_HEAD "%s\n" INDEX_COLUMNS, x->trust_domain);
    VEC_EACH (x, const struct pki_entry, e) {
        buf_add_fmt(&b, "%s\t%s\t", e->serial, e->revoked ? "revoked" : "valid");
        identity_format(&e->identity, domain, &b);
        buf_add_char(&b, '\t');
        time_add_rfc3339_ms(&b, e->term.from_wall_ms);
        buf_add_char(&b, '\t');
        time_add_rfc3339_ms(&b, e->term.until_wall_ms);
        buf_add_char(&b, '\t');
        if (e->revoked)
            time_add_rfc3339_ms(&b, e->revoked_wall_ms);
        buf_add_fmt(&b, "\t%s\n", e->file);
    }
    return write_in(dir, "index.tsv", &b, 0644, err);
}

/* ---- CA and CRL ---- */

static int ca_open(const char *dir, struct pki_ca *ret, struct err *err)
{
    struct buf cert CLEARED = path_in(dir, "ca.pem"), key CLEARED = path_in(dir, "ca.key");
    int rc = pki_ca_read(cert.p, key.p, ret, err);

    return rc < 0 ? err_wrap(err, "cannot load the CA in %s", dir) : 0;
}

static int crl_write(const char *dir, const struct pki_index *x, int64_t now_wall_ms,
                     int64_t until_wall_ms, struct err *err)
{
    struct pki_validity term = {.from_wall_ms = now_wall_ms - PKI_BACKDATE_MS,
                                .until_wall_ms = until_wall_ms};
    struct buf path CLEARED = path_in(dir, "ca.crl");
    struct pki_ca ca;
    struct buf pem CLEARED = BUF_EMPTY;
    int rc = ca_open(dir, &ca, err);

    if (rc == 0) {
        rc = pki_crl_make(&ca, x, pki_crl_number(path.p) + 1, &term, &pem, err);
        pki_ca_clear(&ca);
    }
    if (rc == 0)
        rc = file_write_atomic(path.p, buf_str(&pem), 0644, err);
    return rc;
}

/* Locks the CA directory and reads its index. The index is also read before locking, so that a
 * directory without a CA gets no lock file. On success, the caller closes *ret_fd. */
static int index_open(const char *dir, struct pki_index *ret, int *ret_fd, struct err *err)
{
    int rc = pki_index_read(dir, ret, err);

    if (rc < 0)
        return rc;
    pki_index_clear(ret);
    rc = lock_dir(dir, ret_fd, err);
    if (rc < 0)
        return rc;
    rc = pki_index_read(dir, ret, err);
    if (rc < 0)
        close(*ret_fd);
    return rc;
}

int pki_crl(const char *dir, int64_t now_wall_ms, int64_t crl_until_wall_ms, struct err *err)
{
    struct pki_index x;
    int fd, rc = index_open(dir, &x, &fd, err);

    if (rc < 0)
        return rc;
    rc = crl_write(dir, &x, now_wall_ms, crl_until_wall_ms, err);
    pki_index_clear(&x);
    close(fd);
    return rc;
}

/* Creates the CA. The key is written first, because a CA certificate is useless without its key. */
static int ca_write(const char *dir, struct str trust_domain, const struct pki_validity *term,
                    struct err *err)
{
    struct buf cert CLEARED = BUF_EMPTY, key CLEARED = BUF_EMPTY;
    int rc = pki_ca_make(trust_domain, term, &cert, &key, err);

    if (rc == 0)
        rc = write_in(dir, "ca.key", &key, 0600, err);
    if (rc == 0)
        rc = write_in(dir, "ca.pem", &cert, 0644, err);
    OPENSSL_cleanse(key.p, key.n);
    return rc;
}

int pki_init(const char *dir, struct str trust_domain, const struct pki_validity *term,
             int64_t crl_until_wall_ms, int64_t now_wall_ms, bool force, struct err *err)
{
    struct pki_index empty = {0};
    struct buf ca_file CLEARED = path_in(dir, "ca.pem");
    int fd, rc;

    if (!trust_domain_valid(trust_domain) || trust_domain.n > 64)
        return err_set(
            err, -EINVAL,
            "the trust domain must be 1 to 64 characters long and contain only lowercase letters, "
            "digits, dots, underscores and hyphens, for example example.org");
    if (term->until_wall_ms <= term->from_wall_ms)
        return err_set(err, -EINVAL, "the CA's expiry time must be after its start time");
    rc = dir_make(dir, 0755, err);
    if (rc < 0)
        return rc;
    rc = lock_dir(dir, &fd, err);
    if (rc < 0)
        return rc;
    if (!force && access(ca_file.p, F_OK) == 0)
        rc = err_set(err, -EEXIST,
                     "%s already exists; use --force to replace the CA, which invalidates all "
                     "certificates that it issued",
                     ca_file.p);
    if (rc == 0)
        rc = ca_write(dir, trust_domain, term, err);
    if (rc == 0) {
        empty.trust_domain = xstrndup(trust_domain.p, trust_domain.n);
        rc = index_write(dir, &empty, err);
    }
    if (rc == 0)
        rc = crl_write(dir, &empty, now_wall_ms, crl_until_wall_ms, err);
    pki_index_clear(&empty);
    close(fd);
    return rc;
}

/* ---- Issuing certificates ---- */

static int check_validity(const struct pki_ca *ca, const struct pki_validity *term, struct err *err)
{
    time_t from = (time_t)(term->from_wall_ms / MS_PER_S);
    time_t until = (time_t)(term->until_wall_ms / MS_PER_S);

    if (until <= from)
        return err_set(err, -EINVAL, "the certificate's expiry time must be after its start time");
    if (X509_cmp_time(X509_get0_notAfter(ca->cert), &until) < 0)
        return err_set(err, -EINVAL,
                       "the certificate would expire after its CA does; use a smaller value for "
                       "--days, and replace the CA before it expires");
    return 0;
}

static int issue(const char *dir, const struct pki_request *r, struct pki_index *x, const char *uri,
                 struct err *err)
{
    struct pki_entry *e = VEC_PUSH(x);
    struct buf cert CLEARED = BUF_EMPTY, key CLEARED = BUF_EMPTY, prefix CLEARED = BUF_EMPTY;
    struct pki_ca ca;
    int rc;

    *e = (struct pki_entry){.identity = r->identity, .term = r->term};
    if (r->out_prefix != NULL) {
        buf_add_fmt(&prefix, "%s", r->out_prefix);
    } else {
        buf_add_fmt(&prefix, "%s/", dir);
        add_file_name(&prefix, uri, x->trust_domain);
    }
    buf_add_fmt(&key, "%s.pem", prefix.p);
    e->file = xstrndup(key.p, key.n);
    buf_reset(&key);
    rc = strpbrk(e->file, "\t\n") == NULL
             ? pki_serial_new(e->serial, err)
             : err_set(err, -EINVAL, "the file name must not contain a tab or a newline");
    if (rc == 0)
        rc = ca_open(dir, &ca, err);
    if (rc == 0) {
        rc = check_validity(&ca, &r->term, err);
        if (rc == 0)
            rc = pki_leaf_make(&ca, e->serial, uri, r, &cert, &key, err);
        pki_ca_clear(&ca);
    }
    if (rc == 0)
        rc = index_write(dir, x, err);
    buf_add_fmt(&prefix, ".key");
    if (rc == 0)
        rc = file_write_atomic(prefix.p, buf_str(&key), 0600, err);
    if (rc == 0)
        rc = file_write_atomic(e->file, buf_str(&cert), 0644, err);
    OPENSSL_cleanse(key.p, key.n);
    return rc;
}

int pki_issue(const char *dir, const struct pki_request *r, struct pki_entry *ret, struct err *err)
{
    struct pki_index x;
    struct buf uri CLEARED = BUF_EMPTY;
    int fd, rc = index_open(dir, &x, &fd, err);

    if (rc < 0)
        return rc;
    identity_format(&r->identity, str_from(x.trust_domain), &uri);
    rc = issue(dir, r, &x, uri.p, err);
    if (rc == 0) {
        *ret = x.v[x.n - 1];
        ret->file = xstrdup(ret->file);
    }
    pki_index_clear(&x);
    close(fd);
    return rc;
}

int pki_renew(const char *dir, const struct pki_entry *old, const struct pki_validity *term,
              struct pki_entry *ret, struct err *err)
{
    struct str file = str_from(old->file);
    struct pki_request r = {.identity = old->identity, .term = *term};
    struct arena *arena CLEARED_ARENA = arena_new(0);
    int rc;

    if (!str_ends(file, STR(".pem")))
        return err_set(err, -EINVAL, "cannot renew %s because the file name does not end in .pem",
                       old->file);
    r.out_prefix = arena_str(arena, str_sub(file, 0, file.n - strlen(".pem"))).p;
    rc = pki_leaf_names(old->file, arena, &r, err);
    return rc == 0 ? pki_issue(dir, &r, ret, err) : rc;
}

/* ---- Revoking certificates ---- */

bool pki_is_named(const struct pki_entry *e, struct str what, const char *trust_domain)
{
    struct buf b CLEARED = BUF_EMPTY;
    bool found;

    if (str_eq_nocase(what, str_from(e->serial)) || str_eq_c(what, e->identity.node))
        return true;
    identity_format(&e->identity, str_from(trust_domain), &b);
    found = str_eq(what, buf_str(&b)) ||
            str_eq(what, str_sub(buf_str(&b), strlen("spiffe://") + strlen(trust_domain) + 1, b.n));
    if (!found && e->identity.kind == IDENTITY_EDGE) {
        buf_reset(&b);
        buf_add_fmt(&b, "%s/%s", e->identity.site, e->identity.node);
        found = str_eq(what, buf_str(&b));
    }
    return found;
}

static int mark_revoked(struct pki_index *x, struct str what, int64_t now_wall_ms, size_t *ret_n,
                        struct err *err)
{
    const struct pki_entry *first = NULL;
    size_t n = 0;

    VEC_EACH (x, struct pki_entry, e) {
        if (!pki_is_named(e, what, x->trust_domain))
            continue;
        if (first != NULL && !identity_eq(&first->identity, &e->identity))
            return err_set(err, -ENOTUNIQ,
                           "\"" STR_FMT "\" matches more than one name; use the serial number or "
                           "the full name shown by \"tocsinctl pki list\"",
                           STR_ARG(what));
        first = e;
    }
    if (first == NULL)
        return err_set(err, -ENOENT,
                       "no certificate matches \"" STR_FMT
                       "\"; run \"tocsinctl pki list\" to see all certificates",
                       STR_ARG(what));
    VEC_EACH (x, struct pki_entry, e) {
        if (!e->revoked && pki_is_named(e, what, x->trust_domain)) {
            e->revoked = true;
            e->revoked_wall_ms = now_wall_ms;
            n++;
        }
    }
    *ret_n = n;
    return 0;
}

int pki_revoke(const char *dir, struct str what, int64_t now_wall_ms, int64_t crl_until_wall_ms,
               size_t *ret_n, struct err *err)
{
    struct pki_index x;
    size_t n = 0;
    int fd, rc = index_open(dir, &x, &fd, err);

    if (rc < 0)
        return rc;
    rc = mark_revoked(&x, what, now_wall_ms, &n, err);
    if (rc == 0 && n > 0)
        rc = index_write(dir, &x, err);
    /* Write the CRL even if nothing changed, because an earlier run may have crashed after
     * writing only the index. */
    if (rc == 0)
        rc = crl_write(dir, &x, now_wall_ms, crl_until_wall_ms, err);
    if (rc == 0 && n == 0)
        rc = err_set(err, -EEXIST, "\"" STR_FMT "\" is already revoked", STR_ARG(what));
    pki_index_clear(&x);
    close(fd);
    if (rc == 0)
        *ret_n = n;
    return rc;
}
