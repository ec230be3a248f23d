#include "common/core/notify/delivery_attempt.h"

#include "common/core/metrics/metrics_writer.h"
#include "common/core/notify/backoff.h"
#include "common/core/notify/mail_recipient_retry.h"

#include <assert.h>
#include <errno.h>

#define FAILURE_LOGS_PER_MIN 10 /* failure log lines per integration per minute */
#define FIRST_RESPONSE_TIMEOUT_MS MS_PER_MIN
/* A team's templates may run this many steps for each microsecond, and can save up for a burst. */
#define TEMPLATE_STEPS_PER_US 2
#define TEMPLATE_BURST_MS 400

void attempts_init(struct attempts *m, const char *component, const char *about_key,
                   struct rand *rand)
{
    *m = (struct attempts){.component = component, .about_key = about_key, .rand = rand};
    m->outages = &m->own_outages;
    slots_init(&m->slots);
    m->mail_retry = mail_retry_new(component);
}

void attempts_clear(struct attempts *m)
{
    assert(m->by_send == NULL);
    slots_clear(&m->slots);
    outages_clear(&m->own_outages);
    mail_retry_free(m->mail_retry);
}

/* ---- logging ---- */

/* Applies the rate limit for failure log lines, and returns true if a line may be logged.
 * Suppressed failures are still counted in the metrics, and the next line reports their number. */
static bool may_log(struct entry *e, struct now now, uint64_t *ret_left_out)
{
    if (e->log_limit.n > 0 && now.mono_ms - e->log_limit.since_mono_ms >= MS_PER_MIN)
        e->log_limit.n = 0;
    if (e->log_limit.n == 0)
        e->log_limit.since_mono_ms = now.mono_ms;
    if (e->log_limit.n == FAILURE_LOGS_PER_MIN) {
        e->log_limit.left_out++;
        return false;
    }
    e->log_limit.n++;
    *ret_left_out = e->log_limit.left_out;
    e->log_limit.left_out = 0;
    return true;
}

static void log_attempt(struct attempts *m, const struct attempt *a, enum log_level level,
                        const char *msg, struct now now, struct out *out)
{
    uint64_t left_out;

    if (!may_log(slots_entry(&m->slots, a->entry), now, &left_out))
        return;
    OUT_LOG(out, level, m->component, msg, KV("integration", a->entry), KV(m->about_key, a->about),
            KV("attempts", a->tries), KV("err", attempt_describe_failure(a, now, out_arena(out))),
            KV("lines_left_out", left_out));
}

static void log_failure(struct attempts *m, struct attempt *a, struct now now, struct out *out)
{
    if (strcmp(a->logged_error, a->error) == 0)
        return; /* do not log the same error twice in a row */
    memcpy(a->logged_error, a->error, sizeof(a->logged_error));
    log_attempt(m, a, LOG_WARN, "Notify attempt failed, will retry later", now, out);
}

struct str attempt_describe_failure(const struct attempt *a, struct now now, struct arena *arena)
{
    int64_t s = (now.mono_ms - a->began_mono_ms) / MS_PER_S;

    if (a->error[0] != '\0')
        return str_from(a->error);
    return arena_fmt(arena, "%s for %llds",
                     a->tries == 0 ? "queued behind other requests to this receiver"
                                   : "no response",
                     (long long)s);
}

void attempt_log_lost(struct attempts *m, struct attempt *a, const char *msg, struct now now,
                      struct out *out)
{
    log_attempt(m, a, LOG_ERROR, msg, now, out);
}

/* Logs warnings about a message that was accepted in a degraded form, for example truncated. */
static void log_degraded(const struct attempts *m, const struct attempt *a,
                         const struct integration_result *j, struct out *out)
{
    const struct integration_call *c = a->call;

    if (c->omitted_alerts > 0)
        OUT_LOG(out, LOG_WARN, m->component, "message was too large, so some alerts were omitted",
                KV("integration", a->entry), KV(m->about_key, a->about),
                KV("left_out", c->omitted_alerts));
    if (c->truncated)
        OUT_LOG(out, LOG_WARN, m->component,
                "message was truncated to fit the service's size limit",
                KV("integration", a->entry), KV(m->about_key, a->about));
    if (c->ignored_error.n > 0)
        OUT_LOG(out, LOG_WARN, m->component,
                "template error; the message was sent but may be incomplete",
                KV("integration", a->entry), KV(m->about_key, a->about),
                KV("err", c->ignored_error));
    if (j->config_warning.n > 0)
        OUT_LOG(out, LOG_WARN, m->component, "receiver configuration needs to be updated",
                KV("integration", a->entry), KV("what", j->config_warning));
}

