#include "common/cli/login/approval.h"

#include "common/base/json/json_fields.h"
#include "common/cli/login/loopback.h"
#include "common/core/access/cookies.h"
#include "common/core/access/endpoint.h"
#include "common/core/access/pkce.h"
#include "common/io/sys/clock_and_entropy.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#define APPROVAL_MS (15 * MS_PER_MIN)
#define TERMINAL_LINE_BYTES_MAX 4096

static struct str random_text(struct arena *a)
{
    struct buf b = BUF_EMPTY;
    char bytes[32];

    entropy_fill(bytes, sizeof(bytes));
    base64url_add(&b, (struct str){bytes, sizeof(bytes)});
    return buf_take(&b, a);
}

static void print_instructions(const char *url, struct str challenge, const struct loopback *l)
{
    (void)fputs("To log in, open this URL and approve the login:\n", stderr);
    (void)fprintf(stderr, "  %s/#/approve?challenge=" STR_FMT, url, STR_ARG(challenge));
    if (l->port == 0)
        (void)fputs("\nThen paste the code here: ", stderr);
    else
        (void)fprintf(stderr,
                      "&port=%u&state=" STR_FMT "\nIf the browser is on another machine, select "
                      "\"Show code\" and paste the code here.\n",
                      l->port, STR_ARG(l->state));
}

/* Leaves *ret empty if the line is. */
static int read_pasted_code(struct arena *a, struct str *ret, struct err *err)
{
    char line[TERMINAL_LINE_BYTES_MAX];
    ssize_t n = read(STDIN_FILENO, line, sizeof(line));

    if (n <= 0)
        return err_set(err, -ECANCELED, "the login was canceled");
    *ret = arena_str(a, str_trim((struct str){line, (size_t)n}));
    return 0;
}

static int wait_for_code(struct loopback *l, struct arena *a, struct str *ret, struct err *err)
{
    int64_t deadline_mono_ms = clock_mono_ms() + APPROVAL_MS;

    *ret = STR_EMPTY;
    while (ret->n == 0) {
        enum loopback_event e = loopback_wait(l, STDIN_FILENO, deadline_mono_ms, a, ret);

        if (e == LOOPBACK_DENIED)
            return err_set(err, -EACCES, "the login was denied in the browser");
        if (e == LOOPBACK_TIMEOUT)
            return err_set(err, -ETIMEDOUT,
                           "the login was not approved in time; run \"tocsinctl login\" again");
        if (e == LOOPBACK_INPUT && read_pasted_code(a, ret, err) < 0)
            return err->code;
    }
    return 0;
}

/* Returns -EIO if another node may succeed. */
static int redeem(const struct cli_http *h, const char *body, struct cli_response *r,
                  struct err *err)
{
    cli_response_clear(r);
    if (cli_http_call(h, "POST", SESSION_PATH "/code/token", body, r, err) < 0)
        return -EIO;
    if (r->status == 403)
        return err_set(err, -EACCES, "login failed: %s", cli_response_error(r));
    if (r->status != 200)
        return err_set(err, -EIO, "%s (status %ld)", cli_response_error(r), r->status);
    return 0;
}

int approval_run(struct cli_http *h, const struct saved_session *nodes, struct cli_response *ret,
                 struct err *err)
{
    struct str verifier = random_text(h->arena), code;
    struct buf body CLEARED = BUF_EMPTY;
    struct json_writer w = {.out = &body};
    struct loopback l;
    int rc;

    loopback_init(&l, random_text(h->arena));
    /* Over SSH, the redirect would reach an unrelated port on the browser's machine. */
    if (getenv("SSH_CONNECTION") == NULL)
        loopback_listen(&l);
    print_instructions(h->url, pkce_challenge(verifier, h->arena), &l);
    rc = wait_for_code(&l, h->arena, &code, err);
    loopback_close(&l);
    if (rc < 0)
        return rc;
    JSON_OBJECT(&w, KV("code", code), KV("verifier", verifier));
    rc = -EIO;
    for (size_t i = 0; i < nodes->urls_n && rc == -EIO; i++) {
        h->url = nodes->urls[i].p;
        rc = redeem(h, body.p, ret, err);
    }
    return rc;
}
