/* Parses the options and arguments of a command line, and looks up option values for the
 * commands. */
#include "common/base/text/typo.h"
#include "common/cli/lib/command_framework.h"
#include "common/cli/lib/option_defaults.h"
#include "common/daemon/command_line.h"

#include <assert.h>

#define SWITCHED_OFF "no"

struct flags {
    struct flag *v;
    size_t n, cap;
};

static const struct cli_option *find_option(const struct cli_command *c, const char *name)
{
    for (size_t s = 0; s < CLI_SETS_MAX; s++) {
        for (size_t i = 0; i < c->sets[s].n; i++) {
            if (strcmp(name, c->sets[s].options[i].name) == 0)
                return &c->sets[s].options[i];
        }
    }
    return NULL;
}

static void add_flags(struct flags *flags, const struct cli_command *c)
{
    for (size_t s = 0; s < CLI_SETS_MAX; s++) {
        for (size_t i = 0; i < c->sets[s].n; i++) {
            const struct cli_option *o = &c->sets[s].options[i];

            *VEC_PUSH(flags) = (struct flag){o->name, o->letter, o->value != NULL};
        }
    }
}

bool cli_takes_next(const char *group, const char *text)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    char *word = xstrdup(text);
    size_t n = strlen(group);
    struct flags flags = {0};
    struct command_line line;

    VEC_EACH (cli_commands(), const struct cli_command, c) {
        if (n == 0 || (strncmp(c->name, group, n) == 0 && (c->name[n] == ' ' || c->name[n] == 0)))
            add_flags(&flags, c);
    }
    line = command_line_split(flags.v, flags.n, 1, &word, scratch);
    free(flags.v);
    free(word);
    return line.v[line.n - 1].kind == COMMAND_MISSING_VALUE;
}

/* --- Parsing --- */

static int add_given(struct cli_args *a, const struct cli_option *o, const char *value)
{
    if (o->once && cli_get_given(a, o->name) != NULL)
        return cli_fail("option --%s can be specified only once", o->name);
    if (a->given_n == CLI_GIVEN_MAX)
        return cli_fail("too many options (maximum %d)", CLI_GIVEN_MAX);
    a->given[a->given_n++] = (struct cli_given){.option = o, .value = value};
    return 0;
}

static const char *find_similar_option(const struct cli_args *a, const char *text)
{
    struct str name = str_from(text);

    while (name.n > 0 && name.p[0] == '-')
        name = str_sub(name, 1, name.n);
    name = str_sub(name, 0, str_find_char(name, '='));
    for (size_t s = 0; s < CLI_SETS_MAX; s++) {
        const struct cli_option_set *set = &a->command->sets[s];

        for (size_t i = 0; i < set->n; i++) {
            if (word_is_typo(name, str_from(set->options[i].name)))
                return set->options[i].name;
        }
    }
    return NULL;
}

static int unknown_option(const struct cli_args *a, const char *text)
{
    const char *similar = find_similar_option(a, text);

    if (similar != NULL)
        return cli_fail("unknown option %s; did you mean --%s?", text, similar);
    return cli_fail("unknown option %s; see %s %s --help", text, cli_program(), a->command->name);
}

static int add_option(struct cli_args *a, const struct cli_option *o, const struct command_token *t)
{
    if (t->kind == COMMAND_MISSING_VALUE)
        return cli_fail("option --%s requires a value: --%s %s", o->name, o->name, o->value);
    if (o->value != NULL)
        return add_given(a, o, t->value);
    if (t->value != NULL)
        return cli_fail("option --%s does not take a value", o->name);
    return add_given(a, o, t->negated ? SWITCHED_OFF : "");
}

static int add_argument(struct cli_args *a, const char *text, size_t max)
{
    if (a->args_n == max)
        return cli_fail("unexpected argument \"%s\"; see %s %s --help", text, cli_program(),
                        a->command->name);
    a->args[a->args_n++] = text;
    return 0;
}

/* Runs the checks that need the complete command line. Required options must be present, and
 * switches from the settings files must have a boolean value. */
