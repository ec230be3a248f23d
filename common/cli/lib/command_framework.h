/* Table-driven command framework of tocsinctl. Each table entry defines the name, options and help
 * text of one command, and drives the parser, --help and the command list. To add a command, define
 * a table in the command's source file, declare it below and list it in common/cli/main.c. */
#pragma once

#include "common/base/arena.h"
#include "common/base/err.h"
#include "common/base/str.h"
#include "common/base/vec.h"

struct cli_option {
    const char *name;  /* Long name without the dashes. */
    char letter;       /* Short name, or 0 if there is none. */
    const char *value; /* Placeholder for the value, such as "FILE". NULL for a boolean switch. */
    const char *help;  /* One line of help text. */
    bool repeat; /* Whether the option can have several values. If false, the last value wins. */
    bool once;   /* Whether repeating the option is an error. */
    bool required;
    /* Default value, which --help shows, or NULL if there is none. For a switch it is either "true"
     * or NULL. */
    const char *fallback;
};

/* A set of options shared by several commands. */
struct cli_option_set {
    const struct cli_option *options;
    size_t n;
};

#define CLI_SET(array) \
    { \
        .options = (array), .n = ARRAY_SIZE(array) \
    }
#define CLI_SETS_MAX 3
#define CLI_GIVEN_MAX 256

/* Paragraphs for the `text` of commands that take matchers or times. */
#define CLI_HELP_MATCHERS \
    "A matcher has the form name=value, name!=value, name=~regex or name!~regex.\n" \
    "If the first argument has no operator, it is used as the alert name, so\n" \
    "DiskFull means alertname=\"DiskFull\"."
#define CLI_HELP_TIMES \
    "TIME can be a timestamp (2026-01-31T13:00:00Z), a date and time\n" \
    "(\"2026-01-31 13:00\"), a time of day (13:00) or a duration from now (2h). By\n" \
    "default, a time without a time zone is in local time."

struct cli_args;

/* Selects the files that provide defaults for a command's options. See option_defaults.h. */
enum cli_settings { CLI_SETTINGS_NONE, CLI_SETTINGS_OWN, CLI_SETTINGS_AMTOOL };

struct cli_command {
    const char *name; /* One to three words, such as "pki issue site". */
    /* Arguments as shown in the help, such as "SITE/NODE [FILE]", or NULL. An argument in brackets
     * is optional, and one with "..." stands for a list. */
    const char *args;
    bool needs_list;     /* Whether that list must not be empty. */
    const char *summary; /* One-line description. */
    /* Longer description for --help, or NULL. Lines are wrapped by hand, and indented lines such as
     * examples are preformatted. */
    const char *text;
    /* Whether this is the default command of its group, so that the last word of the name can be
     * omitted. For example, "alert" runs "alert query". */
    bool is_group_default;
    /* Whether the first argument is a file that the command creates. If the last word of the name
     * is omitted, a new file name that looks like a subcommand is rejected. */
    bool creates_file;
    bool reads_settings; /* Only needed without the shared options. See cli_settings_of. */
    struct cli_option_set sets[CLI_SETS_MAX];
    int usage_status; /* The exit status for invalid options or settings, if it is not 1. */
    /* Runs the command and returns the exit status, which is 1 on failure. */
    int (*run)(const struct cli_args *a);
};

struct cli_args {
    const struct cli_command *command;
    /* Positional arguments. The array is large enough for the whole command line. */
    const char **args;
    size_t args_n;
    struct cli_given {
        const struct cli_option *option;
        const char *value;
    } given[CLI_GIVEN_MAX];
    size_t given_n;
    const struct settings *settings; /* NULL if the command reads no settings files. */
};

struct cli_table {
    const struct cli_command *commands;
    size_t n;
};

struct cli_commands {
    struct cli_command *v;
    size_t n, cap;
};

/* The command tables. common/cli/main.c lists them in the order in which --help shows them
 * within each of the sections that help.c defines. */
