/* The limits, error rules and value mappings of the services that are not in service_limits_chat.c,
 * mainly paging, ticketing, email and SMS services (see service_limits.h). */
#include "common/core/integrations/service_limits.h"

/* The following tables map common priority and severity names to the closest value that the service
 * accepts. An unknown name maps to a level that still gets attention, because a notification that
 * is too loud is safer than one that is too quiet. */

static const struct service_value opsgenie_words[] = {
    {"priority", "P1", "P1"},
    {"priority", "P2", "P2"},
    {"priority", "P3", "P3"},
    {"priority", "P4", "P4"},
    {"priority", "P5", "P5"},
    {"priority", "1", "P1"},
    {"priority", "2", "P2"},
    {"priority", "3", "P3"},
    {"priority", "4", "P4"},
    {"priority", "5", "P5"},
    {"priority", "critical", "P1"},
    {"priority", "page", "P1"},
    {"priority", "emergency", "P1"},
    {"priority", "high", "P2"},
    {"priority", "error", "P2"},
    {"priority", "low", "P4"},
    {"priority", "info", "P5"},
    {"priority", NULL, ""}, /* Omit the priority, so that Opsgenie uses P3. */
    {"responder type", "team", "team"},
    {"responder type", "user", "user"},
    {"responder type", "escalation", "escalation"},
    {"responder type", "schedule", "schedule"},
    /* Not an Opsgenie type. Expanded from a comma-separated list of teams. */
    {"responder type", "teams", "teams"},
    /* An unknown type becomes "user" if a username is set, and "team" otherwise. */
    {"responder type", NULL, ""},
    {NULL},
};

static const struct service_value pagerduty_words[] = {
    {"severity", "critical", "critical"},
    {"severity", "error", "error"},
    {"severity", "warning", "warning"},
    {"severity", "info", "info"},
    {"severity", "page", "critical"},
    {"severity", "crit", "critical"},
    {"severity", "fatal", "critical"},
    {"severity", "emergency", "critical"},
    {"severity", "disaster", "critical"},
    {"severity", "warn", "warning"},
    {"severity", "information", "info"},
    {"severity", "informational", "info"},
    {"severity", "notice", "info"},
    {"severity", "none", "info"},
    {"severity", NULL, "error"}, /* The default value of the severity setting. */
    {NULL},
};

static const struct service_value pushover_words[] = {
    {"priority", "-2", "-2"},
    {"priority", "-1", "-1"},
    {"priority", "0", "0"},
    {"priority", "1", "1"},
    {"priority", "2", "2"},
    {"priority", "lowest", "-2"},
    {"priority", "low", "-1"},
    {"priority", "info", "-1"},
    {"priority", "normal", "0"},
    {"priority", "", "0"},
    {"priority", "warning", "0"},
    {"priority", "high", "1"},
    {"priority", "emergency", "2"},
    {"priority", "critical", "2"},
    {"priority", "page", "2"},
    {"priority", NULL, "1"},
    {NULL},
};