static int check_options(const struct cli_args *a)
{
    for (size_t s = 0; s < CLI_SETS_MAX; s++) {
        for (size_t i = 0; i < a->command->sets[s].n; i++) {
            const struct cli_option *o = &a->command->sets[s].options[i];
            const char *value = cli_get(a, o->name);
            bool on;

            if (o->required && value == NULL)
                return cli_fail("required flag --%s not provided", o->name);
            if (o->value == NULL && value != NULL && !settings_parse_bool(value, &on))
                return cli_fail("option %s has the invalid value \"%s\" in the config file; "
                                "expected true or false",
                                o->name, value);
        }
    }
    return 0;
}

struct args_range {
    size_t min, max;
};

static struct args_range args_range_of(const struct cli_command *c)
{
    struct args_range range = {.min = c->needs_list};
    struct str rest = str_from(c->args), word;

    while (str_split(&rest, ' ', &word)) {
        range.min += word.p[0] != '[' && !str_ends(word, STR("..."));
        range.max++;
    }
    if (str_contains(str_from(c->args), STR("...")))
        range.max = SIZE_MAX;
    return range;
}

int cli_parse(struct cli_args *a, int argc, char *const *argv)
{
    const struct cli_command *c = a->command;
    struct args_range range = args_range_of(c);
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    struct flags flags = {0};
    struct command_line line;
    int rc = 0;

    add_flags(&flags, c);
    line = command_line_split(flags.v, flags.n, argc, argv, scratch);
    for (size_t i = 0; i < line.n && rc == 0; i++) {
        const struct command_token *t = &line.v[i];

        if (t->kind == COMMAND_ARGUMENT)
            rc = add_argument(a, t->text, range.max);
        else if (t->kind == COMMAND_UNKNOWN_FLAG)
            rc = unknown_option(a, t->text);
        else if (t->kind != COMMAND_END_OF_FLAGS)
            rc = add_option(a, find_option(c, flags.v[t->flag].name), t);
    }
    free(flags.v);
    if (rc != 0)
        return rc;
    if (a->args_n < range.min)
        return cli_fail("missing argument: \"%s\" requires %s; see %s %s --help", c->name, c->args,
                        cli_program(), c->name);
    return check_options(a);
}

/* --- Option lookup --- */

static const char *next_given(const struct cli_args *a, const char *name, size_t *at)
{
    for (; *at < a->given_n; ++*at)
        if (strcmp(a->given[*at].option->name, name) == 0)
            return a->given[(*at)++].value;
    return NULL;
}

bool cli_has_option(const struct cli_args *a, const char *name)
{
    return find_option(a->command, name) != NULL;
}

static const char *default_of(const struct cli_args *a, const char *name)
{
    const struct cli_option *o = find_option(a->command, name);
    const char *value = NULL;

    assert(o != NULL);
    if (a->settings != NULL)
        value = settings_find(a->settings, name, cli_settings_of(a->command));
    return value != NULL ? value : o->fallback;
}

const char *cli_next(const struct cli_args *a, const char *name, size_t *at)
{
    bool first = *at == 0;
    const char *value = next_given(a, name, at);

    if (value == NULL && first) {
        *at = a->given_n + 1; /* Return the default only once. */
        value = default_of(a, name);
    }
    return value;
}

const char **cli_get_all(const struct cli_args *a, const char *name, size_t *ret_n)
{
    const char **v = ARENA_ARRAY(cli_arena(), const char *, a->given_n + 2);
    size_t at = 0;

    for (*ret_n = 0; (v[*ret_n] = cli_next(a, name, &at)) != NULL;)
        ++*ret_n;
    return v;
}

const char *cli_get_given(const struct cli_args *a, const char *name)
{
    const char *value, *last = NULL;
    size_t at = 0;

    assert(cli_has_option(a, name));
    while ((value = next_given(a, name, &at)) != NULL)
        last = value;
    return last;
}

const char *cli_get(const struct cli_args *a, const char *name)
{
    const char *value = cli_get_given(a, name);

    return value != NULL ? value : default_of(a, name);
}

bool cli_on(const struct cli_args *a, const char *name)
{
    const char *value = cli_get(a, name);
    bool on = false;

    return value != NULL && settings_parse_bool(value, &on) && on;
}
