/* An edit overrides one setting of a user, a schedule or a team until it is reset. This module
 * defines edits and their JSON form, which docs/formats/edits.md specifies. */
#pragma once

#include "common/base/json/json_fields.h"

#define EDIT_VALUE_BYTES_MAX KIB(32)
#define EDIT_CONTACT_PREFIX "contacts."

enum edit_kind { EDIT_USER, EDIT_SCHEDULE, EDIT_TEAM, EDIT_KINDS };

/* Names one setting. A user has full_name, time_zone, contacts.KEY and notify, a schedule has
 * layers, and a team has escalation. */
struct edit_key {
    enum edit_kind kind;
    struct str name, setting;
};

struct edit {
    struct edit_key key;
    struct str value; /* JSON with the structure that the files use, or "" for a reset. */
    struct str author;
    int64_t wall_ms;
    uint64_t file_hash;     /* The edit_hash of the file's value when the edit was saved. */
    struct str file_layers; /* For a schedule, that value as JSON. Empty if it is unknown. */
    /* The user has left since, so the edit may belong to another person of the same name. */
    bool needs_confirmation;
    /* The API has withheld the value, which has this edit_hash. */
    bool is_hidden;
    uint64_t hidden_hash;
};

struct edit_list {
    const struct edit *const *v;
    size_t n;
};

/* Returns "user", "schedule" or "team". */
const char *edit_kind_name(enum edit_kind kind);
/* Returns KIND/NAME/SETTING. */
struct str edit_key_text(struct edit_key key, struct arena *a);
/* Parses KIND/NAME/SETTING. Returns false unless it names a setting that can be edited. The result
 * borrows from the text. */
MUST_CHECK bool edit_key_parse(struct str text, struct edit_key *ret);
int edit_key_cmp(struct edit_key a, struct edit_key b);
/* Returns the contact's key if the setting is a contact, and otherwise "". */
struct str edit_contact_key(struct edit_key key);

/* Reads an item of GET /api/v1/edits. A hidden value becomes a placeholder. */
MUST_CHECK bool edit_from_api(const struct json_view *item, struct arena *a, struct edit *ret);
/* Returns the name of a team's private policy. */
struct str edit_policy_name(struct str team, struct arena *a);
/* Hashes a value of the setting. Every viewer can read the result, so a contact's hash has only 16
 * bits. A longer one would reveal a phone number to anyone who tries all numbers. */
uint64_t edit_hash(struct edit_key key, struct str json);
