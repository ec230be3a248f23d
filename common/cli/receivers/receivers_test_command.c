/* Implements "tocsinctl receivers test", which shows the requests that a receiver would get and
 * optionally sends them. */
#include "common/base/vec.h"
#include "common/cli/lib/command_framework.h"
#include "common/cli/lib/table.h"
#include "common/cli/lib/text_input.h"
#include "common/cli/lib/time_args.h"
#include "common/cli/receivers/receiver_notice.h"
#include "common/cli/receivers/receiver_secret_files.h"
#include "common/cli/receivers/receiver_select.h"
#include "common/cli/receivers/receiver_send.h"
#include "common/core/config/template_check.h"
#include "common/core/integrations/secret_redaction.h"
#include "common/core/integrations/services/twilio.h"
#include "common/core/schema/http_config.h"
#include "common/daemon/version.h"
#include "common/io/sys/aws_env.h"
#include "common/io/sys/clock_and_entropy.h"
#include "common/io/sys/url_parts.h"
#include "global/core/incidents/paging/contact_validation.h"

#include <stdio.h>
#include <unistd.h>

#define REQUESTS_MAX 10 /* Maximum number of requests in one delivery attempt. */

static void print_http(const struct http_config *c)
{
    struct {
        bool set;
        const char *name;
    } parts[] = {
        {c->basic_auth != NULL, "basic_auth"},
        {c->authorization != NULL, "authorization"},
        {c->oauth2 != NULL, "oauth2"},
        {c->proxy.url.n > 0 || c->proxy.from_environment, "proxy"},
        {c->headers.n > 0, "http_headers"},
        {c->tls.ca.n + c->tls.ca_file.n + c->tls.cert.n + c->tls.cert_file.n > 0 ||
             c->tls.insecure_skip_verify,
         "tls_config"},
    };

    for (size_t i = 0; i < ARRAY_SIZE(parts); i++) {
        if (parts[i].set)
            (void)printf("# uses %s from http_config\n", parts[i].name);
    }
}

static void print_mail(const struct engine_mail *m)
{
    (void)printf("SMTP " STR_FMT ":" STR_FMT "%s\nEHLO " STR_FMT "\n", STR_ARG(m->host),
                 STR_ARG(m->port),
                 m->implicit_tls  ? ", TLS"
                 : m->require_tls ? ", STARTTLS"
                                  : ", unencrypted",
                 STR_ARG(m->hello));
    if (m->username.n > 0)
        (void)printf("AUTH as " STR_FMT ": <secret>\n", STR_ARG(m->username));
    (void)printf("MAIL FROM:<" STR_FMT ">\n", STR_ARG(m->from));
    for (size_t i = 0; i < m->to_n; i++)
        (void)printf("RCPT TO:<" STR_FMT ">\n", STR_ARG(m->to[i]));
}

/* Returns only the scheme and host of a URL that is itself a secret. */
static struct str hide_secret_url(struct str url, struct arena *a)
{
    struct url_parts parts;

    if (url_split(url, a, &parts, NULL) < 0 || parts.has_user)
        return STR("<secret>");
    return arena_fmt(a, "%s://%s/<secret>", parts.https ? "https" : "http", parts.authority.p);
}

static void print_request(const struct engine_send *s, const struct redactor *r, bool secret_url,
                          struct arena *a)
{
    struct str body = redactor_apply(r, s->body, a);

    if (s->mail != NULL) {
        print_mail(s->mail);
    } else {
        struct str url = secret_url ? hide_secret_url(s->url, a) : redactor_apply(r, s->url, a);

        (void)printf("%s " STR_FMT "\n", s->method, STR_ARG(url));
        if (s->content_type != NULL)
            (void)printf("Content-Type: %s\n", s->content_type);
    }
    for (size_t i = 0; i < ENGINE_SEND_HEADERS_MAX && s->headers[i].name != NULL; i++) {
        struct str v = redactor_apply(r, s->headers[i].value, a);

        if (strcmp(s->headers[i].name, "Authorization") == 0)
            v = STR("<secret>");
        (void)printf("%s: " STR_FMT "\n", s->headers[i].name, STR_ARG(v));
    }
    if (s->http != NULL && s->mail != NULL)
        (void)printf("# uses auth_oauth2\n");
    else if (s->http != NULL)
        print_http(s->http);
    (void)printf("\n" STR_FMT "%s", STR_ARG(body),
                 body.n > 0 && body.p[body.n - 1] != '\n' ? "\n" : "");
}

static bool print_verdict(const struct integration_result *j, const struct redactor *r,
                          struct arena *a)
{
    struct str error = redactor_apply(r, j->error, a);
    struct buf clean CLEARED = BUF_EMPTY;

    /* Sanitize the error because it quotes the service's response. */
    table_add_clean(&clean, error);
    if (j->verdict == VERDICT_SENT)
        (void)printf("=> %ssent%s\n\n", cli_color(CLI_GREEN), cli_color(CLI_PLAIN));
    else
        (void)printf("=> %snot sent%s, %s: " STR_FMT "\n\n", cli_color(CLI_RED),
                     cli_color(CLI_PLAIN),
                     j->verdict == VERDICT_RETRY ? "temporary error" : "permanent error",
                     STR_ARG(buf_str(&clean)));
    return j->verdict == VERDICT_SENT;
}

