#include "global/core/health/status/test_page.h"

#include "common/base/hash.h"
#include "common/base/json/json_fields.h"
#include "common/base/text/time_text.h"
#include "common/base/vec.h"
#include "common/core/api/http_params.h"
#include "common/core/api/response.h"
#include "common/core/integrations/services/registry.h"
#include "common/core/integrations/services/twilio.h"
#include "common/core/metrics/metrics_writer.h"
#include "common/core/model/ack_link_key.h"
#include "common/core/model/notice_topic.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/node/outboxes.h"
#include "global/core/cluster/replication/cluster.h"
#include "global/core/config/config.h"
#include "global/core/config/people.h"
#include "global/core/incidents/paging/ack_links.h"
#include "global/core/incidents/paging/contact_validation.h"

#define COMPONENT "test-pages"
#define RESOLVE_GIVE_UP_MS MS_PER_H
#define CODE_MIN 1000
#define CODES 9000
#define CODE_STEP 3571 /* Has no common factor with CODES, so the codes of a test differ. */
#define KNOWN_PAGES_MAX 4096

struct result {
    struct str receiver, integration;
    bool accepted, confirmed;
    int64_t accepted_after_ms, confirmed_after_ms;
    struct str code, error;
};

/* One request. It is kept for at least TEST_PAGE_INTERVAL_MS, which outlasts its pages. */
struct test {
    struct arena *arena; /* Owns the test and its results. */
    struct str user;
    uint64_t request_id; /* 0 once the response has been sent. */
    struct now began;
    struct result *results;
    size_t results_n, pending;
    bool is_for_new_contact;
    TAILQ_ENTRY(test) link;
};

/* A page that this node or another one has sent. */
struct known_page {
    uint64_t id;
    int64_t until_mono_ms;
    bool confirmed;
};

struct test_pages {
    struct {
        struct known_page *v; /* Oldest first. */
        size_t n, cap;
    } known;
    TAILQ_HEAD(, test) tests; /* Oldest first. A user has one, besides those for new contacts. */
    uint64_t accepted, failed, confirmed;
};

struct message {
    struct outbox_message outgoing;
    struct test *test; /* NULL for the resolved notification, which outlives the test. */
    struct result *result;
    const struct person *person; /* Belongs to the configuration that `outgoing` holds. */
    const struct receiver *receiver;
    int64_t began_wall_ms;
};

static struct outbox *outbox(const struct global *g)
{
    return outbox_of(g, &test_page_kind);
}

struct test_pages *test_pages_new(void)
{
    struct test_pages *t = xcalloc(1, sizeof(*t));

    TAILQ_INIT(&t->tests);
    return t;
}

static void remove_test(struct test_pages *all, struct test *t)
{
    TAILQ_REMOVE(&all->tests, t, link);
    arena_free(t->arena);
}

void test_pages_free(struct global *g)
{
    struct test_pages *all = node_modules(g)->test_pages;

    for (struct test *t = TAILQ_FIRST(&all->tests), *next; t != NULL; t = next) {
        next = TAILQ_NEXT(t, link);
        arena_free(t->arena);
    }
    VEC_CLEAR(&all->known);
    free(all);
}

/* ---- the pages of all nodes ---- */

static uint64_t page_id(struct str user, struct str code)
{
    return xxh64(code.p, code.n, xxh64(user.p, user.n, 0));
}

static struct known_page *find_known(const struct global *g, uint64_t id)
{
    VEC_EACH (&node_modules(g)->test_pages->known, struct known_page, page) {
        if (page->id == id && page->until_mono_ms > node_now(g).mono_ms)
            return page;
    }
    return NULL;
}

static void confirm_result(struct global *g, uint64_t id)
{
    const struct test *t;

    TAILQ_FOREACH (t, &node_modules(g)->test_pages->tests, link) {
        for (size_t i = 0; i < t->results_n; i++) {
            struct result *r = &t->results[i];

            if (r->confirmed || page_id(t->user, r->code) != id)
                continue;
            r->confirmed = true;
            r->confirmed_after_ms = node_now(g).mono_ms - t->began.mono_ms;
            node_modules(g)->test_pages->confirmed++;
        }
    }
}

