#include "global/core/oncall/rosters/fixed_recipients.h"

#include "common/base/vec.h"
#include "common/core/monitoring/findings.h"
#include "common/core/roster/address_hashes.h"
#include "global/core/config/config.h"
#include "global/core/config/edit_overlay/overlay.h"
#include "global/core/config/logins.h"

static bool may_be_outdated(const struct json_view *recipient, struct labels current,
                            struct labels in_files, struct str key)
{
    if (str_eq(labels_get(current, key), labels_get(in_files, key)))
        return false;
    if (address_hashes_have(recipient, labels_get(current, key)))
        return false;
    if (address_hashes_have(recipient, labels_get(in_files, key)))
        return true;
    /* The receiver may have the value of an earlier edit, unless it uses another contact. */
    VEC_EACH (&current, const struct label, contact) {
        if (address_hashes_have(recipient, contact->value))
            return false;
    }
    return true;
}

void fixed_recipient_check(const struct global_config *c, const char *site,
                           const struct json_view *recipient, struct findings *f)
{
    struct str name = login_owner(c, json_view_text(recipient, "user"), f->arena);
    const struct person *current = global_config_find_user(c, name);
    const struct person *in_files = global_config_find_user(config_of_files(c), name);

    if (current == NULL || in_files == NULL)
        return;
    for (size_t n = 0; n < c->edits_n; n++) {
        const struct edit_key key = c->edits[n].edit.key;
        struct str contact = str_eq(key.name, name) ? edit_contact_key(key) : STR_EMPTY;

        if (contact.n > 0 &&
            may_be_outdated(recipient, current->user.contacts, in_files->user.contacts, contact))
            findings_add(f, CHECK_STANDBY, CHECK_WARNING,
                         "Update the receiver in the edges' files. If it is correct, copy the "
                         "contact to the user's file.",
                         "Site %s pages " STR_FMT
                         " at a fixed address on standby, but their contact \"" STR_FMT
                         "\" has been edited.",
                         site, STR_ARG(name), STR_ARG(contact));
    }
}
