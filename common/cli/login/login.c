/* The commands "login", "logout" and "whoami". */
#include "common/base/json/json_fields.h"
#include "common/base/text/time_text.h"
#include "common/cli/init/password.h"
#include "common/cli/lib/am_client.h"
#include "common/cli/lib/human_output.h"
#include "common/cli/login/approval.h"
#include "common/cli/login/device_flow.h"
#include "common/core/access/endpoint.h"

#include <errno.h>
#include <unistd.h>

#define NAME_BYTES_MAX 256

/* Returns a client for the same node that sends no password, token or session. */
static struct cli_http anonymous(const struct cli_http *h)
{
    struct cli_http ret = *h;

    ret.user = ret.password = ret.bearer = NULL;
    ret.session = NULL;
    return ret;
}

/* ---- login ---- */

struct login_methods {
    bool password, sso;
};

static int ask_methods(const struct cli_http *h, struct login_methods *ret, struct err *err)
{
    struct cli_response r CLEARED_RESPONSE = {0};
    int rc = cli_http_call(h, "GET", SESSION_PATH, NULL, &r, err);

    if (rc == 0 && r.status >= 500)
        rc = err_set(err, -EIO, "%s (status %ld)", cli_response_error(&r), r.status);
    else if (rc == 0 &&
             (r.status != 200 || !json_object_is_type(r.json, json_type_object) ||
              JSON_GET(r.json, NULL, INTO("sso", &ret->sso), INTO("password", &ret->password)) < 0))
        rc = err_set(err, -ENOTSUP,
                     "%s does not support \"tocsinctl login\" (status %ld); check the URL, or use "
                     "--user and --password-file with each command",
                     h->url, r.status);
    else if (rc == 0 && !ret->sso && !ret->password)
        rc = err_set(err, -ENOTSUP, "%s has neither single sign-on nor local accounts", h->url);
    return rc;
}

static int ask_user_name(struct arena *a, const char **ret, struct err *err)
{
    char line[NAME_BYTES_MAX] = "";

    if (isatty(STDIN_FILENO)) {
        (void)fputs("User name: ", stderr);
        if (fgets(line, sizeof(line), stdin) == NULL)
            line[0] = '\0';
    }
    *ret = arena_str(a, str_trim(str_from(line))).p;
    if ((*ret)[0] == '\0')
        return err_set(err, -EINVAL, "a user name is required; use --user");
    return 0;
}

static int log_in_with_password(const struct cli_args *a, const struct cli_http *configured,
                                struct cli_response *ret, struct err *err)
{
    struct cli_http h = anonymous(configured);

    h.user = configured->user;
    /* The password in the config file may belong to a different user than --user. */
    if (cli_get_given(a, "user") == NULL || cli_get_given(a, "password-file") != NULL)
        h.password = configured->password;
    if (h.user == NULL && ask_user_name(h.arena, &h.user, err) < 0)
        return err->code;
    if ((h.password == NULL || h.password[0] == '\0') &&
        password_read(h.arena, "Password: ", &h.password, err) < 0)
        return err->code;
    if (cli_http_call(&h, "POST", SESSION_PATH "?token=true", "{}", ret, err) < 0)
        return err->code;
    if (ret->status != 200)
        return err_set(err, -EACCES, "%s (status %ld)", cli_response_error(ret), ret->status);
    return 0;
}

/* Asks the node for the other global nodes. This also verifies that it is not an edge, which has no
 * teams. */
static int discover_nodes(struct cli_http h, struct saved_session *s, struct err *err)
{
    struct cli_response teams CLEARED_RESPONSE = {0}, nodes CLEARED_RESPONSE = {0};

    h.bearer = s->token.p;
    if (cli_http_get(&h, "/api/v1/teams", &teams, err) < 0 ||
        cli_http_get(&h, "/api/v1/incidents?limit=1", &nodes, err) < 0)
        return err->code;
    session_add_globals(s, nodes.json, h.arena);
    return 0;
}

/* `node` is the client that received the response, and `url` is the configured URL. */
static int save(const struct cli_http *node, const char *url, struct json_object *response,
                struct err *err)
{
    struct saved_session s = {.token = arena_str(node->arena, am_text_of(response, "token")),
                              .user = am_text_of(response, "user")};
    struct str expires = am_text_of(response, "expires_at");

