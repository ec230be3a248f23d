/* Loads default option values from settings files. Each file is a flat YAML map from option name to
 * value. The first file that sets an option wins, in this order:
 *  1. $XDG_CONFIG_HOME/tocsin/tocsinctl.yml, or else ~/.config/tocsin/tocsinctl.yml.
 *     This file applies to all commands that read settings.
 *  2. The files of amtool, including their Debian locations.
 *     These apply only to the amtool-compatible commands. */
#pragma once

#include "common/cli/lib/command_framework.h"

struct settings;

/* Reads the settings files selected by `which`. A missing file is skipped. A file that is
 * unreadable or is not a flat map is an error. */
MUST_CHECK int settings_load(enum cli_settings which, const struct settings **ret, struct err *err);

/* Returns the option's value, borrowed from `s`, or NULL if no file sets it. */
const char *settings_find(const struct settings *s, const char *option, enum cli_settings which);

/* Returns whether one of amtool's files sets the option. */
bool settings_amtool_sets(const struct settings *s, const char *option);

/* Parses the value of a switch, accepting the boolean spellings of Go and YAML. The empty string,
 * which stands for a switch given on the command line, is true. Returns false if the text is not a
 * boolean. */
bool settings_parse_bool(const char *text, bool *ret_on);
