/* Tests the flag syntax that the daemons and tocsinctl share. */
#include "common/daemon/command_line.h"

#include "common/base/buf.h"

#include "tests/lib/test.h"

static const struct flag flags[] = {
    {"output", 'o', true},
    {"quiet", 'q', false},
    {"silenced", 's', false},
    {"silenced-by", 0, true},
};

static void add_token(struct buf *b, const struct command_token *t)
{
    if (t->kind == COMMAND_FLAG)
        buf_add_fmt(b, "[%s%s%s%s]", t->negated ? "!" : "", flags[t->flag].name,
                    t->value != NULL ? "=" : "", t->value != NULL ? t->value : "");
    else if (t->kind == COMMAND_MISSING_VALUE)
        buf_add_fmt(b, "[missing %s]", flags[t->flag].name);
    else if (t->kind == COMMAND_END_OF_FLAGS)
        buf_add_str(b, STR("[end]"));
    else
        buf_add_fmt(b, "[%s %s]", t->kind == COMMAND_ARGUMENT ? "argument" : "unknown", t->text);
}

static void check(const char *text, const char *want)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct buf words CLEARED = BUF_EMPTY, got CLEARED = BUF_EMPTY;
    struct command_line line;
    char *argv[8];
    int argc = 0;

    buf_add_str(&words, str_from(text));
    for (char *rest = words.p; rest != NULL;)
        argv[argc++] = strsep(&rest, " ");
    line = command_line_split(flags, ARRAY_SIZE(flags), argc, argv, a);
    for (size_t i = 0; i < line.n; i++)
        add_token(&got, &line.v[i]);
    assert_string_equal(got.p, want);
}

static void long_flags_are_accepted_in_every_form(void **state UNUSED)
{
    check("--output=a=b --output c --output=", "[output=a=b][output=c][output=]");
    check("--output --quiet --output --", "[output=--quiet][output=--]");
    check("--quiet --no-quiet --quiet=false", "[quiet][!quiet][quiet=false]");
    check("--silenced a", "[silenced][argument a]");
}

static void short_flags_can_be_combined(void **state UNUSED)
{
    check("-sq -o json -qojson", "[silenced][quiet][output=json][quiet][output=json]");
}

static void flags_can_follow_arguments_until_two_dashes(void **state UNUSED)
{
    check("a -q - -- -s --", "[argument a][quiet][argument -][end][argument -s][argument --]");
    check("a --", "[argument a][end]");
}

static void abbreviations_are_unknown(void **state UNUSED)
{
    check("--out=json", "[unknown --out=json]");
    check("--out", "[unknown --out]");
    check("--no-qui", "[unknown --no-qui]");
    check("--sil", "[unknown --sil]");
}

static void first_error_is_the_last_token(void **state UNUSED)
{
    check("-qxs a", "[quiet][unknown -qxs]");
    check("--no-output a", "[unknown --no-output]");
    check("--no-quiet=true", "[unknown --no-quiet=true]");
    check("--output", "[missing output]");
    check("-qo", "[quiet][missing output]");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(long_flags_are_accepted_in_every_form),
        cmocka_unit_test(short_flags_can_be_combined),
        cmocka_unit_test(flags_can_follow_arguments_until_two_dashes),
        cmocka_unit_test(abbreviations_are_unknown),
        cmocka_unit_test(first_error_is_the_last_token),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
