/* Fuzzes the batches, heartbeats and snapshots that a global node receives from edges. The first
 * character of a line selects the request, and the rest is its body. $A and $B stand for two stream
 * IDs.
 *
 *     b, h, s   a batch, heartbeat or snapshot from the edge that has granted paging duty
 *     B, H, S   the same from another edge of the site
 *     +         lets 20 seconds pass
 *
 * The site is a hub that may report for ams1, so no input may open an incident for lon1.
 * An edge is authenticated by its certificate, so each request is sent with and without one. */
#include "tests/fuzz/global_node.h"

static void send_request(struct world *w, char kind, struct str body, struct arena *a)
{
    struct engine_request r = {.listener = LISTENER_FEDERATION, .body = body};
    size_t streams = stream_count(world_global(w));
    const struct answer *response;

    if (kind == 'b' || kind == 'B')
        r.path = STR("/federation/v1/batches");
    else if (kind == 's' || kind == 'S')
        r.path = STR("/federation/v1/snapshots");
    else
        r.path = STR("/federation/v1/heartbeats");
    response = node_post(w, r);
    assert(response->status == 401 && stream_count(world_global(w)) <= streams);

    r.who = (struct principal){
        .kind = PRINCIPAL_PEER,
        .identity = {.kind = IDENTITY_EDGE, .site = "fra1", .group = IDENTITY_GROUP_DEFAULT}};
    str_copy(r.who.identity.node, sizeof(r.who.identity.node),
             kind == 'b' || kind == 'h' || kind == 's' ? STR("e1") : STR("e2"));
    response = node_post(w, r);
    assert(response->status != 401 && response->status != 500);
    assert_json(str_from(response->body), a);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct str rest = expand(fuzz_text(data, size), "$A", STR(UUID_A), a), line;
    struct world w;

    rest = expand(rest, "$B", STR(UUID_B), a);
    world_init_config(&w, "g1", ONE_NODE_CONFIG "hubs: [{site: fra1, reports_for: [ams1]}]\n");
    grant(&w, fra_e1, UUID_A);
    for (size_t n = 0; n < INPUT_LINES_MAX && str_split(&rest, '\n', &line); n++) {
        if (str_starts(line, STR("+"))) {
            deliver_all(&w);
            advance(&w, 20 * MS_PER_S);
        } else if (line.n > 0) {
            send_request(&w, line.p[0], str_sub(line, 1, line.n), a);
        }
    }
    assert(strstr(world_answer(&w, web(&w, "GET", "/api/v1/incidents", "site=lon1", ""))->body,
                  "\"incidents\":[]") != NULL);
    node_finish(&w, a);
    return 0;
}
