/* Fuzzes the documents that an OpenID provider sends during a login. The four lines of the input
 * are the metadata, the key set, the claims of the ID token, and the user information.
 *
 * The target signs the claims. In the key set, $X and $Y stand for its EC key, and $N for the
 * modulus of its RSA key. In the claims, $NONCE stands for the login's nonce. */
#include "tests/fuzz/global_node.h"

#include "common/base/ascii_and_encodings.h"

#include <cjose/cjose.h>
#include <openssl/err.h>

#define CONFIG \
    "receivers: [{name: r, webhook_configs: [{url: 'http://r/'}]}]\n" \
    "users: [{name: ann, logins: [ann@example.org], notify: [{receiver: r}]}]\n" \
    "teams: [{name: root, escalation_policy: p}]\n" \
    "escalation_policies: [{name: p, steps: [{notify: [{user: ann}]}]}]\n" \
    "access:\n" \
    "  oidc: {issuer: 'https://id', client_id: c}\n" \
    "  grants: [{groups: [sre], role: admin, team: root}]\n"

/* If the node rejected the target's signatures, no input would reach the claims. */
#define VALID_INPUT \
    "{\"issuer\":\"https://id\",\"authorization_endpoint\":\"https://id/a\"," \
    "\"token_endpoint\":\"https://id/t\",\"jwks_uri\":\"https://id/k\"}\n" \
    "{\"keys\":[{\"kty\":\"EC\",\"crv\":\"P-256\",\"x\":\"$X\",\"y\":\"$Y\"}]}\n" \
    "{\"iss\":\"https://id\",\"aud\":\"c\",\"sub\":\"1\",\"nonce\":\"$NONCE\",\"iat\":0," \
    "\"exp\":9999999999,\"email\":\"ann@example.org\",\"email_verified\":true}"

struct provider {
    struct str metadata, keys, claims, userinfo;
    const char *algorithm;
    const cjose_jwk_t *key;
};

struct redirect {
    struct str location, cookie;
};

static cjose_jwk_t *ec_key, *rsa_key;

static struct str public_member(const cjose_jwk_t *key, const char *name, struct arena *a)
{
    char *json = cjose_jwk_to_json(key, false, NULL);
    const struct json_view *o;

    assert_int_equal(json_view_parse_object(arena_str(a, str_from(json)), a, &o, NULL), 0);
    free(json);
    return json_view_text(o, name);
}

/* A forged token has a valid signature, but for other claims. */
static struct str id_token(const struct provider *p, struct str claims, bool forged,
                           struct arena *a)
{
    struct str signed_text = forged || claims.n == 0 ? STR("other claims") : claims;
    cjose_header_t *header = cjose_header_new(NULL);
    struct buf token = BUF_EMPTY, payload CLEARED = BUF_EMPTY;
    const char *compact;
    cjose_jws_t *jws;

    assert_true(cjose_header_set(header, CJOSE_HDR_ALG, p->algorithm, NULL));
    assert_true(cjose_header_set(header, CJOSE_HDR_KID, "k", NULL));
    jws = cjose_jws_sign(p->key, header, (const uint8_t *)signed_text.p, signed_text.n, NULL);
    assert_true(cjose_jws_export(jws, &compact, NULL));
    buf_add_fmt(&token, "%.*s.", (int)strcspn(compact, "."), compact);
    base64_add(&payload, claims, true);
    buf_add_str(&token, str_sub(buf_str(&payload), 0, str_find_char(buf_str(&payload), '=')));
    buf_add_str(&token, str_from(strrchr(compact, '.')));
    cjose_jws_release(jws);
    cjose_header_release(header);
    return buf_take(&token, a);
}

/* Runs one step. Returns the redirect for the browser, or an empty one if the node is waiting. */
static struct redirect step(struct world *w, struct engine_input in, struct arena *a)
{
    struct redirect r = {STR_EMPTY, STR_EMPTY};
    struct engine_output o;

