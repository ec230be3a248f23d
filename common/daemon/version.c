#include "common/daemon/version.h"

#include "common/io/history/db.h"
#include "common/io/store/store.h"

#include <stdio.h>

void version_print(const char *program, const char *version, const char *commit)
{
    (void)printf("%s, version %s\n"
                 "  commit:          %s\n"
                 "  database format: %d\n"
                 "  history format:  %d\n",
                 program, version, commit, STORE_SCHEMA, HISTORY_SCHEMA);
}
