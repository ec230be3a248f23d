/* Compares the configurations of the live global nodes, and those of the live edges of each group.
 * The comparison has no state. Use config_differences (file_alarms.h) to also find out since when
 * each difference has existed. */
#pragma once

#include "common/base/arena.h"

struct global;

struct config_place {
    /* A team file or user file, "global.yml", "alertmanager.yml", "federation.yml", "templates" or
     * "logins". */
    struct str file;
    struct str team;        /* The team of a team file or user file, and otherwise "". */
    struct str site, group; /* The edge group, or "" for a file of the global nodes. */
};

struct config_difference {
    struct config_place place;
    bool is_unnamed; /* Only other nodes have this team file, so `file` is a placeholder. */
    struct str text; /* For example, "g3 differs from g1, g2". */
    int64_t since_wall_ms;
};

/* A live node that runs another release, or that has not reported its hashes yet. */
struct uncompared_node {
    struct str node;
    struct str site, group; /* Both are "" for a global node. */
};

struct config_differences {
    struct config_difference *v; /* Never NULL. */
    size_t n;
    struct uncompared_node *uncompared;
    size_t uncompared_n;
};

/* The result is allocated in the arena, and is valid only during the step. */
struct config_differences config_compare(const struct global *g, struct arena *a);
/* Returns a text such as "global.yml" or "federation.yml at fra1". */
struct str config_place_text(const struct config_place *p, struct arena *a);
