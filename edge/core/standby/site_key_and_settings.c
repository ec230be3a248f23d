#include "edge/core/standby/site_key_and_settings.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/json/json_fields.h"
#include "edge/core/node/rows.h"
#include "edge/core/standby/standby_internal.h"

#define ROW_KEY "site-key" /* The hyphen keeps these row keys distinct from standby IDs. */
#define ROW_WINDOW "reopen-window"
#define WINDOW_MAX_MS (30 * MS_PER_DAY)

static bool is_key(struct str s)
{
    for (size_t n = 0; n < s.n; n++) {
        if (strchr("0123456789abcdef", s.p[n]) == NULL || s.p[n] == '\0')
            return false;
    }
    return s.n == STANDBY_SIGNATURE_N;
}

static void update_reopen_window(struct standby *s, const struct json_view *response,
                                 struct out *out)
{
    int64_t ms = -1;

    if (JSON_GET(response, NULL, INTO("reopen_window_ms", &ms)) < 0 || ms < 0 ||
        ms > WINDOW_MAX_MS || ms == s->reopen_ms)
        return;
    s->reopen_ms = ms;
    out_put(out, EDGE_ROW_STANDBY, STR(ROW_WINDOW), arena_fmt(out_arena(out), "%ld", ms));
}

void standby_update_key(struct standby *s, const struct json_view *response, struct out *out)
{
    struct str key = STR_EMPTY;

    update_reopen_window(s, response, out);
    if (JSON_GET(response, NULL, INTO("site_key", &key)) < 0 || !is_key(key)) {
        s->lacks_answers = false; /* Without a key, the peers' answers cannot be verified. */
        return;
    }
    if (str_eq_c(key, s->key))
        return;
    if (s->lacks_answers)
        s->sync_requests = 0;
    /* NOLINTNEXTLINE(clang-analyzer-core.NonNullParamChecker): JSON_GET has set `key` */
    memcpy(s->key, key.p, key.n);
    out_put(out, EDGE_ROW_STANDBY, STR(ROW_KEY), arena_str(out_arena(out), key));
}

bool standby_restore_key(struct standby *s, const struct row_op *row)
{
    uint64_t ms;

    if (str_eq(row->key, STR(ROW_WINDOW))) {
        if (str_to_u64(row->value, &ms) && ms <= WINDOW_MAX_MS)
            s->reopen_ms = (int64_t)ms;
        return true;
    }
    if (!str_eq(row->key, STR(ROW_KEY)))
        return false;
    if (is_key(row->value))
        memcpy(s->key, row->value.p, row->value.n);
    return true;
}

void standby_sign(const struct standby *s, struct str text, char ret[STANDBY_SIGNATURE_N + 1])
{
    uint8_t mac[SHA256_BYTES];

    hmac_sha256(str_from(s->key), text, mac);
    hex_text(mac, sizeof(mac), ret);
}

struct str standby_signed_message(const struct standby *s, struct str text, struct buf *b)
{
    char signature[STANDBY_SIGNATURE_N + 1] = "";

    if (s->key[0] != '\0')
        standby_sign(s, text, signature);
    buf_add_str(b, str_from(signature));
    buf_add_str(b, text);
    return buf_str(b);
}

bool standby_signature_is_valid(const struct standby *s, struct str text, struct str signature)
{
    char want[STANDBY_SIGNATURE_N + 1];

    if (s->key[0] == '\0' || signature.n != STANDBY_SIGNATURE_N)
        return false;
    standby_sign(s, text, want);
    return bytes_eq_const_time(want, signature.p, STANDBY_SIGNATURE_N);
}
