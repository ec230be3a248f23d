#include "common/cli/lib/command_framework.h"

#include "common/base/text/search.h"
#include "common/base/text/typo.h"
#include "common/cli/lib/am_client.h"
#include "common/cli/lib/option_defaults.h"
#include "common/cli/lib/table.h"
#include "common/daemon/version.h"

#include <stdarg.h>
#include <stdio.h>
#include <unistd.h>

#define NAME_BYTES_MAX 128

/* --- Output --- */

/* Whether the binary was invoked as amtool. If so, the output imitates amtool's because scripts
 * match on it. */
static bool invoked_as_amtool;
static struct cli_commands all_commands;

static void set_program_name(const char *path)
{
    const char *slash = strrchr(path, '/');

    invoked_as_amtool = strcmp(slash != NULL ? slash + 1 : path, "amtool") == 0;
}

const char *cli_program(void)
{
    return invoked_as_amtool ? "amtool" : "tocsinctl";
}

const struct cli_commands *cli_commands(void)
{
    return &all_commands;
}

enum cli_settings cli_settings_of(const struct cli_command *c)
{
    for (size_t s = 0; s < CLI_SETS_MAX; s++) {
        if (c->sets[s].options == am_options)
            return CLI_SETTINGS_AMTOOL;
        if (c->sets[s].options == cli_http_options)
            return CLI_SETTINGS_OWN;
    }
    return c->reads_settings ? CLI_SETTINGS_OWN : CLI_SETTINGS_NONE;
}

struct arena *cli_arena(void)
{
    static struct arena *arena;

    if (arena == NULL)
        arena = arena_new(0);
    return arena;
}

const char *cli_text(const char *fmt, ...)
{
    struct buf b = BUF_EMPTY;
    va_list ap;

    va_start(ap, fmt);
    buf_add_vfmt(&b, fmt, ap);
    va_end(ap);
    return buf_take(&b, cli_arena()).p;
}

int cli_fail(const char *fmt, ...)
{
    va_list ap;

    /* Preserve the order of output if stdout and stderr share a terminal or pipe. */
    fflush(stdout);
    va_start(ap, fmt);
    fprintf(stderr, "%s: error: ", cli_program());
    table_vprint_clean(stderr, fmt, ap);
    fputs(invoked_as_amtool ? "\n\n" : "\n", stderr);
    va_end(ap);
    return 1;
}

void cli_warn(const char *fmt, ...)
{
    va_list ap;

    fflush(stdout);
    va_start(ap, fmt);
    fprintf(stderr, "Warning: ");
    table_vprint_clean(stderr, fmt, ap);
    fputc('\n', stderr);
    va_end(ap);
}

bool cli_confirm(const char *question)
{
    char line[16] = "";

    /* Print the output before the prompt, even if the output is redirected. */
    (void)fflush(stdout);
    (void)fprintf(stderr, "%s [y/N] ", question);
    return fgets(line, sizeof(line), stdin) != NULL && (line[0] == 'y' || line[0] == 'Y');
}

const char *cli_color(enum cli_color c)
{
    static const char *const codes[] = {
        [CLI_PLAIN] = "\033[0m",  [CLI_RED] = "\033[31m", [CLI_YELLOW] = "\033[33m",
        [CLI_GREEN] = "\033[32m", [CLI_BOLD] = "\033[1m",
    };

    if (!isatty(STDOUT_FILENO) || getenv("NO_COLOR") != NULL)
        return "";
    return codes[c];
}

/* --- Finding the command --- */

/* A command line, split into the command name and the remaining arguments. The words of the name
 * can be interleaved with options. */
struct line {
    /* Words of the command name found so far. They may name only a group. */
    char name[NAME_BYTES_MAX];
    char **rest;
    int rest_n;
    const char *word; /* First argument that is neither an option nor part of the name, or NULL. */
    bool help, version;
    const char *commit;
};

static const struct cli_command *find_exact(const struct line *l)
{
    VEC_EACH (&all_commands, const struct cli_command, c) {
        if (strcmp(c->name, l->name) == 0)
            return c;
    }
    return NULL;
}

/* Returns the default command of the group l->name, or NULL. That command's name has exactly one
 * more word than the group's. */
static const struct cli_command *find_group_default(const struct line *l)
{
    size_t n = strlen(l->name);

    VEC_EACH (&all_commands, const struct cli_command, c) {
        if (c->is_group_default && n > 0 && strncmp(c->name, l->name, n) == 0 &&
            c->name[n] == ' ' && strchr(c->name + n + 1, ' ') == NULL)
            return c;
    }
    return NULL;
}

/* Accepts "list" for the commands that list things under another name. */
static bool apply_alias(struct line *l, const char *name)
{
    static const struct {
        const char *alias, *name;
    } aliases[] = {{"heartbeats list", "heartbeats"},
                   {"oncall list", "oncall"},
                   {"schedule list", "schedule show"},
                   {"sites list", "sites"},
                   {"teams list", "teams"}};

    for (size_t i = 0; i < ARRAY_SIZE(aliases); i++) {
        if (strcmp(name, aliases[i].alias) == 0) {
            (void)snprintf(l->name, sizeof(l->name), "%s", aliases[i].name);
            return true;
        }
    }
    return false;
}

