/* Generates --help output from the command tables. */
#include "common/cli/lib/command_framework.h"

#include <stdio.h>

#define LEFT_BYTES_MAX 128
#define HELP_COLUMN 32

/* Topics that apply to all commands. */
static const char general_help[] =
    "Option syntax:\n\n"
    "Options can appear before or after the command and its arguments. Short\n"
    "options other than -h, -o and -v must follow the command. Pass a value as\n"
    "--name VALUE, --name=VALUE, -o VALUE or -oVALUE. Short options without a\n"
    "value can be combined, as in -si. To turn off a switch, use --no-NAME.\n"
    "Everything after -- is treated as an argument.\n\n"
    "Times:\n\n"
    "Options that take a TIME accept RFC 3339 (2026-01-31T13:00:00Z), Unix\n"
    "timestamps in seconds or milliseconds, email dates, and the formats printed\n"
    "by date, journalctl, Grafana and tocsinctl. The only accepted time zone\n"
    "abbreviations are UTC, GMT and those of the local time zone.\n\n"
    "You can also give a date with an optional time (\"2026-01-31 13:00\"), a time\n"
    "of day (03:10) or a duration (2h). A time of day or a duration refers to the\n"
    "past for \"explain\", \"history\" and the start of an alert, and to the future\n"
    "everywhere else.\n\n"
    "A time without a time zone is in local time, and the command prints the zone\n"
    "that it used to standard error. However, schedule commands use the\n"
    "schedule's time zone, and maintenance commands use --time-zone if it is set.\n"
    "Times in certificates and route tests require a date and default to UTC.\n\n"
    "Config files:\n\n"
    "You can set default values for options in a YAML file, with lines such as\n"
    "\"global.url: https://g1:9193\". The command line takes precedence, followed\n"
    "by the first of these files that sets the option:\n\n"
    "  ~/.config/tocsin/tocsinctl.yml\n"
    "  ~/.config/amtool/config.yml\n"
    "  /etc/amtool/config.yml\n"
    "  ~/.config/prometheus/amtool.yml\n"
    "  /etc/prometheus/amtool.yml\n\n"
    "The amtool files apply only to commands that have the --alertmanager.url\n"
    "option. The pki, backup, restore, downgrade, export-alertmanager and\n"
    "\"receivers test\" commands do not read any of these files.\n\n"
    "Authentication:\n\n"
    "For an edge or Alertmanager, put the user name and password in\n"
    "--alertmanager.url, or use --http.config.file. For a global node, use --user\n"
    "and --password-file, or --cert and --key.\n\n"
    "Environment variables:\n\n"
    "  TOCSIN_GLOBAL_URL   Default for --global.url; overrides the config file\n"
    "  XDG_CONFIG_HOME     Location of tocsin/tocsinctl.yml instead of ~/.config\n"
    "  NO_COLOR            Disables colored output\n\n"
    "Shell completion:\n\n"
    "To enable completion, add this line to ~/.bashrc. For zsh, use\n"
    "--completion-script-zsh in ~/.zshrc.\n\n"
    "  eval \"$(tocsinctl --completion-script-bash)\"\n\n"
    "Exit status:\n\n"
    "The exit status is 0 on success and 1 on failure.";

static void help_line(const char *left, const char *right)
{
    if (strlen(left) + 2 > HELP_COLUMN)
        printf("%s\n%*s%s\n", left, HELP_COLUMN, "", right);
    else
        printf("%-*s%s\n", HELP_COLUMN, left, right);
}

static void help_option(const struct cli_option *o)
{
    char left[LEFT_BYTES_MAX], right[512], letter[8] = "    ";

    if (o->letter != '\0')
        snprintf(letter, sizeof(letter), "-%c, ", o->letter);
    snprintf(left, sizeof(left), "  %s--%s%s%s", letter, o->name, o->value != NULL ? " " : "",
             o->value != NULL ? o->value : "");
    if (o->fallback != NULL && o->value == NULL)
        snprintf(right, sizeof(right), "%s (on by default; disable with --no-%s)", o->help,
                 o->name);
    else if (o->fallback != NULL)
        snprintf(right, sizeof(right), "%s (default: %s)", o->help, o->fallback);
    else
        snprintf(right, sizeof(right), "%s%s%s", o->help, o->required ? " (required)" : "",
                 o->repeat ? " (repeatable)" : "");
    help_line(left, right);
}

int cli_help_command(const struct cli_command *c)
{
    printf("usage: %s %s%s%s [options]\n\n%s\n", cli_program(), c->name, c->args != NULL ? " " : "",
           c->args != NULL ? c->args : "", c->summary);
    if (c->text != NULL)
        printf("\n%s\n", c->text);
    printf("\noptions:\n");
    for (size_t s = 0; s < CLI_SETS_MAX; s++)
        for (size_t i = 0; i < c->sets[s].n; i++)
            help_option(&c->sets[s].options[i]);
    help_line("  -h, --help", "Show this help");
    return 0;
}

bool cli_help_group(const struct cli_table *const *tables, size_t tables_n, const char *group)
{
    size_t n = strlen(group);
    bool found = false;

    for (size_t t = 0; t < tables_n; t++) {
        for (size_t i = 0; i < tables[t]->n; i++) {
            const struct cli_command *c = &tables[t]->commands[i];
            char left[LEFT_BYTES_MAX];

            if (n > 0 && (strncmp(c->name, group, n) != 0 || c->name[n] != ' '))
                continue;
            if (!found)
                printf("commands:\n");
            found = true;
            snprintf(left, sizeof(left), "  %s%s%s", c->name, c->args != NULL ? " " : "",
                     c->args != NULL ? c->args : "");
            help_line(left, c->summary);
        }
    }
    return found;
}

int cli_help_long(const struct cli_table *const *tables, size_t tables_n)
{
    cli_help_all(tables, tables_n);
    printf("\n%s\n", general_help);
    for (size_t t = 0; t < tables_n; t++) {
        for (size_t i = 0; i < tables[t]->n; i++) {
            printf("\n");
            cli_help_command(&tables[t]->commands[i]);
        }
    }
    return 0;
}

int cli_help_all(const struct cli_table *const *tables, size_t tables_n)
{
    const char *program = cli_program();

    printf("usage: %s COMMAND [ARGUMENTS] [options]\n\n"
           "Command-line client for tocsin-edge, tocsin-global and Alertmanager.\n\n",
           program);
    cli_help_group(tables, tables_n, "");
    printf("\nRun \"%s COMMAND --help\" for help with a command, or \"%s --help-long\"\n"
           "for all commands, time formats, config files and environment variables.\n"
           "You can omit \"query\" and \"show\". For example, \"alert\" runs \"alert query\".\n",
           program, program);
    return 0;
}