void test_page_record(struct global *g, uint64_t id, bool confirmed)
{
    struct test_pages *all = node_modules(g)->test_pages;
    struct known_page *page = find_known(g, id);

    if (page == NULL) {
        if (all->known.n == KNOWN_PAGES_MAX)
            VEC_REMOVE(&all->known, 0);
        page = VEC_PUSH(&all->known);
        *page =
            (struct known_page){.id = id, .until_mono_ms = node_now(g).mono_ms + TEST_PAGE_KEPT_MS};
    }
    page->confirmed = confirmed;
    if (confirmed)
        confirm_result(g, id);
}

static void announce(struct global *g, uint64_t id, bool confirmed)
{
    test_page_record(g, id, confirmed);
    global_cluster_send_test_page(g, id, confirmed);
}

/* ---- messages ---- */

/* Schedules a copy of `like` for the integration `to`. */
static void add_message(struct global *g, const struct message *like, void *config,
                        const struct receiver_integration *to, struct out *out)
{
    struct message *m = xcalloc(1, sizeof(*m));
    int64_t at_ms = node_now(g).mono_ms + (like->test != NULL ? 0 : TEST_PAGE_INTERVAL_MS);
    /* The status check must not attribute the result to the address that receives pages. */
    const char *suffix =
        like->test != NULL && like->test->is_for_new_contact ? " (new address)" : "";

    *m = *like;
    outbox_add(outbox(g), &m->outgoing, m->person->user.name);
    outbox_bind(outbox(g), &m->outgoing, config,
                arena_fmt(out_arena(out), STR_FMT "/" STR_FMT "%s", STR_ARG(m->person->user.name),
                          STR_ARG(m->receiver->name), suffix),
                to, out_arena(out));
    m->outgoing.attempt.deadline_mono_ms =
        at_ms + (m->test != NULL ? TEST_PAGE_WAIT_MS : RESOLVE_GIVE_UP_MS);
    outbox_schedule(outbox(g), &m->outgoing, at_ms);
}

/* Like the link of a real page, this link needs a login if there is no cluster secret. */
static struct str link_of(const struct global *g, const struct message *m, struct arena *a)
{
    struct str id = arena_fmt(a, ACK_LINK_TEST_PREFIX STR_FMT, STR_ARG(m->result->code));
    struct str key = ack_link_key(a, node_config(g)->secret, id, m->test->user, node_now(g));
    bool works_at_any_node =
        node_config(g)->nodes_n <= 1 || (key.n > 0 && global_cluster_enabled(g));
    struct str base = works_at_any_node ? link_base(g) : str_from(node_context(g)->external_url);

    if (key.n == 0)
        return arena_fmt(a, STR_FMT "/#/home?code=" STR_FMT, STR_ARG(base),
                         STR_ARG(m->result->code));
    return arena_fmt(a, STR_FMT "/?t=" STR_FMT "." STR_FMT, STR_ARG(base), STR_ARG(id),
                     STR_ARG(key));
}

/* Separates the digits, which a call would otherwise read as one large number. */
static struct str spoken_digits(struct str code, struct arena *a)
{
    struct buf b = BUF_EMPTY;

    for (size_t i = 0; i < code.n; i++)
        buf_add_fmt(&b, "%s%c", i > 0 ? " " : "", code.p[i]);
    return buf_take(&b, a);
}

static struct str instructions(const struct global *g, const struct message *m, struct arena *a)
{
    const struct receiver_integration *to = m->outgoing.attempt.to;
    const struct twilio_config *twilio = to->integration == &integration_twilio ? to->config : NULL;
    struct str text = arena_fmt(
        a, "Confirm with code " STR_FMT ". You requested this test page from global node %s.",
        STR_ARG(m->result->code), node_name(g));

    if (m->test->is_for_new_contact)
        return arena_fmt(
            a, "Enter code " STR_FMT " to receive the pages of " STR_FMT " here. Do not share it.",
            STR_ARG(twilio != NULL && twilio->way == TWILIO_CALL ? spoken_digits(m->result->code, a)
                                                                 : m->result->code),
            STR_ARG(m->test->user));
    if (twilio != NULL && twilio->way == TWILIO_CALL)
        return text;
    return arena_fmt(a, STR_FMT " %s " STR_FMT, STR_ARG(text),
                     twilio != NULL && twilio->answer_url.n > 0 ? "Reply with the code, or open"
                                                                : "Open",
                     STR_ARG(link_of(g, m, a)));
}

