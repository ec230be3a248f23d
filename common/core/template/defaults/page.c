/* The default templates for pages and their follow-ups, written for a reader who has just been
 * woken up. The title gives the team, the problem and the sites, usually within 80 characters. It
 * is followed by the alert summaries, the reason for a repeated page, the severity, the start time,
 * the escalation step and one link. The fixed text is all ASCII, because a single other character
 * can halve the capacity of an SMS.
 *
 * All services get the same wording, each in its own markup (see `styles`). Use
 * tests/system/page_screens to preview the results. */
#include "common/core/template/defaults/defaults.h"

/* Formatting is disabled so that line breaks can follow the structure of the templates. */
/* clang-format off */

/* Explains why the user is paged, unless this is the first step. Sets $again to a short phrase for
 * the title, and $sentence to a full sentence for the body. */
#define PAGE_REASON \
    "{{ $why := reReplaceAll \":.*\" \"\" .Incident.Reason }}" \
    "{{ $again := \"\" }}{{ $sentence := \"\" }}" \
    "{{ if ne .Status \"firing\" }}{{ if eq $why \"fires_again\" }}" \
        "{{ $sentence = \"This incident was resolved, but the problem has returned and a new " \
        "incident is open.\" }}{{ end }}" \
    "{{ else if eq $why \"new_alerts\" }}{{ $again = \"new alerts\" }}" \
        "{{ $sentence = \"New alerts have fired since this incident was acknowledged.\" }}" \
    "{{ else if eq $why \"reopened\" }}{{ $again = \"reopened\" }}" \
        "{{ $sentence = \"This incident was reopened and must be acknowledged again.\" }}" \
    "{{ else if eq $why \"firing_again\" }}{{ $again = \"firing again\" }}" \
        "{{ $sentence = \"This incident was resolved but is firing again.\" }}" \
        "{{ with .Incident.ByName }}" \
            "{{ $sentence = printf \"%s It is still acknowledged by %s.\" $sentence . }}{{ end }}" \
    "{{ else if eq $why \"ack_ended\" }}{{ $again = \"unacknowledged\" }}" \
        "{{ $sentence = \"The acknowledgement timed out or was removed.\" }}" \
    "{{ else if eq $why \"suppression_ended\" }}{{ $again = \"suppression ended\" }}" \
        "{{ $sentence = \"A silence or inhibition has ended, and this incident is unacknowledged.\" }}" \
    "{{ else if eq $why \"urgency\" }}{{ $again = \"urgency raised\" }}" \
        "{{ $sentence = \"This incident has become urgent and is unacknowledged.\" }}" \
    "{{ else if eq $why \"support_hours\" }}{{ $again = \"support hours\" }}" \
        "{{ $sentence = \"Support hours have begun, and this incident is unacknowledged.\" }}" \
    "{{ else if eq $why \"shift_change\" }}{{ $again = \"shift change\" }}" \
        "{{ $sentence = \"You are now on call, and this incident is unacknowledged.\" }}" \
    "{{ else if eq $why \"owner\" }}{{ $again = \"reassigned\" }}" \
        "{{ $sentence = printf \"This incident was reassigned to %s.\" .Incident.Team }}" \
    "{{ else if eq $why \"responder\" }}{{ $again = \"help requested\" }}" \
        "{{ $sentence = \"You were added as a responder.\" }}" \
    "{{ else if eq $why \"given\" }}{{ $again = \"assigned to you\" }}" \
        "{{ $sentence = \"This incident was assigned to you.\" }}" \
    "{{ else if eq $why \"severity\" }}{{ $again = printf \"now %s\" .Incident.Severity }}" \
        "{{ $sentence = \"The severity has increased.\" }}" \
    "{{ else if eq $why \"threshold\" }}{{ $again = \"more sites\" }}" \
        "{{ $sentence = printf \"This incident now affects %d sites.\" (len .Incident.Sites) }}" \
    "{{ else }}" \
        "{{ if gt .Incident.Round 1 }}{{ $again = printf \"round %d\" .Incident.Round }}" \
        "{{ else if and (gt .Incident.Step 1) (not .Incident.FollowsWait) }}" \
            "{{ $again = printf \"step %d\" .Incident.Step }}" \
        "{{ else if .Incident.Phase }}{{ $again = \"escalated\" }}{{ end }}" \
        "{{ if eq $why \"standby\" }}" \
            "{{ $sentence = \"Sent directly by the site because it cannot reach a global " \
            "node.\" }}" \
        "{{ else if not (eq $why \"step\" \"\") }}" \
            "{{ $sentence = printf \"Reason: %s.\" .Incident.Reason }}" \
        "{{ else if .Incident.Phase }}" \
            "{{ $sentence = printf \"Team %s has not acknowledged this incident.\" " \
            ".Incident.Team }}" \
        "{{ else if $again }}{{ $sentence = \"This incident is unacknowledged.\" }}{{ end }}" \
    "{{ end }}"

