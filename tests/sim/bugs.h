/* Planted bugs, which prove that the simulator's checkers can detect real failures. The release
 * build of the simulator applies all patches in tests/sim/bugs to a copy of the sources. Each bug
 * is guarded by `if (BUG(name))`, and at most one is enabled at a time. */
#pragma once

enum bug {
    BUG_none,
#define PLANTED(name, ...) BUG_##name,
#include "tests/sim/bugs.def"
#undef PLANTED
    BUGS
};

extern enum bug bug_selected;
#define BUG(name) (bug_selected == BUG_##name)

/* Returns BUG_none if no planted bug has the name. */
enum bug bug_named(const char *name);
