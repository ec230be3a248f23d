/* The default templates for digests. Users can redefine both. They produce plain text, which page.c
 * converts to the markup of each service. */
#include "common/core/template/defaults/defaults.h"

/* Formatting is disabled so that line breaks can follow the structure of the templates. */
/* clang-format off */

#define NAME WHOLE(".Title") DETAIL("")

#define COUNT(field, words) \
    "{{ with .Digest." field " }}{{ $separator }}{{ . }} " words "{{ $separator = \", \" }}{{ end }}"

/* For example, "12 incidents at fra1, including DiskFull (db)", or "12 incident updates: 9
 * resolved, 3 acknowledged". */
#define TITLE \
    "{{ if .Digest.Triggered }}" \
        "{{ with .Incident.Team }}" WHOLE(".") ": {{ end }}" \
        "{{ .Digest.Count }} incidents" AT_SITES(".Incident") \
        "{{ with index .Digest.Incidents 0 }}, including " NAME "{{ end }}" \
    "{{ else }}{{ $separator := \": \" }}{{ .Digest.Count }} incident updates" \
        COUNT("Reopened", "firing again") COUNT("Resolved", "resolved") \
        "{{ with .Incident.Expired }} ({{ . }} no longer reported){{ end }}" \
        COUNT("Acknowledged", "acknowledged") COUNT("Reassigned", "reassigned") \
    "{{ end }}"

/* Says what has happened to the incident, or why the page is more than a step of its policy. */
#define REMARK \
    "{{ $why := reReplaceAll \":.*\" \"\" .Reason }}" \
    "{{ if and .Expired (eq $why \"resolved\") (not .By) }}: its sender stopped reporting" \
    "{{ else if eq $why \"acknowledged\" \"resolved\" \"reassigned\" }}: {{ $why }}" \
        "{{ with .ByName }} by " WHOLE(".") "{{ end }}" \
    "{{ else if eq $why \"fires_again\" \"firing_again\" }}: firing again" \
    "{{ else if eq $why \"responder\" }}: help requested" \
    "{{ else if eq $why \"given\" }}: assigned to you" \
    "{{ else if eq $why \"new_alerts\" }}: new alerts" \
    "{{ end }}"

#define TEXT \
    "{{ range $n, $incident := .Digest.Incidents }}{{ if lt $n 5 }}" \
        "- " NAME AT_SITES("") REMARK "{{ with .Suppressed }} (and {{ . }} suppressed){{ end }}\n" \
    "{{ end }}{{ end }}" \
    "{{ if gt .Digest.Count 5 }}and {{ .AlertsBeyond 5 }} more\n{{ end }}" \
    "{{ with .Digest.Earlier }}Still unacknowledged: " NAME "\n{{ end }}"

const struct defaults_row defaults_digest[] = {
    {"tocsin.digest.title", TITLE},
    {"tocsin.digest.text", TEXT},
    {0},
};

/* clang-format on */
