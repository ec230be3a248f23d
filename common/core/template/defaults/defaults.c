#include "common/core/template/defaults/defaults.h"

#define SUBJECT CALL("__subject")
#define PRODUCT CALL("__alertmanager")
#define PRODUCT_URL CALL("__alertmanagerURL")

/* Lists the firing or resolved alerts under a heading, if there are any. */
#define LISTED(alerts, prefix, heading, list) \
    "{{ with .Alerts." alerts " }}\n" prefix heading ":\n{{ template \"" list "\" . }}\n{{ end " \
    "}}\n"
#define LISTS(prefix, list) \
    LISTED("Firing", prefix, "Alerts Firing", list) \
    LISTED("Resolved", prefix, "Alerts Resolved", list)

/* PAIRS lists an alert's labels or annotations, and ALERTS lists all alerts in full. `before`
 * precedes each section, and `indent` precedes each list item. */
#define PAIRS(kv, before, indent) \
    before "" kv ":\n{{ range ." kv ".SortedPairs }}" indent \
           "- {{ .Name }} = {{ .Value }}\n{{ end }}"
#define ALERTS(before, indent) \
    "{{ range . }}" PAIRS("Labels", before, indent) PAIRS("Annotations", before, indent) before \
        "Source: {{ .GeneratorURL }}\n{{ end }}"

/* Statuses such as "acknowledged" get the warning color, because the incident is not resolved
 * yet. */
#define COLOR \
    "{{ if eq .Status \"firing\" }}danger{{ else if eq .Status \"resolved\" }}good{{ else }}" \
    "warning{{ end }}"

#define ANNOTATIONS "{{ join \" \" .CommonAnnotations.Values }}\n"

/* Maps the highest alert severity to a Jira priority: critical to High, warning to Medium and info
 * to Low. Resolved alerts count only if no firing alert has a known severity. */
#define PRIORITY \
    "{{ $best := 0 }}{{ range list .Alerts.Firing .Alerts.Resolved }}{{ if eq $best 0 }}" \
    "{{ range . }}{{ $rank := 0 }}" \
    "{{ if eq .Labels.severity \"critical\" }}{{ $rank = 3 }}{{ end }}" \
    "{{ if eq .Labels.severity \"warning\" }}{{ $rank = 2 }}{{ end }}" \
    "{{ if eq .Labels.severity \"info\" }}{{ $rank = 1 }}{{ end }}" \
    "{{ if gt $rank $best }}{{ $best = $rank }}{{ end }}{{ end }}{{ end }}{{ end }}" \
    "{{ index (stringSlice \"\" \"Low\" \"Medium\" \"High\") $best }}"

