/* Whether a person's contact methods can work, as far as a node can tell without sending a page. */
#pragma once

#include "common/base/str.h"

struct arena;
struct global;
struct person;
struct receiver;
struct receiver_integration;

/* True if the template mentions `.User.NAME`. */
bool contact_is_used(struct str template, struct str name);
/* True if the template is `{{ .User.NAME }}` and nothing else. */
bool contact_is_address(struct str template, struct str name);

/* True for a Twilio entry that sends text messages. */
bool entry_sends_texts(const struct receiver_integration *entry);
/* The number that a Twilio entry sends to, or "" if its template computes it. `person` is NULL for
 * a shared receiver. */
struct str entry_phone_number(const struct receiver_integration *entry, const struct person *person,
                              struct arena *a);

/* A sentence about the contact methods that cannot work, or "" if there are none. */
struct str person_contact_warning(const struct global *g, const struct person *p, struct arena *a);
struct str receiver_contact_warning(const struct global *g, const struct receiver *r,
                                    struct arena *a);
