/* The default templates that every template set starts with. Their source is in the .tmpl files of
 * this directory. Use tests/system/lib/page_screens to preview a change. */
#pragma once

#include "common/base/buf.h"

struct default_template_file {
    const char *name, *text;
};

/* The table is terminated by an entry without a name. */
extern const struct default_template_file default_template_files[];

/* Appends the generated templates of the email about an alert group. */
void defaults_add_group_email(struct buf *b);
