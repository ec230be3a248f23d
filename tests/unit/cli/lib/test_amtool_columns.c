/* Tests the amtool-compatible column layout of CLI tables. */
#include "tests/lib/test.h"

#include "common/cli/lib/amtool_columns.h"

struct cells {
    const char *const *v;
    size_t n;
    const char *tail;
};

#define LINE(end, ...) \
    { \
        .v = (const char *const[]){__VA_ARGS__}, \
        .n = sizeof((const char *const[]){__VA_ARGS__}) / sizeof(char *), .tail = (end) \
    }

static void check(const struct cells *lines, size_t n, const char *want)
{
    struct tabbed t = {0};
    struct buf out;

    buf_init(&out, 0);
    for (size_t i = 0; i < n; i++) {
        for (size_t c = 0; c < lines[i].n; c++)
            tabbed_add(&t, str_from(lines[i].v[c]), CLI_PLAIN);
        tabbed_end(&t, str_from(lines[i].tail));
    }
    tabbed_write(&t, &out);
    assert_str_eq(buf_str(&out), want);
    buf_clear(&out);
    tabbed_clear(&t);
}

static void last_cell_is_padded(void **state)
{
    const struct cells lines[] = {LINE("", "ID", "State"), LINE("", "17", "up")};

    (void)state;
    check(lines, 2, "ID  State  \n17  up     \n");
}

static void empty_cell_is_two_spaces_wide(void **state)
{
    const struct cells lines[] = {LINE("", "a", "", "c")};

    (void)state;
    check(lines, 1, "a    c  \n");
}

static void widths_are_measured_in_code_points(void **state)
{
    const struct cells lines[] = {LINE("", "ü", "x"), LINE("", "ab", "x")};

    (void)state;
    check(lines, 2, "ü   x  \nab  x  \n");
}

/* Uses the layout of the cluster status output, which has two name-value lines, a blank line and a
 * table. The last text on the first two lines and on the table header is not padded. */
static void columns_are_aligned_only_across_adjacent_lines(void **state)
{
    const struct cells lines[] = {
        LINE("ready", "Cluster Status:"),
        LINE("e1", "Node Name:"),
        {.tail = ""},
        LINE("Name", "Address"),
        LINE("", "10.0.0.1:9094", "a"),
        LINE("", "[::1]:1", "bcd"),
    };

    (void)state;
    check(lines, 6,
          "Cluster Status:  ready\n"
          "Node Name:       e1\n"
          "\n"
          "Address        Name\n"
          "10.0.0.1:9094  a    \n"
          "[::1]:1        bcd  \n");
}

static void control_characters_in_cells_are_replaced(void **state)
{
    const struct cells lines[] = {LINE("", "a\nb\tc\x1b[31m", "\xff")};

    (void)state;
    check(lines, 1, "a?b?c?[31m  \xef\xbf\xbd  \n");
}

static void empty_table_prints_nothing(void **state)
{
    (void)state;
    check(NULL, 0, "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(last_cell_is_padded),
        cmocka_unit_test(empty_cell_is_two_spaces_wide),
        cmocka_unit_test(widths_are_measured_in_code_points),
        cmocka_unit_test(columns_are_aligned_only_across_adjacent_lines),
        cmocka_unit_test(control_characters_in_cells_are_replaced),
        cmocka_unit_test(empty_table_prints_nothing),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
