#include "common/core/model/ack_link_key.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/big_endian.h"
#include "common/base/ed25519.h"
#include "common/base/hash.h"
#include "common/core/model/incident_actions.h"

#define HOURS_BYTES 4
#define INCIDENT_ID_DIGITS 24 /* Length of an incident ID in hexadecimal digits. */
#define DIGEST_ID_DIGITS 16
#define MESSAGE_DIGITS 8

_Static_assert(SIGN_SEED_BYTES == SHA256_BYTES, "the HMAC must be the size of a signing seed");

/* Derives the signing seed from the secret. The fixed label keeps the seed distinct from other keys
 * derived from the same secret. */
static void derive_seed(struct str secret, uint8_t ret[SIGN_SEED_BYTES])
{
    hmac_sha256(secret, STR("act links"), ret);
}

static struct str signed_text(struct arena *a, struct str incident, struct str user, uint32_t hours)
{
    return arena_fmt(a, "tocsin act link\n" STR_FMT "\n" STR_FMT "\n%u", STR_ARG(incident),
                     STR_ARG(user), hours);
}

struct str ack_link_key(struct arena *a, struct str secret, struct str incident, struct str user,
                        struct now now)
{
    int64_t expiry_hour = (now.wall_ms + ACK_LINK_LIFETIME_MS) / MS_PER_H + 1;
    uint8_t seed[SIGN_SEED_BYTES], signature[SIGN_BYTES];
    struct buf bytes CLEARED = BUF_EMPTY;
    struct buf b = BUF_EMPTY;

    if (secret.n == 0 || user.n == 0 || user.n > ACK_LINK_NAME_MAX || expiry_hour <= 0 ||
        expiry_hour > UINT32_MAX)
        return STR_EMPTY;
    derive_seed(secret, seed);
    if (!signature_create(seed, signed_text(a, incident, user, (uint32_t)expiry_hour), signature))
        return STR_EMPTY;
    for (int shift = 24; shift >= 0; shift -= 8)
        buf_add_char(&bytes, (char)(expiry_hour >> shift));
    buf_add_str(&bytes, user);
    buf_add(&bytes, signature, sizeof(signature));
    /* Base62 is short enough for SMS and has no "_", which Markdown would treat as emphasis. */
    base62_add(&b, buf_str(&bytes));
    return buf_take(&b, a);
}

struct str ack_link_name_message(struct arena *a, struct str key, int64_t sent_wall_ms)
{
    return key.n > 0 ? arena_fmt(a, STR_FMT "-%08x", STR_ARG(key), (uint32_t)sent_wall_ms) : key;
}

/* Splits off the suffix that names a message. Returns false if the key has no valid suffix. */
static bool split_message(struct str *key, uint32_t *ret)
{
    size_t at = str_find_char(*key, '-');

    *ret = 0;
    if (at + 1 + MESSAGE_DIGITS != key->n)
        return false;
    for (size_t n = at + 1; n < key->n; n++) {
        if (hex_digit(key->p[n]) < 0)
            return false;
        *ret = *ret << 4 | (uint32_t)hex_digit(key->p[n]);
    }
    key->n = at;
    return true;
}

/* The suffix has only the low 32 bits, which repeat long after the key has expired. */
int64_t ack_link_message(struct str key, struct now now)
{
    uint32_t low;

    return split_message(&key, &low) ? now.wall_ms + (int32_t)(low - (uint32_t)now.wall_ms) : 0;
}

enum ack_link_status ack_link_check(struct arena *a, struct str secret, struct str incident,
                                    struct str key, struct now now, struct str *ret_user)
{
    uint8_t seed[SIGN_SEED_BYTES];
    struct str bytes, user, signature;
    uint32_t hours, message;

    (void)split_message(&key, &message);
    if (secret.n == 0 || key.n > (size_t)2 * (HOURS_BYTES + ACK_LINK_NAME_MAX + SIGN_BYTES) ||
        base62_read(key, a, &bytes, NULL) < 0 || bytes.n <= HOURS_BYTES + SIGN_BYTES)
        return ACK_LINK_INVALID;
    hours = (uint32_t)get_be(bytes.p, HOURS_BYTES);
    user = str_sub(bytes, HOURS_BYTES, bytes.n - SIGN_BYTES);
    signature = str_sub(bytes, bytes.n - SIGN_BYTES, bytes.n);
    derive_seed(secret, seed);
    if (!signature_verify(seed, signed_text(a, incident, user, hours), signature))
        return ACK_LINK_INVALID;
    *ret_user = user;
    return now.wall_ms < hours * MS_PER_H ? ACK_LINK_VALID : ACK_LINK_EXPIRED;
}

