#include "common/io/server/web_config_parse.h"

#include "common/core/schema/schema.h"

#include <crypt.h>
#include <errno.h>

#define HEADER_VALUE_MAX 4096
#define USERS_MAX 1000

struct raw_tls {
    struct str cert, key, client_ca, cert_file, key_file, client_ca_file;
    struct str client_auth, min_version, max_version;
    struct str_list allowed_sans, ciphers, curves;
    bool prefer_server_ciphers;
};

struct raw_http {
    bool http2;
    const struct yaml_node *headers;
};

struct raw_rate {
    int64_t interval_ms, burst;
};

struct raw {
    const struct yaml_node *tls, *http, *users, *rate, *proxy, *access;
};

#define KEYS_OF struct raw_tls
static const struct config_field tls_fields[] = {
    KEY(cert, STR, ""),
    KEY(key, SECRET, ""),
    KEY(client_ca, STR, ""),
    KEY(cert_file, STR, ""),
    KEY(key_file, STR, ""),
    KEY(client_ca_file, STR, ""),
    KEY(min_version, STR, ""),
    KEY(max_version, STR, ""),
    KEY_AT(client_auth_type, client_auth, STR, ""),
    KEY_AT(client_allowed_sans, allowed_sans, STR_LIST, ""),
    KEY_AT(cipher_suites, ciphers, STR_LIST, ""),
    KEY_AT(curve_preferences, curves, STR_LIST, ""),
    KEY_AT(prefer_server_cipher_suites, prefer_server_ciphers, BOOL, "", .fallback = "true"),
};
static const struct config_section tls_section = {"tls_server_config", KEYS(tls_fields)};

#undef KEYS_OF
#define KEYS_OF struct raw_http
static const struct config_field http_fields[] = {
    KEY(http2, BOOL, "", .fallback = "true"),
    KEY(headers, NODE, ""),
};
static const struct config_section http_section = {"http_server_config", KEYS(http_fields)};

#undef KEYS_OF
#define KEYS_OF struct raw_rate
static const struct config_field rate_fields[] = {
    KEY_AT(interval, interval_ms, GO_DURATION, ""),
    KEY(burst, INT, "", .fallback = "1", .min = 0, .max = 1000000),
};
static const struct config_section rate_section = {"rate_limit", KEYS(rate_fields)};

#undef KEYS_OF
#define KEYS_OF struct raw
static const struct config_field top_fields[] = {
    KEY_AT(tls_server_config, tls, NODE, ""),
    KEY_AT(http_server_config, http, NODE, ""),
    KEY_AT(basic_auth_users, users, NODE, ""),
    KEY_AT(rate_limit, rate, NODE, ""),
    KEY_AT(auth_proxy, proxy, NODE, ""), /* This key and the next are tocsin extensions. */
    KEY(access, NODE, ""),
};
const struct config_section web_file_section = {"web configuration", KEYS(top_fields)};

struct name_value {
    const char *name;
    int value;
};

static const struct name_value auth_types[] = {
    {"", TLS_NO_CLIENT_CERT},
    {"NoClientCert", TLS_NO_CLIENT_CERT},
    {"RequestClientCert", TLS_REQUEST_CLIENT_CERT},
    {"RequireAnyClientCert", TLS_REQUIRE_ANY_CLIENT_CERT},
    {"VerifyClientCertIfGiven", TLS_VERIFY_CLIENT_CERT_IF_GIVEN},
    {"RequireAndVerifyClientCert", TLS_REQUIRE_AND_VERIFY_CLIENT_CERT},
};

/* Versions older than TLS 1.2 are accepted but raised to 1.2, the oldest version that the server
 * supports. */
static const struct name_value versions[] = {
    {"", 0},
    {"TLS10", TLS1_2_VERSION},
    {"TLS11", TLS1_2_VERSION},
    {"TLS12", TLS1_2_VERSION},
    {"TLS13", TLS1_3_VERSION},
};

