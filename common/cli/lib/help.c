/* Generates --help output from the command tables. docs/generate parses the output of --help-long
 * to produce the man page and the reference. */
#include "common/cli/lib/am_client.h"
#include "common/cli/lib/command_framework.h"
#include "common/cli/lib/terminal.h"

#include <stdio.h>

#define LEFT_BYTES_MAX 128
#define HELP_COLUMN 32
#define WRAP_WIDTH_MIN 60 /* A narrower terminal has too little room next to the names. */

/* Topics that apply to all commands. */
static const char general_help[] =
    "Connecting to a node:\n\n"
    "Commands for alerts and silences connect to the edge or Alertmanager at\n"
    "--alertmanager.url. The URL can include a path prefix. To authenticate, put\n"
    "the user name and password in the URL, or use --http.config.file.\n\n"
    "Commands for incidents, schedules, sites and maintenance windows connect to\n"
    "the global node at --global.url. You can use any global node, because a\n"
    "request is sent on to another node if necessary. To authenticate, run\n"
    "\"tocsinctl login\". Scripts can use --token-file, --user and --password-file,\n"
    "or --cert and --key, all of which take precedence over a saved session.\n\n"
    "If global.url is a comma-separated list, a command uses the first node that\n"
    "responds within 3 seconds. After a login, it also tries the other global\n"
    "nodes, unless you give --global.url on the command line.\n\n"
    "To avoid repeating these options, set them in a config file.\n\n"
    "Command syntax:\n\n"
    "Options can appear before or after the command and its arguments. Short\n"
    "options other than -h, -o and -v must follow the command. Pass a value as\n"
    "--name VALUE, --name=VALUE, -o VALUE or -oVALUE. Short options without a\n"
    "value can be combined, as in -si. To turn off a switch, use --no-NAME.\n"
    "Everything after -- is treated as an argument.\n\n"
    "As in amtool, \"alert\" and \"silence\" run their \"query\" command, and \"config\",\n"
    "\"config routes\" and \"cluster\" run their \"show\" command. Similarly,\n"
    "\"maintenance\" runs \"maintenance list\". Use --version to print the version.\n\n"
    "Tables:\n\n"
    "On a terminal, a table fits the width of the window, or 120 columns if the\n"
    "width is unknown. Long text wraps. If the table is still too wide, some\n"
    "columns are printed below each row, where empty values are omitted.\n\n"
    "A terminal also shows the first 8 characters of incident IDs, shows times in\n"
    "the local time zone or with the offset of their schedule, and hides internal\n"
    "columns. Use -o extended to see all columns, full IDs and exact timestamps.\n\n"
    "In a pipe or a file, a table has all columns and one line for each row, and\n"
    "no value is shortened. For scripts, prefer -o json. The \"alert\", \"silence\"\n"
    "and \"cluster\" commands always use amtool's formats.\n\n"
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
    "Times in certificates and test files require a date and default to UTC.\n\n"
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
    "option. The pki, backup, restore, export-alertmanager, import and\n"
    "\"receivers test\" commands do not read any of these files.\n\n"
    "Environment variables:\n\n"
    "  TOCSIN_GLOBAL_URL   Default for --global.url; overrides the config file\n"
    "  TOCSIN_TOKEN        API token for the global tier; overrides the config file\n"
    "  TOCSIN_IMPORT_KEY   API key for the \"import\" commands\n"
    "  XDG_STATE_HOME      Location of tocsin/sessions instead of ~/.local/state\n"
    "  XDG_CONFIG_HOME     Location of tocsin/tocsinctl.yml instead of ~/.config\n"
    "  NO_COLOR            Disables colored output\n\n"
    "Shell completion:\n\n"
    "To enable completion, add this line to ~/.bashrc. For zsh, use\n"
    "--completion-script-zsh in ~/.zshrc.\n\n"
    "  eval \"$(tocsinctl --completion-script-bash)\"\n\n"
    "Exit status:\n\n"
    "The exit status is 0 on success and 1 on failure. The \"plan\" command exits\n"
    "with status 2 if it finds a change. The \"status\" command exits like a\n"
    "monitoring plugin, with 0 for OK, 1 for a warning, 2 for a critical problem\n"
    "and 3 for an unknown result.";

/* The commands that --help lists. */
static const char everyday[] =
    "alert query,silence query,silence add,silence expire,maintenance add,incidents list,"
    "incidents show,incidents create,incidents ack,incidents snooze,incidents resolve,oncall,"
    "schedule override,test-page,simulate,plan,status,explain,init,check-config,login";

/* Headings of the command list. A command belongs to the section that lists the first word of its
 * name, and otherwise to the last section. */
static const struct {
    const char *title, *words;
} sections[] = {
    {"Alerts and silences", "alert silence maintenance heartbeats sender"},
    {"Incidents", "incidents digest"},
    {"Teams and on-call schedules",
     "teams oncall schedule people users profile test-page simulate plan report postmortem"},
    {"Status and troubleshooting",
     "status explain history audit duplicates latency compare-paging sites standby cluster"},
    {"Setup and configuration", "init check-config config config-reference config-schema template "
                                "receivers hash-password capacity edit"},
    {"Logins and API tokens", "login logout whoami password token"},
    {"Certificates", "pki"},
    {"Backups and migration", "backup restore export-alertmanager import backtest"},
    {"Other commands", ""},
};

