/* Defines `struct global`, which owns the state of all modules. Only global.c, shutdown.c and
 * node/node.c include this header. All other files use node/node.h. */
#pragma once

#include "global/core/cluster/node/node.h"
#include "global/core/cluster/node/options.h"

struct global {
    /* The first three members must match `struct node_head`. */
    struct engine engine;
    struct node_context context;
    struct node_modules modules;

    char uuid[37];               /* Identifies this node's database. */
    int64_t wake_mono_ms;        /* The wake-up time that the previous engine step requested. */
    int64_t contact_due_mono_ms; /* See health/contact_alarms.h. */
    /* When the shutdown began, and the deadline for sending the final mirrors. The deadline is 0
     * while the node still waits for responses from receivers. */
    int64_t stop_mono_ms, send_until_mono_ms;
    struct {
        struct global_config **v;
        size_t n, cap;
    } retired; /* Configurations to release when the next engine step begins, because this step's
                  output may borrow from them. */
    struct {
        struct engine_reply *v;
        size_t n, cap;
    } replies; /* Replies that wait for the transaction of this engine step. Their strings are
                  borrowed until the step ends. */
    struct global_dry_run dry_run;
};
