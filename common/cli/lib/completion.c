/* Shell completion. The shell scripts call the binary, which computes the candidates from the
 * command tables. */
#include "common/cli/lib/command_framework.h"

#include <stdio.h>

/* Completion script for bash. The program name is appended when it is printed. */
static const char bash[] =
    "_tocsinctl() {\n"
    "    local IFS=$'\\n'\n"
    "    COMPREPLY=($(compgen -W \"$(\"$1\" --completion-bash \"${COMP_WORDS[@]:1:COMP_CWORD}\")\" "
    "-- \"$2\"))\n"
    "}\n"
    "complete -o default -F _tocsinctl";

/* Completion script for zsh. When it is installed as the file _tocsinctl in $fpath, zsh runs it as
 * the body of the completion function, so it must call the function that it defines. */
static const char zsh[] =
    "_tocsinctl() {\n"
    "    local -a found\n"
    "    found=(${(f)\"$($words[1] --completion-bash \"${(@)words[2,CURRENT]}\")\"})\n"
    "    compadd -a found || _files\n"
    "}\n"
    "if [[ $funcstack[1] == _tocsinctl ]]; then _tocsinctl; else compdef _tocsinctl";

int cli_completion_script(const char *shell)
{
    if (strcmp(shell, "bash") != 0 && strcmp(shell, "zsh") != 0)
        return cli_fail("shell completion is available only for bash and zsh");
    if (shell[0] == 'b')
        printf("%s %s\n", bash, cli_program());
    else
        printf("#compdef %s\n%s %s; fi\n", cli_program(), zsh, cli_program());
    return 0;
}

static void print_options(const struct cli_command *c)
{
    for (size_t s = 0; s < CLI_SETS_MAX; s++) {
        for (size_t i = 0; i < c->sets[s].n; i++)
            printf("--%s\n", c->sets[s].options[i].name);
    }
}

void cli_complete(const char *name, bool option)
{
    size_t n = strlen(name);

    VEC_EACH (cli_commands(), const struct cli_command, c) {
        const char *rest;

        if (strncmp(c->name, name, n) != 0)
            continue;
        rest = c->name + n;
        if (n > 0 && *rest != ' ' && *rest != '\0')
            continue;
        rest += *rest == ' ';
        if (option)
            print_options(c);
        else if (*rest != '\0')
            printf("%.*s\n", (int)strcspn(rest, " "), rest);
    }
}