static const struct notice *build(void *g, struct outbox_message *outgoing, struct now now,
                                  struct out *out UNUSED)
{
    static const struct label names[] = {{STR_INIT("alertname"), STR_INIT("TocsinTestPage")},
                                         {STR_INIT("severity"), STR_INIT("critical")}};
    const struct message *m = CONTAINER_OF(outgoing, struct message, outgoing);
    struct arena *a = outgoing->call.arena;
    struct label *summary = ARENA_NEW(a, struct label);
    struct notice_alert *alert = ARENA_NEW(a, struct notice_alert);
    struct notice *n = ARENA_NEW(a, struct notice);

    *summary = (struct label){STR("summary"), m->test == NULL
                                                  ? STR("The test has ended. No action is needed.")
                                                  : instructions(g, m, a)};
    *alert = (struct notice_alert){.labels = {names, ARRAY_SIZE(names)},
                                   .annotations = {summary, 1},
                                   .starts_wall_ms = m->began_wall_ms,
                                   .ends_wall_ms = m->test == NULL ? now.wall_ms : WALL_ABSENT,
                                   .resolved = m->test == NULL,
                                   .generator_url = m->test != NULL && !m->test->is_for_new_contact
                                                        ? link_of(g, m, a)
                                                        : arena_str(a, link_base(g))};
    alert->fp = labels_fingerprint(alert->labels);
    *n = (struct notice){.receiver = m->receiver->name,
                         .user = &m->person->user,
                         .group_key =
                             arena_fmt(a, "test/" STR_FMT "/%lld", STR_ARG(m->person->user.name),
                                       (long long)m->began_wall_ms),
                         .group_labels = {names, 1},
                         .common_labels = alert->labels,
                         .common_annotations = alert->annotations,
                         .alerts = alert,
                         .alerts_n = 1,
                         .resolved = alert->resolved,
                         .external_url = str_from(node_context(g)->external_url),
                         .reason = notice_topic_reason(NOTICE_TEST)};
    /* A reply cannot confirm a new contact, because its number is still unknown. */
    if (m->test != NULL && m->test->is_for_new_contact)
        n->reply.response = summary->value;
    else if (m->test != NULL)
        n->reply.test_code = m->result->code;
    return n;
}

static void discard(void *g, struct outbox_message *m)
{
    outbox_remove(outbox(g), m, NULL);
    free(CONTAINER_OF(m, struct message, outgoing));
}

/* ---- results ---- */

static void reply_results(const struct global *g, const struct test *t, uint64_t request_id,
                          struct out *out)
{
    struct json_writer *w = response_begin(out);

    JSON_PUT(w, KV("user", t->user), KV("node", node_name(g)), kv_bool("sending", t->pending > 0));
    json_key_array(w, "results");
    for (const struct result *r = t->results; r != NULL && r < t->results + t->results_n; r++) {
        json_open_object(w);
        JSON_PUT(w, KV("receiver", r->receiver), KV("integration", r->integration),
                 kv_bool("accepted", r->accepted), KV("error", r->error));
        if (r->accepted)
            json_put_i64(w, "accepted_after_ms", r->accepted_after_ms);
        if (r->confirmed)
            json_put_i64(w, "confirmed_after_ms", r->confirmed_after_ms);
        json_close_object(w);
    }
    json_close_array(w);
    out_reply_json(out, request_id, 200, json_finish(w));
}

static void respond(struct global *g, struct test *t, struct out *out)
{
    reply_results(g, t, t->request_id, out);
    t->request_id = 0;
}

static struct str file_of_user(const struct global_config *c, struct str user)
{
    for (size_t i = 0; i < c->files_n; i++) {
        const struct global_config *part = c->files[i]->part;

        for (size_t k = 0; part != NULL && k < part->users_n; k++) {
            if (str_eq(part->users[k].user.name, user))
                return c->files[i]->name;
        }
    }
    return STR("global.yml");
}

/* Explains a failed page. A problem with the user's contact details takes precedence over the
 * integration's error, which would describe a template. */
static struct str failure_of(const struct global *g, const struct message *m)
{
    const struct attempt *attempt = &m->outgoing.attempt;
    struct receiver only_this_integration = {.name = m->receiver->name, .v = attempt->to, .n = 1};
    struct person p = {.user = m->person->user,
                       .rules = &(struct user_rule){.receiver = &only_this_integration},
                       .rules_n = 1};
    struct arena *a = m->test->arena;
    struct str warning = person_contact_warning(g, &p, a);

