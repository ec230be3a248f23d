#include "common/cli/plan/replay.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/json/json_fields.h"
#include "common/base/text/time_text.h"
#include "common/cli/lib/am_client.h"
#include "common/cli/lib/time_args.h"
#include "common/cli/plan/replay_report.h"
#include "common/io/sys/thread.h"
#include "common/io/sys/zoneinfo.h"

#define PATH "/api/v1/history"

struct reader {
    const struct replay *replay;
    struct recording *recording;
    bool with_alerts;
    struct buf next; /* The position at which to continue. Empty at the start and at the end. */
    struct progress progress;
};

static int parse_response(struct reader *r, struct str body, struct err *err)
{
    struct arena *a CLEARED_ARENA = arena_new(MIB(1));
    const struct json_view *o, *lines = NULL;
    struct str next = STR_EMPTY;
    struct buf previous CLEARED = r->next;

    r->next = (struct buf)BUF_EMPTY;
    if (json_view_parse_object(body, a, &o, err) < 0 ||
        JSON_GET(o, err, INTO_ARRAY("lines", &lines), INTO("next", &next)) < 0)
        return err_wrap(err, "invalid response");
    url_escape(&r->next, next, "");
    if (lines == NULL || (next.n > 0 && str_eq(buf_str(&r->next), buf_str(&previous))))
        return err_set(err, -EIO, "invalid response");
    recording_add(r->recording, o, r->with_alerts);
    if (r->recording->events.n > REPLAY_EVENTS_MAX)
        return err_set(err, -E2BIG, "too many entries (maximum %d); replay a shorter period",
                       REPLAY_EVENTS_MAX);
    return 0;
}

static int read_next(struct cli_http h, struct reader *r, struct err *err)
{
    const struct replay *replay = r->replay;
    struct buf path CLEARED = BUF_EMPTY;
    struct cli_response response CLEARED_RESPONSE = {0};
    int rc;

    buf_add_fmt(&path, PATH "?export=%s&limit=1000&since=%s&until=%s%s%s",
                r->with_alerts ? RECORDING_TYPES : RECORDING_TYPES_OF_EACH_NODE,
                time_rfc3339_ms(h.arena, replay->from_wall_ms).p,
                time_rfc3339_ms(h.arena, replay->until_wall_ms).p, r->next.n > 0 ? "&before=" : "",
                r->next.p);
    h.skip_parsing = true;
    rc = cli_http_call(&h, "GET", path.p, NULL, &response, err);
    if (rc == 0 && response.status != 200)
        rc = err_set(err, -EIO, "%s (status %ld)", cli_response_error(&response), response.status);
    if (rc == 0)
        rc = parse_response(r, buf_str(&response.body), err);
    return rc;
}

static int read_node(const struct cli_http *h, const struct replay *replay,
                     struct recording *recording, bool with_alerts, struct err *err)
{
    struct reader r = {replay, recording, with_alerts, BUF_EMPTY,
                       progress_begin(with_alerts ? "Reading the history"
                                                  : "Reading the history of another node")};
    size_t first = recording->events.n;
    int rc;

    do {
        rc = read_next(*h, &r, err);
        if (recording->events.n > first)
            progress_set(&r.progress,
                         replay->until_wall_ms -
                             clamp_i64(recording->events.v[recording->events.n - 1].wall_ms,
                                       replay->from_wall_ms, replay->until_wall_ms),
                         replay->until_wall_ms - replay->from_wall_ms);
    } while (rc == 0 && r.next.n > 0);
    progress_end(&r.progress);
    buf_clear(&r.next);
    return rc;
}