/* ---- email retries for deferred recipients ---- */

static struct str mail_retry_key(struct str about, struct str entry, struct out *out)
{
    return arena_fmt(out_arena(out), STR_FMT "\n" STR_FMT, STR_ARG(about), STR_ARG(entry));
}

void attempts_cancel_mail_retry(struct attempts *m, struct str about, struct str entry,
                                struct out *out)
{
    mail_retry_cancel(m->mail_retry, mail_retry_key(about, entry, out), out);
}

struct str attempts_cancel_any_mail_retry(struct attempts *m, struct str about, struct out *out)
{
    return mail_retry_cancel_by_prefix(m->mail_retry, mail_retry_key(about, STR_EMPTY, out), out);
}

void attempts_tick(struct attempts *m, struct now now, struct out *out)
{
    mail_retry_tick(m->mail_retry, now, out);
}

/* ---- sending and retrying ---- */

bool attempt_may_have_arrived(const struct attempt *a)
{
    return a->send_id != 0 || a->is_carried || a->maybe_delivered;
}

/* On a service that deduplicates by key, a repeat with the same key opens the page if the first
 * message was lost. A service without keys gets no repeats while the page is open, so its page only
 * counts as open if delivery was confirmed. */
int64_t attempt_open_ms(const struct attempt *a)
{
    if (!a->to->integration->keeps_pages && attempt_may_have_arrived(a))
        return 0;
    return min_i64(a->to->retrigger_ms, a->call->escalates_ms);
}

bool attempt_waits(const struct attempt *a)
{
    return a->slot.entry != NULL && a->slot.state == SLOT_WAITING;
}

bool attempt_request_slot(struct attempts *m, struct attempt *a, struct now now)
{
    if (a->slot.entry != NULL)
        return !attempt_waits(a);
    a->began_mono_ms = now.mono_ms;
    return slot_acquire(&m->slots, &a->slot, slots_entry(&m->slots, a->entry),
                        a->repeats     ? SLOT_REPEAT
                        : a->tries > 0 ? SLOT_RETRY
                                       : SLOT_NEW,
                        now);
}

struct attempt *attempts_next(struct attempts *m, struct now now)
{
    struct slot *x = slots_next(&m->slots, now);

    return x != NULL ? CONTAINER_OF(x, struct attempt, slot) : NULL;
}

int64_t attempts_next_ms(const struct attempts *m)
{
    return min_i64(slots_next_ms(&m->slots), mail_retry_next_ms(m->mail_retry));
}

void attempts_metrics(const struct attempts *m, struct metrics *to)
{
    metrics_gauge(to, "tocsin_receivers_awaited",
                  "Number of notifications and pages that are queued because their receiver is "
                  "busy or failing.",
                  (int64_t)m->slots.awaited);
    mail_retry_metrics(m->mail_retry, to);
}

/* Returns a copy of the mail settings whose SMTP timeout doubles with each retry. A mail server may
 * take minutes for each reply (RFC 5321 §4.5.3.2), for example if its name server is down. The
 * first try uses a short timeout because a new connection may reach a healthier server. */
static const struct engine_mail *with_longer_timeout(const struct engine_mail *mail, unsigned tries,
                                                     struct arena *a)
{
    struct engine_mail *ret = ARENA_NEW(a, struct engine_mail);

    *ret = *mail;
    for (unsigned i = 1; i < tries && ret->step_ms < MAIL_STEP_MAX_MS; i++)
        ret->step_ms = min_i64(2 * ret->step_ms, MAIL_STEP_MAX_MS);
    return ret;
}