static bool is_listed(const char *list, char separator, struct str name)
{
    struct str rest = str_from(list), item;

    while (rest.n > 0 && str_split(&rest, separator, &item)) {
        if (str_eq(item, name))
            return true;
    }
    return false;
}

static size_t section_of(const struct cli_command *c)
{
    struct str name = str_from(c->name), first = str_sub(name, 0, str_find_char(name, ' '));

    for (size_t s = 0; s + 1 < ARRAY_SIZE(sections); s++) {
        if (is_listed(sections[s].words, ' ', first))
            return s;
    }
    return ARRAY_SIZE(sections) - 1;
}

/* Prints a name and its description. The description is wrapped only on a terminal, so that it
 * stays on one line for grep. */
static void help_line(const char *left, const char *right)
{
    size_t width = terminal_width(stdout);

    if (strlen(left) + 2 > HELP_COLUMN)
        printf("%s\n%*s", left, HELP_COLUMN, "");
    else
        printf("%-*s", HELP_COLUMN, left);
    terminal_print_wrapped(stdout, str_from(right), HELP_COLUMN, HELP_COLUMN,
                           width >= WRAP_WIDTH_MIN ? width : SIZE_MAX);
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
    else if (o->required)
        snprintf(right, sizeof(right), "%s (required%s)", o->help, o->repeat ? ", repeatable" : "");
    else
        snprintf(right, sizeof(right), "%s%s", o->help, o->repeat ? " (repeatable)" : "");
    help_line(left, right);
}

/* Returns the heading for a set of options that many commands share, or NULL for any other set. */
static const char *shared_title(const struct cli_option_set *set)
{
    if (set->options == am_options)
        return "Common options for edges and Alertmanager";
    return set->options == cli_http_options ? "Common options for global nodes" : NULL;
}

static void help_options(const struct cli_option_set *set)
{
    for (size_t i = 0; i < set->n; i++)
        help_option(&set->options[i]);
}

int cli_help_command(const struct cli_command *c)
{
    printf("usage: %s %s%s%s [options]\n\n%s\n", cli_program(), c->name, c->args != NULL ? " " : "",
           c->args != NULL ? c->args : "", c->summary);
    if (c->text != NULL)
        printf("\n%s\n", c->text);
    printf("\nOptions:\n");
    for (const struct cli_option_set *set = c->sets; set < c->sets + CLI_SETS_MAX; set++) {
        if (shared_title(set) == NULL)
            help_options(set);
    }
    help_line("  -h, --help", "Show this help");
    for (const struct cli_option_set *set = c->sets; set < c->sets + CLI_SETS_MAX; set++) {
        if (shared_title(set) == NULL)
            continue;
        printf("\n%s:\n", shared_title(set));
        help_options(set);
    }
    return 0;
}

static void help_summary(const struct cli_command *c)
{
    char left[LEFT_BYTES_MAX];

    snprintf(left, sizeof(left), "  %s%s%s", c->name, c->args != NULL ? " " : "",
             c->args != NULL ? c->args : "");
    help_line(left, c->summary);
}

bool cli_help_group(const char *group)
{
    size_t n = strlen(group);
    bool found = false;

    VEC_EACH (cli_commands(), const struct cli_command, c) {
        if (strncmp(c->name, group, n) != 0 || c->name[n] != ' ')
            continue;
        if (!found)
            printf("Commands:\n");
        found = true;
        help_summary(c);
    }
    if (found)
        printf("\nRun \"%s %s COMMAND --help\" for help with a command.\n", cli_program(), group);
    return found;
}

static void help_section(size_t section, bool all)
{
    bool found = false;

    VEC_EACH (cli_commands(), const struct cli_command, c) {
        if (section_of(c) != section || !(all || is_listed(everyday, ',', str_from(c->name))))
            continue;
        if (!found)
            printf("\n%s:\n", sections[section].title);
        found = true;
        help_summary(c);
    }
}

int cli_help_long(void)
{
    cli_help_list(true);
    printf("\n%s\n", general_help);
    VEC_EACH (cli_commands(), const struct cli_command, c) {
        printf("\n");
        cli_help_command(c);
    }
    return 0;
}

int cli_help_list(bool all)
{
    const char *program = cli_program();

    printf("usage: %s COMMAND [ARGUMENTS] [options]\n\n"
           "Command-line client for tocsin-edge, tocsin-global and Alertmanager.\n",
           program);
    for (size_t s = 0; s < ARRAY_SIZE(sections); s++)
        help_section(s, all);
    if (!all)
        printf("\nThese are the everyday commands. Run \"%s help --all\" to list all commands.\n",
               program);
    printf("\nRun \"%s COMMAND --help\" for help with a command. Run\n"
           "\"%s --help-long\" for the complete manual, including how to connect\n"
           "to a node, time formats and config files.\n",
           program, program);
    return 0;
}
