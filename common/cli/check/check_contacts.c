#include "common/cli/check/check_contacts.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/vec.h"
#include "common/core/integrations/mail_address.h"
#include "common/core/integrations/phone_number.h"
#include "common/core/integrations/services/email.h"
#include "common/core/integrations/services/registry.h"
#include "common/core/integrations/services/sms_gateway.h"
#include "common/core/integrations/services/twilio.h"
#include "common/core/roster/needed_contacts.h"
#include "global/core/config/config.h"
#include "global/core/config/roster_scope.h"
#include "global/core/incidents/paging/contact_validation.h"

struct check {
    const struct person *person;
    struct str receiver;
    int line;
    struct arena *arena;
    struct error_list *ret;
};

static void add(const struct check *c, const struct label *contact, const char *why)
{
    error_list_add(c->ret, c->line,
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

/* A number without a "+" gets only a note, because it may begin with its country code. */
static void check_gateway(const struct check *c, const struct sms_gateway *gw)
{
    const struct user *u = &c->person->user;
    const char *error = sms_gateway_contact_error(gw, u, c->arena);
    struct str number = sms_gateway_number(gw, u, c->arena);

    if (error == NULL && (number.n == 0 || !ascii_is_digit(number.p[0])))
        return;
    (error != NULL ? error_list_add : error_list_add_note)(
        c->ret, c->line,
        "user " STR_FMT ": " STR_FMT " \"" STR_FMT "\" %s, so receiver \"" STR_FMT
        "\" may not recognize this user's replies",
        STR_ARG(u->name), STR_ARG(gw->contact),
        STR_ARG(str_sub(labels_get(u->contacts, gw->contact), 0, 60)),
        error != NULL ? error : "does not start with + and a country code",
        STR_ARG(str_sub(c->receiver, 0, 100)));
}

static void check_receiver(const struct person *p, const struct receiver *r, int line,
                           struct error_list *ret)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    const struct check c = {.person = p, .receiver = r->name, .line = line, .arena = a, .ret = ret};

    VEC_EACH (r, const struct receiver_integration, to) {
        const struct sms_gateway *gw = sms_gateway_of(to->integration, to->config);

        if (to->integration == &integration_twilio)
            check_phone(&c, to->config);
        else if (to->integration == &integration_email)
            check_address(&c, to->config);
        else if (gw != NULL)
            check_gateway(&c, gw);
    }
}

void check_contacts(const struct person *p, struct error_list *ret)
{
    for (size_t i = 0; i < p->rules_n; i++)
        check_receiver(p, p->rules[i].receiver, p->line, ret);
}

/* ---- rosters ---- */

/* Returns a key that the roster omits, or "" if it has all keys for one of the integrations. */
static struct str unshared_key(const struct global_config *c, const struct roster_recipient *to,
                               struct str user, struct arena *a)
{
    struct str missing = STR_EMPTY;

    VEC_EACH (to->receiver, const struct receiver_integration, it) {
        const struct str_list keys = integration_needed_contacts(it, a);
        size_t n = 0;

        while (n < keys.n && site_roster_shares(c, to->site, user, keys.v[n]))
            n++;
        if (n == keys.n)
            return STR_EMPTY;
        missing = keys.v[n];
    }
    return missing;
}

void check_roster_contacts(const struct global_config *c, const struct roster_recipient *to,
                           struct error_list *ret)
{
    const struct schedule *s = global_config_find_schedule(c, to->schedule);
    struct arena *a CLEARED_ARENA = arena_new(0);

    for (size_t n = 0; to->receiver != NULL && n < c->users_n; n++) {
        struct str user = c->users[n].user.name, key;

        if (!str_eq(user, to->user) && !roster_schedule_has_user(s, user))
            continue;
        key = unshared_key(c, to, user, a);
        if (key.n > 0) {
            error_list_add(ret, to->line,
                           "receiver \"%.70s\" needs the contact \"%.70s\", but this site's roster "
                           "omits it, so standby skips %s; add the key to the roster's contacts",
                           to->receiver->name.p, key.p, user.p);
            return;
        }
        check_receiver(&c->users[n], to->receiver, to->line, ret);
    }
}