    in.now = w->now;
    o = engine_step(w->engine, &in, w->arena);
    world_record_output(w, &o);
    if (o.replies_n > 0) {
        assert(o.replies[0].status == 302);
        r.location = arena_str(a, o.replies[0].headers[0].value);
        r.cookie = arena_str(a, o.replies[0].headers[3].value);
        r.cookie = str_sub(r.cookie, 0, str_find_char(r.cookie, ';'));
        assert(str_starts(r.location, STR("https://")));
        assert(str_find_any(r.location, 0, "\r\n ") == r.location.n);
    }
    arena_reset(w->arena);
    return r;
}

/* Sends a request from the browser, and gives the node the responses in order until it redirects.
 */
static struct redirect browse(struct world *w, struct engine_request r, const struct str *responses,
                              size_t n, struct arena *a)
{
    struct redirect to;

    r.id = w->next_request++;
    r.listener = LISTENER_WEB;
    r.method = STR("GET");
    to = step(w, (struct engine_input){.kind = ENGINE_REQUEST, .request = r}, a);
    for (size_t i = 0; to.location.n == 0; i++) {
        struct engine_input in = {.kind = ENGINE_DELIVERED};

        assert(i < n && str_starts(str_from(last_page(w)->url), STR("https://")));
        in.delivery = (struct engine_delivery){.send_id = last_page(w)->id,
                                               .outcome = SEND_ANSWERED,
                                               .status = 200,
                                               .body = responses[i]};
        to = step(w, in, a);
    }
    return to;
}

static bool log_in(struct world *w, const struct provider *p, bool forged, struct arena *a)
{
    struct engine_request r = {.path = STR("/auth/login")};
    struct redirect to = browse(w, r, &p->metadata, 1, a);
    struct str claims = expand(p->claims, "$NONCE", text_after(to.location, "&nonce=", "&"), a);
    struct str responses[] = {STR_EMPTY, p->keys, p->userinfo};

    if (to.cookie.n == 0)
        return false;
    responses[0] = arena_fmt(a, "{\"access_token\":\"t\",\"id_token\":\"%s\"}",
                             id_token(p, claims, forged, a).p);
    if (!forged) /* The forged login has made the node cache the keys. */
        responses[1] = p->userinfo;
    r.path = STR("/auth/callback");
    r.query = arena_fmt(a, "code=c&iss=https://id&state=" STR_FMT,
                        STR_ARG(text_after(to.location, "&state=", "&")));
    r.cookies = to.cookie;
    return browse(w, r, responses, ARRAY_SIZE(responses), a).cookie.n > 0;
}

/* Returns whether the login with a valid signature succeeds. */
static bool run_input(struct str rest)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct provider p = {STR_EMPTY, STR_EMPTY, STR_EMPTY, STR_EMPTY};
    struct str *lines[] = {&p.metadata, &p.keys, &p.claims, &p.userinfo};
    bool uses_rsa = str_contains(rest, STR("$N\"")), logged_in;
    struct world w;

    for (size_t i = 0; i < ARRAY_SIZE(lines); i++)
        (void)str_split(&rest, '\n', lines[i]);
    p.algorithm = uses_rsa ? "RS256" : "ES256";
    p.key = uses_rsa ? rsa_key : ec_key;
    p.keys = expand(p.keys, "$X", public_member(ec_key, "x", a), a);
    p.keys = expand(p.keys, "$Y", public_member(ec_key, "y", a), a);
    p.keys = expand(p.keys, "$N", public_member(rsa_key, "n", a), a);

    world_init_config(&w, "g1", CONFIG);
    assert_false(log_in(&w, &p, true, a));
    logged_in = log_in(&w, &p, false, a);
    assert(ERR_peek_error() == 0);
    world_clear(&w);
    return logged_in;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (ec_key == NULL) {
        ec_key = cjose_jwk_create_EC_random(CJOSE_JWK_EC_P_256, NULL);
        rsa_key = cjose_jwk_create_RSA_random(2048, NULL, 0, NULL);
        assert_true(run_input(STR(VALID_INPUT)));
    }
    (void)run_input(fuzz_text(data, size));
    return 0;
}
