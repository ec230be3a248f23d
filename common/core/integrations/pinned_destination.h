/* Ensures that a follow-up goes to the same destination as its page.
 *
 * A templated routing key can render differently by the time the incident is acknowledged or
 * resolved, and the service would then drop the event. So the rendered values are collected in
 * integration_call.address, stored with the page, and passed back in notice_page.address. Values
 * without a template are stored only by message_service_key. An address may contain secrets. */
#pragma once

#include "common/core/integrations/message_helpers.h"

/* Maximum length of a stored address in bytes. A value that does not fit is not stored, and is
 * rendered again for each follow-up. */
#define PAGE_ADDRESS_MAX 400

/* Renders the setting `name`, which selects the destination of the message. For a page, the value
 * is recorded in the page's address. For a follow-up, the recorded value is returned. */
struct str message_address(struct message *m, const char *name, struct str text);
/* Works like message_address, for a key that selects the service in which the page is open. If
 * notice_page.stores_keys is set, a key without a template is stored too. If that key has since
 * changed, a follow-up uses the stored key and sets integration_call.to_former_key. The key may
 * only have been rotated, so the sender then repeats the follow-up with
 * notice_page.to_current_key. */
struct str message_service_key(struct message *m, const char *name, struct str text);