/* Returns whether `path` begins with `prefix` and an ID of `digits` digits, and stores the rest. */
static bool split_path(struct str path, struct str prefix, size_t digits, struct str *ret)
{
    struct str rest = str_sub(path, prefix.n, path.n);

    if (!str_starts(path, prefix) || rest.n < digits)
        return false;
    for (size_t i = 0; i < digits; i++) {
        if (hex_digit(rest.p[i]) < 0)
            return false;
    }
    *ret = str_sub(rest, digits, rest.n);
    return true;
}

bool ack_link_allows_path(struct str path)
{
    const struct incident_verb *verb;
    struct str rest;

    if (split_path(path, STR("/api/v1/digests/"), DIGEST_ID_DIGITS, &rest))
        return rest.n == 0 || str_eq_c(rest, "/ack");
    if (!split_path(path, STR("/api/v1/incidents/"), INCIDENT_ID_DIGITS, &rest))
        return false;
    verb = incident_verb_find(str_sub(rest, 1, rest.n));
    return rest.n == 0 || (rest.p[0] == '/' && verb != NULL && verb->by_link);
}

struct str ack_link_quick(struct arena *a, struct str url)
{
    struct str fragment = str_sub(url, str_find_char(url, '#'), url.n), rest = fragment, view, id;

    rest = str_sub(rest, strlen("#/"), rest.n);
    if (!str_contains(rest, STR("?" ACK_LINK_QUERY)) || !str_split(&rest, '/', &view) ||
        view.n == 0 || !str_split(&rest, '?', &id))
        return url;
    return arena_fmt(a, STR_FMT "?%c=" STR_FMT "." STR_FMT,
                     STR_ARG(str_sub(url, 0, url.n - fragment.n)), view.p[0], STR_ARG(id),
                     STR_ARG(str_sub(rest, strlen(ACK_LINK_QUERY), rest.n)));
}

/* Returns the letters and digits at the start of the text. Mail and chat services add parameters.
 */
static struct str leading_word(struct str text)
{
    size_t n = 0;

    while (n < text.n && ascii_is_alnum(text.p[n]))
        n++;
    return str_sub(text, 0, n);
}

/* A truncated suffix stays part of the key and invalidates it, because the key alone would answer a
 * later page. */
static struct str leading_key(struct str text)
{
    size_t n = leading_word(text).n;

    if (n + 1 < text.n && text.p[n] == '-' && hex_digit(text.p[n + 1]) >= 0)
        n += 1 + leading_word(str_sub(text, n + 1, text.n)).n;
    return str_sub(text, 0, n);
}

/* Returns NULL if the parameter is not the subject of a link. */
static const char *view_of(struct str name, struct str id)
{
    if (str_eq_c(name, "i") && id.n == INCIDENT_ID_DIGITS)
        return "incidents";
    if (str_eq_c(name, "d") && id.n == DIGEST_ID_DIGITS)
        return "digests";
    return str_eq_c(name, "t") && str_starts(id, STR(ACK_LINK_TEST_PREFIX)) ? "tests" : NULL;
}

bool ack_link_parse(struct str path, struct str query, struct ack_link *ret)
{
    struct str value;

    *ret = (struct ack_link){.at_edge = str_eq_c(path, ACK_LINK_PATH_PREFIX "/")};
    if (!ret->at_edge && !str_eq_c(path, "/"))
        return false;
    while (query.n > 0 && str_split(&query, '&', &value)) {
        size_t equals = str_find_char(value, '=');
        struct str name = str_sub(value, 0, equals), word;

        value = str_sub(value, equals + 1, value.n);
        word = leading_word(value);
        if (view_of(name, word) != NULL) {
            ret->view = view_of(name, word);
            ret->id = word;
            ret->key = leading_key(str_sub(value, word.n + 1, value.n));
        } else if (str_eq_c(name, "do")) {
            ret->action = value;
        } else if (str_eq_c(name, "for")) {
            ret->duration = word;
        } else if (str_eq_c(name, "done")) {
            ret->done = word;
        } else if (str_eq_c(name, "viewed")) {
            ret->viewed = value;
        } else if (str_eq_c(name, "pending")) {
            ret->is_pending = true;
        }
    }
    return ret->key.n > 0;
}

struct str ack_link_comment(struct arena *a, struct str comment)
{
    return comment.n > 0 ? arena_fmt(a, STR_FMT " (via link)", STR_ARG(comment)) : STR("via link");
}