/* Prepends a warning to $sentence if the site is unreachable. */
#define UNREACHABLE \
    "{{ if eq .PossibleDuplicate \"site_silent\" }}" \
        "{{ $sentence = trimSpace (printf \"The site is unreachable. %s\" $sentence) }}{{ end }}"

/* M1: an alert that has only expired is no proof of a recovery. */
#define ALL_EXPIRED "and .Incident.Expired (ge .Incident.Expired (len .Alerts))"
#define EXPIRED \
    "The sender stopped reporting {{ if not (" ALL_EXPIRED ") }}{{ .Incident.Expired }} of these " \
    "alerts{{ else if gt .Incident.Expired 1 }}these alerts{{ else }}this alert{{ end }}, so the " \
    "problem may persist."
#define SUPPRESSED "{{ . }} other alert{{ if gt . 1 }}s are{{ else }} is{{ end }} firing but suppressed."

#define BY "{{ with .Incident.ByName }} by " WHOLE(".") "{{ end }}: "

#define TITLE \
    PAGE_REASON \
    "{{ if eq .Status \"acknowledged\" }}Acknowledged" BY \
    "{{ else if eq .Status \"reassigned\" }}Reassigned to " WHOLE(".Incident.Team") BY \
    "{{ else if eq .Status \"replaced\" }}Replaced by a new page: " \
    "{{ else if ne .Status \"firing\" }}" \
        "{{ if eq $why \"fires_again\" }}Firing again: " \
        "{{ else if .Incident.By }}Resolved" BY \
        "{{ else if " ALL_EXPIRED " }}No longer reported: {{ else }}Resolved: {{ end }}" \
    "{{ else if $again }}" \
        "{{ with .Incident.Team }}" WHOLE(".") ", {{ end }}{{ $again }}: " \
    "{{ else }}" \
        "{{ with .Incident.Team }}" WHOLE(".") ": {{ end }}" \
    "{{ end }}" \
    WHOLE(".Incident.Title") DETAIL(".Incident") AT_SITES(".Incident")

#define SITES \
    "{{ range $i, $site := .Incident.Sites }}{{ if lt $i 8 }}" \
        "{{ if $i }}, {{ end }}{{ $site }}" \
    "{{ end }}{{ end }}" \
    "{{ if gt (len .Incident.Sites) 8 }} and {{ len (slice .Incident.Sites 8) }} more{{ end }}"
#define SINCE "{{ .Incident.OpenedAt | date \"2 Jan 15:04 MST\" }}"
#define STEP \
    "{{ .Incident.Step }}{{ if gt .Incident.Round 1 }}, round {{ .Incident.Round }}{{ end }}"
#define DURATION \
    "{{ (.Incident.EndedAt.Sub .Incident.OpenedAt).Truncate 1000000000 | humanizeDuration }}"
