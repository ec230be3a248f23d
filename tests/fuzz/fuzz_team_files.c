/* Fuzzes the loader of team files, and the parser of their stored versions. The input is a list of
 * files, each of which starts with a line "%% PATH". A path that is repeated causes a reload. */
#include "tests/fuzz/fuzz.h"

#include "tests/lib/memory_files.h"

#define LOADS_MAX 4

static void load(struct memory_files *files)
{
    struct config_report report;
    struct global_config *c;

    config_report_init(&report, STR("global.yml"));
    c = memory_files_load(files, &report);
    assert((c == NULL) == (report.errors.n > 0));
    for (size_t i = 0; c != NULL && i < c->teams_n; i++) {
        assert(c->teams[i].policy->steps_n > 0 &&
               c->deepest_first[c->teams[i].rank] == &c->teams[i]);
        assert(global_config_find_team(c, c->teams[i].name) == &c->teams[i]);
    }
    for (size_t i = 0; c != NULL && i < c->files_n; i++)
        assert((c->files[i]->part == NULL) == (c->files[i]->state == CONFIG_FILE_NOT_LOADED));
    assert(c == NULL || rule_for(c, (struct labels){0}) != NULL);
    global_config_unref(c);
    config_report_clear(&report);
}

static bool has_file(const struct memory_files *files, struct str path)
{
    for (size_t i = 0; i < files->n; i++) {
        if (str_eq(files->v[i].path, path))
            return true;
    }
    return false;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct memory_files files = {.last_good = BUF_EMPTY};
    struct str rest = fuzz_text(data, size), path = STR("global.yml");
    struct arena *a = arena_new(0);
    struct file_versions versions;
    size_t loads = 0;

    (void)file_versions_parse(rest, a, &versions);
    do {
        size_t end = 0;

        while (end < rest.n && !str_starts(str_sub(rest, end, rest.n), STR("\n%% ")))
            end++;
        if (has_file(&files, path) && loads++ < LOADS_MAX)
            load(&files);
        memory_files_set(&files, path, str_sub(rest, 0, end));
        rest = str_sub(rest, end + strlen("\n%% "), rest.n);
    } while (rest.n > 0 && str_split(&rest, '\n', &path));
    load(&files);
    buf_clear(&files.last_good);
    arena_free(a);
    return 0;
}
