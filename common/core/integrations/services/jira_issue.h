/* Jira's issue, as the configuration and a notice make it. */
#pragma once

#include "common/core/integrations/message.h"

/* The bodies of requests: an issue that is new, and one that was there, which some texts leave as
 * it is. */
struct jira_issue {
    struct jira_issue_body {
        struct str created, updated;
    } whole, plain; /* plain: without the priority, should Jira refuse it */
};

/* -EDOM when it can't be encoded; else the failure says which text it is. */
MUST_CHECK int jira_make_issue(struct message *m, struct jira_issue *ret, struct err *err);

/* The label that the issue is found by. */
struct str jira_alert_label(const struct integration_call *call);