/* Describes the cause in `.`, which is a value of .PossibleDuplicate. */
#define DUPLICATE_CAUSE \
    "{{ if eq . \"ambiguous_send\" }}delivery was retried" \
    "{{ else if eq . \"restart\" }}node restarted" \
    "{{ else if eq . \"takeover\" }}failover" \
    "{{ else if eq . \"dc_split\" }}node unreachable" \
    "{{ else if eq . \"site_silent\" }}site unreachable" \
    "{{ else }}{{ . }}{{ end }}"
#define INCIDENT_NAME \
    "{{ if .Digest }}{{ if .Digest.Triggered }}Digest {{ .Incident.ID }}" \
    "{{ else }}Digest of updates{{ end }}{{ else }}" \
    "Incident {{ printf \"%.8s\" .Incident.ID }}{{ end }}" \
    "{{ with .PossibleDuplicate }} (possible duplicate: " DUPLICATE_CAUSE "){{ end }}"

#define DIGEST_FACTS \
    "{{ if .Digest.Triggered }}Highest severity: {{ .Incident.Severity }}. {{ end }}" \
    "{{ if gt (len .Incident.Sites) 4 }}Sites: " CALL("__tocsin_sites") ". {{ end }}" \
    CALL("__tocsin_name") "."
#define FACTS \
    "Severity: {{ .Incident.Severity }}. Started " CALL("__tocsin_since") ". " \
    "{{ if gt (len .Incident.Sites) 4 }}Sites: " CALL("__tocsin_sites") ". {{ end }}" \
    "{{ if and (eq .Status \"firing\") .Incident.Step (not .Incident.FollowsWait) }}" \
        "Step " CALL("__tocsin_step") ". {{ end }}" \
    "{{ if .Incident.EndedAt.After .Incident.OpenedAt }}Resolved after " CALL("__tocsin_took") \
    ". {{ end }}" CALL("__tocsin_name") "."

/* ---- alerts ---- */

/* Sets $described if the alert has a description and the title starts with its summary, as for an
 * alert from an email. $head is the part of the summary that fits in a title (see WHOLE). */
#define NEEDS_DESCRIPTION(alert) \
    "{{ $head := printf \"%.64s\" " alert ".Annotations.summary }}{{ $described := false }}" \
    "{{ if and $head " alert ".Annotations.description (le (len $head) (len $.Incident.Title)) }}" \
        "{{ $described = eq $head (slice $.Incident.Title 0 (len $head)) }}{{ end }}"

/* Sets $said to the alert's text. The start of the description, on one line, replaces a summary
 * that the title shows completely, and follows a summary that the title truncates. */
#define ALERT_SUMMARY(alert) \
    "{{ $said := or " alert ".Annotations.summary " alert ".Annotations.description " \
        alert ".Annotations.message }}" \
    NEEDS_DESCRIPTION(alert) "{{ if $described }}" \
        "{{ with " alert ".Annotations.description | reReplaceAll `\\s+` ` ` | trimSpace }}" \
            "{{ $start := printf \"%.300s\" . }}" \
            "{{ if ne $start . }}{{ $start = printf \"%s..\" $start }}{{ end }}" \
            "{{ if eq $said $head }}{{ $said = $start }}" \
            "{{ else }}{{ $said = printf \"%s - %s\" $said $start }}{{ end }}" \
        "{{ end }}" \
    "{{ end }}"
#define LABELS(alert) "(join \" \" " alert ".Labels.Values)"

/* Sets $at to the text that distinguishes this alert from the others: its instance, or else the
 * values of its labels that are not common to all alerts. */
#define ALERT_IDENTITY(alert) \
    "{{ $at := " alert ".Labels.instance }}" \
    "{{ if not $at }}" \
        "{{ $at = join \" \" (" alert ".Labels.Remove $.CommonLabels.Names).Values }}" \
    "{{ else if gt (len $.Incident.Sites) 1 }}{{ with " alert ".Labels.site }}" \
        "{{ $at = printf \"%s at %s\" $at . }}" \
    "{{ end }}{{ end }}"

