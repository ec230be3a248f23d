/* Fuzzes the parsers of cookies, sessions, logouts and ID tokens. The first line of the input is
 * the credential, and the rest is the provider's key set. */
#include "tests/fuzz/fuzz.h"

#include "common/core/access/cookies.h"
#include "common/core/access/logouts.h"
#include "global/core/api/access/id_token.h"

#include <openssl/err.h>

#define SECRET STR("a secret of the cluster")

static void check_session(struct str text, struct arena *a)
{
    struct str sealed = value_seal(SECRET, "session", text, a), again;
    const struct session *s;

    assert(cookie_get(text, GLOBAL_SESSION_COOKIE).n <= text.n);
    assert(session_unseal(cookie_get(text, GLOBAL_SESSION_COOKIE), SECRET, a) == NULL);
    assert(session_unseal(text, SECRET, a) == NULL);
    if (value_unseal(SECRET, "session", sealed, a, &again))
        assert(str_eq(again, text));
    /* A node of another release may seal any content. */
    s = session_unseal(arena_fmt(a, SESSION_PREFIX STR_FMT, STR_ARG(sealed)), SECRET, a);
    assert(s == NULL || s->user.n <= 3 * text.n);
}

static void check_logouts(struct str text, struct arena *a)
{
    struct logouts t = {0};
    const struct json_view *o;

    if (json_view_parse_object(text, a, &o, NULL) == 0 && logouts_merge(&t, logouts_key(SECRET), o))
        assert(logouts_next_begin(&t, SECRET, 0) > 0);
    logouts_clear(&t);
}

static void check_id_token(struct str token, struct str key_set, struct arena *a)
{
    const struct id_token_rules rules = {STR("https://id.example"), STR("tocsin"), STR("n"), 1000};
    const struct json_view *keys, *claims = NULL;
    const char *why = NULL;

    if (json_view_parse_object(key_set, a, &keys, NULL) < 0)
        keys = NULL;
    ERR_clear_error();
    if (id_token_verify(token, keys, &rules, a, &claims, &why) == ID_TOKEN_VALID)
        assert(keys != NULL && str_eq(json_view_text(claims, "iss"), rules.issuer));
    else
        assert(why != NULL);
    assert(ERR_peek_error() == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct str text = fuzz_text(data, size), line = str_sub(text, 0, str_find_char(text, '\n'));
    struct arena *a = arena_new(0);

    check_session(line, a);
    check_logouts(line, a);
    check_id_token(line, str_sub(text, line.n, text.n), a);
    arena_free(a);
    return 0;
}
