/* Sanitizes fields that would make a service reject the whole message if they were empty or
 * malformed. */
#pragma once

#include "common/core/integrations/service_limits.h"

/* Renders a field like service_text, but returns the default title of the group if the result is
 * blank. */
struct str required_text(struct message *m, const char *name, struct str text);
/* Returns `url` if it is a valid HTTP or HTTPS URL, and an empty string otherwise, because omitting
 * a link is better than having the message rejected. */
struct str required_url(struct str url);
/* Returns `url` if it is a valid HTTPS URL, and an empty string otherwise. */
struct str required_https(struct str url);
/* Replaces line breaks and other control characters with spaces. Returns an empty string if only
 * white space remains. */
struct str required_line(struct str text, struct arena *a);

/* Returns `text` with each invalid byte replaced with U+FFFD. Valid text is not copied. */
struct str required_utf8(struct str text, struct arena *a);
