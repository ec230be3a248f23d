/* Translates contact methods and notification rules. A rule that tocsin cannot follow is replaced
 * instead of being dropped, so that the user is still notified at the same time. */
#include "common/base/ascii_and_encodings.h"
#include "common/cli/import/model/translate.h"
#include "common/core/integrations/mail_address.h"
#include "common/core/integrations/phone_number.h"
#include "global/core/config/logins.h"

static bool is_valid(struct arena *a, enum import_method method, struct str address)
{
    const struct str *parsed;
    size_t n = 0;

    if (!login_is_valid(address)) /* It is too long or has control characters. */
        return false;
    if (method != IMPORT_EMAIL)
        return phone_number_error(address, a) == NULL;
    return address_list_parse(a, address, &parsed, &n, NULL) == 0 && n == 1;
}

int import_user_address(struct account *a, struct import_user *u, enum import_method method,
                        struct str address)
{
    struct import_addresses *known = method == IMPORT_EMAIL ? &u->emails : &u->phones;
    size_t i = 0;

    if (method == IMPORT_OTHER_METHOD || address.n == 0)
        return -1;
    if (!is_valid(a->arena, method, address)) {
        account_note(a, &u->o, "The contact %s was left out, because it is invalid.",
                     account_quote(a, address));
        return -1;
    }
    if (method != IMPORT_EMAIL)
        address = phone_number(address, a->arena);
    while (i < known->n && !str_eq_nocase(known->v[i], address))
        i++;
    if (i == IMPORT_ADDRESSES_MAX) {
        account_note(a, &u->o,
                     "The contact %s was left out, because only %d of each kind are imported.",
                     account_quote(a, address), IMPORT_ADDRESSES_MAX);
        return -1;
    }
    if (i == known->n)
        known->v[known->n++] = address;
    known->receives_sms[i] |= method == IMPORT_SMS;
    return (int)i;
}

/* Returns the name of the new method. A number that the service only calls may be a landline, so it
 * gets no SMS. */
static const char *replace_method(const struct import_user *u, struct import_rule *r)
{
    r->replaced = true;
    if (u->phones.n == 0 || r->low_urgency) {
        r->method = IMPORT_EMAIL;
        return "email";
    }
    for (size_t i = 0; i < u->phones.n; i++) {
        if (u->phones.receives_sms[i]) {
            r->method = IMPORT_SMS;
            r->address_index = i;
            return "SMS";
        }
    }
    r->method = IMPORT_CALL;
    return "a call";
}

static void translate_rule(struct account *a, struct import_user *u, struct import_rule *r)
{
    int index = import_user_address(a, u, r->method, r->address);
    const char *reason, *replacement;

    if (r->after_ms > USER_AFTER_MS_MAX) {
        account_note(a, &u->o, "The delay of a notification rule was shortened to one day.");
        r->after_ms = USER_AFTER_MS_MAX;
    }
    if (r->method == IMPORT_OTHER_METHOD) {
        reason = "this contact method cannot be transferred";
    } else if (index < 0) {
        reason = "the API provides no usable number or address";
    } else if (r->method == IMPORT_CALL && r->low_urgency) {
        reason = "low-urgency incidents never make calls";
    } else {
        r->address_index = (size_t)index;
        return;
    }
    replacement = replace_method(u, r);
    account_note(a, &u->o, "%s was replaced by %s, because %s.", r->original, replacement, reason);
}

static bool has_rule(const struct import_user *u, const struct import_rule *r)
{
    VEC_EACH (&u->rules, const struct import_rule, it) {
        if (it->method == r->method && it->address_index == r->address_index &&
            it->after_ms == r->after_ms && it->low_urgency == r->low_urgency)
            return true;
    }
    return false;
}

/* High-urgency rules come first, so that they are the last to be lost to the limit. */
static void translate_rules(struct account *a, struct import_user *u)
{
    struct import_user original = *u;

    u->rules.n = 0;
    for (int low = 0; low <= 1; low++) {
        VEC_EACH (&original.rules, struct import_rule, r) {
            if (r->low_urgency != low)
                continue;
            translate_rule(a, u, r);
            if (u->rules.n == USER_RULES_MAX)
                account_note(a, &u->o, "Only the first %d notification rules were kept.",
                             USER_RULES_MAX);
            else if (!has_rule(u, r))
                LIST_ADD(a->arena, &u->rules, *r);
        }
        if (u->rules.n == 0) {
            account_note(a, &u->o,
                         "The user has no notification rule for urgent incidents, so pages are "
                         "sent by email.");
            LIST_ADD(a->arena, &u->rules, (struct import_rule){.method = IMPORT_EMAIL});
        }
    }
}

void translate_user(struct account *a, struct import_user *u)
{
    translate_rules(a, u);
    if (u->emails.n == 0)
        account_note(a, &u->o, "The user has no email address. Add one to the user's contacts.");
    if (u->login.n > 0 && (!is_valid(a->arena, IMPORT_EMAIL, u->login) ||
                           !account_claim(a, "login", ascii_lower_copy(u->login, a->arena)))) {
        account_note(a, &u->o,
                     "The login %s was left out, because it is invalid or belongs to another user.",
                     account_quote(a, u->login));
        u->login = STR_EMPTY;
    }
}
