#include "tests/sim/bugs.h"

#include <string.h>

enum bug bug_selected;

enum bug bug_named(const char *name)
{
    static const char *const names[BUGS] = {
#define PLANTED(name, ...) [BUG_##name] = #name,
#include "tests/sim/bugs.def"
#undef PLANTED
    };

    for (enum bug bug = BUG_none + 1; bug < BUGS; bug++) {
        if (strcmp(name, names[bug]) == 0)
            return bug;
    }
    return BUG_none;
}
