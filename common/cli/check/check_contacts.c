#include "common/cli/check/check_contacts.h"

#include "common/base/ascii_and_encodings.h"
#include "common/core/integrations/mail_address.h"
#include "common/core/integrations/phone_number.h"
#include "common/core/integrations/services/email.h"
#include "common/core/integrations/services/registry.h"
#include "common/core/integrations/services/twilio.h"
#include "global/core/paging/contact_validation.h"

struct check {
    const struct person *person;
    struct str receiver;
    struct arena *arena;
    struct error_list *ret;
};

static void add(const struct check *c, const struct label *contact, const char *why)
{
    error_list_add(c->ret, c->person->line,
                   "user " STR_FMT ": " STR_FMT " \"" STR_FMT "\" %s, so receiver \"" STR_FMT
                   "\" cannot use it to page this user",
                   STR_ARG(c->person->user.name), STR_ARG(contact->name),
                   STR_ARG(str_sub(contact->value, 0, 60)), why,
                   STR_ARG(str_sub(c->receiver, 0, 100)));
}

static void check_phone(const struct check *c, const struct twilio_config *config)
{
    LABELS_EACH (&c->person->user.contacts, it) {
        struct str number = phone_number(it->value, c->arena);
        const char *error = phone_number_error(it->value, c->arena);

        if (error != NULL && contact_is_address(config->to, it->name))
            add(c, it, error);
        else if (number.n > 0 && ascii_is_digit(number.p[0]) &&
                 contact_is_used(config->to, it->name))
            add(c, it, "has no country code (for example, +49)");
    }
}

static void check_address(const struct check *c, const struct email_config *config)
{
    LABELS_EACH (&c->person->user.contacts, it) {
        const struct str *found;
        struct err err;
        size_t n = 0;

        if (contact_is_address(config->to, it->name) &&
            (address_list_parse(c->arena, it->value, &found, &n, &err) < 0 || n == 0))
            add(c, it, "is not a valid email address");
    }
}

void check_contacts(const struct person *p, struct error_list *ret)
{
    struct arena *a CLEARED_ARENA = arena_new(0);

    for (size_t i = 0; i < p->rules_n; i++) {
        const struct receiver *r = p->rules[i].receiver;
        struct check c = {.person = p, .receiver = r->name, .arena = a, .ret = ret};

        for (size_t n = 0; n < r->n; n++) {
            if (r->v[n].integration == &integration_twilio)
                check_phone(&c, r->v[n].config);
            else if (r->v[n].integration == &integration_email)
                check_address(&c, r->v[n].config);
        }
    }
}