/* Sets $at for the only alert that is not suppressed, whose labels are all common labels. */
#define LONE_IDENTITY(alert) \
    "{{ $at := or " alert ".Labels.instance (join \" \" (" alert ".Labels.Remove " \
    "(stringSlice \"alertname\" \"service\" \"severity\" \"site\" \"team\")).Values) }}"
#define AT "{{ with $at }} ({{ .@e }}){{ end }}"

/* The alert summaries of a page. add_in_style replaces "@l" with the style's line separator,
 * "@e" with the pipeline that escapes user-supplied text, and "@u" with UNREACHABLE unless the
 * style is spoken. */
static const char summaries[] =
    "{{ if .Digest }}{{ $begun := false }}"
        "{{ range __tocsin_lines (__tocsin_include \"tocsin.digest.text\" .) }}@l{{ .@e }}{{ end }}"
    "{{ else }}"
    PAGE_REASON "@u{{ $begun := false }}"
    "{{ $most := 5 }}{{ if ne .Status \"firing\" }}{{ $most = 2 }}{{ end }}"
    "{{ with .Incident.Comment }}@l{{ with $.Incident.ByName }}{{ .@e }}: {{ end }}{{ .@e }}{{ end }}"
    "{{ $shared := and (gt (len .Alerts) 1) .CommonAnnotations.summary }}"
    "{{ if $shared }}{{ $first := index .Alerts 0 }}"
        NEEDS_DESCRIPTION("$first") "{{ $shared = not $described }}{{ end }}"
    "{{ if $shared }}"
        "@l{{ .CommonAnnotations.summary@e }}@l{{ .AlertsBeyond 0 }} alerts: "
        "{{ range $i, $alert := .Alerts }}{{ if lt $i $most }}"
            ALERT_IDENTITY("$alert") "{{ if $i }}, {{ end }}{{ or $at $alert.Labels.alertname@e }}"
        "{{ end }}{{ end }}"
        "{{ with .AlertsBeyond $most }} and {{ . }} more{{ end }}"
    "{{ else }}"
        "{{ range $i, $alert := .Alerts }}{{ if lt $i $most }}@l"
            "{{ if gt (len $.Alerts) 1 }}- {{ end }}"
            ALERT_SUMMARY("$alert")
            "{{ if not $said }}{{ " LABELS("$alert") "@e }}"
            "{{ else }}{{ $said@e }}"
                "{{ if gt (len $.Alerts) 1 }}" ALERT_IDENTITY("$alert") AT
                "{{ else if $.Incident.Suppressed }}" LONE_IDENTITY("$alert") AT "{{ end }}"
            "{{ end }}"
        "{{ end }}{{ end }}"
        "{{ with .AlertsBeyond $most }}@land {{ . }} more alert{{ if gt . 1 }}s{{ end }}{{ end }}"
    "{{ end }}"
    "{{ if .Incident.Expired }}@l" EXPIRED "{{ end }}"
    "{{ with $sentence }}@l{{ . }}{{ end }}"
    "{{ with .Incident.Suppressed }}@l" SUPPRESSED "{{ end }}"
    "{{ end }}";

/* Pipelines that escape text for Slack (https://docs.slack.dev/messaging/formatting-message-text)
 * and for Markdown (https://spec.commonmark.org/0.31.2/#backslash-escapes). */
#define SLACK " | reReplaceAll `&` `&amp;` | reReplaceAll `<` `&lt;` | reReplaceAll `>` `&gt;`"
#define MARKDOWN " | reReplaceAll `([\\\\\\x60*_~|<>\\[\\]#])` `\\$1`"
/* Teams does not always honor backslash escapes, so a space is inserted to stop "](" from forming a
 * link. */
