/* Templates that fail when somebody is to be told: found while nothing has happened yet, by running
 * each text of a configuration on made-up alerts. Pure, without secrets and files. */
#pragma once

#include "common/core/model/user.h"
#include "common/core/receivers/receivers.h"
#include "common/core/route/route.h"
#include "common/core/template/template.h"

struct template_subject {
    const struct receivers *receivers;
    const struct route *routes; /* the root; NULL: there are none */
    const struct template_set *templates;
    struct template_zones zones;
    struct now now;
    const struct user *user; /* whom the texts are for; NULL: somebody who has every contact */
    struct str text;         /* of the configuration's file: says in which lines the texts stand */
    size_t texts_max;        /* distinct texts; that there are more is said, but no fault. 0: all */
};

/* For a daemon, whose loop waits meanwhile: well below a second. */
#define TEMPLATE_TEXTS_AT_RELOAD 1000

/* Appends the doubts about the template files, and each text that fails, by line; returns their
 * number. Of a failure that hangs on what a label says nothing is known, and nothing said. */
size_t template_faults_find(const struct template_subject *s, struct mistakes *ret);
