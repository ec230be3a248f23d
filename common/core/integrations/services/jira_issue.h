/* Renders the content of a Jira issue from the configuration and a notice. */
#pragma once

#include "common/core/integrations/message_helpers.h"

/* The request bodies for creating an issue and for updating an existing one. An update omits the
 * texts whose enable_update is false. */
struct jira_issue {
    struct jira_issue_body {
        struct str created, updated;
    } whole, plain; /* `plain` omits the priority, in case Jira rejects it. */
};

/* Renders all request bodies for the issue. Returns -EDOM if a value cannot be encoded as JSON. For
 * a template error, the message names the setting. */
MUST_CHECK int jira_make_issue(struct message *m, struct jira_issue *ret, struct err *err);

/* Returns the Jira label that identifies the group's issue. */
struct str jira_alert_label(const struct integration_call *call);