/* Appends `word` to the name and returns true if the result is a command name or the leading words
 * of one. */
static bool extend_name(struct line *l, const char *word)
{
    char longer[NAME_BYTES_MAX];
    int n =
        snprintf(longer, sizeof(longer), "%s%s%s", l->name, l->name[0] != '\0' ? " " : "", word);

    if (n < 0 || (size_t)n >= sizeof(longer) || word[0] == '\0')
        return false;
    VEC_EACH (&all_commands, const struct cli_command, c) {
        if (strncmp(c->name, longer, (size_t)n) == 0 && (c->name[n] == '\0' || c->name[n] == ' ')) {
            memcpy(l->name, longer, (size_t)n + 1);
            return true;
        }
    }
    return apply_alias(l, longer);
}

/* Recognizes --help, -h and --version in any option position, and "help" and "version" in place of
 * a command. Returns whether `text` was one of them. */
static bool parse_help_or_version(struct line *l, const char *text, bool naming)
{
    bool word = naming && l->name[0] == '\0';

    if (strcmp(text, "--help") == 0 || strcmp(text, "-h") == 0 ||
        (word && strcmp(text, "help") == 0))
        return l->help = true;
    if (strcmp(text, "--version") == 0 || (word && strcmp(text, "version") == 0))
        return l->version = true;
    return false;
}

static void split_command_line(struct line *l, int argc, char **argv)
{
    /* `naming` is true while words can still extend the command name. `options` is true until "--"
     * is seen. */
    bool naming = true, options = true;

    for (int i = 0; i < argc; i++) {
        const char *text = argv[i];

        if ((options && parse_help_or_version(l, text, naming)) ||
            (naming && text[0] != '-' && extend_name(l, text)))
            continue;
        if (options && strcmp(text, "--") == 0) {
            naming = options = false;
        } else if (options && text[0] == '-' && text[1] != '\0') {
            if (cli_takes_next(l->name, text) && i + 1 < argc)
                l->rest[l->rest_n++] = argv[i++];
        } else {
            naming = false;
            if (l->word == NULL)
                l->word = text;
        }
        l->rest[l->rest_n++] = argv[i];
    }
}

static int run_command(const struct cli_command *c, const struct line *l,
                       int (*run)(const struct cli_args *a))
{
    struct cli_args a = {.command = c,
                         .args = ARENA_ARRAY(cli_arena(), const char *, (size_t)l->rest_n + 1)};
    struct err err;

    if (cli_settings_of(c) != CLI_SETTINGS_NONE &&
        settings_load(cli_settings_of(c), &a.settings, &err) < 0)
        (void)cli_fail("%s", err.text);
    else if (cli_parse(&a, l->rest_n, l->rest) == 0)
        return run(&a);
    return c->usage_status != 0 ? c->usage_status : 1;
}

/* Suggests a correction for the mistyped l->word. Returns a command or group name up to and
 * including the corrected word, or an empty string. */
static struct str find_similar_command(const struct line *l)
{
    size_t begin = strlen(l->name) + (l->name[0] != '\0');

    VEC_EACH (&all_commands, const struct cli_command, c) {
        struct str name = str_from(c->name), word;

        if (name.n <= begin || strncmp(name.p, l->name, strlen(l->name)) != 0)
            continue;
        word = str_sub(name, begin, name.n);
        word = str_sub(word, 0, str_find_char(word, ' '));
        if (word_is_typo(word, str_from(l->word)))
            return str_sub(name, 0, begin + word.n);
    }
    return STR_EMPTY;
}

static int unknown_command(const struct line *l)
{
    const char *space = l->name[0] != '\0' ? " " : "";
    struct str similar = find_similar_command(l);

    if (similar.n > 0)
        return cli_fail("unknown command \"%s%s%s\"; did you mean \"" STR_FMT "\"?", l->name, space,
                        l->word, STR_ARG(similar));
    return cli_fail("unknown command \"%s%s%s\"; see %s %s%s", l->name, space, l->word,
                    cli_program(), l->name, l->name[0] != '\0' ? " --help" : "help --all");
}

static int no_command(const struct line *l)
{
    bool all = invoked_as_amtool; /* amtool's help lists all of its commands. */

    if (l->name[0] != '\0' && (l->word == NULL || l->help))
        return cli_help_group(l->name) && l->help ? 0 : 1;
    if (l->word != NULL)
        return unknown_command(l);
    if (l->rest_n > 0 && !l->help)
        return cli_fail("no command specified; see %s --help", cli_program());
    for (int i = 0; i < l->rest_n; i++)
        all |= strcmp(l->rest[i], "--all") == 0;
    return cli_help_list(all);
}

