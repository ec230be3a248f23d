/* Lets a global node check whether an edge's receiver contains a user's contact. The edge does not
 * know which part of the settings is the address, so it reports a hash of each part. The hashes are
 * too short to reveal an address or a credential, so about one in 2,000 checks matches by chance.
 */
#pragma once

#include "common/base/str.h"

struct json_view;
struct json_writer;
struct receiver;

/* Writes the member "addresses" of an open object. */
void address_hashes_write(struct json_writer *w, const struct receiver *r);
/* Returns whether that object has the contact, ignoring case, punctuation and leading zeros. */
bool address_hashes_have(const struct json_view *o, struct str contact);
