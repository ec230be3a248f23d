#include "common/io/client/oauth2.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/json/json_fields.h"
#include "common/base/text/search.h"
#include "common/core/integrations/message_url.h"
#include "common/core/schema/http_config_key_copy.h"
#include "common/io/client/http_config_profile.h"
#include "common/io/client/request_check.h"
#include "common/io/sys/form_urlencoded.h"
#include "common/io/tls/jwt.h"

/* Whether the client ID and secret are sent in the Authorization header or as form parameters.
 * Servers support either or both, so the client tries them in that order and remembers the one that
 * works. */
enum auth_style { STYLE_UNKNOWN, STYLE_TRY_PARAMETERS, STYLE_HEADER, STYLE_PARAMETERS };

struct oauth2 {
    const struct oauth2_config *c;
    bool jwt;
    struct buf claims; /* Additional JWT claims as a JSON object, or empty. */
    struct client_transport *transport;
    enum auth_style auth_style;
    bool fetching;
    struct file_stamp mark; /* State of the secret file when the token was fetched. */
    struct buf token;       /* Token with its type prefix, or empty if there is none. */
    int64_t until_mono_ms;
};

struct oauth2 *oauth2_new(const struct oauth2_config *c, const struct yaml_node *claims, bool http2,
                          struct client_transports *transports)
{
    struct oauth2 *o = xcalloc(1, sizeof(*o));

    o->c = c;
    o->jwt = str_eq_c(c->grant_type, OAUTH2_JWT_BEARER);
    buf_init(&o->claims, 0);
    if (claims != NULL)
        yaml_to_json(claims, &o->claims);
    buf_init(&o->token, 0);
    o->transport = client_transport_get(transports, &c->tls, &c->proxy, http2);
    return o;
}

void oauth2_free(struct oauth2 *o)
{
    if (o == NULL)
        return;
    client_transport_unref(o->transport);
    buf_clear(&o->claims);
    buf_clear(&o->token);
    free(o);
}

struct client_transport *oauth2_transport(const struct oauth2 *o)
{
    return o->transport;
}

/* ---- Cached token ---- */

static const char *secret_path(const struct oauth2 *o)
{
    struct str file = o->jwt ? o->c->key_file : o->c->client_secret_file;

    return file.n > 0 ? file.p : NULL;
}

bool oauth2_token(struct oauth2 *o, int64_t now_mono_ms, struct str *ret)
{
    struct file_stamp mark;

    if (o->token.n == 0 || now_mono_ms >= o->until_mono_ms)
        return false;
    file_stamp_read(secret_path(o), &mark);
    if (!file_stamp_eq(&mark, &o->mark)) {
        oauth2_discard(o);
        return false;
    }
    *ret = buf_str(&o->token);
    return true;
}

void oauth2_discard(struct oauth2 *o)
{
    buf_reset(&o->token);
}

bool oauth2_fetching(const struct oauth2 *o)
{
    return o->fetching;
}

/* ---- Token request ---- */

/* Adds endpoint_params to the form. They may override grant_type, but no other parameter that is
 * already set. */
static int add_params(struct form *f, const struct labels *params, struct err *err)
{
    LABELS_EACH (params, it) {
        if (!str_eq_c(it->name, "grant_type") && form_has(f, it->name))
            return err_set(err, -EINVAL, "oauth2: cannot overwrite parameter \"" STR_FMT "\"",
                           STR_ARG(it->name));
        form_set(f, it->name, it->value);
    }
    return 0;
}

static struct str scope(const struct oauth2_config *c, struct arena *a)
{
    struct str all = STR_EMPTY;

    for (size_t i = 0; i < c->scopes.n; i++)
        all = i == 0 ? c->scopes.v[0]
                     : arena_fmt(a, STR_FMT " " STR_FMT, STR_ARG(all), STR_ARG(c->scopes.v[i]));
    return all;
}

static int add_client_credentials(struct oauth2 *o, struct form *f, struct arena *a,
                                  struct oauth2_request *ret, struct err *err)
{
    struct str secret = STR_EMPTY;
    int r;

    if (o->c->client_secret_ref.n > 0)
        return err_set(
            err, -ENOTSUP,
            "oauth2: client_secret_ref is not supported; use client_secret_file instead");
    r = client_secret(o->c->client_secret, o->c->client_secret_file, "oauth2: client_secret_file",
                      a, &secret, err);
    if (r < 0)
        return r;
    if (o->auth_style == STYLE_UNKNOWN || o->auth_style == STYLE_HEADER) {
        ret->authorization =
            basic_auth_value(form_escape(o->c->client_id, a), form_escape(secret, a), a);
        return 0;
    }
    form_set(f, STR("client_id"), o->c->client_id);
    if (secret.n > 0)
        form_set(f, STR("client_secret"), secret);
    return 0;
}

