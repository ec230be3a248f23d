#include "common/core/monitoring/credential_report.h"

#include "common/base/hash.h"
#include "common/base/text/time_text.h"
#include "common/core/engine/engine.h"
#include "common/core/monitoring/findings.h"

#define TOKEN_WARNING_MS (14 * MS_PER_DAY) /* The rule TocsinTokenExpiring has the same period. */
#define PASSWORDS_MAX 1000                 /* For one node. */
#define REPORTED_LOGIN_MAX 128

/* The text has a date instead of a duration, so that all nodes report the same problem. */
void credential_check_expiry(struct findings *f, const char *place, struct str token,
                             int64_t expires_wall_ms, int64_t wall_ms)
{
    if (expires_wall_ms >= wall_ms + TOKEN_WARNING_MS)
        return;
    findings_add(f, CHECK_CONFIGURATION, CHECK_WARNING,
                 "Replace the token or change its \"expires\" in access.tokens. If it is no longer "
                 "used, remove it.",
                 "The API token " STR_FMT " %s %s on %.10s (UTC).", STR_ARG(token), place,
                 expires_wall_ms > wall_ms ? "expires" : "expired",
                 time_rfc3339_ms(f->arena, expires_wall_ms).p);
}

static void write_password(struct json_writer *w, struct str login, uint64_t fp)
{
    JSON_OBJECT(w, KV("login", login), KV_HEX("fp", fp));
}

static uint64_t fingerprint(const struct engine_credential *c, struct str key)
{
    struct buf text CLEARED = BUF_EMPTY;
    uint8_t mac[SHA256_BYTES];

    buf_add_fmt(&text, "password tag %s", c->password_tag);
    hmac_sha256(key, buf_str(&text), mac);
    return xxh64(mac, sizeof(mac), 0) | 1;
}

void password_reports_write(struct json_writer *w, const struct engine_logins *logins,
                            struct str key)
{
    json_key_array(w, "passwords");
    for (size_t i = 0; i < logins->credentials_n && i < PASSWORDS_MAX; i++) {
        const struct engine_credential *c = &logins->credentials[i];

        if (c->password_tag[0] != '\0')
            write_password(w, str_from(c->name), fingerprint(c, key));
    }
    json_close_array(w);
}

bool password_report_read(const struct json_view *item, struct str *ret_login, uint64_t *ret_fp)
{
    *ret_login = STR_EMPTY;
    *ret_fp = 0;
    return JSON_GET(item, NULL, INTO("login", ret_login), INTO_HEX("fp", ret_fp)) == 0 &&
           *ret_fp != 0 && ret_login->n <= REPORTED_LOGIN_MAX;
}

void password_reports_copy(struct json_writer *w, const struct json_view *report)
{
    const struct json_view *list = json_view_find(report, STR("passwords"));

    json_key_array(w, "passwords");
    JSON_VIEW_EACH (list, it) {
        struct str login;
        uint64_t fp;

        if (it - list->v < PASSWORDS_MAX && password_report_read(it, &login, &fp))
            write_password(w, login, fp);
    }
    json_close_array(w);
}
