/* Lets another program control the simulator, with two sites of one edge each and two global
 * nodes. The arguments are the text of global.yml, and of the additions to federation.yml and
 * alertmanager.yml. Each line of standard input is a command:
 *
 *   request NODE USER METHOD PATH QUERY BODY
 *   twilio NODE FORM      Posts a signed callback.
 *   crash NODE
 *   cut NODE NODE
 *   until MILLISECONDS    Advances the time. Prints a line of JSON for each request to a receiver
 *                         and for each response to a command, and then an empty line. */
#include "common/base/json/json.h"
#include "global/core/config/config.h"
#include "tests/sim/twilio.h"

#include <stdio.h>

#define PROVIDER_LATENCY_MS 20

struct driver {
    const char *global_yml, *federation_yml, *alertmanager_yml;
};

static struct driver *driver_of(const struct sim *s)
{
    return s->o.state;
}

static _Noreturn void die(const char *problem, const char *text)
{
    (void)fprintf(stderr, "%s: %s\n", problem, text);
    exit(2);
}

/* ---- Configuration ---- */

/* The simulator turns group_wait off unless the file sets it, so add the production default. */
static void add_global_yml(struct buf *b, const struct sim *s)
{
    struct str yml = str_from(driver_of(s)->global_yml);
    struct global_config *config = NULL;
    struct config_report report;

    config_report_init(&report, STR("global.yml"));
    if (global_config_parse(yml, MATCHER_FALLBACK, &config, &report) < 0) {
        config_report_add_errors(b, &report);
        die("invalid configuration", b->p);
    }
    buf_add_str(b, yml);
    if (!config->has_group_wait)
        buf_add_fmt(b, "group_wait: %ldms\n", config->group_wait_ms);
    global_config_unref(config);
    config_report_clear(&report);
}

static void add_federation_yml(struct buf *b, const struct sim *s)
{
    buf_add_str(b, str_from(driver_of(s)->federation_yml));
}

static void add_alertmanager_yml(struct buf *b, const struct sim *s)
{
    buf_add_str(b, str_from(driver_of(s)->alertmanager_yml));
}

/* ---- Output ---- */

static void print_exchange(const struct sim *s, struct str url, struct str request, int status,
                           struct str response)
{
    struct buf line CLEARED = BUF_EMPTY;
    struct json_writer w;

    json_writer_init(&w, &line);
    json_open_object(&w);
    json_put_i64(&w, "ms", s->now);
    json_put_str(&w, "url", url);
    json_put_str(&w, "request", request);
    json_put_i64(&w, "status", status);
    json_put_str(&w, "response", response);
    json_close_object(&w);
    puts(line.p);
}

static void on_provider_response(struct sim *s, struct sim_event *e)
{
    provider_respond(s, e->node, e->a, 200);
}

static void receive(struct sim *s, struct sim_node *from, const struct engine_send *send)
{
    sim_schedule_for(s, s->now + PROVIDER_LATENCY_MS, on_provider_response, from)->a = send->id;
    print_exchange(s, send->url, send->body, 200, STR_EMPTY);
}

static void on_response(struct sim *s, struct sim_call *c, enum send_outcome outcome)
{
    print_exchange(s, str_from(c->path), (struct str){c->body, c->body_n},
                   outcome == SEND_ANSWERED ? c->status : 0,
                   c->answer != NULL ? (struct str){c->answer, c->answer_n} : STR_EMPTY);
}

/* ---- Commands ---- */

/* Each space ends a word, so a word can be empty. */
static const char *next_word(char **rest)
{
    char *word = *rest;

    *rest += strcspn(word, " ");
    if (**rest != '\0')
        *(*rest)++ = '\0';
    return word;
}

static int next_node(const struct sim *s, char **rest)
{
    const char *name = next_word(rest);
    int node = sim_node_by_name(s, name);

    if (node < 0)
        die("unknown node", name);
    return node;
}

static int64_t number_of(const char *text)
{
    int64_t number = 0;

    if (!str_to_i64(str_from(text), &number))
        die("invalid number", text);
    return number;
}

static void request(struct sim *s, char *rest)
{
    int node = next_node(s, &rest);
    const char *user = next_word(&rest), *method = next_word(&rest), *path = next_word(&rest),
               *query = next_word(&rest);

    net_web(s, node, method, path, query, rest, *user != '\0' ? user : NULL)->on_answer =
        on_response;
}

static void run_command(struct sim *s, char *rest)
{
    const char *verb = next_word(&rest);

    if (strcmp(verb, "request") == 0) {
        request(s, rest);
    } else if (strcmp(verb, "twilio") == 0) {
        int node = next_node(s, &rest);

        twilio_post(s, node, TWILIO_ANSWER_URL, rest)->on_answer = on_response;
    } else if (strcmp(verb, "crash") == 0) {
        node_crash(s, &s->nodes[next_node(s, &rest)]);
    } else if (strcmp(verb, "cut") == 0) {
        int node = next_node(s, &rest);

        fault_cut(s, node, next_node(s, &rest), true);
    } else if (strcmp(verb, "until") == 0) {
        sim_run_until(s, number_of(rest));
        puts("");
        (void)fflush(stdout);
    } else {
        die("unknown command", verb);
    }
}

int main(int argc, char **argv)
{
    static const struct sim_setup setup = {.group_interval = "5m",
                                           .add_global_yml = add_global_yml,
                                           .add_standby_yml = add_federation_yml,
                                           .add_alertmanager_yml = add_alertmanager_yml,
                                           .receive = receive,
                                           .start_ms = 170 * MS_PER_MIN}; /* 02:50 */
    struct driver driver;
    char line[4096];
    struct sim *s;
    bool failed;

    if (argc != 4)
        die("usage", "promises_driver GLOBAL FEDERATION ALERTMANAGER");
    driver = (struct driver){argv[1], argv[2], argv[3]};
    s = sim_new(&(struct sim_options){.seed = 1,
                                      .exact = true,
                                      .sites = 2,
                                      .edges = 1,
                                      .globals = 2,
                                      .setup = &setup,
                                      .state = &driver});
    while (fgets(line, sizeof(line), stdin) != NULL) {
        line[strcspn(line, "\n")] = '\0';
        run_command(s, line);
    }
    VEC_EACH (&s->h.violations, const struct violation, v)
        (void)fprintf(stderr, "%s: %s\n", v->invariant, v->text);
    failed = s->stuck || s->h.violations.n > 0;
    sim_free(s);
    return failed;
}
