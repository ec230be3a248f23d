#include "common/cli/check/check_client_files.h"

#include "common/base/text/typo.h"
#include "common/cli/lib/http_config_file.h"
#include "common/cli/lib/option_defaults.h"
#include "common/core/schema/http_config.h"

#include <errno.h>

void check_http_file(struct str text, struct config_report *report)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct config_loader l = {
        .arena = a, .errors = &report->errors, .directory = config_report_directory(report)};
    struct cli_http client = {.arena = a};
    struct http_config config = {0};
    struct yaml_node *root;
    struct err err = {0};
    int rc = 0;

    if (config_report_parse(report, text, false, a, &root) == 0)
        config_load(&l, root, &http_config_section, &config);
    if (report->errors.n == 0)
        rc = http_file_apply(&config, &client, &err);
    if (rc == -ENOENT || rc == -EACCES)
        error_list_add_note(&report->warnings, 1, "cannot read the credentials on this machine: %s",
                            err.text);
    else if (rc < 0)
        error_list_add(&report->errors, 1, "%s", err.text);
    config_report_sort(report);
}

/* How the commands that read settings files use a key. */
struct key_use {
    bool as_switch, as_value;
    const char *similar; /* An option whose name the key may be a misspelling of, or NULL. */
};

static void find_in_command(const struct cli_command *c, struct str key, struct key_use *use)
{
    for (size_t s = 0; cli_settings_of(c) != CLI_SETTINGS_NONE && s < CLI_SETS_MAX; s++) {
        for (size_t i = 0; i < c->sets[s].n; i++) {
            const struct cli_option *o = &c->sets[s].options[i];

            if (str_eq_c(key, o->name))
                *(o->value == NULL ? &use->as_switch : &use->as_value) = true;
            else if (word_is_typo(key, str_from(o->name)))
                use->similar = o->name;
        }
    }
}

static void check_setting(struct config_loader *l, struct str key, int line,
                          const struct yaml_node *value)
{
    struct key_use use = {.as_switch = str_eq_c(key, "comment_required")};
    struct str shown = str_sub(key, 0, 60), text = config_str(l, value, shown.p);
    struct cli_http client = {.arena = l->arena};
    struct err err = {0};
    int64_t ms;
    bool on;

    VEC_EACH (cli_commands(), const struct cli_command, c)
        find_in_command(c, key, &use);
    if (!use.as_switch && !use.as_value && use.similar != NULL)
        config_note(l, line, "unknown option \"" STR_FMT "\" is ignored; did you mean \"%s\"?",
                    STR_ARG(shown), use.similar);
    else if (!use.as_switch && !use.as_value)
        config_note(l, line, "unknown option \"" STR_FMT "\" is ignored", STR_ARG(shown));
    if (text.n == 0)
        return;
    if (use.as_switch && !use.as_value && !settings_parse_bool(text.p, &on))
        config_error(l, line, STR_FMT " must be true or false", STR_ARG(shown));
    else if (str_eq_c(key, "timeout") && cli_http_timeout(text.p, &ms, &err) < 0)
        config_error(l, line, "timeout must be a positive duration such as 10s (maximum 24h)");
    else if (str_eq_c(key, "global.url") && cli_http_set_url(&client, text, &err) < 0)
        config_error(l, line, "global.url: %s", err.text);
}

void check_settings_file(struct str text, struct config_report *report)
{
    struct arena *arena CLEARED_ARENA = arena_new(0);
    struct config_loader l = {
        .arena = arena, .errors = &report->errors, .warnings = &report->warnings};
    struct yaml_node *root;

    if (config_report_parse(report, text, true, arena, &root) == 0 &&
        config_is_map(&l, root, "the settings file")) {
        for (size_t i = 0; i < root->n; i++)
            check_setting(&l, arena_str(arena, root->keys[i]), root->key_lines[i], root->items[i]);
    }
    config_report_sort(report);
}