/* Prints the error of a failed template, if any, and returns whether there was one. The message is
 * still sent, without that template's output. */
static bool print_template_error(struct str ignored, const struct redactor *r, struct arena *a)
{
    if (ignored.n > 0)
        (void)printf("=> %stemplate error%s: " STR_FMT "\n", cli_color(CLI_RED),
                     cli_color(CLI_PLAIN), STR_ARG(redactor_apply(r, ignored, a)));
    return ignored.n > 0;
}

static void redact_web_identity(struct redactor *r, const struct integration_env *env)
{
    struct str token;
    struct err err;

    if (env->aws->token_file.n > 0 &&
        secret_files_get(env->files, env->aws->token_file, &token, &err) == 0)
        redactor_add(r, str_trim(token));
}

/* Tests one integration of the receiver. Returns false if a template fails, if the request cannot
 * be built, or if the service does not accept it with --send. */
static bool test_integration(const struct receiver_integration *to, struct integration_call *call,
                             const struct cli_args *a)
{
    struct redactor r = {.arena = call->arena};
    bool secret_url = secrets_collect(&r, to->integration, to->config, call->env->files, false);
    struct integration_result j = {.verdict = VERDICT_NEXT};
    struct engine_send s;
    struct err err = {0};
    int rc = integration_build(to->integration, call, &s, &err);
    bool templates_ok;

    redact_web_identity(&r, call->env);
    (void)printf("# %s[%zu]\n", to->integration->name, to->index);
    if (rc < 0) {
        struct str error = redactor_apply(&r, str_from(err.text), call->arena);

        (void)printf("=> %scannot build the request%s: " STR_FMT "\n\n", cli_color(CLI_RED),
                     cli_color(CLI_PLAIN), STR_ARG(error));
        return false;
    }
    if (rc > 0) {
        (void)printf("=> nothing to send\n\n");
        return true;
    }
    templates_ok = !print_template_error(call->ignored_error, &r, call->arena);
    for (int i = 0; j.verdict == VERDICT_NEXT && i < REQUESTS_MAX; i++) {
        struct engine_delivery d;

        print_request(&s, &r, secret_url, call->arena);
        if (!cli_on(a, "send")) {
            (void)printf("\n");
            return templates_ok;
        }
        receiver_send(&s, call->arena, &d);
        j = integration_handle_response(to->integration, call, &d, &s);
    }
    return print_verdict(&j, &r, call->arena) && templates_ok;
}

/* Prints the template warnings that check-config would give for the receiver. They also cover
 * problems that the test alert does not trigger. */
static void print_template_warnings(const struct receiver_selection *s,
                                    const struct receivers *only)
{
    struct template_check_input subject = {.receivers = only,
                                           .templates = s->templates,
                                           .zones = cli_template_zones(),
                                           .now = clock_now(),
                                           .text = buf_str(&s->text)};
    struct error_list found CLEARED_ERRORS = {0};

    (void)template_check_config(&subject, &found);
    VEC_EACH (&found, struct error_entry, it)
        (void)printf("# %s:%d: %s (warning)\n", s->path, it->line, it->text);
}

/* A sent test must not ask for the reply "1", which would acknowledge a real incident. */
static const void *config_for_test(const struct cli_args *a, const struct receiver_integration *to,
                                   struct arena *arena)
{
    struct twilio_config *copy;

    if (!cli_on(a, "send") || !integration_sends_sms(to))
        return to->config;
    copy = ARENA_NEW(arena, struct twilio_config);
    *copy = *(const struct twilio_config *)to->config;
    copy->answer_url = STR_EMPTY;
    return copy;
}

static bool test_integrations(const struct cli_args *a, const struct receiver_selection *s,
                              const struct receiver *r, const struct notice *n, struct arena *arena)
{
    const struct receivers only = {.v = r, .n = 1};
    struct aws_env *aws = aws_env_new();
    struct secret_files *files = receiver_files_read(r, arena);
    struct integration_memory memory = {0};
    struct integration_env env = {.templates = s->templates,
                                  .files = files,
                                  .now = clock_now(),
                                  .zones = cli_template_zones(),
                                  .version = STR(ALERTMANAGER_VERSION),
                                  .aws = aws_env_get(aws),
                                  .memory = &memory};
    char host[256] = "";
    bool good = true;

    (void)gethostname(host, sizeof(host) - 1);
    env.host = str_from(host);
    aws_env_read(aws, &only);
    print_template_warnings(s, &only);
    for (size_t i = 0; i < r->n; i++) {
        struct integration_call call = {.config = config_for_test(a, &r->v[i], arena),
                                        .notice = n,
                                        .env = &env,
                                        .arena = arena};

        env.templates = r->v[i].templates != NULL ? r->v[i].templates : s->templates;
        if (n->resolved && !r->v[i].send_resolved)
            (void)printf("# %s[%zu]\n"
                         "=> skipped because send_resolved is false\n\n",
                         r->v[i].integration->name, r->v[i].index);
        else
            good = test_integration(&r->v[i], &call, a) && good;
        free(memory.text);
        memory = (struct integration_memory){0};
    }
    secret_files_free(files);
    aws_env_free(aws);
    return good;
}