/* Returns the response timeout for the current try. Waiting until the flush deadline would be too
 * long, because one server behind an address may hang while another one works. However, a timeout
 * causes a duplicate if the receiver is only slow. The timeout therefore doubles with each retry,
 * and a request that must not be sent twice waits until the deadline. */
static int64_t response_timeout_ms(const struct attempt *a)
{
    const struct integration *in = a->to->integration;

    if (a->answer_ms != TIME_NEVER)
        return a->answer_ms;
    if (in->is_final_unanswered != NULL && in->is_final_unanswered(a->call))
        return TIME_NEVER;
    return FIRST_RESPONSE_TIMEOUT_MS << clamp_i64((int64_t)a->tries - 1, 0, 20);
}

/* Queues the request for sending. Its strings are copied to the step's arena because the attempt
 * may be freed before the request is sent. */
static void send_request(struct attempts *m, struct attempt *a, const struct engine_send *built,
                         struct now now, struct out *out)
{
    struct engine_send s = integration_copy_send(built, out_arena(out));

    s.kind = SEND_RECEIVER;
    s.queue = arena_str(out_arena(out), a->entry);
    if (s.mail != NULL)
        s.mail = with_longer_timeout(s.mail, a->tries, out_arena(out));
    if (s.timeout_ms <= 0)
        s.timeout_ms = response_timeout_ms(a);
    if (a->deadline_mono_ms != TIME_NEVER)
        s.timeout_ms = clamp_i64(s.timeout_ms, 1, max_i64(a->deadline_mono_ms - now.mono_ms, 1));
    a->send_id = out_send(out, &s);
    HASH_ADD(hh, m->by_send, send_id, sizeof(a->send_id), a);
}

static void set_error(struct attempt *a, const char *failure, struct str text)
{
    a->failure = failure;
    (void)snprintf(a->error, sizeof(a->error), STR_FMT,
                   (int)min_i64((int64_t)text.n, (int64_t)sizeof(a->error) - 1), text.p);
}

static enum attempt_state handle_failure(struct attempts *m, struct attempt *a, int64_t delay_ms,
                                         struct now now, struct out *out)
{
    struct entry *e = a->slot.entry;

    slot_release(&m->slots, &a->slot);
    entry_failed(&m->slots, e);
    outages_failed(m->outages, a->entry, a->error, now, out);
    a->retry_mono_ms = retry_at_ms(m->rand, a->tries, a->began_mono_ms, now.mono_ms, delay_ms);
    log_failure(m, a, now, out);
    return ATTEMPT_FAILED;
}

static enum attempt_state handle_accepted(struct attempts *m, struct attempt *a, struct now now,
                                          struct out *out)
{
    struct entry *e = a->slot.entry;

    slot_release(&m->slots, &a->slot);
    entry_accepted(&m->slots, e);
    outages_delivered(m->outages, a->entry, now, out);
    return ATTEMPT_ACCEPTED;
}

static enum attempt_state handle_rejected(struct attempts *m, struct attempt *a, struct now now,
                                          struct out *out)
{
    slot_release(&m->slots, &a->slot);
    outages_failed(m->outages, a->entry, a->error, now, out);
    return ATTEMPT_REJECTED;
}

/* Returns how many alerts to omit so that the message has no more than fit last time. This is
 * recomputed because the number of firing alerts in a page can change between tries. */
static size_t alerts_to_omit(const struct attempt *a)
{
    size_t n = a->call->notice->alerts_n;

    return a->alerts_fit > 0 && n > a->alerts_fit ? n - a->alerts_fit : 0;
}

static void remember_alerts_fit(struct attempt *a)
{
    a->alerts_fit =
        a->call->omitted_alerts > 0 ? a->call->notice->alerts_n - a->call->omitted_alerts : 0;
}

/* Sets the results of integration_build that do not depend on templates or secrets. */
static enum attempt_state begin_dry_run(struct attempts *m, struct attempt *a, struct out *out)
{
    const struct notice_page *page = a->call->notice->page;

