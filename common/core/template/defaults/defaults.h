/* The templates that every set starts with. Their names and what they render to are Alertmanager's,
 * which configurations rely on and override; how they get there is our own. */
#pragma once

#include "common/base/buf.h"

#define DEFAULTS_NAME "defaults" /* the file that messages blame */
#define CALL(name) "{{ template \"" name "\" . }}"
/* .Incident would fail where a template is called with an alert, which Alertmanager's take. */
#define IF_PAGE "{{ if __tocsin_page . }}"
/* Alertmanager's words, unless it is a page (defaults_page.c). */
#define PAGE_OR(page, other) IF_PAGE CALL(page) "{{ else }}" other "{{ end }}"

struct defaults_row {
    const char *name, *body;    /* body NULL: add writes it */
    void (*add)(struct buf *b); /* NULL: body */
};

/* Each ends without a name. */
extern const struct defaults_row defaults_page[];  /* what pages say */
extern const struct defaults_row defaults_phone[]; /* … by SMS and by voice */
void defaults_add_styles(struct buf *b);           /* … as each service reads it */

void defaults_add_source(struct buf *b); /* all of them, as one text of defines */

void defaults_add_email(struct buf *b);       /* the body of email.default.html */
void defaults_add_email_alert(struct buf *b); /* of the rows of one alert in it */
