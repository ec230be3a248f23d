/* Generates the configuration files for a translated account, without writing them to disk. */
#pragma once

#include "common/cli/import/model/account.h"

#define IMPORT_NAMES_FILE "import-names.json"
#define IMPORT_REPORT_FILE "import-report.txt"

struct generated_file {
    const char *path; /* Relative to the output directory. */
    struct str text;
};

struct generated_files {
    struct generated_file *v;
    size_t n;
};

/* `base` is the beginning of global.yml. If it is empty, placeholder receivers are generated. */
struct generated_files import_files_generate(const struct account *a, struct str base);