const struct service services_incident[] = {
    {.name = "email",
     .documents = {"https://www.rfc-editor.org/rfc/rfc5321#section-4.2",
                   "https://www.rfc-editor.org/rfc/rfc3463#section-3"},
     /* These are SMTP codes. 552 is also used for a full mailbox (5.2.2), so that rule comes
      * first. */
     .error_rules = {{0, "5.2.2", SERVICE_TEMPORARY},
                     {0, "5.2.3", SERVICE_TOO_LARGE},
                     {0, "5.3.4", SERVICE_TOO_LARGE},
                     {552, NULL, SERVICE_TOO_LARGE}}},

    {.name = "incidentio", .body_bytes_max = 524288}, /* The same limit as in Alertmanager. */

    {.name = "jira",
     .documents = {"https://jira.atlassian.com/browse/JRACLOUD-69262",
                   "https://developer.atlassian.com/cloud/jira/platform/"
                   "build-an-app-that-respects-rate-limits/",
                   "https://github.com/prometheus-community/jiralert/issues/108"},
     /* Jira counts Java characters, which are UTF-16 code units. */
     .texts = {{"summary", 255, SERVICE_UTF16},
               {"description", 32767, SERVICE_UTF16, .lists = true},
               {"label", 255, SERVICE_UTF16}},
     .error_rules = {{400, "exceeds the allowed limit", SERVICE_TOO_LARGE},
                     {400, "CONTENT_LIMIT_EXCEEDED", SERVICE_TOO_LARGE}}},

    {.name = "opsgenie",
     .documents = {"https://docs.opsgenie.com/docs/alerts-and-alert-fields",
                   "https://github.com/prometheus/alertmanager/issues/2088"},
     /* Opsgenie counts Java characters, which are UTF-16 code units. */
     .texts = {{"message", 130, SERVICE_UTF16},
               {"description", 15000, SERVICE_UTF16, .lists = true},
               {"source", 100, SERVICE_UTF16},
               {"entity", 512, SERVICE_UTF16},
               {"note", 25000, SERVICE_UTF16, .lists = true},
               {"tag", 50, SERVICE_UTF16},
               {"action", 50, SERVICE_UTF16}},
     .words = opsgenie_words},

    {.name = "pagerduty",
     .documents = {"https://github.com/PagerDuty/developer-docs/blob/main/docs/events-API-v2/"
                   "01-Overview.md",
                   "https://github.com/PagerDuty/developer-docs/blob/main/docs/events-API-v2/"
                   "02-Trigger-Events.md"},
     .texts = {{"description", 1024, SERVICE_RUNES}},
     .body_bytes_max = 512000,
     .words = pagerduty_words},

    /* ntfy accepts messages of 4096 bytes, but the phones' push services allow only about 4000 for
     * the whole notification. Error 42908 means that the daily quota is used up. */
    {.name = "ntfy",
     .documents = {"https://docs.ntfy.sh/publish/#limitations"},
     .texts = {{"title", 250, SERVICE_BYTES},
               {"message", 2500, SERVICE_BYTES, .lists = true},
               {"click", 512, SERVICE_BYTES}},
     .body_bytes_max = 8000,
     .error_rules = {{429, "42908", SERVICE_PERMANENT}}},

    {.name = "pushover",
     .documents = {"https://pushover.net/api"},
     .texts = {{"title", 250, SERVICE_RUNES},
               {"message", 1024, SERVICE_RUNES, .lists = true},
               {"url", 512, SERVICE_RUNES},
               {"url_title", 100, SERVICE_RUNES}},
     /* A 429 with a JSON error means that the monthly message quota is used up. A 429 without JSON
      * comes from a proxy in front of the API and is retried. */
     .error_rules = {{429, "\"errors\"", SERVICE_PERMANENT}},
     .wait = {.least_ms = 5 * MS_PER_S},
     .words = pushover_words},

    /* SNS counts the attributes toward the message size, so services/sns.c enforces that limit. */
    {.name = "sns",
     .documents = {"https://docs.aws.amazon.com/sdk-for-python/v1/reference/clients/sns/structures/"
                   "MessageAttributeValue/"},
     .texts = {{"subject", 99, SERVICE_RUNES}, {"message", .lists = true}},
     /* A topic may have a lower limit. */
     .error_rules = {{400, "Message too long", SERVICE_TOO_LARGE}}},

    /* Twilio may count a character outside GSM-7 as more than one. The TwiML for a call is limited
     * to 4,000 characters, so the integration also limits the speech after escaping. */
    {.name = "twilio",
     .documents = {"https://www.twilio.com/docs/messaging/api/message-resource",
                   "https://www.twilio.com/docs/api/errors/21617",
                   "https://www.twilio.com/docs/api/errors/32018",
                   "https://www.twilio.com/docs/api/errors/20429",
                   "https://www.twilio.com/docs/api/errors"},
     .texts = {{"text", 1600, SERVICE_UTF16},
               {"text before its last line", 1600 - 450, SERVICE_UTF16},
               {"speech", 1500, SERVICE_RUNES}},
     .error_rules = {{0, "21617", SERVICE_TOO_LARGE},
                     {0, "21658", SERVICE_TOO_LARGE},
                     {0, "32018", SERVICE_TOO_LARGE},
                     {0, "10004", SERVICE_TEMPORARY},   /* Too many concurrent calls. */
                     {0, "21611", SERVICE_TEMPORARY},   /* The number's message queue is full. */
                     {0, "22005", SERVICE_TEMPORARY}}}, /* The account's call queue is full. */

    {.name = "victorops",
     .documents = {"https://help.splunk.com/en/splunk-enterprise/alert-and-respond/splunk-on-call/"
                   "integrations-with-splunk-on-call/"
                   "rest-endpoint-integration-for-splunk-on-call"},
     .texts = {{"state_message", 20480, SERVICE_RUNES, .lists = true}}},

    /* WeChat accepts longer messages but silently truncates them. */
    {.name = "wechat",
     .documents = {"https://developer.work.weixin.qq.com/document/path/90455"},
     .texts = {{"message", 2048, SERVICE_BYTES, .lists = true}}},

    {.name = NULL},
};
