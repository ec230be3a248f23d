/* Sends a test page to the logged-in user through each of their contact methods, and responds with
 * the result of each one. A test page opens no incident, is tried only once, and is not stored.
 * Services that keep a page open, such as PagerDuty, get a resolved notification a minute later.
 *
 * Each page contains its own code, so a user who enters a code proves that this particular contact
 * method reached them. A code works with every integration, including phone calls. The
 * other nodes learn of each page, because a reply or a link can reach any of them. */
#pragma once

#include "common/core/notify/outbox.h"

/* A user can request one test in this time, which limits the cost of calls and text messages. */
#define TEST_PAGE_INTERVAL_MS MS_PER_MIN
/* The response is sent after this time even if a receiver has not responded. */
#define TEST_PAGE_WAIT_MS (20 * MS_PER_S)
/* How long a test can be shown and confirmed. */
#define TEST_PAGE_KEPT_MS (15 * MS_PER_MIN)
/* Maximum number of users whose tests are within their interval. */
#define TEST_PAGES_MAX 100

struct engine_request;
struct global;

/* A test page to an address that the user has not confirmed yet. */
struct contact_test {
    struct global_config *config; /* Has the new address, and owns the next three members. */
    const struct person *person;
    const struct receiver *receiver;
    const struct receiver_integration *to;
    struct str code;
};

extern const struct outbox_kind test_page_kind;

struct test_pages *test_pages_new(void);
void test_pages_free(struct global *g);

/* Records that a page was sent or confirmed at any node. */
void test_page_record(struct global *g, uint64_t id, bool confirmed);
/* Confirms the user's recent page that has this code. Returns false if there is none. */
bool test_page_confirm_code(struct global *g, struct str user, struct str code);
/* Returns whether the text has the form of a test page's code. */
bool test_page_is_code(struct str text);

/* Sends the page, and answers the request with its result. The caller limits these pages and checks
 * their codes. They have no link, because a mistyped address belongs to a stranger. */
void test_page_send_code(struct global *g, const struct contact_test *test, uint64_t request_id,
                         struct out *out);

/* Handles POST /api/v1/test-page. */
void test_page_post(struct global *g, const struct engine_request *r, struct out *out);
/* Handles GET /api/v1/test-page. */
void test_page_get(struct global *g, const struct engine_request *r, struct out *out);
/* Handles GET /api/v1/tests/ID and POST /api/v1/tests/ID/ack. */
void test_page_link(struct global *g, const struct engine_request *r, struct out *out);
/* Handles POST /api/v1/test-page/confirm. */
void test_page_confirm(struct global *g, const struct engine_request *r, struct out *out);