    if (m->test->is_for_new_contact) /* The service's error may quote the page with its code. */
        return STR("the service did not accept the page; check the address, or ask an admin to "
                   "read the node's log");
    if (warning.n > 0) /* Keep only the problem, because the other contact methods may work. */
        return arena_fmt(a,
                         STR_FMT "; check the contacts of user " STR_FMT " in " STR_FMT ", line %d",
                         STR_ARG(str_sub(warning, str_find_char(warning, '(') + 1, warning.n - 1)),
                         STR_ARG(p.user.name),
                         STR_ARG(file_of_user(m->outgoing.config, p.user.name)), m->person->line);
    if (attempt->error[0] == '\0')
        return STR("the receiver did not respond in time");
    return arena_str(a, str_trim(str_from(attempt->error)));
}

/* Records the result of a page, cancels it if it is still in progress, and frees it. */
static void end_page(struct global *g, struct message *m, bool accepted, struct out *out)
{
    const struct attempt *a = &m->outgoing.attempt;
    struct test *t = m->test;
    bool may_be_open = accepted || attempt_may_have_arrived(a);

    m->result->accepted = accepted;
    m->result->accepted_after_ms = node_now(g).mono_ms - t->began.mono_ms;
    if (!accepted)
        m->result->error = failure_of(g, m);
    ++*(accepted ? &node_modules(g)->test_pages->accepted : &node_modules(g)->test_pages->failed);
    OUT_LOG(out, accepted ? LOG_INFO : LOG_WARN, COMPONENT,
            accepted ? "test page sent" : "failed to send a test page", KV("target", a->entry),
            KV("error", t->is_for_new_contact ? str_from(a->error) : m->result->error));
    if (may_be_open && a->to->integration->keeps_pages)
        add_message(g,
                    &(struct message){.person = m->person,
                                      .receiver = m->receiver,
                                      .began_wall_ms = m->began_wall_ms},
                    m->outgoing.config, a->to, out);
    outbox_remove(outbox(g), &m->outgoing, out);
    free(m);
    if (--t->pending == 0)
        respond(g, t, out);
}

static void finished(void *g, struct outbox_message *outgoing, enum attempt_state result,
                     struct now now, struct out *out)
{
    struct message *m = CONTAINER_OF(outgoing, struct message, outgoing);

    if (m->test != NULL) {
        end_page(g, m, result == ATTEMPT_ACCEPTED, out);
        return;
    }
    if (result != ATTEMPT_ACCEPTED)
        attempt_log_lost(&outbox(g)->attempts, &outgoing->attempt,
                         "failed to resolve a test page; giving up", now, out);
    discard(g, outgoing);
}

/* A test page is not retried, because the user is waiting for its result. */
static void retrying(void *g, struct outbox_message *outgoing, struct out *out)
{
    struct message *m = CONTAINER_OF(outgoing, struct message, outgoing);

    if (m->test != NULL)
        end_page(g, m, false, out);
}

static void end_remaining_pages(struct global *g, const struct test *t, struct out *out)
{
    for (struct outbox_message *o = TAILQ_FIRST(&outbox(g)->messages), *next; o != NULL; o = next) {
        struct message *m = CONTAINER_OF(o, struct message, outgoing);

        next = TAILQ_NEXT(o, link);
        if (m->test == t)
            end_page(g, m, false, out);
    }
}

/* Responds to the requests that have waited too long, and forgets old tests. */
static int64_t review(void *g, struct now now, struct out *out)
{
    struct test_pages *all = node_modules(g)->test_pages;
    int64_t next_ms = TIME_NEVER;

    for (struct test *t = TAILQ_FIRST(&all->tests), *next; t != NULL; t = next) {
        int64_t age_ms = now.mono_ms - t->began.mono_ms;

        next = TAILQ_NEXT(t, link);
        if (t->pending > 0 && age_ms >= TEST_PAGE_WAIT_MS)
            end_remaining_pages(g, t, out);
        if (age_ms >= TEST_PAGE_KEPT_MS)
            remove_test(all, t);
        else
            next_ms = min_i64(next_ms, t->began.mono_ms + (t->pending > 0 ? TEST_PAGE_WAIT_MS
                                                                          : TEST_PAGE_KEPT_MS));
    }
    return next_ms;
}

