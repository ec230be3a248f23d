/* The default templates for SMS and voice calls. */
#include "common/core/template/defaults/defaults.h"

#define SUMMARY "{{ .CommonAnnotations.summary }}"
#define UNREACHABLE \
    "{{ if eq .PossibleDuplicate \"site_silent\" }}The site is unreachable. {{ end }}"

const struct defaults_row defaults_phone[] = {
    {"twilio.default.text", PAGE_OR("__tocsin_message", CALL("__subject") "\n" SUMMARY)},
    {"twilio.default.speech",
     "Alarm. " CALL("__subject") ". " UNREACHABLE PAGE_OR("__tocsin_summaries", SUMMARY)},
    {"twilio.default.key", "Press 1 to acknowledge."},
    {"twilio.default.answer", "Answer 1 to acknowledge."},
    {0},
};
