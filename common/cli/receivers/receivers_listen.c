/* Implements "tocsinctl receivers listen", an HTTP server that prints the notifications that it
 * receives. It is the contact method of a trial setup, and helps with debugging webhooks. */
#include "common/base/text/time_text.h"
#include "common/cli/lib/command_framework.h"
#include "common/cli/lib/table.h"
#include "common/io/server/http_server.h"

#include <signal.h>

#define DEFAULT_ADDRESS "127.0.0.1:9199"

static void print_request(const struct http_request *req, void *arg)
{
    struct buf heading CLEARED = BUF_EMPTY;
    struct str rest = str_trim(req->body), line;

    time_add_rfc3339_ms(&heading, loop_now(arg).wall_ms);
    buf_add_fmt(&heading, " " STR_FMT " " STR_FMT, STR_ARG(req->method), STR_ARG(req->target));
    table_print_clean("--- ", buf_str(&heading));
    while (str_split(&rest, '\n', &line))
        table_print_clean("", line);
    /* If the page could not be written, the sender must not count it as delivered. */
    if (fflush(stdout) == 0)
        http_reply_text(req->server, req->id, 200, STR("ok"));
    else
        http_reply_text(req->server, req->id, 503, STR("cannot write the notification\n"));
}

static void on_signal(int signo, void *arg)
{
    (void)signo;
    loop_stop(arg);
}

static int serve(struct loop *loop, struct http_server *server, const char *address)
{
    struct http_listener_options options = {
        .address = address, .on_request = print_request, .arg = loop};
    uint16_t port;
    struct err err;
    int listener = http_server_listen(server, &options, &port, &err);

    if (listener < 0)
        return cli_fail("%s", err.text);
    if (loop_signal(loop, SIGINT, on_signal, loop) < 0 ||
        loop_signal(loop, SIGTERM, on_signal, loop) < 0)
        return cli_fail("cannot install the signal handlers");
    table_print_line(stderr, "Listening on http://" STR_FMT,
                     STR_ARG(http_listener_address(server, listener)));
    return loop_run(loop) < 0 ? cli_fail("the event loop failed") : 0;
}

static int run_listen(const struct cli_args *a)
{
    struct http_server *server;
    struct loop *loop;
    int status;

    if (loop_new(&loop) < 0)
        return cli_fail("cannot create the event loop");
    server = http_server_new(loop, NULL);
    status = serve(loop, server, a->args_n > 0 ? a->args[0] : DEFAULT_ADDRESS);
    http_server_free(server);
    loop_free(loop);
    return status;
}

static const struct cli_command commands[] = {
    {
        .name = "receivers listen",
        .args = "[ADDRESS]",
        .summary = "Print the notifications that are sent to an address",
        .text =
            "Accepts HTTP requests at ADDRESS (by default, " DEFAULT_ADDRESS ") and prints the\n"
            "time, path and body of each one until you press Ctrl-C. Set a receiver's URL to\n"
            "this address to see what it sends. The listener has no authentication, so use it\n"
            "only for trials and debugging.",
        .run = run_listen,
    },
};

const struct cli_table cli_receivers_listen = {.commands = commands, .n = ARRAY_SIZE(commands)};