static void write_metrics(const void *g, struct metrics *m)
{
    metrics_counter(m, "tocsin_global_test_pages_total",
                    "Total number of test pages that a receiver accepted.",
                    node_modules(g)->test_pages->accepted);
    metrics_counter(m, "tocsin_global_test_pages_failed_total",
                    "Total number of test pages that failed.", node_modules(g)->test_pages->failed);
    metrics_counter(m, "tocsin_global_test_pages_confirmed_total",
                    "Total number of test pages that a user confirmed.",
                    node_modules(g)->test_pages->confirmed);
}

const struct outbox_kind test_page_kind = {.component = COMPONENT,
                                           .about_key = "user",
                                           .best_effort = true,
                                           .review = review,
                                           .build = build,
                                           .retrying = retrying,
                                           .finished = finished,
                                           .discard = discard,
                                           .metrics = write_metrics};

/* ---- the request ---- */

/* Returns false for a reminder, which uses the same receiver as an earlier rule. */
static bool is_first_use(const struct person *p, size_t rule)
{
    for (size_t i = 0; i < rule; i++) {
        if (p->rules[i].receiver == p->rules[rule].receiver)
            return false;
    }
    return true;
}

static void add_pages(struct global *g, struct test *t, const struct person *p,
                      const struct receiver *to, struct out *out)
{
    for (size_t i = 0; i < to->n; i++) {
        struct result *r = &t->results[t->results_n++];
        uint64_t first = xxh64(t->user.p, t->user.n, (uint64_t)t->began.wall_ms) % CODES;
        unsigned code = CODE_MIN + (unsigned)((first + t->results_n * CODE_STEP) % CODES);

        *r = (struct result){.receiver = arena_str(t->arena, to->name),
                             .integration = str_from(to->v[i].integration->name),
                             .code = arena_fmt(t->arena, "%u", code),
                             .error = STR_EMPTY};
        announce(g, page_id(t->user, r->code), false);
        add_message(g,
                    &(struct message){.test = t,
                                      .result = r,
                                      .person = p,
                                      .receiver = to,
                                      .began_wall_ms = t->began.wall_ms},
                    node_config(g), &to->v[i], out);
    }
}

static void start_test(struct global *g, const struct person *p, uint64_t request_id,
                       struct out *out)
{
    struct arena *a = arena_new(1024);
    struct test *t = ARENA_NEW(a, struct test);
    size_t integrations = 0;

    for (size_t i = 0; i < p->rules_n; i++)
        integrations += p->rules[i].receiver->n;
    *t = (struct test){.arena = a,
                       .user = arena_str(a, p->user.name),
                       .request_id = request_id,
                       .began = node_now(g),
                       .results = ARENA_ARRAY(a, struct result, integrations)};
    TAILQ_INSERT_TAIL(&node_modules(g)->test_pages->tests, t, link);
    for (size_t i = 0; i < p->rules_n; i++) {
        if (is_first_use(p, i))
            add_pages(g, t, p, p->rules[i].receiver, out);
    }
    t->pending = t->results_n;
    if (t->pending == 0)
        respond(g, t, out);
}

void test_page_send_code(struct global *g, const struct contact_test *test, uint64_t request_id,
                         struct out *out)
{
    struct arena *a = arena_new(1024);
    struct test *t = ARENA_NEW(a, struct test);
    struct result *r = ARENA_NEW(a, struct result);

    *r = (struct result){.receiver = arena_str(a, test->receiver->name),
                         .integration = str_from(test->to->integration->name),
                         .code = arena_str(a, test->code),
                         .error = STR_EMPTY};
    *t = (struct test){.arena = a,
                       .user = arena_str(a, test->person->user.name),
                       .request_id = request_id,
                       .began = node_now(g),
                       .results = r,
                       .results_n = 1,
                       .pending = 1,
                       .is_for_new_contact = true};
    TAILQ_INSERT_TAIL(&node_modules(g)->test_pages->tests, t, link);
    add_message(g,
                &(struct message){.test = t,
                                  .result = r,
                                  .person = test->person,
                                  .receiver = test->receiver,
                                  .began_wall_ms = t->began.wall_ms},
                test->config, test->to, out);
}

static bool is_recent(const struct global *g, const struct test *t)
{
    return node_now(g).mono_ms - t->began.mono_ms < TEST_PAGE_INTERVAL_MS;
}

