/* Loads the configuration for "tocsinctl receivers test" and selects what to test. This is either a
 * named receiver or all receivers that page a given user. */
#pragma once

#include "common/base/buf.h"
#include "common/cli/lib/command_framework.h"
#include "common/core/model/user.h"
#include "global/core/config/config.h"

struct edge_config;

struct receiver_selection {
    struct edge_config *edge; /* Exactly one of `edge` and `global` is set. */
    struct global_config *global;
    const struct template_set *templates;
    /* If NULL, the receivers of the person's notification rules are tested. */
    const struct receiver *receiver;
    const struct person *person; /* The user given by --user, or NULL. */
    bool pages; /* Whether the receiver is sent pages instead of ordinary notifications. */
    /* Path of the global configuration, or else of the federation file, or else of --config.file.
     * `text` is its content. */
    const char *path;
    struct buf text;
};

/* Returns whether the first argument is a receiver name rather than a label. Without a name, --user
 * selects the receivers. */
bool receiver_selection_is_named(const struct cli_args *a);
/* Loads the configuration and selects the receivers. Call receiver_selection_clear afterwards, even
 * on failure. */
MUST_CHECK int receiver_selection_load(const struct cli_args *a, struct receiver_selection *ret,
                                       struct err *err);
void receiver_selection_clear(struct receiver_selection *s);
