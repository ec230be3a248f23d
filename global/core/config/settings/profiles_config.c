#include "global/core/config/settings/profiles_config.h"

#define KEYS_OF struct profiles_config
static const struct config_field fields[] = {
    KEY(contacts, STR_LIST,
        "Contact keys that users can change, such as `phone`. A contact stays in the files if no "
        "receiver can send it a test page, or if it determines the host of a URL."),
    KEY(visible_contacts, STR_LIST,
        "Contact keys that everyone with a login can see in the list of people. Do not list "
        "secrets, such as ntfy topics."),
    KEY(receivers, STR_LIST,
        "Receivers that users can choose in their notification rules, in addition to those that "
        "their rules in the files use."),
    KEY(phone_prefixes, STR_LIST,
        "Prefixes of the phone numbers that users can enter, such as `\"+49\"`. Use `\"+\"` to "
        "allow every number. If unset, no number is allowed."),
    KEY(email_domains, STR_LIST,
        "Domains of the email addresses that users can enter, such as `example.org`. Use `\"*\"` "
        "to allow every domain. If unset, no address is allowed."),
};
const struct config_section profiles_section = {"profiles", KEYS(fields)};
