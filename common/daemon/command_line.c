#include "common/daemon/command_line.h"

#include "common/base/buf.h"

#include <getopt.h>

/* For a long option, getopt_long returns this number plus the option's index. */
#define LONG_OPTION 256
#define ARGUMENT 1

struct getopt_table {
    const struct flag *flags;
    size_t flags_n;
    /* The flags in their order, followed by the --no- form of each. */
    struct option *options;
    const char *letters;
};

static struct getopt_table table_of(const struct flag *flags, size_t n, struct arena *a)
{
    struct option *options = ARENA_ARRAY(a, struct option, 2 * n + 1);
    struct buf letters = BUF_EMPTY;

    /* "-" returns the arguments in their order, and ":" leaves the error messages to the caller. */
    buf_add_str(&letters, STR("-:"));
    for (size_t i = 0; i < 2 * n; i++) {
        const struct flag *f = &flags[i % n];
        bool negated = i >= n;

        options[i].name = negated ? arena_fmt(a, "no-%s", f->name).p : f->name;
        options[i].has_arg = f->needs_value && !negated ? required_argument : optional_argument;
        options[i].val = LONG_OPTION + (int)i;
        if (f->letter != '\0' && !negated)
            buf_add_fmt(&letters, "%c%s", f->letter, f->needs_value ? ":" : "");
    }
    return (struct getopt_table){flags, n, options, buf_take(&letters, a).p};
}

/* Interprets the result of the latest call of getopt_long, which has read from `text`. */
static struct command_token token_of(const struct getopt_table *t, int result, const char *text)
{
    struct command_token unknown = {.kind = COMMAND_UNKNOWN_FLAG, .text = text};
    struct command_token ret = {.kind = COMMAND_FLAG, .text = text, .value = optarg};
    struct str word = str_from(text), name = str_sub(word, 2, str_find_char(word, '='));
    size_t index;

    if (result == ARGUMENT)
        return (struct command_token){.kind = COMMAND_ARGUMENT, .text = text};
    if (result == '?')
        return unknown;
    if (result == ':') {
        ret.kind = COMMAND_MISSING_VALUE;
        result = optopt;
    }
    if (result < LONG_OPTION) {
        while (t->flags[ret.flag].letter != result)
            ret.flag++;
        return ret;
    }
    index = (size_t)(result - LONG_OPTION);
    ret.negated = index >= t->flags_n;
    ret.flag = ret.negated ? index - t->flags_n : index;
    if (ret.negated && (t->flags[ret.flag].needs_value || ret.value != NULL))
        return unknown;
    /* getopt_long accepts abbreviations, which a flag in a later release could make ambiguous. */
    return str_eq_c(name, t->options[index].name) ? ret : unknown;
}

struct command_line command_line_split(const struct flag *flags, size_t flags_n, int argc,
                                       char *const *argv, struct arena *a)
{
    static char program[] = "";
    struct getopt_table table = table_of(flags, flags_n, a);
    char **words = ARENA_ARRAY(a, char *, (size_t)argc + 2);
    struct command_line line = {0};
    size_t tokens_max = 0;
    int at = 1, result;

    words[0] = program;
    for (int i = 0; i < argc; i++) {
        words[i + 1] = argv[i];
        tokens_max += argv[i][0] == '-' ? strlen(argv[i]) : 1; /* Up to one for each letter. */
    }
    line.v = ARENA_ARRAY(a, struct command_token, tokens_max);
    optind = 0; /* Resets getopt_long. */
    while ((result = getopt_long(argc + 1, words, table.letters, table.options, NULL)) != -1) {
        struct command_token token = token_of(&table, result, words[at]);

        line.v[line.n++] = token;
        if (token.kind == COMMAND_UNKNOWN_FLAG || token.kind == COMMAND_MISSING_VALUE)
            return line;
        at = optind;
    }
    /* If any words remain, getopt_long has stopped at "--". */
    for (int i = at; i <= argc; i++)
        line.v[line.n++] = (struct command_token){
            .kind = i == at ? COMMAND_END_OF_FLAGS : COMMAND_ARGUMENT, .text = words[i]};
    return line;
}
