/* The settings of the Jira integration, shared by jira_settings.c (configuration), jira_issue.c
 * (issue content) and jira.c (requests). */
#pragma once

#include "common/core/integrations/integration.h"

struct jira_text {
    struct str template;
    bool enable_update; /* If true, the text is also updated in an existing issue. */
};

struct jira_config {
    bool send_resolved;
    const struct http_config *http_config;
    struct str api_url, api_type, project;
    struct jira_text summary;
    struct jira_text description;
    struct str_list labels;
    struct str priority, issue_type, reopen_transition, resolve_transition;
    struct str wont_fix_resolution;
    int64_t reopen_duration_ms;
    const struct yaml_node *fields;
};

/* Callbacks for struct integration. */
int jira_build(struct integration_call *call, struct engine_send *ret, struct err *err);
struct integration_result jira_handle_response(struct integration_call *c,
                                               const struct engine_delivery *d,
                                               struct engine_send *next);
bool jira_is_final_unanswered(const struct integration_call *c);
