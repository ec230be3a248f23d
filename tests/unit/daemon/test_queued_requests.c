/* Tests requests that arrive while an engine step is running. This happens if a step sends a
 * deferred reply and the client has already pipelined its next request. */
#include "common/core/model/ack_link_key.h"
#include "common/daemon/daemon_internal.h"
#include "tests/lib/test.h"

#define INCIDENT_ID_DIGITS 24 /* Length of an incident ID in hexadecimal digits. */

static void a_queued_request_keeps_its_link_key(void **state UNUSED)
{
    static const struct daemon_settings settings;
    static const struct endpoint rows[] = {ENDPOINT("GET", "/api/v1/incidents/{id}", VIEW,
                                                    "incident.show", ENDPOINT_LINK, BODY_SMALL)};
    static const struct endpoint_table table = ENDPOINT_TABLE(rows);
    static const struct daemon_program program = {.endpoints = &table, .requires_login = true};
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct daemon d = {.settings = &settings, .program = &program, .stepping = true};
    struct http_header key = {STR(ACK_LINK_HEADER), STR("secret")};
    struct http_request req = {.id = 1,
                               .method = STR("GET"),
                               .path =
                                   arena_fmt(a, "/api/v1/incidents/%0*d", INCIDENT_ID_DIGITS, 1),
                               .headers = &key,
                               .headers_n = 1};
    struct pending_input *queued;

    TAILQ_INIT(&d.pending);
    daemon_on_federation_request(&req, &d);
    queued = TAILQ_FIRST(&d.pending);
    assert_non_null(queued);
    assert_str_eq(queued->input.request.query, ACK_LINK_QUERY "secret");
    daemon_pending_free(queued);
    active_request_forget(&d.exchanges, active_request_find(&d.exchanges, req.id));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_queued_request_keeps_its_link_key)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