struct parser {
    struct config_loader l;
    struct str base_dir;
    int line; /* Line number of the section being parsed. */
};

static void name_lookup(const struct parser *p, const char *what, struct str text,
                        const struct name_value *table, size_t n, int *ret)
{
    for (size_t i = 0; i < n; i++) {
        if (!str_eq_c(text, table[i].name))
            continue;
        *ret = table[i].value;
        return;
    }
    error_list_add(p->l.errors, p->line, "unknown %s \"" STR_FMT "\"", what, STR_ARG(text));
}

static const char *text_or_null(const struct parser *p, struct str s)
{
    return s.n > 0 ? arena_str(p->l.arena, s).p : NULL;
}

static const char *path_or_null(const struct parser *p, struct str s)
{
    if (s.n == 0 || s.p[0] == '/' || p->base_dir.n == 0)
        return text_or_null(p, s);
    return arena_fmt(p->l.arena, STR_FMT "/" STR_FMT, STR_ARG(p->base_dir), STR_ARG(s)).p;
}

static const char *ciphers_text(const struct parser *p, const struct str_list *names)
{
    struct str text = STR_EMPTY;

    for (size_t i = 0; i < names->n; i++) {
        const char *name = OPENSSL_cipher_name(arena_str(p->l.arena, names->v[i]).p);

        if (name == NULL || strcmp(name, "(NONE)") == 0) {
            error_list_add(p->l.errors, p->line, "unknown cipher suite \"" STR_FMT "\"",
                           STR_ARG(names->v[i]));
            continue;
        }
        /* Skip TLS 1.3 cipher suites, which are not configurable, as in Go. */
        if (str_starts(str_from(name), STR("TLS_")))
            continue;
        text = arena_fmt(p->l.arena, STR_FMT "%s%s", STR_ARG(text), text.n > 0 ? ":" : "", name);
    }
    return text.n > 0 ? text.p : NULL;
}

static const char *curves_text(const struct parser *p, const struct str_list *names)
{
    static const struct {
        const char *go, *openssl;
    } curves[] = {{"CurveP256", "P-256"},
                  {"CurveP384", "P-384"},
                  {"CurveP521", "P-521"},
                  {"X25519", "X25519"}};
    struct str text = STR_EMPTY;

    for (size_t i = 0; i < names->n; i++) {
        size_t k = 0;

        while (k < ARRAY_SIZE(curves) && !str_eq_c(names->v[i], curves[k].go))
            k++;
        if (k == ARRAY_SIZE(curves))
            error_list_add(p->l.errors, p->line, "unknown curve \"" STR_FMT "\"",
                           STR_ARG(names->v[i]));
        else
            text = arena_fmt(p->l.arena, STR_FMT "%s%s", STR_ARG(text), text.n > 0 ? ":" : "",
                             curves[k].openssl);
    }
    return text.n > 0 ? text.p : NULL;
}

static void one_of(const struct parser *p, const char *name, struct str text, struct str file,
                   bool required)
{
    if (text.n > 0 && file.n > 0)
        error_list_add(p->l.errors, p->line, "only one of %s and %s_file can be set", name, name);
    else if (required && text.n + file.n == 0)
        error_list_add(p->l.errors, p->line, "missing one of %s or %s_file", name, name);
}

static void tls_check(const struct parser *p, const struct raw_tls *raw, enum tls_client_auth auth)
{
    bool has_ca = raw->client_ca.n + raw->client_ca_file.n > 0;
    bool verifies =
        auth == TLS_VERIFY_CLIENT_CERT_IF_GIVEN || auth == TLS_REQUIRE_AND_VERIFY_CLIENT_CERT;

    one_of(p, "cert", raw->cert, raw->cert_file, true);
    one_of(p, "key", raw->key, raw->key_file, true);
    one_of(p, "client_ca", raw->client_ca, raw->client_ca_file, verifies);
    if (has_ca && auth == TLS_NO_CLIENT_CERT)
        error_list_add(p->l.errors, p->line,
                       "client_ca has no effect unless client_auth_type is set to request a client "
                       "certificate");
    if (raw->allowed_sans.n > 0 && !verifies)
        error_list_add(p->l.errors, p->line,
                       "client_allowed_sans requires client_auth_type to be "
                       "VerifyClientCertIfGiven or RequireAndVerifyClientCert");
}

