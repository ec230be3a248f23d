#include "common/cli/people/requests.h"

#include <errno.h>

const struct cli_option people_yes_option[1] = {
    {.name = "yes", .letter = 'y', .help = "Do not ask for confirmation"},
};

const char *people_path(const char *name, const char *action)
{
    return cli_text("/api/v1/users/%s/%s", cli_escape(str_from(name)), action);
}

int people_change(const struct cli_http *h, const char *method, const char *path, const char *body,
                  struct cli_response *ret, struct err *err)
{
    struct buf missing CLEARED = BUF_EMPTY;

    if (cli_http_call(h, method, path, body, ret, err) < 0)
        return err->code;
    if ((ret->status != 200 && ret->status != 202) ||
        !json_object_is_type(ret->json, json_type_object))
        return err_set(err, -EPERM, "%s", cli_response_error(ret));
    cli_add_json(&missing, am_list_of(ret->json, "missing_nodes"));
    if (missing.n > 0)
        cli_warn("these global nodes do not apply the change until they reconnect: %s", missing.p);
    return 0;
}

int people_confirm(const struct cli_args *a, const char *question, struct err *err)
{
    if (cli_on(a, "yes") || cli_confirm(question))
        return 0;
    return err_set(err, -ECANCELED,
                   "canceled, nothing was changed; use --yes to skip the confirmation prompt");
}

void people_print_result(const struct cli_http *h, struct json_object *result, const char *text)
{
    if (h->json)
        puts(json_object_to_json_string_ext(result, JSON_C_TO_STRING_NOSLASHESCAPE));
    else
        table_print_line(stdout, "%s", text);
}

void people_print_link(const char *name, struct json_object *link)
{
    table_print_line(stdout,
                     "Send this link to %s privately. It sets their password once, until %s:", name,
                     am_text_of(link, "expires_at").p);
    table_print_clean("  ", am_text_of(link, "url"));
}