static size_t recent_tests(const struct global *g)
{
    const struct test *t;
    size_t n = 0;

    TAILQ_FOREACH (t, &node_modules(g)->test_pages->tests, link)
        n += is_recent(g, t) && !t->is_for_new_contact;
    return n;
}

static struct test *find_test(const struct global *g, struct str user)
{
    struct test *t;

    TAILQ_FOREACH (t, &node_modules(g)->test_pages->tests, link) {
        if (str_eq(t->user, user) && !t->is_for_new_contact)
            return t;
    }
    return NULL;
}

void test_page_post(struct global *g, const struct engine_request *r, struct out *out)
{
    const struct person *p = global_config_find_user(node_config(g), r->who.user);
    struct test *previous = find_test(g, r->who.user);

    if (previous != NULL && !is_recent(g, previous) && previous->pending == 0) {
        remove_test(node_modules(g)->test_pages, previous);
        previous = NULL;
    }
    if (p == NULL)
        out_reply_error(out, r->id, 404,
                        "your login \"" STR_FMT "\" has no contact methods, because the active "
                        "configuration has no user with that name",
                        STR_ARG(r->who.user));
    else if (previous != NULL)
        out_reply_error(out, r->id, 429,
                        "you can request one test page per minute; try again later");
    else if (recent_tests(g) >= TEST_PAGES_MAX)
        out_reply_error(out, r->id, 429,
                        "too many users have requested a test page in the last minute (maximum "
                        "%d); try again later",
                        TEST_PAGES_MAX);
    else
        start_test(g, p, r->id, out);
}

void test_page_get(struct global *g, const struct engine_request *r, struct out *out)
{
    const struct test *t = find_test(g, r->who.user);

    reply_results(g, t != NULL ? t : &(struct test){.user = r->who.user}, r->id, out);
}

static struct result *find_result(const struct test *t, struct str code)
{
    for (size_t i = 0; i < t->results_n; i++) {
        if (str_eq(t->results[i].code, str_trim(code)))
            return &t->results[i];
    }
    return NULL;
}

bool test_page_is_code(struct str text)
{
    uint64_t code;

    return str_to_u64(text, &code) && code >= CODE_MIN && code < CODE_MIN + CODES;
}

bool test_page_confirm_code(struct global *g, struct str user, struct str code)
{
    const struct known_page *page = find_known(g, page_id(user, str_trim(code)));

    if (page != NULL)
        announce(g, page->id, true);
    return page != NULL;
}

void test_page_link(struct global *g, const struct engine_request *r, struct out *out)
{
    struct str id = http_path_segment(r->path, "/api/v1/tests/");
    struct str code = str_sub(id, strlen(ACK_LINK_TEST_PREFIX), id.n);
    const struct known_page *page = find_known(g, page_id(r->who.user, code));
    struct json_writer *w;

    if (page == NULL || !str_starts(id, STR(ACK_LINK_TEST_PREFIX))) {
        out_reply_error(out, r->id, 404,
                        "global node %s knows no such test page from the last 15 minutes; send a "
                        "new test",
                        node_name(g));
        return;
    }
    if (str_eq_c(r->method, "POST"))
        announce(g, page->id, true);
    w = response_begin(out);
    JSON_PUT(w, KV("you", r->who.user), kv_bool("confirmed", page->confirmed));
    out_reply_json(out, r->id, 200, json_finish(w));
}

void test_page_confirm(struct global *g, const struct engine_request *r, struct out *out)
{
    const struct test *t = find_test(g, r->who.user);
    const struct json_view *json = NULL;
    struct str code = STR_EMPTY;
    struct err err;
    int rc = json_view_parse_object(r->body, out_arena(out), &json, &err);

    if (rc == 0)
        rc = JSON_GET(json, &err, INTO("code", &code));
    if (t == NULL)
        out_reply_error(out, r->id, 404,
                        "global node %s has no test of yours from the last 15 minutes; confirm at "
                        "the node that the page names, or send a new test",
                        node_name(g));
    else if (find_result(t, code) == NULL || !test_page_confirm_code(g, r->who.user, code))
        out_reply_error(
            out, r->id, 400, "%s",
            rc < 0
                ? err.text
                : "the code does not match any page of your latest test; check it and try again");
    else
        reply_results(g, t, r->id, out);
}