    if (!bearer_is_valid(s.token) || time_parse(expires, &s.expires_wall_ms, NULL) < 0)
        return err_set(err, -EIO, "the response from %s contains no session", node->url);
    saved_session_add_url(&s, str_from(url), node->arena);
    if (discover_nodes(*node, &s, err) < 0 || saved_session_write(&s, node->arena, err) < 0)
        return err->code;
    table_print_line(stdout, "Logged in to %s as " STR_FMT ". The session expires at %.19sZ.", url,
                     STR_ARG(s.user), time_rfc3339_ms(node->arena, s.expires_wall_ms).p);
    return 0;
}

static int log_in_with_sso(struct cli_http *node, bool by_approval, struct cli_response *ret,
                           struct err *err)
{
    const struct saved_session *previous = saved_session_find(node->url, node->arena);
    struct saved_session nodes = {.urls_n = 0};

    saved_session_add_url(&nodes, str_from(node->url), node->arena);
    for (size_t i = 0;
         previous != NULL && str_eq_c(previous->urls[0], node->url) && i < previous->urls_n; i++)
        saved_session_add_url(&nodes, previous->urls[i], node->arena);
    return by_approval ? approval_run(node, &nodes, ret, err)
                       : device_flow_run(node, &nodes, ret, err);
}

static void warn_if_overridden(const struct cli_args *a, const struct cli_http *h)
{
    struct cli_http later = {.arena = h->arena, .url = h->url};

    if (cli_http_use_saved_login(a, &later, NULL) == 0 && later.session == NULL)
        cli_warn("other commands will not use this login, because TOCSIN_TOKEN or the "
                 "token-file, password-file or cert in tocsinctl.yml takes precedence");
}

static int run_login(const struct cli_args *a)
{
    struct cli_response response CLEARED_RESPONSE = {0};
    struct cli_http h, node;
    struct err err;
    struct login_methods methods = {.sso = false};
    bool device = cli_on(a, "device");
    int rc;

    if (device && cli_get_given(a, "user") != NULL)
        return cli_fail("--device and --user cannot be combined");
    if (cli_http_connect_for_login(a, &h, &err) < 0)
        return cli_fail("%s", err.text);
    node = anonymous(&h);
    rc = ask_methods(&node, &methods, &err);
    if (rc == 0 && (methods.sso || device) && cli_get_given(a, "user") == NULL)
        rc = log_in_with_sso(&node, !device && isatty(STDIN_FILENO), &response, &err);
    else if (rc == 0)
        rc = log_in_with_password(a, &h, &response, &err);
    if (rc == 0)
        rc = save(&node, h.url, response.json, &err);
    if (rc == 0)
        warn_if_overridden(a, &h);
    return rc < 0 ? cli_fail("%s", err.text) : 0;
}

/* ---- logout ---- */

/* Returns -EACCES if the node rejects the credentials. */
static int request_logout(const struct cli_http *h, bool all, struct err *err)
{
    struct cli_response r CLEARED_RESPONSE = {0};
    int rc =
        cli_http_call(h, "DELETE", all ? SESSION_PATH "?all=true" : SESSION_PATH, NULL, &r, err);

    if (rc == 0 && r.status != 200)
        rc = err_set(err, r.status == 401 ? -EACCES : -EIO, "%s (status %ld)",
                     cli_response_error(&r), r.status);
    return rc;
}

/* Logouts are replicated, so it is enough to reach one of the session's nodes. */
static int end_session(const struct cli_http *configured, const struct saved_session *s, bool all,
                       struct err *err)
{
    struct cli_http h = anonymous(configured);
    int rc;

    h.session = s;
    h.bearer = s->token.p;
    rc = request_logout(&h, all, err);
    for (size_t i = 0; i < s->urls_n && rc == -EIO; i++) {
        h.url = s->urls[i].p;
        if (strcmp(h.url, configured->url) != 0)
            rc = request_logout(&h, all, err);
    }
    if (rc == -EIO)
        return err_wrap(err, "cannot log out, so the session in %s is still valid", s->path);
    if (rc < 0 && all)
        return err_wrap(err, "cannot log out your other sessions");
    return saved_session_remove(s, err);
}

