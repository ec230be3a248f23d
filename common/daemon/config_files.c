/* Reads configuration and certificate files at startup and on reload, and reports the errors in
 * them. */
#include "common/base/vec.h"
#include "common/daemon/daemon.h"
#include "common/io/sys/files.h"
#include "common/io/sys/log_writer.h"
#include "common/io/tls/peer_identity.h"

#include <openssl/pem.h>

#define LOG_COMPONENT "config"
#define CONFIG_FILE_BYTES_MAX MIB(4)
#define CERT_FILE_BYTES_MAX MIB(1)

#define LOCATION_MAX 512

static void format_location(char ret[LOCATION_MAX], const char *file, int line)
{
    if (line > 0)
        (void)snprintf(ret, LOCATION_MAX, "%s:%d", file, line);
    else
        (void)snprintf(ret, LOCATION_MAX, "%s", file);
}

static void log_each(enum log_level level, const char *text, const char *file,
                     const struct error_list *m)
{
    char location[LOCATION_MAX];

    VEC_EACH (m, struct error_entry, it) {
        format_location(location, file, it->line);
        LOG_OUT(it->note ? LOG_INFO : level, it->note ? "configuration note" : text,
                KV("at", (const char *)location), KV("err", (const char *)it->text));
    }
    if (m->left_out > 0)
        LOG_OUT(level, text, KV("at", file), KV("more", m->left_out));
}

void daemon_log_errors(const char *file, const struct error_list *m)
{
    log_each(LOG_ERROR, "configuration error", file, m);
}

void daemon_log_report(const struct config_report *r)
{
    char file[256];

    str_copy(file, sizeof(file), r->name);
    log_each(LOG_ERROR, "configuration error", file, &r->errors);
    log_each(LOG_WARN, "configuration warning", file, &r->warnings);
}

void daemon_first_error(const char *file, const struct error_list *m, int r, struct err *err)
{
    char location[LOCATION_MAX];

    if (m->n == 0) {
        err_set(err, r, "cannot load %s", file);
        return;
    }
    format_location(location, file, m->v[0].line);
    if (m->n == 1)
        err_set(err, r, "%s: %s", location, m->v[0].text);
    else
        err_set(err, r, "%s: %s (and %zu more)", location, m->v[0].text, m->n - 1);
}

int daemon_read_file(const char *path, struct arena *a, struct str *ret, struct err *err)
{
    struct buf b CLEARED = BUF_UP_TO(CONFIG_FILE_BYTES_MAX + 1);
    int r = file_read(path, CONFIG_FILE_BYTES_MAX, &b, err);

    if (r == 0)
        *ret = arena_str(a, buf_str(&b));
    return r;
}

const char *daemon_path_beside(struct arena *a, const char *config_file, struct str name)
{
    const char *slash = strrchr(config_file, '/');
    int dir_length = slash != NULL ? (int)(slash + 1 - config_file) : 0;

    if (name.n > 0 && name.p[0] == '/')
        dir_length = 0;
    return arena_fmt(a, "%.*s" STR_FMT, dir_length, config_file, STR_ARG(name)).p;
}

int daemon_read_identity(const char *cert_file, const char *trust_domain, struct identity *ret,
                         struct err *err)
{
    struct buf b CLEARED = BUF_UP_TO(CERT_FILE_BYTES_MAX);
    BIO *bio;
    X509 *cert;
    int r = file_read(cert_file, CERT_FILE_BYTES_MAX, &b, err);

    if (r < 0)
        return r;
    bio = BIO_new_mem_buf(b.p, (int)b.n);
    cert = bio != NULL ? PEM_read_bio_X509(bio, NULL, NULL, NULL) : NULL;
    if (cert == NULL)
        r = err_set(err, -EINVAL, "%s does not contain a PEM certificate", cert_file);
    else if (identity_from_x509(cert, str_from(trust_domain), ret, err) < 0)
        r = err_wrap(err, "%s", cert_file);
    X509_free(cert);
    BIO_free(bio);
    return r;
}
