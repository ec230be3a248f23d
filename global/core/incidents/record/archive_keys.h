/* Defines the keys by which an archived incident is found (archive.h). A key is a hash, so the
 * caller must check each match. */
#pragma once

#include "common/base/str.h"

#define INCIDENT_PREFIX_MIN 6 /* The shortest prefix of an ID that finds an incident. */

struct incident;
struct message_fact;

/* A prefix of the incident's ID, or of an ID that an edge on standby has used for it. */
uint64_t archive_key_of_id(struct str prefix);
/* A user or a receiver that the incident has paged. */
uint64_t archive_key_of_recipient(struct str name);
/* The key that a page has at a paging service. */
uint64_t archive_key_of_page(struct str key);
/* The Twilio call or message that has acknowledged the incident. */
uint64_t archive_key_of_sid(struct str sid);
/* The digest_code of a digest that has paged for the incident. */
uint64_t archive_key_of_digest(unsigned code);
/* The sms_code_value of a message whose code has not expired. */
uint64_t archive_key_of_sms_code(uint32_t value);

/* Returns the ID of the digest that carried the message, or else the ID of the incident. */
struct str message_code_subject(const struct incident *i, const struct message_fact *m);

struct archive_keys {
    uint64_t *v;
    size_t n, cap;
};

/* Returns the incident's keys without duplicates. Free them with VEC_CLEAR. */
struct archive_keys archive_keys_of(const struct incident *i, int64_t now_wall_ms);