static bool is_absent(const struct yaml_node *n)
{
    return n == NULL || n->kind == YAML_NULL || (n->kind == YAML_MAP && n->n == 0);
}

static void tls_load(struct parser *p, const struct yaml_node *n, struct tls_server_options *o)
{
    struct raw_tls raw = {0};
    const char **sans;
    int auth = TLS_NO_CLIENT_CERT;

    p->line = n->line;
    config_load(&p->l, n, &tls_section, &raw);
    name_lookup(p, "client_auth_type", raw.client_auth, auth_types, ARRAY_SIZE(auth_types), &auth);
    name_lookup(p, "min_version", raw.min_version, versions, ARRAY_SIZE(versions), &o->version_min);
    name_lookup(p, "max_version", raw.max_version, versions, ARRAY_SIZE(versions), &o->version_max);
    tls_check(p, &raw, (enum tls_client_auth)auth);
    sans = ARENA_ARRAY(p->l.arena, const char *, raw.allowed_sans.n);
    for (size_t i = 0; i < raw.allowed_sans.n; i++)
        sans[i] = arena_str(p->l.arena, raw.allowed_sans.v[i]).p;
    o->client_auth = (enum tls_client_auth)auth;
    o->cert_file = path_or_null(p, raw.cert_file);
    o->key_file = path_or_null(p, raw.key_file);
    o->ca_file = path_or_null(p, raw.client_ca_file);
    o->cert_pem = text_or_null(p, raw.cert);
    o->key_pem = text_or_null(p, raw.key);
    o->ca_pem = text_or_null(p, raw.client_ca);
    o->allowed_sans = sans;
    o->allowed_sans_n = raw.allowed_sans.n;
    o->ciphers = ciphers_text(p, &raw.ciphers);
    o->groups = curves_text(p, &raw.curves);
}

void web_file_tls_load(const struct yaml_node *node, struct str base_dir, struct arena *a,
                       struct tls_server_options *ret, struct error_list *m)
{
    struct parser p = {.l = {.arena = a, .errors = m}, .base_dir = base_dir};

    tls_load(&p, node, ret);
}

/* Allowed response headers and their allowed values. If no values are listed, any value is allowed.
 * Configuring an empty value omits the header. */
static const struct {
    const char *name, *values[2];
} header_rules[] = {
    {"Content-Security-Policy", {NULL}},         {"X-XSS-Protection", {NULL}},
    {"Strict-Transport-Security", {NULL}},       {"X-Content-Type-Options", {"nosniff", NULL}},
    {"X-Frame-Options", {"deny", "sameorigin"}},
};

static bool header_allowed(struct str name, struct str value)
{
    for (size_t i = 0; i < ARRAY_SIZE(header_rules); i++) {
        const char *const *values = header_rules[i].values;

        if (!str_eq_nocase(name, str_from(header_rules[i].name)))
            continue;
        return values[0] == NULL || value.n == 0 || str_eq_nocase(value, str_from(values[0])) ||
               (values[1] != NULL && str_eq_nocase(value, str_from(values[1])));
    }
    return false;
}

static bool is_one_line(struct str s)
{
    for (size_t i = 0; i < s.n; i++)
        if ((unsigned char)s.p[i] < 0x20 || s.p[i] == 0x7f)
            return false;
    return s.n <= HEADER_VALUE_MAX;
}

