/* Fuzzes the readers and the translation of "tocsinctl import". An input is a file as --save writes
 * it. Whatever the responses contain, every generated file must be well-formed. */
#include "common/cli/import/files.h"
#include "common/cli/import/model/translate.h"
#include "common/cli/import/readers/reader.h"
#include "common/core/schema/diagnostics.h"
#include "common/io/sys/zoneinfo.h"

#include "tests/fuzz/fuzz.h"

#include <assert.h>

static void check_file(struct arena *a, const struct generated_file *file)
{
    struct str path = str_from(file->path);
    const struct json_view *json;
    struct config_report report;
    struct yaml_node *yaml;
    int rc;

    config_report_init(&report, path);
    rc = str_ends(path, STR(".json")) ? json_view_parse_object(file->text, a, &json, NULL)
                                      : config_report_parse(&report, file->text, true, a, &yaml);
    assert(rc == 0 || file->text.n > YAML_BYTES_MAX);
    assert(!str_contains(path, STR("..")));
    config_report_clear(&report);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct zoneinfo *zones = zoneinfo_new(NULL);
    struct account a;
    struct reader r = {.a = &a};

    account_init(&a, zones);
    reader_load(&r, (struct str){(const char *)data, size});
    if (reader_run(&r, NULL) == 0) {
        struct generated_files files;

        translate_account(&a);
        files = import_files_generate(&a, STR_EMPTY);
        VEC_EACH (&files, const struct generated_file, file)
            check_file(a.arena, file);
    }
    account_clear(&a);
    zoneinfo_free(zones);
    return 0;
}