static const struct defaults_row rows[] = {
    {"__alertmanager", IF_PAGE "tocsin{{ else }}Alertmanager{{ end }}"},
    /* The URL is built from two actions, because HTML escaping must treat the first as a whole URL
     * and the second as a query value. */
    {"__alertmanagerURL",
     IF_PAGE "{{ .Incident.URL }}{{ else if " IS_USER_NOTICE " }}"
             "{{ range .Alerts }}{{ .GeneratorURL }}{{ end }}{{ else }}"
             "{{ .ExternalURL }}/#/alerts?receiver={{ urlquery .Receiver }}{{ end }}"},
    {"__subject",
     PAGE_OR("__tocsin_title",
             "{{ if " IS_USER_NOTICE " }}{{ .GroupLabels.alertname }}"
             "{{ else if eq .NotificationReason \"test\" }}"
             "{{ if ne .Status \"firing\" }}Resolved: {{ end }}Test page from tocsin{{ else }}"
             "[{{ toUpper .Status }}{{ if eq .Status \"firing\" }}:{{ len .Alerts.Firing }}"
             "{{ end }}] {{ join \" \" .GroupLabels.Values }} "
             "{{ if lt (len .GroupLabels) (len .CommonLabels) }}"
             "({{ join \" \" (.CommonLabels.Remove .GroupLabels.Names).Values }}){{ end }}"
             "{{ end }}")},
    {"__description", ""},
    {"__text_alert_list", ALERTS("", " ")},
    {"__text_alert_list_markdown", ALERTS("\n", "  ") "\n"},
    {"__tocsin_compact",
     ANNOTATIONS "{{ with .Alerts.Firing }}Alerts Firing:\n" CALL(
         "__text_alert_list") "{{ end }}\n"
                              "{{ with .Alerts.Resolved }}Alerts Resolved:\n" CALL(
                                  "__text_alert_list") "{{ end }}"},
    {"__tocsin_loose", LISTS("", "__text_alert_list")},
    {"__tocsin_markdown", "\n" LISTS("# ", "__text_alert_list_markdown")},
    {"__tocsin_email_alert", NULL, defaults_add_email_alert},

    {"discord.default.content", ""},
    {"discord.default.message", PAGE_OR("__tocsin_discord", "\n" CALL("__tocsin_loose"))},
    {"discord.default.title", PAGE_OR("__tocsin_markdown_title", SUBJECT)},
    {"email.default.html", NULL, defaults_add_email},
    {"email.default.subject", SUBJECT},
    {"jira.default.description", PAGE_OR("__tocsin_text_link", CALL("__tocsin_markdown"))},
    {"jira.default.priority", PRIORITY},
    {"jira.default.summary", SUBJECT},
    {"mattermost.default.color", COLOR},
    {"mattermost.default.fallback",
     PAGE_OR("__tocsin_line",
             CALL("mattermost.default.title") " | " CALL("mattermost.default.titlelink"))},
    {"mattermost.default.text", PAGE_OR("__tocsin_paragraphs", CALL("__tocsin_markdown"))},
    {"mattermost.default.title", SUBJECT},
    {"mattermost.default.titlelink", PRODUCT_URL},
    {"mattermost.default.username", PRODUCT},
    {"msteams.default.summary", SUBJECT},
    {"msteams.default.text", PAGE_OR("__tocsin_teams", CALL("__tocsin_markdown"))},
    {"msteams.default.title", PAGE_OR("__tocsin_teams_title", SUBJECT)},
    {"msteamsv2.default.text", PAGE_OR("__tocsin_teams", CALL("__tocsin_markdown"))},
    {"msteamsv2.default.title", PAGE_OR("__tocsin_teams_title", SUBJECT)},
    {"ntfy.default.click", PRODUCT_URL},
    {"ntfy.default.message", PAGE_OR("__tocsin_text", ANNOTATIONS)},
    {"ntfy.default.title", SUBJECT},
    {"opsgenie.default.description", PAGE_OR("__tocsin_text_link", CALL("__tocsin_compact"))},
    {"opsgenie.default.message", SUBJECT},
    {"opsgenie.default.source", PRODUCT_URL},
    {"pagerduty.default.client", PRODUCT},
    {"pagerduty.default.clientURL", PRODUCT_URL},
    {"pagerduty.default.description", PAGE_OR("__tocsin_line", SUBJECT)},
    {"pagerduty.default.instances", CALL("__text_alert_list")},
    {"pushover.default.message", PAGE_OR("__tocsin_text", ANNOTATIONS CALL("__tocsin_loose"))},
    {"pushover.default.title", SUBJECT},
    {"pushover.default.url", PRODUCT_URL},
    {"rocketchat.default.alias", PRODUCT},
    {"rocketchat.default.emoji", ""},
    {"rocketchat.default.iconurl", ""},
    {"rocketchat.default.text", PAGE_OR("__tocsin_summaries", "")},
    {"rocketchat.default.title", SUBJECT},
    {"rocketchat.default.titlelink", PRODUCT_URL},
    {"slack.default.callbackid", ""},
    {"slack.default.color", COLOR},
    {"slack.default.fallback",
     PAGE_OR("__tocsin_slack_line",
             CALL("slack.default.title") " | " CALL("slack.default.titlelink"))},
    {"slack.default.footer", PAGE_OR("__tocsin_name", "")},
    {"slack.default.iconemoji", ""},
    {"slack.default.iconurl", ""},
    {"slack.default.pretext", ""},
    {"slack.default.text", PAGE_OR("__tocsin_slack", "")},
    {"slack.default.title", PAGE_OR("__tocsin_slack_title", SUBJECT)},
    {"slack.default.titlelink", PRODUCT_URL},
    {"slack.default.username", PRODUCT},
    {"sns.default.message", PAGE_OR("__tocsin_message", ANNOTATIONS CALL("__tocsin_loose"))},
    {"sns.default.subject", SUBJECT},
    {"telegram.default.message", PAGE_OR("__tocsin_telegram", "\n" CALL("__tocsin_loose"))},
    {"victorops.default.entity_display_name", SUBJECT},
    {"victorops.default.monitoring_tool", PRODUCT},
    {"victorops.default.state_message", PAGE_OR("__tocsin_text_link", CALL("__tocsin_compact"))},
    {"webex.default.message", PAGE_OR("__tocsin_webex", ANNOTATIONS CALL("__tocsin_loose"))},
    {"wechat.default.agent_id", ""},
    {"wechat.default.message",
     PAGE_OR("__tocsin_message",
             SUBJECT "\n" CALL("__tocsin_compact") "\nAlertmanagerUrl:\n" PRODUCT_URL)},
    {"wechat.default.to_party", ""},
    {"wechat.default.to_tag", ""},
    {"wechat.default.to_user", ""},
};

static void add(struct buf *b, const struct defaults_row *r)
{
    buf_add_fmt(b, "{{ define \"%s\" }}", r->name);
    if (r->add != NULL)
        r->add(b);
    else
        buf_add_str(b, str_from(r->body));
    buf_add_str(b, STR("{{ end }}"));
}

void defaults_add_source(struct buf *b)
{
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
        add(b, &rows[i]);
    for (const struct defaults_row *r = defaults_page; r->name != NULL; r++)
        add(b, r);
    for (const struct defaults_row *r = defaults_digest; r->name != NULL; r++)
        add(b, r);
    for (const struct defaults_row *r = defaults_phone; r->name != NULL; r++)
        add(b, r);
    defaults_add_styles(b);
}