/* Reports a gap if the node has no entry from before the period. */
static int check_start(const struct cli_http *h, const struct replay *replay,
                       const struct recording *recording, struct err *err)
{
    const struct comparison *c = replay->comparison;
    int64_t first_ms = replay->until_wall_ms;
    struct json_object *lines = NULL;
    struct cli_response response CLEARED_RESPONSE = {0};
    int rc = cli_http_get(
        h, cli_text(PATH "?limit=1&until=%s", cli_timestamp(replay->from_wall_ms)), &response, err);

    if (rc == 0)
        rc = json_get_array(response.json, "lines", &lines, err);
    if (recording->events.n > 0)
        first_ms = clamp_i64(recording->events.v[recording->events.n - 1].wall_ms,
                             replay->from_wall_ms, first_ms);
    if (rc == 0 && am_length(lines) == 0)
        JSON_PUT(plan_report_add(c->report, PART_HISTORY_GAPS,
                                 "The node's history has no alerts from before %s.",
                                 comparison_time(c, c->configs[SIDE_NEW]->time_zone, first_ms)),
                 KV("kind", "history_starts"), KV_TIME("at", first_ms));
    return rc;
}

static void read_peer(const struct cli_http *h, const struct replay *replay,
                      struct recording *recording, struct str name, struct str url)
{
    struct plan_report *r = replay->comparison->report;
    struct cli_http peer = *h;
    struct err err;
    int rc = cli_http_set_url(&peer, url, &err);

    if (rc == 0 && !cli_http_is_safe_url(h, url))
        rc = err_set(&err, -EPERM, "its URL does not use HTTPS");
    if (rc == 0 && read_node(&peer, replay, recording, false, &err) == 0)
        return;
    JSON_PUT(
        plan_report_add(r, PART_HISTORY_GAPS,
                        "The history of node %s could not be read (%s), so the acknowledgements "
                        "and pages of that node are missing.",
                        plan_report_quote(r, name), plan_report_quote(r, str_from(err.text))),
        KV("kind", "node_unavailable"), KV("node", name));
}

/* Reads the actions and pages of the other global nodes. */
static int read_peers(const struct cli_http *h, const struct replay *replay,
                      struct recording *recording, struct err *err)
{
    struct json_object *nodes = NULL;
    struct cli_response response CLEARED_RESPONSE = {0};
    struct str self = STR_EMPTY;
    int rc = cli_http_get(h, "/api/v1/incidents?state=open&limit=1", &response, err);

    if (rc == 0)
        rc = JSON_GET(response.json, err, INTO("node", &self), INTO_ARRAY("globals", &nodes));
    JSON_EACH (nodes, it) {
        if (!str_eq(am_text_of(it.o, "name"), self))
            read_peer(h, replay, recording, am_text_of(it.o, "name"), am_text_of(it.o, "url"));
    }
    return rc;
}

struct old_run {
    const struct replay *replay;
    struct replay_result *result;
};

static void *run_old(void *arg)
{
    const struct old_run *run = arg;
    struct template_zones zones = {zoneinfo_at, zoneinfo_new(NULL)};

    *run->result = replay_run(run->replay, SIDE_OLD, zones, &(struct progress){.task = NULL});
    zoneinfo_free(zones.arg);
    return NULL;
}

/* The two engines share nothing that they change, so they run in parallel. */
static void run_both(const struct replay *replay)
{
    struct progress progress = progress_begin("Replaying the alerts");
    struct replay_result results[SIDES];
    struct old_run old = {replay, &results[SIDE_OLD]};
    pthread_t thread;
    bool in_parallel = thread_start(&thread, run_old, &old) == 0;

    results[SIDE_NEW] = replay_run(replay, SIDE_NEW, replay->comparison->zones, &progress);
    if (in_parallel)
        (void)pthread_join(thread, NULL);
    else
        (void)run_old(&old);
    progress_end(&progress);
    replay_report(replay, results);
    replay_result_clear(&results[SIDE_OLD]);
    replay_result_clear(&results[SIDE_NEW]);
}

int replay_history(const struct cli_http *h, struct replay replay, struct err *err)
{
    struct recording recording;
    int rc = 0;

    recording_init(&recording);
    replay.recording = &recording;
    if (read_node(h, &replay, &recording, true, err) < 0 ||
        check_start(h, &replay, &recording, err) < 0 ||
        read_peers(h, &replay, &recording, err) < 0) {
        rc = err_wrap(err, "cannot read the history");
    } else {
        recording_finish(&recording);
        run_both(&replay);
    }
    recording_clear(&recording);
    return rc;
}
