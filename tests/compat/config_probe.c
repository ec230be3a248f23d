/* Validates configuration files for test_config_conformance.py.
 *
 *     config_probe [-c|-u] [-t] [-m N] FILE...
 *
 * For each file, it prints "FILE valid" or "FILE invalid: first error | next error". -c and -u
 * select the classic and the UTF-8 matcher syntax. With -t, it also prints the effective
 * configuration.
 *
 * With -m N, it checks N random mutations of each file instead. A mutation may be valid or invalid,
 * but it must not cause a crash, be rejected without an error message, or change when it is printed
 * and parsed again. */
#include "common/core/config/am_config.h"
#include "tests/lib/config_round_trip.h"

#include <assert.h>
#include <stdlib.h>
#include <unistd.h>

static struct str read_file(struct arena *a, const char *path)
{
    FILE *f = fopen(path, "rb");
    struct buf b;
    int c;

    if (f == NULL) {
        perror(path);
        exit(2);
    }
    buf_init(&b, 0);
    while ((c = getc(f)) != EOF)
        buf_add_char(&b, (char)c);
    (void)fclose(f);

    struct str text = arena_str(a, buf_str(&b));

    buf_clear(&b);
    return text;
}

static bool check_config(const char *path, struct str text, enum matcher_mode mode,
                         bool print_result, bool with_text)
{
    struct arena *a = arena_new(0);
    struct config_report report;
    struct am_config *c = NULL;

    config_report_init(&report, str_from(path));

    bool valid = am_config_parse(text, mode, &c, &report) == 0;

    assert(valid == (report.errors.n == 0));
    if (valid)
        config_assert_round_trip(c, mode);
    if (print_result) {
        (void)printf("%s %s", path, valid ? "valid\n" : "invalid:");
        for (size_t i = 0; i < report.errors.n; i++)
            (void)printf("%s%s", i > 0 ? " | " : " ", report.errors.v[i].text);
        if (!valid)
            (void)printf("\n");
        if (valid && with_text)
            (void)printf(STR_FMT, STR_ARG(config_text(c, a)));
    }
    am_config_free(c);
    config_report_clear(&report);
    arena_free(a);
    return valid;
}

/* ---- Mutations ---- */

static uint64_t seed;

/* Returns a random number below n. Uses xorshift to get the same mutations on every platform. */
static size_t random_below(size_t n)
{
    seed ^= seed << 13;
    seed ^= seed >> 7;
    seed ^= seed << 17;
    return n > 0 ? (size_t)(seed % n) : 0;
}

/* Copies the text to `to` with a typical editing error in one random line. The line is deleted,
 * indented, duplicated or truncated, or its value is replaced. */
static void mutate(struct buf *to, struct str text)
{
    static const char *const values[] = {"null",       "''",
                                         "[]",         "{}",
                                         "yes",        "-1",
                                         "1e3",        "0x",
                                         "'{{ .x'",    "99999999999999999999",
                                         "[null]",     "!!binary aGk=",
                                         "*none",      "{a: b}",
                                         "https://",   "5",
                                         "1h30m",      "<secret>",
                                         "\"\\u0000\""};
    size_t lines = 1, victim, n = 0;
    unsigned kind = (unsigned)random_below(7);
    struct str rest = text, line;

    for (size_t i = 0; i < text.n; i++)
        lines += text.p[i] == '\n';
    victim = random_below(lines);
    while (str_split(&rest, '\n', &line)) {
        size_t colon = str_find_char(line, ':');
        bool hit = n++ == victim;

        if (hit && kind == 0)
            continue;
        if (hit && kind == 1)
            buf_add_str(to, STR("  "));
        if (hit && kind == 2) {
            buf_add_str(to, line);
            buf_add_char(to, '\n');
        }
        if (hit && kind == 3 && line.n > 0)
            line = str_sub(line, 0, random_below(line.n));
        if (hit && kind >= 4 && colon < line.n) {
            buf_add_str(to, str_sub(line, 0, colon + 1));
            buf_add_fmt(to, " %s", values[random_below(ARRAY_SIZE(values))]);
            line = STR_EMPTY;
        }
        buf_add_str(to, line);
        buf_add_char(to, '\n');
    }
}

static void check_mutations(const char *path, struct str text, enum matcher_mode mode, size_t n)
{
    size_t valid = 0;
    struct buf b;

    buf_init(&b, 0);
    seed = 0x9E3779B97F4A7C15u ^ text.n;
    for (size_t i = 0; i < n; i++) {
        buf_reset(&b);
        mutate(&b, text);
        valid += check_config(path, buf_str(&b), mode, false, false);
    }
    (void)printf("%s %zu mutants, %zu valid\n", path, n, valid);
    buf_clear(&b);
}

int main(int argc, char **argv)
{
    enum matcher_mode mode = MATCHER_FALLBACK;
    bool with_text = false;
    size_t n = 0;
    int opt;

    while ((opt = getopt(argc, argv, "cutm:")) != -1) {
        if (opt == 'c')
            mode = MATCHER_CLASSIC;
        else if (opt == 'u')
            mode = MATCHER_UTF8;
        else if (opt == 't')
            with_text = true;
        else if (opt == 'm')
            n = strtoul(optarg, NULL, 10);
        else
            return 2;
    }
    for (int i = optind; i < argc; i++) {
        struct arena *a = arena_new(0);
        struct str text = read_file(a, argv[i]);

        if (n > 0)
            check_mutations(argv[i], text, mode, n);
        else
            (void)check_config(argv[i], text, mode, true, with_text);
        arena_free(a);
    }
    return 0;
}