/* Returns whether l->word, the first argument of the group's default command `c`, was probably
 * meant as a subcommand. */
static bool looks_like_subcommand(const struct line *l, const struct cli_command *c)
{
    struct str word = str_from(l->word);

    if (STR_IS_ONE_OF(word, "list", "ls", "show", "get", "all", "delete", "remove", "rm", "create",
                      "new"))
        return true;
    /* These words are plausible alert names, but not plausible file names. */
    return c->creates_file && (STR_IS_ONE_OF(word, "check", "help", "info", "prune", "restore",
                                             "run", "start", "status") ||
                               find_similar_command(l).n > 0);
}

/* Runs the default command of a group. As in amtool, "silence list" runs "silence query" with
 * alertname="list". That is rarely what the user wants, so it causes a warning. */
static int run_group_default(const struct line *l, const struct cli_command *c)
{
    if (l->word != NULL && c->args == NULL)
        return unknown_command(l);
    if (l->word == NULL || !looks_like_subcommand(l, c))
        return run_command(c, l, c->run);
    if (c->creates_file && access(l->word, F_OK) < 0)
        return cli_fail("unknown command \"%s %s\"; see %s %s --help, or use \"%s %s\" to create a "
                        "file with that name",
                        l->name, l->word, cli_program(), l->name, c->name, l->word);
    cli_warn("\"%s\" is not a subcommand, so it is used as %s for \"%s\"; see %s %s --help",
             l->word, cli_settings_of(c) == CLI_SETTINGS_AMTOOL ? "the alert name" : "an argument",
             c->name, cli_program(), l->name);
    return run_command(c, l, c->run);
}

static int run_line(const struct line *l)
{
    const struct cli_command *c = find_exact(l);

    if (l->version) {
        version_print(cli_program(),
                      invoked_as_amtool ? ALERTMANAGER_VERSION " (tocsinctl " TOCSIN_VERSION ")"
                                        : TOCSIN_VERSION,
                      l->commit);
        return 0;
    }
    if (l->help && c != NULL)
        return cli_help_command(c);
    if (c == NULL && !l->help) {
        c = find_group_default(l);
        if (c != NULL)
            return run_group_default(l, c);
    }
    return c != NULL ? run_command(c, l, c->run) : no_command(l);
}

/* Prints ID completions if the command takes an ID. The partial word is passed as the ID argument
 * so that parsing succeeds. Errors are discarded because they would disturb the user's typing. */
static void offer_ids(struct line *l, char *word)
{
    const struct cli_command *c = find_exact(l);

    if (c == NULL || c->args == NULL || strncmp(c->args, "ID", 2) != 0 || word[0] == '-' ||
        freopen("/dev/null", "w", stderr) == NULL)
        return;
    l->rest[l->rest_n++] = word;
    (void)run_command(c, l, cli_complete_ids);
}

/* Prints completion candidates. `argv` holds the words up to the cursor. The last word is the one
 * being completed and may be empty. */
static int complete(struct line *l, int argc, char **argv)
{
    const char *word = argc > 0 ? argv[argc - 1] : "", *before = argc > 1 ? argv[argc - 2] : "";

    split_command_line(l, argc - 1, argv);
    if (before[0] == '-' && cli_takes_next(l->name, before))
        return 0;
    cli_complete(l->name, word[0] == '-');
    if (argc > 0)
        offer_ids(l, argv[argc - 1]);
    return 0;
}

/* Handles the built-in flags of kingpin, amtool's command-line library, which replace a command.
 * Returns the exit status, or -1 if the first argument is not such a flag. */
static int run_special(struct line *l, int argc, char **argv)
{
    struct str what = argc > 1 ? str_from(argv[1]) : STR_EMPTY;

    if (str_eq_c(what, "--completion-bash"))
        return complete(l, argc - 2, argv + 2);
    if (str_starts(what, STR("--completion-script-")))
        return cli_completion_script(argv[1] + strlen("--completion-script-"));
    if (str_eq_c(what, "--help-long"))
        return cli_help_long();
    return -1;
}

int cli_main(const struct cli_table *const *tables, size_t tables_n, const char *commit, int argc,
             char **argv)
{
    struct line l = {.commit = commit, .rest = ARENA_ARRAY(cli_arena(), char *, (size_t)argc + 1)};
    int status;

    for (size_t t = 0; t < tables_n; t++) {
        for (size_t i = 0; i < tables[t]->n; i++)
            *VEC_PUSH(&all_commands) = tables[t]->commands[i];
    }
    if (argc > 0)
        set_program_name(argv[0]);
    status = run_special(&l, argc, argv);

    if (status < 0) {
        if (argc > 0)
            split_command_line(&l, argc - 1, argv + 1);
        status = run_line(&l);
    }
    if ((fflush(stdout) != 0 || ferror(stdout)) && status != 1)
        status = cli_fail("cannot write to standard output");
    return status;
}