static int add_jwt_assertion(struct oauth2 *o, struct form *f, int64_t now_wall_ms, struct arena *a,
                             struct err *err)
{
    const struct oauth2_config *c = o->c;
    struct jwt jwt = {.algorithm = c->signature_algorithm,
                      .key_id = c->key_id,
                      .iss = c->iss.n > 0 ? c->iss : c->client_id,
                      .sub = c->client_id,
                      .aud = c->audience.n > 0 ? c->audience : c->token_url,
                      .scope = scope(c, a),
                      .claims = buf_str(&o->claims),
                      .now_s = now_wall_ms / MS_PER_S};
    struct str assertion = STR_EMPTY;
    int r;

    if (c->key_ref.n > 0)
        return err_set(err, -ENOTSUP,
                       "oauth2: client_certificate_key_ref is not supported; use "
                       "client_certificate_key_file instead");
    r = client_secret(c->key, c->key_file, "oauth2: client_certificate_key_file", a, &jwt.key_pem,
                      err);
    if (r == 0)
        r = jwt_sign(&jwt, a, &assertion, err);
    if (r == 0)
        form_set(f, STR("assertion"), assertion);
    return r;
}

int oauth2_build_request(struct oauth2 *o, int64_t now_wall_ms, struct arena *a,
                         struct oauth2_request *ret, struct err *err)
{
    struct form f;
    struct str all_scopes = scope(o->c, a);
    int r = 0;

    *ret = (struct oauth2_request){.url = o->c->token_url, .authorization = STR_EMPTY};
    form_init(&f, a);
    form_set(&f, STR("grant_type"), o->jwt ? STR(OAUTH2_JWT_BEARER) : STR("client_credentials"));
    if (all_scopes.n > 0)
        form_set(&f, STR("scope"), all_scopes);
    /* Record the stamp before reading the file, so that any later change is detected. */
    file_stamp_read(secret_path(o), &o->mark);
    if (o->jwt)
        r = add_jwt_assertion(o, &f, now_wall_ms, a, err);
    if (r == 0)
        r = add_params(&f, &o->c->endpoint_params, err);
    if (r == 0 && !o->jwt)
        r = add_client_credentials(o, &f, a, ret, err);
    if (r == 0 && f.overflow)
        r = err_set(err, -EINVAL, "oauth2: too many parameters in the token request (maximum %d)",
                    FORM_PAIRS_MAX);
    if (r < 0)
        return r;
    ret->body = form_text(&f);
    o->fetching = true;
    return 0;
}

/* ---- Token response ---- */

struct token {
    struct str access, type, error;
    int64_t expires_in_s;
};

/* Returns expires_in, which some servers send as a string, or 0 if it is missing or invalid. */
static int64_t parse_expires_in(const struct json_view *o)
{
    const struct json_view *v = json_view_find_nocase(o, "expires_in");
    int64_t s = 0;

    if (json_view_is(v, JSON_STRING))
        return str_to_i64(v->text, &s) ? s : 0;
    return json_view_clamped_i64(v);
}

static int parse_json_response(struct str body, struct arena *a, struct token *ret, struct err *err)
{
    static const struct json_opt opt = {.ignore_trailing = true, .unique_keys = true};
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    const struct json_view *o = NULL;
    int r = json_view_parse_with(body, opt, scratch, &o, NULL);

    if (r == 0 && (!json_view_is(o, JSON_OBJECT) ||
                   JSON_GET(o, NULL, INTO("access_token", &ret->access),
                            INTO("token_type", &ret->type), INTO("error", &ret->error)) < 0))
        r = -EINVAL;
    if (r == 0) {
        ret->expires_in_s = parse_expires_in(o);
        ret->access = arena_str(a, ret->access);
        ret->type = arena_str(a, ret->type);
        ret->error = arena_str(a, ret->error);
    }
    return r < 0 ? err_set(err, -EINVAL, "oauth2: cannot parse the token response") : 0;
}

static int parse_response(const struct client_result *r, struct arena *a, struct token *ret,
                          struct err *err)
{
    struct str type = str_trim(str_sub(r->content_type, 0, str_find_char(r->content_type, ';')));

    if (!STR_IS_ONE_OF_NOCASE(type, "application/x-www-form-urlencoded", "text/plain"))
        return parse_json_response(r->body, a, ret, err);
    ret->access = form_find(r->body, STR("access_token"), a);
    ret->type = form_find(r->body, STR("token_type"), a);
    ret->error = form_find(r->body, STR("error"), a);
    if (!str_to_i64(form_find(r->body, STR("expires_in"), a), &ret->expires_in_s))
        ret->expires_in_s = 0;
    return 0;
}

