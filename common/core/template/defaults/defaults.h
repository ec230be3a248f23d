/* The default templates that every template set starts with. They have the same names and output as
 * Alertmanager's, because configurations rely on them and override them, but their source differs.
 * Pages use tocsin's own wording instead. */
#pragma once

#include "common/base/buf.h"

#define DEFAULTS_NAME "defaults" /* File name shown in error messages. */
#define CALL(name) "{{ template \"" name "\" . }}"
/* Starts a branch for pages. It does not test .Incident, which would fail if the template is called
 * with a single alert, as Alertmanager's templates allow. */
#define IF_PAGE "{{ if __tocsin_page . }}"
/* Calls the template `page` (see page.c) for a page or follow-up, and otherwise renders
 * Alertmanager's text `other`. */
#define PAGE_OR(page, other) IF_PAGE CALL(page) "{{ else }}" other "{{ end }}"

/* Tests for a notice to a user, whose alert name is the complete subject. */
#define IS_USER_NOTICE \
    "eq .NotificationReason \"on call\" \"no answer\" \"standby acknowledgement\" \"edit\""
#define IF_DIGEST "{{ if .Digest }}"

/* clang-format off */
/* Appends a name. The limit only keeps a runaway label from displacing the rest of a message. */
#define WHOLE(of) \
    "{{ $short := printf \"%.64s\" " of " }}{{ $short }}{{ if ne $short " of " }}..{{ end }}"

/* Appends what distinguishes the incident `of` from others with its title, such as " (db)". */
#define DETAIL(of) "{{ with " of ".Detail }} (" WHOLE(".") "){{ end }}"
/* Appends up to four sites of the incident `of`, or else " at ams1, fra1, lon1 and 2 more sites". */
#define AT_SITES(of) \
    "{{ $sites := " of ".Sites }}" \
    "{{ range $i, $site := $sites }}{{ if or (lt $i 3) (eq (len $sites) 4) }}" \
        "{{ if eq $i 0 }} at {{ else }}, {{ end }}" WHOLE("$site") \
    "{{ end }}{{ end }}" \
    "{{ if gt (len $sites) 4 }} and {{ len (slice $sites 3) }} more sites{{ end }}"
/* clang-format on */

struct defaults_row {
    const char *name, *body;    /* `body` is NULL if `add` generates the body. */
    void (*add)(struct buf *b); /* Appends a generated body. NULL if `body` is set. */
};

/* Each table is terminated by an entry without a name. */
extern const struct defaults_row defaults_page[];   /* Templates for pages and follow-ups. */
extern const struct defaults_row defaults_digest[]; /* Templates for digests. */
extern const struct defaults_row defaults_phone[];  /* Templates for SMS and voice calls. */
/* Appends the alert summary template in each service's markup. */
void defaults_add_styles(struct buf *b);

/* Appends the source of all default templates as a series of defines. */
void defaults_add_source(struct buf *b);

void defaults_add_email(struct buf *b); /* Appends the body of email.default.html. */
/* Appends the template for one alert's table row in the default email. */
void defaults_add_email_alert(struct buf *b);
