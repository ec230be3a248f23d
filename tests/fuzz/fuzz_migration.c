/* Fuzzes the migrations of both tiers. Each line of the input is a row, which consists of its kind,
 * its key and its value, separated by tabs. A converted value must be a JSON object. */
#include "tests/fuzz/fuzz.h"

#include "common/base/json/json_arena_tree.h"
#include "edge/core/node/migration.h"
#include "global/core/cluster/node/migration.h"

static void convert_rows(row_converter convert, int64_t format, struct str text)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct row_migration m = {.format = format, .arena = a};
    struct str line, number, key;
    uint64_t kind;

    while (str_split(&text, '\n', &line)) {
        const struct json_view *o;
        struct row_op row;

        if (!str_split(&line, '\t', &number) || !str_split(&line, '\t', &key) || line.p == NULL ||
            !str_to_u64(number, &kind))
            continue;
        row = (struct row_op){.kind = (uint32_t)kind, .key = key, .value = line};
        convert(&m, &row);
        assert(row.kind == (uint32_t)kind && str_eq(row.key, key));
        assert(row.value.p == line.p || json_view_parse_object(row.value, a, &o, NULL) == 0);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    for (int64_t format = 1; format <= 2; format++) {
        convert_rows(edge_migrate_row, format, fuzz_text(data, size));
        convert_rows(global_migrate_row, format, fuzz_text(data, size));
    }
    return 0;
}