static int test_receiver(const struct cli_args *a, const struct receiver_selection *s,
                         const struct receiver *r, struct err *err)
{
    struct notice n;
    int rc = receiver_notice_build(a, s, r, cli_arena(), &n, err);

    return rc < 0 ? rc : !test_integrations(a, s, r, &n, cli_arena());
}

/* Tests the receiver of each of the user's notification rules, without waiting for the rules'
 * delays. */
static int test_user_rules(const struct cli_args *a, const struct receiver_selection *s,
                           struct err *err)
{
    const struct person *p = s->person;
    int ret = 0;

    for (size_t i = 0; i < p->rules_n && ret >= 0; i++) {
        int rc;

        (void)printf("## user " STR_FMT ", receiver " STR_FMT, STR_ARG(p->user.name),
                     STR_ARG(p->rules[i].receiver->name));
        if (p->rules[i].after_ms > 0)
            (void)printf(", after %lld s", (long long)(p->rules[i].after_ms / MS_PER_S));
        (void)printf("\n");
        rc = test_receiver(a, s, p->rules[i].receiver, err);
        ret = rc != 0 ? rc : ret;
    }
    return ret;
}

/* Warns if the receiver pages users but --user is missing, because templates that use a user's
 * contacts would silently render as empty. */
static void warn_if_user_missing(const struct receiver_selection *s)
{
    const struct global_config *c = s->person == NULL ? s->global : NULL;

    for (size_t i = 0; c != NULL && i < c->users_n; i++) {
        const struct person *p = &c->users[i];

        for (size_t n = 0; n < p->rules_n; n++) {
            if (p->rules[n].receiver != s->receiver)
                continue;
            cli_warn("this receiver pages users, but no user was specified, so contact details are "
                     "empty; to test with a user's details, add an option such as --user " STR_FMT,
                     STR_ARG(p->user.name));
            return;
        }
    }
}

static int run(const struct cli_args *a)
{
    struct receiver_selection s;
    struct err err = {0};
    int rc = receiver_selection_load(a, &s, &err);

    if (rc == 0)
        warn_if_user_missing(&s);
    if (rc == 0)
        rc = s.receiver != NULL ? test_receiver(a, &s, s.receiver, &err)
                                : test_user_rules(a, &s, &err);
    if (rc < 0)
        rc = cli_fail("%s", err.text);
    receiver_selection_clear(&s);
    return rc;
}

static const struct cli_option options[] = {
    {.name = "config.file",
     .value = "FILE",
     .help = "Alertmanager configuration file that defines the receiver"},
    {.name = "federation.config",
     .value = "FILE",
     .help = "Federation file that defines the receiver; requires --config.file"},
    {.name = "global.config",
     .value = "FILE",
     .help = "Global configuration file that defines the receiver"},
    {.name = "user", .value = "NAME", .help = "User to page; requires --global.config"},
    {.name = "send", .help = "Send the notification instead of only printing it"},
    {.name = "resolved", .help = "Test the notification for a resolved alert"},
    {.name = "annotation",
     .value = "NAME=VALUE",
     .help = "Annotation to add to the test alert",
     .repeat = true},
    {.name = "generator-url", .value = "URL", .help = "URL of the test alert's graph"},
    {.name = "external.url",
     .value = "URL",
     .help = "Base URL for links; if omitted, web_url in --global.config takes precedence",
     .fallback = "http://localhost:9093"},
};

static const struct cli_command commands[] = {
    {
        .name = "receivers test",
        .args = "[RECEIVER] [LABEL=VALUE...]",
        .summary = "Preview or send a test notification",
        .text = "Builds a notification for one test alert with the given labels, and prints\n"
                "the request that each of the receiver's integrations would send. Secrets are\n"
                "shown as <secret>.\n\n"
                "If you give an alertname, the preview shows the first page for that alert,\n"
                "with its title, team and severity. The incident ID and the link are\n"
                "placeholders, and the page has high urgency and no buttons.\n\n"
                "With --send, the command sends the requests and reports whether each service\n"
                "accepted them. Some integrations make several requests, and without --send\n"
                "only the first request is shown. A sent notification is marked as a test, and\n"
                "never has the deduplication key of a real alert or incident.\n\n"
                "If you use --user without RECEIVER, the command tests all of that user's\n"
                "contact methods.\n\n"
                "The exit status is 1 if a template fails, or if a request cannot be built or\n"
                "is not accepted.\n\n"
                "Examples:\n"
                "  tocsinctl receivers test team-chat team=db --config.file alertmanager.yml\n"
                "  tocsinctl receivers test --user ann --global.config global.yml --send",
        .sets = {CLI_SET(options)},
        .run = run,
    },
};

const struct cli_table cli_receivers = {.commands = commands, .n = ARRAY_SIZE(commands)};
