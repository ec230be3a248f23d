#include "global/core/api/profiles/contact_value.h"

#include "common/base/ascii_and_encodings.h"
#include "common/core/integrations/phone_number.h"

#include <errno.h>

/* Returns whether the text has only letters, digits and `punctuation`, and is no relative path. */
static bool is_word(struct str text, struct str punctuation)
{
    for (size_t i = 0; i < text.n; i++) {
        if (!ascii_is_alnum(text.p[i]) && str_find_char(punctuation, text.p[i]) == punctuation.n)
            return false;
    }
    return text.n > 0 && text.p[0] != '.';
}

static int not_listed(const char *rule, struct str_list allowed, const char *key, struct err *err)
{
    struct buf list CLEARED = BUF_EMPTY;

    if (allowed.n == 0)
        return err_set(err, -EINVAL,
                       "no value is allowed yet; ask an admin to set profiles.%s in global.yml",
                       key);
    for (size_t i = 0; i < allowed.n; i++)
        buf_add_fmt(&list, "%s" STR_FMT, i > 0 ? " or " : "", STR_ARG(allowed.v[i]));
    return err_set(err, -EINVAL, "%s %s; an admin can allow others in profiles.%s", rule, list.p,
                   key);
}

static int parse_phone(struct str_list prefixes, struct str text, struct arena *a, struct str *ret,
                       struct err *err)
{
    const char *error = phone_number_error(text, a);
    struct str number = phone_number(text, a);

    if (error != NULL)
        return err_set(err, -EINVAL, "the number %s", error);
    if (!str_starts(number, STR("+")))
        return err_set(err, -EINVAL, "the number must start with a country code, such as +49");
    for (size_t i = 0; i < prefixes.n; i++) {
        if (str_starts(number, phone_number(prefixes.v[i], a))) {
            *ret = number;
            return 0;
        }
    }
    return not_listed("the number must start with", prefixes, "phone_prefixes", err);
}

static int parse_email(struct str_list domains, struct str text, struct str *ret, struct err *err)
{
    size_t at = str_find_char(text, '@');
    struct str domain = str_sub(text, at + 1, text.n);

    if (!is_word(str_sub(text, 0, at), STR("._-+'")) || !is_word(domain, STR(".-")))
        return err_set(err, -EINVAL, "enter one email address, such as ann@example.org");
    for (size_t i = 0; i < domains.n; i++) {
        if (str_eq_c(domains.v[i], "*") || str_eq_nocase(domains.v[i], domain)) {
            *ret = text;
            return 0;
        }
    }
    return not_listed("the domain of the address must be", domains, "email_domains", err);
}

int contact_value_parse(const struct profiles_config *allowed, enum contact_kind kind,
                        struct str text, struct arena *a, struct str *ret, struct err *err)
{
    text = str_trim(text);
    if (text.n > CONTACT_VALUE_MAX)
        return err_set(err, -EINVAL, "a contact can have at most %d bytes", CONTACT_VALUE_MAX);
    if (kind == CONTACT_OTHER && str_starts(phone_number(text, a), STR("+")))
        kind = CONTACT_PHONE;
    if (kind == CONTACT_PHONE)
        return parse_phone(allowed->phone_prefixes, text, a, ret, err);
    if (kind == CONTACT_EMAIL || str_contains(text, STR("@")))
        return parse_email(allowed->email_domains, text, ret, err);
    if (!is_word(text, STR("._-")))
        return err_set(
            err, -EINVAL,
            "use only letters, digits, hyphens, underscores and dots, and do not start with a dot");
    *ret = text;
    return 0;
}

/* Gateways may omit the plus sign, and a file may have a name in front of an email address. */
static struct str bare_address(struct str value, struct arena *a)
{
    value = phone_number(value, a);
    if (str_ends(value, STR(">")))
        return str_sub(value, str_find_char(value, '<') + 1, value.n - 1);
    (void)str_consume(&value, '+');
    return value;
}

bool contact_values_match(struct str x, struct str y, struct arena *a)
{
    return str_eq_nocase(bare_address(x, a), bare_address(y, a));
}

bool contact_value_is_taken(const struct global_config *c, struct str user, struct str value)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct str wanted = bare_address(value, a);

    for (size_t i = 0; i < c->users_n; i++) {
        if (str_eq(c->users[i].user.name, user))
            continue;
        LABELS_EACH (&c->users[i].user.contacts, it) {
            if (str_eq_nocase(bare_address(it->value, a), wanted))
                return true;
        }
    }
    return false;
}