#define TEAMS " | reReplaceAll `\\]\\(` `] (`"
#define ESCAPED(name, escape) "{{ __tocsin_include \"" name "\" ." escape " }}"
static const struct style {
    const char *name, *next, *escape;
    bool spoken; /* A call reports an unreachable site before the summaries (see phone.c). */
} styles[] = {
    {"__tocsin_summaries", "\n", ""},
    {"__tocsin_slack", "\n", SLACK},
    {"__tocsin_escaped", "\n", MARKDOWN},
    {"__tocsin_paragraphs", "\n\n", MARKDOWN},
    /* Not escaped, because Teams does not always honor backslashes. */
    {"__tocsin_cards", "\n\n", ""},
    {"__tocsin_html", "<br>", ""},
    {"__tocsin_preview", " - ", ""},
    {"__tocsin_spoken", "\n", "", .spoken = true},
};

/* Appends the summary of the first alert, or its label values if it has no summary, description or
 * message. */
#define FIRST_SUMMARY \
    "{{ range $i, $alert := .Alerts }}{{ if eq $i 0 }} - " \
    ALERT_SUMMARY("$alert") "{{ or $said " LABELS("$alert") " }}{{ end }}{{ end }}"

/* ---- email ---- */

#define OPEN "{{ if $.Digest }}Open the list{{ else }}Open the incident{{ end }}"
#define FONT "font-family: Helvetica, Arial, sans-serif; "
#define HIDDEN "display: none; max-height: 0; overflow: hidden;"
#define ROW(name, value) \
    "<tr><td style=\"padding: 0 12px 0 0; vertical-align: top;\">" name "</td>" \
    "<td style=\"word-break: break-word;\">" value "</td></tr>\n"

/* The HTML email for a page. Text colors are set only where the background is also set, because the
 * client may use a dark theme. The hidden div is the preview that phones show below the subject. */
static const char mail[] =
    "<!DOCTYPE html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n"
    "<meta name=\"viewport\" content=\"width=device-width\">\n"
    "<meta name=\"color-scheme\" content=\"light dark\">\n"
    "<title>" CALL("__subject") "</title>\n</head>\n"
    "<body style=\"margin: 0; padding: 16px; " FONT "font-size: 16px; line-height: 1.5;\">\n"
    "<div style=\"" HIDDEN "\">" CALL("__tocsin_preview") " - " CALL("__tocsin_facts") "</div>\n"
    "<h1 style=\"margin: 0 0 16px; padding: 12px; font-size: 20px; line-height: 1.3; color: #fff; "
        "{{ if eq .Status \"firing\" }}background-color: #b3261e;"
        "{{ else if eq .Status \"resolved\" }}background-color: #2e7d32;"
        "{{ else }}background-color: #8a5a00;{{ end }}\">" CALL("__subject") "</h1>\n"
    "<p style=\"margin: 0 0 8px;\">" CALL("__tocsin_html") "</p>\n"
    "<p style=\"margin: 0 0 16px; font-size: 14px;\">" CALL("__tocsin_facts") "</p>\n"
    "{{ with .Incident.URL }}<p style=\"margin: 0 0 24px;\"><a href=\"{{ . }}\" style=\""
        "display: inline-block; padding: 14px 28px; font-weight: bold; color: #fff; "
        "background-color: #1a56b0; text-decoration: none;\">" OPEN "</a></p>\n{{ end }}"
    "<table style=\"" FONT "font-size: 13px; border-collapse: collapse;\">\n"
    "{{ range .CommonLabels.SortedPairs }}" ROW("{{ .Name }}", "{{ .Value }}") "{{ end }}"
    "{{ range $i, $alert := .Alerts }}{{ if lt $i 10 }}"
        "{{ with $alert.Labels.Remove $.CommonLabels.Names }}" ROW("Alert", "{{ . }}") "{{ end }}"
    "{{ end }}{{ end }}"
    "</table>\n</body>\n</html>\n";

