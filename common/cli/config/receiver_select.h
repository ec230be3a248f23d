/* What `tocsinctl receivers test` tries: a receiver of one of the configuration files, or those by
 * which a user is paged. */
#pragma once

#include "common/base/buf.h"
#include "common/cli/lib/cli.h"
#include "common/core/model/user.h"
#include "global/core/config/config.h"

struct edge_config;

struct receiver_subject {
    struct edge_config *edge; /* one of both */
    struct global_config *global;
    const struct template_set *templates;
    const struct receiver *receiver; /* NULL: those of the person's rules */
    const struct person *person;     /* NULL: nobody in particular */
    bool pages;                      /* it is for pages */
    const char *path;                /* of the file that has the receivers, and its text */
    struct buf text;
};

/* args[0] is the receiver, unless it is a label; then --user says whose. */
bool receiver_subject_is_named(const struct cli_args *a);
/* To be cleared, whatever is returned. */
MUST_CHECK int receiver_subject_load(const struct cli_args *a, struct receiver_subject *ret,
                                     struct err *err);
void receiver_subject_clear(struct receiver_subject *s);