static struct str normalize_token_type(struct str type)
{
    static const struct str known[] = {STR_INIT("Bearer"), STR_INIT("MAC"), STR_INIT("Basic")};

    for (size_t i = 0; i < ARRAY_SIZE(known); i++) {
        if (str_eq_nocase(type, known[i]))
            return known[i];
    }
    return type.n > 0 ? type : known[0];
}

/* Returns true if s looks like an error code from RFC 6749 §5.2. Only such codes are included in
 * error messages, never other text from the server. */
static bool is_error_code(struct str s)
{
    for (size_t i = 0; i < s.n; i++) {
        if (!((s.p[i] >= 'a' && s.p[i] <= 'z') || s.p[i] == '_'))
            return false;
    }
    return s.n > 0 && s.n <= 40;
}

/* Returns Microsoft's error number, such as " (AADSTS7000222)" for an expired secret, or "". */
static const char *microsoft_code(struct str body, struct arena *a)
{
    static const struct str prefix = STR_INIT("AADSTS");
    const char *start = body.n > 0 ? memmem(body.p, body.n, prefix.p, prefix.n) : NULL;
    size_t n = prefix.n;

    if (start == NULL)
        return "";
    while (start + n < body.p + body.n && n < prefix.n + 10 && ascii_is_digit(start[n]))
        n++;
    return n > prefix.n ? arena_fmt(a, " (%.*s)", (int)n, start).p : "";
}

static int store_token(struct oauth2 *o, const struct client_result *r, int64_t now_mono_ms,
                       struct arena *a, struct err *err)
{
    struct token t = {.access = STR_EMPTY, .type = STR_EMPTY, .error = STR_EMPTY};
    struct client_header h = {.name = STR("Authorization")};
    int64_t left_ms;
    int rc;

    if (r->outcome != CLIENT_OK)
        return err_set(err, -EIO, "oauth2: the token request failed: %s", r->error);
    rc = parse_response(r, a, &t, err);
    if (r->status < 200 || r->status > 299 || t.error.n > 0)
        return err_set(err, -EACCES, "oauth2: the token request failed with status %d%s%s",
                       r->status,
                       is_error_code(t.error) ? arena_fmt(a, ": " STR_FMT, STR_ARG(t.error)).p : "",
                       microsoft_code(r->body, a));
    if (rc < 0)
        return rc;
    if (t.access.n == 0)
        return err_set(err, -EINVAL, "oauth2: the token response does not contain an access_token");
    if (t.access.n > OAUTH2_TOKEN_BYTES_MAX)
        return err_set(err, -EINVAL, "oauth2: the access token is too long (maximum %zu bytes)",
                       OAUTH2_TOKEN_BYTES_MAX);
    h.value =
        arena_fmt(a, STR_FMT " " STR_FMT, STR_ARG(normalize_token_type(t.type)), STR_ARG(t.access));
    if (client_check_header(&h, NULL) < 0)
        return err_set(err, -EINVAL, "oauth2: the access token contains control characters");
    buf_reset(&o->token);
    buf_add_str(&o->token, h.value);
    t.expires_in_s = clamp_i64(t.expires_in_s, 0, INT32_MAX);
    left_ms = max_i64(t.expires_in_s * MS_PER_S - OAUTH2_EXPIRY_MARGIN_MS, OAUTH2_MIN_LIFETIME_MS);
    o->until_mono_ms = t.expires_in_s > 0 ? now_mono_ms + left_ms : TIME_NEVER;
    return 0;
}

void oauth2_cancel_fetch(struct oauth2 *o)
{
    o->fetching = false;
}

enum oauth2_result oauth2_handle_response(struct oauth2 *o, const struct client_result *r,
                                          int64_t now_mono_ms, struct err *err)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    int rc = store_token(o, r, now_mono_ms, a, err);

    o->fetching = false;
    if (rc == 0) {
        if (o->auth_style == STYLE_UNKNOWN)
            o->auth_style = STYLE_HEADER;
        if (o->auth_style == STYLE_TRY_PARAMETERS)
            o->auth_style = STYLE_PARAMETERS;
        return OAUTH2_FETCHED;
    }
    if (o->auth_style == STYLE_UNKNOWN && !o->jwt && r->outcome == CLIENT_OK) {
        o->auth_style = STYLE_TRY_PARAMETERS;
        return OAUTH2_RETRY;
    }
    if (o->auth_style == STYLE_TRY_PARAMETERS)
        o->auth_style = STYLE_UNKNOWN;
    return OAUTH2_FAILED;
}
