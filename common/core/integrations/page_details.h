/* Provides the incident details of a page (severity, sites and so on) as name-value pairs, for
 * services that show such fields next to the text. Also lets pages use different default templates
 * than Alertmanager's. */
#pragma once

#include "common/core/integrations/message_helpers.h"

#define PAGE_FIELDS_MAX 8

struct page_field {
    const char *title; /* Human-readable title. */
    const char *name;  /* Machine-readable name. */
    const char *value; /* Template for the value. */
    bool brief;        /* True if chat messages include the field. */
};

/* Stores the fields that apply to this page or follow-up in `ret`, which must have room for
 * PAGE_FIELDS_MAX, and returns their number. Returns 0 for an ordinary group notification. */
size_t page_fields(const struct notice *n, struct page_field *ret);
/* Returns whether a setting that was just rendered has produced tocsin's own text. That is false if
 * the user has changed the setting `text` or redefined the template that `default_text` calls. */
bool rendered_own_text(const struct integration_call *c, struct str text, const char *default_text);
/* Returns the template `page_default` if the notice is a page or follow-up and the setting `text`
 * still has its default value `default_text`. Otherwise returns `text`. */
struct str page_text(const struct message *m, struct str text, const char *default_text,
                     const char *page_default);