extern const struct cli_table cli_standby;
extern const struct cli_table cli_alert, cli_silence, cli_check_config, cli_config, cli_cluster,
    cli_template, cli_receivers, cli_incidents, cli_incident_create, cli_incident_actions,
    cli_incident_pages, cli_sites_and_teams, cli_site_views, cli_pki, cli_heartbeats,
    cli_maintenance, cli_schedules, cli_history, cli_explain, cli_export, cli_backup, cli_capacity,
    cli_init, cli_hash_password, cli_receivers_listen, cli_digests, cli_test_page, cli_plan,
    cli_simulate, cli_login, cli_token, cli_import, cli_report, cli_postmortem, cli_status;
extern const struct cli_table cli_people, cli_profile;

extern const struct cli_table cli_edits;

const struct cli_commands *cli_commands(void); /* Returns the commands of all tables. */
/* A command reads the settings files that belong to its shared options. */
enum cli_settings cli_settings_of(const struct cli_command *c);

/* Returns the arena of the running command, which lasts until the program exits. Use it only on the
 * main thread, and not in a loop that has no end. */
struct arena *cli_arena(void);
/* Formats a string, such as a path, in that arena. */
const char *cli_text(const char *fmt, ...) PRINTF_LIKE(1, 2);

/* Returns the effective value of an option, or NULL if it has none. The last occurrence on the
 * command line takes precedence, followed by the settings files and then the default. Asserts that
 * `name` is one of the command's options. */
const char *cli_get(const struct cli_args *a, const char *name);
/* Returns the option's last value on the command line, ignoring settings and defaults. */
const char *cli_get_given(const struct cli_args *a, const char *name);
bool cli_has_option(const struct cli_args *a, const char *name);
/* Returns whether a switch (--name or --no-name) is on. */
bool cli_on(const struct cli_args *a, const char *name);
/* Iterates over the values of a repeatable option. Start with *at = 0. Returns NULL after the last
 * value. If the option is not on the command line, yields the single value from the settings or the
 * default. */
const char *cli_next(const struct cli_args *a, const char *name, size_t *at);

/* Returns all values of a repeatable option. */
const char **cli_get_all(const struct cli_args *a, const char *name, size_t *ret_n);

/* Returns "tocsinctl", or "amtool" if the binary was invoked under that name, because scripts match
 * on amtool's output. */
const char *cli_program(void);
/* Prints "tocsinctl: error: …" to stderr and returns 1, which the command can return as its exit
 * status. */
int cli_fail(const char *fmt, ...) PRINTF_LIKE(1, 2);
void cli_warn(const char *fmt, ...) PRINTF_LIKE(1, 2); /* Prints "Warning: …" to stderr. */

/* Prints the question to stderr, and returns whether the user answers yes. */
bool cli_confirm(const char *question);

/* Terminal colors. cli_color returns the escape sequence, or "" if stdout is not a terminal or
 * NO_COLOR is set. */
enum cli_color { CLI_PLAIN, CLI_RED, CLI_YELLOW, CLI_GREEN, CLI_BOLD };
const char *cli_color(enum cli_color c);

/* Prints the usage and lists either all commands or the everyday ones. The help functions are in
 * help.c. */
int cli_help_list(bool all);
/* Prints the list of commands, the topics that apply to all commands, and the full help of every
 * command. */
int cli_help_long(void);
int cli_help_command(const struct cli_command *c);
/* Prints the commands of a group such as "silence" or "config routes". Returns false if the group
 * has no commands. */
bool cli_help_group(const char *group);

/* Shell completion (completion.c). cli_completion_script prints the completion script for a shell.
 * cli_complete prints the candidates that can follow the partial command `name`, one per line.
 * These are options if `option` is true, and otherwise the next words of command names. */
int cli_completion_script(const char *shell);
void cli_complete(const char *name, bool option);
/* Prints the silence or incident IDs that the command accepts, one per line (completion_ids.c). */
int cli_complete_ids(const struct cli_args *a);

/* Parses the options and arguments that follow the command name (args.c). Prints an error and
 * returns 1 if they are invalid. */
int cli_parse(struct cli_args *a, int argc, char *const *argv);
/* Returns whether the option `text`, in any command of the group, consumes the next argument as its
 * value. */
bool cli_takes_next(const char *group, const char *text);

/* Finds the command in the tables, parses its arguments and runs it. Returns the exit status of the
 * program. */
int cli_main(const struct cli_table *const *tables, size_t tables_n, const char *commit, int argc,
             char **argv);
