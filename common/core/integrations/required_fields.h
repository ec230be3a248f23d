/* Texts and addresses without which, or with a wrong one of which, a service refuses all of a
 * message. */
#pragma once

#include "common/core/integrations/service_limits.h"

/* service_text; a blank one becomes the title that the default templates give a group. */
struct str required_text(struct message *m, const char *name, struct str text);
/* It if it is an address of http or https, "" otherwise: better none than no message. */
struct str required_url(struct str url);
/* The same of https alone. */
struct str required_https(struct str url);
/* Line ends and control characters become blanks; of blanks alone nothing is left. */
struct str required_line(struct str text, struct arena *a);