static void headers_load(struct parser *p, const struct yaml_node *n, struct web_file *file)
{
    struct buf b = BUF_EMPTY;

    if (is_absent(n))
        return;
    if (n->kind != YAML_MAP) {
        error_list_add(p->l.errors, n->line, "headers must be a map");
        return;
    }
    for (size_t i = 0; i < n->n; i++) {
        struct str value = n->items[i]->kind == YAML_SCALAR ? n->items[i]->text : STR_EMPTY;

        if (!header_allowed(n->keys[i], value) || !is_one_line(value))
            error_list_add(p->l.errors, n->key_lines[i],
                           "HTTP header \"" STR_FMT "\" with value \"" STR_FMT "\" is not allowed",
                           STR_ARG(n->keys[i]), STR_ARG(value));
        else if (value.n > 0)
            buf_add_fmt(&b, STR_FMT ": " STR_FMT "\r\n", STR_ARG(n->keys[i]), STR_ARG(value));
    }
    file->headers = buf_take(&b, p->l.arena);
}

static bool is_bcrypt(const char *hash)
{
    return strlen(hash) == 60 && hash[0] == '$' && hash[1] == '2' &&
           strchr("abxy", hash[2]) != NULL && hash[3] == '$' &&
           crypt_checksalt(hash) == CRYPT_SALT_OK;
}

static void users_load(struct parser *p, const struct yaml_node *n, struct web_file *file)
{
    struct web_user *users;

    if (is_absent(n))
        return;
    if (n->kind != YAML_MAP || n->n > USERS_MAX) {
        error_list_add(
            p->l.errors, n->line,
            "basic_auth_users must be a map from usernames to password hashes (maximum %d users)",
            USERS_MAX);
        return;
    }
    users = ARENA_ARRAY(p->l.arena, struct web_user, n->n);
    for (size_t i = 0; i < n->n; i++) {
        struct str hash = n->items[i]->kind == YAML_SCALAR ? n->items[i]->text : STR_EMPTY;

        users[i].name = arena_str(p->l.arena, n->keys[i]);
        users[i].hash = arena_str(p->l.arena, hash);
        /* Never print the hash, because it may be a plaintext password entered by mistake. */
        if (!is_bcrypt(users[i].hash.p))
            error_list_add(p->l.errors, n->key_lines[i],
                           "the password of user \"" STR_FMT "\" must be a bcrypt hash",
                           STR_ARG(n->keys[i]));
    }
    file->users = users;
    file->users_n = n->n;
}

int web_file_parse(struct str text, struct str base_dir, struct arena *a, struct web_file *ret,
                   struct error_list *m)
{
    struct parser p = {.l = {.arena = a, .errors = m}, .base_dir = base_dir};
    struct web_file file = {0};
    struct raw_http http = {0};
    struct raw_rate rate = {0};
    struct raw raw = {0};
    struct yaml_node *top;
    size_t before = m->n;
    int r = yaml_parse(text, a, &top, m);

    if (r < 0)
        return r;
    config_load(&p.l, top, &web_file_section, &raw);
    file.has_tls = !is_absent(raw.tls);
    if (file.has_tls)
        tls_load(&p, raw.tls, &file.tls);
    if (!is_absent(raw.http))
        config_load(&p.l, raw.http, &http_section, &http);
    headers_load(&p, http.headers, &file);
    users_load(&p, raw.users, &file);
    if (!is_absent(raw.rate))
        config_load(&p.l, raw.rate, &rate_section, &rate);
    if (!is_absent(raw.proxy))
        web_proxy_load(&p.l, raw.proxy, &file.proxy);
    if (raw.access != NULL)
        file.access = edge_access_load(&p.l, raw.access);
    /* A negative interval disables the limit, as in Go. */
    file.rate_interval_us = max_i64(rate.interval_ms, 0) * 1000;
    file.rate_burst = rate.burst;
    if (m->n > before)
        return -EINVAL;
    *ret = file;
    return 0;
}
