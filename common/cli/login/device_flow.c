#include "common/cli/login/device_flow.h"

#include "common/base/json/json_fields.h"
#include "common/cli/lib/am_client.h"
#include "common/cli/lib/table.h"
#include "common/core/access/endpoint.h"
#include "common/io/sys/clock_and_entropy.h"

#include <errno.h>
#include <poll.h>

#define SLOW_DOWN_MS (5 * MS_PER_S) /* Required by RFC 8628, section 3.5. */
#define SECONDS_MAX 3600

struct device_flow {
    const char *poll_body;
    int64_t interval_ms, deadline_mono_ms;
    size_t node;        /* Index of the node to poll. */
    struct err failure; /* Why the last poll failed. Its code is 0 if the poll succeeded. */
};

void session_add_globals(struct saved_session *s, struct json_object *response, struct arena *a)
{
    JSON_EACH (am_list_of(response, "globals"), it)
        saved_session_add_url(s, am_text_of(it.o, "url"), a);
}

static void print_instructions(struct json_object *o)
{
    struct str url = am_text_of(o, "verification_uri_complete");

    table_print_line(stderr,
                     "To log in, open this URL and %s the code:", url.n > 0 ? "confirm" : "enter");
    table_print_line(stderr, "  URL:  " STR_FMT,
                     STR_ARG(url.n > 0 ? url : am_text_of(o, "verification_uri")));
    table_print_line(stderr, "  Code: " STR_FMT, STR_ARG(am_text_of(o, "user_code")));
    table_print_line(stderr, "Waiting for you to log in...");
}

static int begin(const struct cli_http *h, struct device_flow *f, struct cli_response *r,
                 struct err *err)
{
    int64_t interval_s = 5, lifetime_s = 600;
    struct buf body = BUF_EMPTY;
    struct json_writer w = {.out = &body};

    if (cli_http_call(h, "POST", SESSION_PATH "/device", "{}", r, err) < 0)
        return err->code;
    if (r->status != 200 || am_text_of(r->json, "device_code").n == 0 ||
        JSON_GET(r->json, NULL, INTO("interval", &interval_s), INTO("expires_in", &lifetime_s)) < 0)
        return err_set(err, -EIO,
                       "cannot start single sign-on: %s (status %ld); to log in with a password "
                       "instead, use --user",
                       cli_response_error(r), r->status);
    JSON_OBJECT(&w, KV("device_code", am_text_of(r->json, "device_code")));
    f->poll_body = buf_take(&body, h->arena).p;
    f->interval_ms = clamp_i64(interval_s, 1, SECONDS_MAX) * MS_PER_S;
    f->deadline_mono_ms = clock_mono_ms() + clamp_i64(lifetime_s, 1, SECONDS_MAX) * MS_PER_S;
    print_instructions(r->json);
    return 0;
}

/* Returns false if the code expires before the next poll is due. */
static bool wait_for_next_poll(const struct device_flow *f)
{
    int64_t until_ms = min_i64(clock_mono_ms() + f->interval_ms, f->deadline_mono_ms), left_ms;

    while ((left_ms = until_ms - clock_mono_ms()) > 0)
        (void)poll(NULL, 0, (int)left_ms);
    return until_ms < f->deadline_mono_ms;
}

/* Returns 1 if the user has logged in, and 0 if polling must continue. */
static int poll_once(struct cli_http *h, const struct saved_session *nodes, struct device_flow *f,
                     struct cli_response *r, struct err *err)
{
    bool failed_before = f->failure.code != 0;

    f->failure.code = 0;
    h->url = nodes->urls[f->node].p;
    if (cli_http_call(h, "POST", SESSION_PATH "/device/token", f->poll_body, r, &f->failure) == 0) {
        if (r->status == 200)
            return 1;
        if (r->status == 429 || str_eq_c(am_text_of(r->json, "status"), "slow_down"))
            f->interval_ms += SLOW_DOWN_MS;
        if (r->status == 202 || r->status == 429)
            return 0;
        /* A node without single sign-on responds with 404, but another node may have it. */
        if (r->status < 500 && r->status != 404)
            return err_set(err, -EACCES, "login failed: %s", cli_response_error(r));
        (void)err_set(&f->failure, -EIO, "%s (status %ld)", cli_response_error(r), r->status);
    }
    f->node = (f->node + 1) % nodes->urls_n;
    if (!failed_before)
        cli_warn("%s: %s; retrying at %s", h->url, f->failure.text, nodes->urls[f->node].p);
    return 0;
}

int device_flow_run(struct cli_http *h, struct saved_session *nodes, struct cli_response *ret,
                    struct err *err)
{
    struct device_flow f = {.node = 0};
    int rc = begin(h, &f, ret, err);

    if (rc < 0)
        return rc;
    session_add_globals(nodes, ret->json, h->arena);
    while (rc == 0 && wait_for_next_poll(&f)) {
        cli_response_clear(ret);
        rc = poll_once(h, nodes, &f, ret, err);
    }
    if (rc != 0)
        return rc < 0 ? rc : 0;
    return err_set(err, -ETIMEDOUT,
                   "the code expired before the login was complete%s%s; run \"tocsinctl login\" "
                   "again",
                   f.failure.code != 0 ? ": " : "", f.failure.code != 0 ? f.failure.text : "");
}