static int log_out(const struct cli_http *h, bool all, struct err *err)
{
    const struct saved_session *s = saved_session_find(h->url, h->arena);
    /* A complete login names the user whose sessions to end, who may differ from the saved one. */
    bool by_password = all && h->password != NULL && h->bearer == NULL;

    if (s == NULL && !all) {
        printf("You are not logged in to %s.\n", h->url);
        return 0;
    }
    if (s == NULL && !by_password)
        return err_set(err, -EACCES,
                       "to log out all of your sessions, run \"tocsinctl login\" first");
    if (by_password ? request_logout(h, true, err) < 0 : all && end_session(h, s, true, err) < 0)
        return err->code;
    /* The user may have logged in at several of the nodes. */
    while ((s = saved_session_find(h->url, h->arena)) != NULL) {
        if (end_session(h, s, false, err) < 0)
            return err->code;
    }
    printf(all ? "Logged out of all sessions at %s.\n" : "Logged out of %s.\n", h->url);
    return 0;
}

static int run_logout(const struct cli_args *a)
{
    struct cli_http h;
    struct err err;

    if (cli_http_connect_for_login(a, &h, &err) < 0 || log_out(&h, cli_on(a, "all"), &err) < 0)
        return cli_fail("%s", err.text);
    return 0;
}

/* ---- whoami ---- */

static void print_field(const char *title, struct str value)
{
    if (value.n > 0)
        table_print_line(stdout, "%-9s" STR_FMT, title, STR_ARG(value));
}

static void print_groups(struct json_object *groups, struct str others)
{
    struct buf text CLEARED = BUF_EMPTY;

    JSON_EACH (groups, it)
        buf_add_fmt(&text, "%s%s", text.n > 0 ? ", " : "",
                    it.o != NULL ? json_object_get_string(it.o) : "");
    if (groups != NULL)
        print_field("Groups:", text.n > 0 ? buf_str(&text) : STR("none that a grant names"));
    if (others.n > 0)
        table_print_line(stdout, "%-9sNo grant matches: " STR_FMT, "", STR_ARG(others));
}

static void print_identity(struct json_object *o)
{
    struct json_object *roles = am_list_of(o, "roles");
    struct buf text CLEARED = BUF_EMPTY;

    if (am_text_of(o, "user").n == 0) {
        printf("You are not logged in, and this node does not require a login.\n");
        return;
    }
    JSON_EACH (roles, it) {
        struct str team = am_text_of(it.o, "team");

        buf_add_fmt(&text, "%s" STR_FMT "%s" STR_FMT, text.n > 0 ? ", " : "",
                    STR_ARG(am_text_of(it.o, "role")), team.n > 0 ? " of " : "", STR_ARG(team));
    }
    print_field("User:", am_text_of(o, "user"));
    print_field("Login:", am_text_of(o, "by"));
    print_field("Roles:", roles != NULL ? buf_str(&text) : STR("not configured on this node"));
    print_groups(am_list_of(o, "groups"), am_text_of(o, "other_groups"));
    print_field("Purpose:", am_text_of(o, "purpose"));
    print_field("Expires:", am_text_of(o, "expires_at"));
}

static int run_whoami(const struct cli_args *a)
{
    return objects_show(a, LOGIN_PATH, NULL, print_identity);
}

static const struct cli_option login_options[] = {
    {.name = "device", .help = "Use the identity provider's device flow"},
};

static const struct cli_option logout_options[] = {
    {.name = "all", .help = "Also log out your sessions in browsers and on other machines"},
};

static const struct cli_command commands[] = {
    {
        .name = "login",
        .summary = "Log in to the global tier and save the session",
        .text = "If the node offers single sign-on, prints a URL at which you approve the login\n"
                "in a browser. Over SSH, paste the code that the browser shows. Without a\n"
                "terminal, the command uses the device flow.\n\n"
                "With --user, or if there is no single sign-on, reads your password from the\n"
                "terminal or standard input.\n\n"
                "The session is saved in ~/.local/state/tocsin/sessions. Other commands use it\n"
                "at this URL and at the other global nodes, unless you give them a password,\n"
                "an API token or a client certificate.",
        .sets = {CLI_SET(login_options), {cli_http_options, CLI_HTTP_CONNECTION_OPTIONS_N}},
        .run = run_login,
    },
    {
        .name = "logout",
        .summary = "End the saved session and delete it",
        .sets = {CLI_SET(logout_options), {cli_http_options, CLI_HTTP_CONNECTION_OPTIONS_N}},
        .run = run_logout,
    },
    {
        .name = "whoami",
        .summary = "Show your user name, roles and groups, and when your login expires",
        .sets = {CLI_SET(cli_http_options)},
        .run = run_whoami,
    },
};

const struct cli_table cli_login = {.commands = commands, .n = ARRAY_SIZE(commands)};