/* The HTML email for a test page, or for a notice to a user, such as a change of their shifts. */
static const char notice_mail[] =
    "<!DOCTYPE html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n"
    "<meta name=\"viewport\" content=\"width=device-width\">\n"
    "<meta name=\"color-scheme\" content=\"light dark\">\n"
    "<title>" CALL("__subject") "</title>\n</head>\n"
    "<body style=\"margin: 0; padding: 16px; " FONT "font-size: 16px; line-height: 1.5;\">\n"
    "<p><strong>" CALL("__subject") "</strong></p>\n<p>{{ .CommonAnnotations.summary }}</p>\n"
    "</body>\n</html>\n";

/* ---- template table ---- */

#define LINK(before, open, close) "{{ with .Incident.URL }}" before open "{{ . }}" close "{{ end }}"
#define OPEN_LINK(before) LINK(before, "[" OPEN "](", ")")

const struct defaults_row defaults_page[] = {
    {"__tocsin_title", IF_DIGEST CALL("tocsin.digest.title") "{{ else }}" TITLE "{{ end }}"},
    {"__tocsin_since", SINCE},
    {"__tocsin_sites", SITES},
    {"__tocsin_step", STEP},
    {"__tocsin_took", DURATION},
    {"__tocsin_name", INCIDENT_NAME},
    {"__tocsin_facts", IF_DIGEST DIGEST_FACTS "{{ else }}" FACTS "{{ end }}"},
    {"__tocsin_open", OPEN},
    {"__tocsin_line", CALL("__subject") "{{ if not .Digest }}" FIRST_SUMMARY "{{ end }}"},
    {"__tocsin_slack_title", ESCAPED("__subject", SLACK)},
    {"__tocsin_slack_line", ESCAPED("__tocsin_line", SLACK)},
    {"__tocsin_markdown_title", ESCAPED("__subject", MARKDOWN)},
    {"__tocsin_teams_title", ESCAPED("__subject", TEAMS)},
    {"__tocsin_text", CALL("__tocsin_summaries") "\n" CALL("__tocsin_facts")},
    {"__tocsin_text_link", CALL("__tocsin_text") LINK("\n", "", "")},
    {"__tocsin_message", CALL("__subject") "\n" CALL("__tocsin_text_link")},
    {"__tocsin_telegram",
     "{{ if .AsHTML }}<b>" CALL("__subject") "</b>\n" CALL("__tocsin_text")
         LINK("\n", "<a href=\"", "\">" OPEN "</a>")
     "{{ else }}" CALL("__tocsin_message") "{{ end }}"},
    {"__tocsin_discord",
     CALL("__tocsin_escaped") "\n" CALL("__tocsin_facts") OPEN_LINK("\n")},
    {"__tocsin_teams",
     CALL("__tocsin_cards") "\n\n" CALL("__tocsin_facts") OPEN_LINK("\n\n")},
    {"__tocsin_webex",
     "**" CALL("__tocsin_markdown_title") "**\n\n"
     CALL("__tocsin_paragraphs") "\n\n" CALL("__tocsin_facts") OPEN_LINK("\n\n")},
    {"__tocsin_mail", mail},
    {"__tocsin_news", notice_mail},
    {0},
};

/* clang-format on */

static void add_in_style(struct buf *b, const struct style *s)
{
    buf_add_fmt(b, "{{ define \"%s\" }}", s->name);
    for (const char *p = summaries; *p != '\0'; p++) {
        if (*p != '@')
            buf_add_char(b, *p);
        else if (*++p == 'e')
            buf_add_str(b, str_from(s->escape));
        else if (*p == 'u')
            buf_add_str(b, s->spoken ? STR_EMPTY : STR(UNREACHABLE));
        else
            buf_add_fmt(b, "{{ if $begun }}%s{{ end }}{{ $begun = true }}", s->next);
    }
    buf_add_str(b, STR("{{ end }}"));
}

void defaults_add_styles(struct buf *b)
{
    for (size_t i = 0; i < ARRAY_SIZE(styles); i++)
        add_in_style(b, &styles[i]);
}
