/* Checks whether a person's contact methods can work, as far as that can be determined without
 * sending a page. It detects missing contact details, invalid addresses and phones that have opted
 * out. */
#pragma once

#include "common/base/str.h"

struct arena;
struct global;
struct person;
struct receiver;
struct receiver_integration;

/* Advances *rest to the NAME of the next `.User.NAME`. Returns NAME, or "" if there is none. */
struct str contact_next(struct str *rest);
/* Returns the key of a contact that the template uses and the person lacks, or "". */
struct str contact_find_missing(struct str template, const struct person *p);
/* Returns whether the template contains `.User.NAME`, where NAME is `name`. */
bool contact_is_used(struct str template, struct str name);
/* Returns whether the template consists only of `{{ .User.NAME }}`, where NAME is `name`. */
bool contact_is_address(struct str template, struct str name);

/* Returns whether this is a Twilio integration that sends text messages. */
bool integration_sends_sms(const struct receiver_integration *entry);
/* Returns the phone number that a Twilio integration sends to, or "" if the number is only known
 * after rendering a template. `person` is NULL for a shared receiver. */
struct str integration_phone_number(const struct receiver_integration *entry,
                                    const struct person *person, struct arena *a);

/* Returns a warning that lists the contact methods that cannot work, or "" if there are none. */
struct str person_contact_warning(const struct global *g, const struct person *p, struct arena *a);
struct str receiver_contact_warning(const struct global *g, const struct receiver *r,
                                    struct arena *a);
