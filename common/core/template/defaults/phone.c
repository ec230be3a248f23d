/* The default templates for SMS and voice calls. */
#include "common/core/template/defaults/defaults.h"

#define SUMMARY "{{ .CommonAnnotations.summary }}"
/* Spoken before the summaries, because a long speech is truncated at the end. */
#define WARNINGS \
    "{{ if eq .PossibleDuplicate \"site_silent\" }}The site is unreachable. {{ end }}" \
    "{{ if .PossibleDuplicate }}This call may be a duplicate. {{ end }}"

/* Ends each line of the summaries with a period, so that the voice pauses between them. */
#define SPOKEN_SUMMARIES \
    "{{ __tocsin_include \"__tocsin_spoken\" . | reReplaceAll `(?m)^- ` `` " \
    "| reReplaceAll `([^.!?:\\s])(\\n|$)` `$1.$2` }}"
/* A voice cannot pronounce the status that begins Alertmanager's subject. */
#define SPOKEN_SUBJECT \
    "{{ __tocsin_include \"__subject\" . | reReplaceAll `^\\[FIRING:\\d+\\] ` `` " \
    "| reReplaceAll `^\\[RESOLVED\\]` `Resolved:` }}"
#define SPOKEN_BODY IF_PAGE SPOKEN_SUMMARIES "{{ else }}" SUMMARY "{{ end }}"

#define SUMMARIES_IN_ONE_LINE \
    "{{ __tocsin_include \"__tocsin_summaries\" . | reReplaceAll `(?m)^- ` `` " \
    "| reReplaceAll `\\.?\\n` `; ` }}"
#define SMS_BODY IF_PAGE SUMMARIES_IN_ONE_LINE "{{ else }}" SUMMARY "{{ end }}"

#define ALL \
    "{{ with .Digest }} these {{ .Count }} incidents{{ if .Earlier }} and the earlier one{{ end " \
    "}}{{ end }}"

const struct defaults_row defaults_phone[] = {
    {"twilio.default.text", PAGE_OR("__tocsin_message", CALL("__subject") "\n" SUMMARY)},
    {"twilio.default.speech", "On-call alert. " SPOKEN_SUBJECT ". " WARNINGS SPOKEN_BODY},
    {"twilio.default.key", "Press 1 to acknowledge" ALL "."},
    {"twilio.default.answer",
     "Reply " IF_DIGEST "{{ .Digest.Code }}{{ else }}1{{ end }} to acknowledge" ALL "."},
    /* The summary comes last, because the text is shortened to one SMS. */
    {"sms.default.text",
     CALL("__subject") "{{ if .PossibleDuplicate }} (possible duplicate){{ end }}. "
                       "{{ if .SMS.Code }}Reply with the code to acknowledge. {{ end }}" SMS_BODY},
    {0},
};
