#include "common/daemon/options.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/buf.h"
#include "common/base/text/float_text.h"
#include "common/base/text/search.h"
#include "common/base/text/time_text.h"
#include "common/base/vec.h"
#include "common/daemon/command_line.h"
#include "common/daemon/version.h"

#include <stdckdint.h>
#include <stdio.h>

/* Parses one number with its unit from the front of *rest. */
static bool take_duration(struct str *rest, int64_t *ret_ms)
{
    struct buf in_hours CLEARED = BUF_EMPTY;
    size_t digits = 0, end;
    struct str part, unit;

    while (digits < rest->n && (ascii_is_digit(rest->p[digits]) || rest->p[digits] == '.'))
        digits++;
    end = digits;
    while (end < rest->n && !ascii_is_digit(rest->p[end]) && rest->p[end] != '.')
        end++;
    part = str_sub(*rest, 0, end);
    unit = str_sub(part, digits, end);
    *rest = str_sub(*rest, end, rest->n);
    if (!STR_IS_ONE_OF(unit, "d", "w"))
        return go_duration_parse(part, ret_ms, NULL) == 0;
    buf_add_str(&in_hours, str_sub(part, 0, digits));
    buf_add_char(&in_hours, 'h');
    return go_duration_parse(buf_str(&in_hours), ret_ms, NULL) == 0 &&
           !ckd_mul(ret_ms, *ret_ms, str_eq_c(unit, "d") ? 24 : 7 * 24);
}

/* Alertmanager's flags accept Go durations with the additional units d and w, such as 1.5d. */
static int flag_duration_parse(struct str s, int64_t *ret_ms, struct err *err)
{
    const int64_t max_ms = INT64_MAX / 1'000'000; /* Go counts nanoseconds. */
    struct str rest = s;
    bool negative = str_consume(&rest, '-');
    int64_t total_ms = 0, ms;

    if (go_duration_parse(s, ret_ms, NULL) == 0)
        return 0;
    if (!negative)
        (void)str_consume(&rest, '+');
    do {
        if (!take_duration(&rest, &ms) || ckd_add(&total_ms, total_ms, ms) || total_ms > max_ms)
            return err_set(err, -EINVAL,
                           "expected a duration such as 30s, 1h30m or 7d but got '" STR_FMT "'",
                           STR_ARG(s));
    } while (rest.n > 0);
    *ret_ms = negative ? -total_ms : total_ms;
    return 0;
}

static int seconds_parse(struct str s, int64_t *ret_ms, struct err *err)
{
    int64_t n;

    if (!str_to_i64(s, &n) || ckd_mul(&n, n, 1000))
        return flag_duration_parse(s, ret_ms, err);
    *ret_ms = n;
    return 0;
}

/* Alertmanager also accepts an exponent. Helm writes large integers that way, such as 1e+06. */
static bool number_parse(struct str s, int64_t *ret)
{
    double real;

    if (str_to_i64(s, ret))
        return true;
    if (!float_parse(s, &real) || !(real > -0x1p63 && real < 0x1p63))
        return false;
    *ret = (int64_t)real;
    return (double)*ret == real;
}

static int set_value(const struct option_row *row, const char *text, struct err *err)
{
    struct str s = str_from(text);

    switch (row->kind) {
    case OPTION_TEXT:
        *(const char **)row->value = text;
        return 0;
    case OPTION_LIST:
        *VEC_PUSH((struct option_list *)row->value) = text;
        return 0;
    case OPTION_BOOL:
        *(bool *)row->value = str_eq_c(s, "true");
        if (!str_eq_c(s, "true") && !str_eq_c(s, "false"))
            return err_set(err, -EINVAL, "expected true or false but got '%s'", text);
        return 0;
    case OPTION_NUMBER:
        if (!number_parse(s, (int64_t *)row->value))
            return err_set(err, -EINVAL, "expected an integer but got '%s'", text);
        return 0;
    case OPTION_FLOAT:
        if (!float_parse(s, (double *)row->value))
            return err_set(err, -EINVAL, "expected a number but got '%s'", text);
        return 0;
    case OPTION_DURATION:
        return flag_duration_parse(s, (int64_t *)row->value, err);
    case OPTION_SECONDS:
        return seconds_parse(s, (int64_t *)row->value, err);
    case OPTION_SIZE:
        return size_parse(s, (uint64_t *)row->value, err);
    }
    return err_set(err, -EINVAL, "unknown flag type");
}