    a->call->escalates_ms = a->to->integration->keeps_pages ? TIME_NEVER : 0;
    a->call->continues_open_page = page != NULL && page->repeats_open;
    a->send_id = out_send(out, &(struct engine_send){.kind = SEND_RECEIVER});
    HASH_ADD(hh, m->by_send, send_id, sizeof(a->send_id), a);
    return ATTEMPT_IN_FLIGHT;
}

enum attempt_state attempt_begin(struct attempts *m, struct attempt *a, struct now now,
                                 struct out *out)
{
    struct engine_send s;
    struct err err = {0};
    int r;

    assert(a->slot.entry != NULL && a->slot.state != SLOT_WAITING && a->send_id == 0);
    if (a->tries++ == 0)
        a->throttled = 0;
    a->began_mono_ms = now.mono_ms;
    a->unanswered = false;
    a->opted_out = false;
    if (m->dry_run)
        return begin_dry_run(m, a, out);
    a->env->now = now;
    a->env->rand = m->rand;
    a->env->files = m->files;
    a->env->memory = &a->slot.entry->m;
    a->call->flow = NULL;
    a->call->retries = a->tries - 1 - a->throttled;
    a->call->omitted_alerts = alerts_to_omit(a);
    r = integration_build(a->to->integration, a->call, &s, &err);
    if (a->env->template_work != NULL)
        *a->to->templates_ready_mono_us =
            max_i64(*a->to->templates_ready_mono_us, (now.mono_ms - TEMPLATE_BURST_MS) * 1000) +
            (int64_t)(*a->env->template_work / TEMPLATE_STEPS_PER_US);
    if (r == 0) {
        remember_alerts_fit(a);
        send_request(m, a, &s, now, out);
        return ATTEMPT_IN_FLIGHT;
    }
    if (r > 0) /* the integration has nothing to send */
        return handle_accepted(m, a, now, out);
    set_error(a, "other", str_from(err.text));
    return r == -EAGAIN ? handle_failure(m, a, 0, now, out) : handle_rejected(m, a, now, out);
}

static void clear_in_flight(struct attempts *m, struct attempt *a)
{
    HASH_DELETE(hh, m->by_send, a);
    a->send_id = 0;
}

enum attempt_state attempts_delivered(struct attempts *m, const struct engine_delivery *d,
                                      struct attempt **ret, struct now now, struct out *out)
{
    struct engine_send next;
    struct integration_result j;
    struct attempt *a;

    HASH_FIND(hh, m->by_send, &d->send_id, sizeof(d->send_id), a);
    if (a == NULL) {
        (void)mail_retry_delivered(m->mail_retry, d, now, out);
        return ATTEMPT_UNKNOWN;
    }
    *ret = a;
    clear_in_flight(m, a);
    if (m->dry_run)
        return handle_accepted(m, a, now, out);
    a->env->files = m->files; /* the files used to build the request may have been freed */
    j = integration_handle_response(a->to->integration, a->call, d, &next);
    remember_alerts_fit(a);
    if (j.verdict == VERDICT_NEXT) {
        send_request(m, a, &next, now, out);
        return ATTEMPT_IN_FLIGHT;
    }
    if (j.verdict == VERDICT_SENT) {
        log_degraded(m, a, &j, out);
        mail_retry_sent(m->mail_retry, mail_retry_key(a->about, a->entry, out), a->entry, &j, &next,
                        now, out);
        return handle_accepted(m, a, now, out);
    }
    a->unanswered = d->outcome == SEND_AMBIGUOUS;
    a->maybe_delivered |= a->unanswered;
    a->opted_out = j.opted_out;
    a->throttled += d->status == 429;
    set_error(a, j.reason, j.error);
    if (j.verdict == VERDICT_RETRY || (a->must_arrive && d->outcome != SEND_ANSWERED))
        return handle_failure(m, a, j.delay_ms, now, out);
    return handle_rejected(m, a, now, out);
}

bool attempt_stop(struct attempts *m, struct attempt *a, struct out *out)
{
    bool in_flight = a->send_id != 0;

    if (in_flight) {
        if (out != NULL)
            out_send(out, &(struct engine_send){.id = a->send_id, .cancel = true});
        clear_in_flight(m, a);
    }
    slot_release(&m->slots, &a->slot);
    return in_flight;
}
