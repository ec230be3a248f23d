/* The command "sender test", which shows the alerts that a sample request would produce. */
#include "common/base/utf8.h"
#include "common/cli/config/config_kind.h"
#include "common/cli/lib/text_input.h"
#include "common/cli/lib/time_args.h"
#include "common/cli/senders/sender.h"
#include "common/io/sys/clock_and_entropy.h"
#include "edge/core/config/federation_load.h"
#include "edge/core/senders/protocols/protocol.h"

#include <stdio.h>

#define FILE_BYTES_MAX MIB(16)

static const char *const action_names[] = {[SENDER_TRIGGER] = "trigger",
                                           [SENDER_RESOLVE] = "resolve",
                                           [SENDER_UPDATE] = "update",
                                           [SENDER_IGNORE] = "ignore",
                                           [SENDER_ACKNOWLEDGE] = "acknowledge",
                                           [SENDER_UNACKNOWLEDGE] = "unacknowledge",
                                           [SENDER_PING] = "ping"};

static const struct sender_protocol *find_protocol(const char *name)
{
    static const struct sender_protocol *const all[] = {&protocol_json, &protocol_grafana,
                                                        &protocol_pagerduty_v2,
                                                        &protocol_pagerduty_v1, &protocol_opsgenie};

    for (size_t i = 0; i < ARRAY_SIZE(all); i++) {
        if (strcmp(all[i]->name, name) == 0)
            return all[i];
    }
    return NULL;
}

/* Loads a federation file or a heartbeats file. The latter leaves ret->forward empty. */
static int load(const char *path, struct arena *a, struct federation_config *ret, struct err *err)
{
    struct config_report report CLEARED_REPORT = {.name = str_from(path)};
    struct config_loader l = {.arena = a, .errors = &report.errors};
    struct yaml_node *root;
    struct str text;

    if (text_input_read(path, FILE_BYTES_MAX, a, &text, err) < 0)
        return -EIO;
    if (config_report_parse(&report, text, true, a, &root) == 0) {
        if (config_kind_detect(path, text, CONFIG_OF_WATCH) == CONFIG_OF_FEDERATION)
            federation_load(&l, root, NULL, ret);
        else
            config_load(&l, root, &watch_section, &ret->watch);
    }
    return text_input_check(&report, err);
}

/* Quotes the value, so that a payload cannot send control characters to the terminal. */
static void add_line(struct buf *b, const char *indent, struct str name, struct str value)
{
    buf_add_fmt(b, "%s" STR_FMT ": ", indent, STR_ARG(name));
    go_quote(b, value);
    buf_add_char(b, '\n');
}

static void add_section(struct buf *b, const char *title, struct labels labels)
{
    buf_add_fmt(b, "  %s:\n", title);
    LABELS_EACH (&labels, it)
        add_line(b, "    ", it->name, it->value);
}

static void print_event(const struct sender_request *q, struct sender_event *ev,
                        const struct matchers *forward)
{
    struct buf b CLEARED = BUF_EMPTY;

    if (ev->action == SENDER_TRIGGER && ev->dedup_key.n == 0) {
        cli_warn("the event has no deduplication key, so each trigger opens a new alert");
        ev->dedup_key = STR("(generated)");
    }
    buf_add_fmt(&b, "- action: %s\n", action_names[ev->action]);
    add_line(&b, "  ", STR("dedup_key"), ev->dedup_key);
    if (ev->action == SENDER_TRIGGER) {
        struct alert_strings alert = sender_event_alert(ev, q->sender, q->arena);

        add_section(&b, "labels", alert.labels);
        add_section(&b, "annotations", alert.annotations);
        if (alert.generator_url.n > 0)
            add_line(&b, "  ", STR("url"), alert.generator_url);
        if (forward->n > 0)
            buf_add_fmt(&b, "  forwarded_to_global_tier: %s\n",
                        matchers_match(forward, alert.labels) ? "true" : "false");
    }
    printf("%s", b.p);
}

static int map_sample(const struct cli_args *args, const struct federation_config *config,
                      struct sender_request *q, struct str *body)
{
    const char *file = args->args_n > 1 && strcmp(args->args[1], "-") != 0 ? args->args[1] : NULL;

    q->protocol = find_protocol(cli_get(args, "format"));
    q->sender = sender_find(&config->watch.senders, str_from(args->args[0]));
    if (q->protocol == NULL)
        return err_set(
            &q->err, -EINVAL,
            "invalid --format: expected json, grafana, pagerduty, pagerduty-v1 or opsgenie");
    if (q->sender == NULL)
        return err_set(&q->err, -ENOENT, "%s has no sender named \"%s\"",
                       cli_get(args, "federation.config"), args->args[0]);
    if (text_input_read(file, FILE_BYTES_MAX, q->arena, body, &q->err) < 0)
        return -EIO;
    if (sender_request_parse(q, &config->watch.senders) != SENDER_ACCEPTED)
        return err_wrap(&q->err, "the edge would reject this request");
    for (size_t i = 0; i < q->events_n; i++)
        print_event(q, &q->events[i], &config->forward);
    return 0;
}

int sender_test_run(const struct cli_args *args)
{
    struct engine_request http = {.method = STR("POST"), .path = STR("/"), .query = STR_EMPTY};
    struct sender_request q = {.http = &http,
                               .env = {.now = clock_now(), .zones = cli_template_zones()},
                               .arena = cli_arena()};
    struct federation_config config = {0};
    int rc = load(cli_get(args, "federation.config"), q.arena, &config, &q.err);

    if (rc == 0)
        rc = map_sample(args, &config, &q, &http.body);
    matchers_clear(&config.forward);
    monitor_rules_clear(&config.watch.heartbeats);
    return rc < 0 ? cli_fail("%s", q.err.text) : 0;
}