static void print_help(const struct option_program *p)
{
    printf("usage: %s [<flags>]\n\n%s\n\nFlags:\n", p->name, p->summary);
    printf("  -h, --help\n        Show this help.\n      --version\n        Show the version.\n");
    for (size_t i = 0; i < p->rows_n; i++) {
        const struct option_row *row = &p->rows[i];

        if (row->kind == OPTION_BOOL)
            printf("      --[no-]%s\n", row->name);
        else
            printf("      --%s=%s\n", row->name, row->fallback != NULL ? row->fallback : "…");
        printf("        %s%s%s\n", row->help, row->kind == OPTION_LIST ? " (repeatable)" : "",
               row->kind == OPTION_BOOL && row->fallback != NULL &&
                       strcmp(row->fallback, "true") == 0
                   ? " Enabled by default."
                   : "");
    }
}

static struct flag *flags_of(const struct option_program *p, struct arena *a)
{
    struct flag *flags = ARENA_ARRAY(a, struct flag, p->rows_n);

    for (size_t i = 0; i < p->rows_n; i++) {
        flags[i].name = p->rows[i].name;
        flags[i].needs_value = p->rows[i].kind != OPTION_BOOL;
    }
    return flags;
}

static int reject_token(const struct command_token *t, struct err *err)
{
    struct str text = str_from(t->text), name = str_sub(text, 0, str_find_char(text, '='));

    if (t->kind == COMMAND_MISSING_VALUE)
        return err_set(err, -EINVAL, "expected argument for flag '%s'", t->text);
    if (str_starts(text, STR("--")))
        return err_set(err, -EINVAL, "unknown long flag '" STR_FMT "'", STR_ARG(name));
    return err_set(err, -EINVAL, "unexpected %s", t->text);
}

static int apply_token(const struct option_program *p, const struct command_token *t, bool *seen,
                       struct err *err)
{
    const char *value = t->value != NULL ? t->value : t->negated ? "false" : "true";
    const struct option_row *row;

    if (t->kind != COMMAND_FLAG)
        return reject_token(t, err);
    row = &p->rows[t->flag];
    if (seen[t->flag] && row->kind != OPTION_LIST)
        return err_set(err, -EINVAL, "flag '%s' cannot be repeated", row->name);
    if (row->kind == OPTION_LIST && !seen[t->flag])
        ((struct option_list *)row->value)->n = 0;
    seen[t->flag] = true;
    if (set_value(row, value, err) < 0)
        return err_wrap(err, "--%s", row->name);
    return 0;
}

enum options_result options_parse(const struct option_program *p, int argc, char **argv)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    bool *seen = ARENA_ARRAY(a, bool, p->rows_n);
    struct command_line line =
        command_line_split(flags_of(p, a), p->rows_n, argc > 0 ? argc - 1 : 0, argv + 1, a);
    struct err err;

    for (size_t i = 0; i < p->rows_n; i++) {
        if (p->rows[i].fallback != NULL && set_value(&p->rows[i], p->rows[i].fallback, &err) < 0)
            abort(); /* An invalid default in the option table is a programming error. */
    }
    for (size_t i = 0; i < line.n; i++) {
        const struct command_token *t = &line.v[i];

        if (STR_IS_ONE_OF(str_from(t->text), "--help", "-h")) {
            print_help(p);
            return OPTIONS_DONE;
        }
        if (strcmp(t->text, "--version") == 0) {
            version_print(p->name, TOCSIN_VERSION, p->commit);
            return OPTIONS_DONE;
        }
        if (apply_token(p, t, seen, &err) < 0) {
            fprintf(stderr, "%s: error: %s, try --help\n", p->name, err.text);
            return OPTIONS_BAD;
        }
    }
    return OPTIONS_RUN;
}
