#include "global/core/webhooks/twilio_acks.h"

#include "common/base/ascii.h"
#include "common/base/hash.h"
#include "common/base/vec.h"
#include "common/core/api/http.h"
#include "common/core/integrations/phone_number.h"
#include "common/core/integrations/services/registry.h"
#include "common/core/integrations/services/twilio.h"
#include "common/core/integrations/services/twiml.h"
#include "common/core/receivers/receivers.h"
#include "global/core/config/config.h"
#include "global/core/config/people.h"
#include "global/core/incident/incident.h"
#include "global/core/incident/incident_table.h"
#include "global/core/incident/timeline_mirror.h"
#include "global/core/lifecycle/ack_propagation.h"
#include "global/core/lifecycle/acknowledge.h"
#include "global/core/lifecycle/confirmation.h"
#include "global/core/node/node.h"
#include "global/core/paging/contact_status.h"
#include "global/core/paging/deliveries.h"
#include "global/core/paging/followups.h"
#include "global/core/paging/pages.h"
#include "global/core/paging/phone_mirror.h"
#include "global/core/paging/phone_opt_outs.h"
#include "global/core/paging/responders.h"
#include "global/core/paging/targets.h"
#include "global/core/webhooks/sms_reply.h"
#include "global/core/webhooks/twilio_status.h"

#define COMPONENT "phone"
#define ACCOUNTS_MAX 64 /* whose signatures are tried */
#define CHOICE_MAX 5
#define SID_N 34
#define ID_DIGITS_SHOWN 8
#define RECENT_TEXT_MS (15 * MS_PER_MIN) /* how long a reply to a text message is expected */

struct phone_answers { /* of this process */
    uint64_t counts[PHONE_RESULTS];
    uint64_t undelivered; /* pages */
    struct {
        uint64_t number; /* its hash */
        int64_t mono_ms;
    } hints[PHONE_HINTS_MAX]; /* a ring */
    size_t hints_n;           /* ever given */
};

struct phone_answers *phone_answers_new(void)
{
    return xcalloc(1, sizeof(struct phone_answers));
}

void phone_answers_free(struct global *g)
{
    free(node_phone_answers(g));
}

void phone_count_undelivered(struct global *g)
{
    node_phone_answers(g)->undelivered++;
}

/* Who is paged at a number. */
struct called {
    struct {
        struct str name;
        bool person; /* else a receiver */
    } * v;
    size_t n;
    struct str number;
};

struct answer {
    uint64_t request_id;
    bool call;
    struct http_params form;
    struct str sid; /* of the call or message: the same whenever Twilio posts it */
};

/* ---- what is said ---- */

static const struct twilio_config *entry_at(const struct receiver *r, size_t i)
{
    return r->v[i].integration == &integration_twilio ? r->v[i].config : NULL;
}

/* Of the first entry that calls and takes answers. */
static struct twiml_voice voice_of(const struct global *g)
{
    for (size_t i = 0; i < node_config(g)->receivers.n; i++) {
        const struct receiver *r = &node_config(g)->receivers.v[i];

        for (size_t k = 0; k < r->n; k++) {
            const struct twilio_config *c = entry_at(r, k);

            if (c != NULL && c->way == TWILIO_CALL && c->answer_url.n > 0)
                return (struct twiml_voice){.language = c->language, .name = c->voice};
        }
    }
    return (struct twiml_voice){0};
}

static void answer(uint64_t request_id, struct str twiml, struct out *out)
{
    static const char before[] = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<Response>";

    out_reply(out,
              &(struct engine_reply){.request_id = request_id,
                                     .status = 200,
                                     .content_type = "text/xml",
                                     .body = arena_fmt(out_arena(out), "%s" STR_FMT "</Response>\n",
                                                       before, STR_ARG(twiml))});
}

static void say(struct global *g, uint64_t request_id, bool call, struct str text, struct out *out)
{
    struct twiml_voice voice = voice_of(g);
    struct buf b = BUF_EMPTY;

    if (call) {
        twiml_add_say(&b, &voice, 1, text);
    } else {
        buf_add_str(&b, STR("<Message>"));
        twiml_add_text(&b, text);
        buf_add_str(&b, STR("</Message>"));
    }
    answer(request_id, buf_take(&b, out_arena(out)), out);
}

static void end(struct global *g, const struct answer *a, enum phone_result result, struct str text,
                struct out *out)
{
    node_phone_answers(g)->counts[result]++;
    say(g, a->request_id, a->call, text, out);
}

static void say_outcome(struct global *g, uint64_t request_id, bool call, const struct incident *i,
                        enum write_outcome outcome, struct out *out)
{
    const char *more = "";

    if (outcome == WRITE_NOT_STORED)
        more = " It could not be stored. Try again, or use the web page.";
    else if (outcome == WRITE_IN_TRANSIT && i != NULL && cut_off_reach(g, i) != REACH_ALL)
        more = " A site has not received this yet, so more pages may follow.";
    else if (outcome == WRITE_IN_TRANSIT)
        more = " The paging node has not received this yet, so one more page may follow.";
    say(g, request_id, call,
        arena_fmt(out_arena(out), "%s: %s.%s",
                  outcome == WRITE_NOT_STORED ? "Not acknowledged" : "Acknowledged",
                  i != NULL ? i->title : "the incident", more),
        out);
}

static void answer_call(struct global *g, uint64_t request_id, const struct incident *i,
                        enum write_outcome outcome, struct out *out)
{
    say_outcome(g, request_id, true, i, outcome, out);
}

static void answer_message(struct global *g, uint64_t request_id, const struct incident *i,
                           enum write_outcome outcome, struct out *out)
{
    say_outcome(g, request_id, false, i, outcome, out);
}

/* ---- acknowledging ---- */

/* "CA" or "SM" and 32 digits, no more and no less: the signature does not say where a field ends,
 * and a longer one would pass for another call. */
static bool is_sid(struct str sid)
{
    bool good = sid.n == SID_N;

    for (size_t i = 0; good && i < sid.n; i++)
        good = ascii_is_alnum(sid.p[i]);
    return good;
}

/* Twilio posts again when it got no answer; and whoever copied a request can. */
static struct incident *find_repeated(const struct global *g, struct str sid, struct ack **ret)
{
    for (struct incident *i = incident_first(g); i != NULL; i = incident_next(i)) {
        VEC_EACH (&i->acks, struct ack, a) {
            if (a->comment != NULL && str_contains(str_from(a->comment), sid)) {
                *ret = a;
                return i;
            }
        }
    }
    return NULL;
}

/* The same of what acknowledged nothing, though it might have: it must not do so later. */
static bool is_used(struct global *g, const struct answer *a, struct out *out)
{
    if (phone_use(g, a->sid, out))
        return false;
    end(g, a, PHONE_REPEATED, STR("This answer has been counted before."), out);
    return true;
}

static void repeat(struct global *g, const struct answer *a, const struct incident *i,
                   const struct ack *ack, struct out *out)
{
    if (ack->revoked || i->resolved) {
        end(g, a, PHONE_REPEATED,
            arena_fmt(out_arena(out), "%s: this answer has been counted before.", i->title), out);
        return;
    }
    node_phone_answers(g)->counts[PHONE_REPEATED]++;
    ack_answer_later(g, a->request_id, i, str_from(ack->user),
                     a->call ? answer_call : answer_message);
}

static void acknowledge(struct global *g, const struct answer *a, struct incident *i,
                        struct str user, struct out *out)
{
    const char *who = "somebody";

    VEC_EACH (&i->acks, struct ack, k)
        who = k->revoked ? who : k->user;
    if (i->resolved) {
        end(g, a, PHONE_NOTHING,
            arena_fmt(out_arena(out), "%s is over. There is nothing left to do.", i->title), out);
    } else if (incident_acked(i) && !responders_await(i, user)) {
        end(g, a, PHONE_NOTHING,
            arena_fmt(out_arena(out), "%s: %s has acknowledged it already.", i->title, who), out);
    } else if (node_context(g)->failing) {
        (void)global_txn(g, out); /* whoever asks again may find that the store works */
        say_outcome(g, a->request_id, a->call, i, WRITE_NOT_STORED, out);
    } else {
        node_phone_answers(g)->counts[PHONE_ACKED]++;
        incident_take_ack(g, i, user,
                          arena_fmt(out_arena(out), "by %s " STR_FMT,
                                    a->call ? "phone call" : "text message", STR_ARG(a->sid)),
                          out);
        ack_answer_later(g, a->request_id, i, user, a->call ? answer_call : answer_message);
    }
}

/* ---- a call ---- */

/* Another key may be a slip: the question comes again, and its answer to this address. */
static void ask_again(struct global *g, const struct answer *a, struct out *out)
{
    struct twiml_voice voice = voice_of(g);
    struct buf b = BUF_EMPTY;

    node_phone_answers(g)->counts[PHONE_UNCLEAR]++;
    if (http_param_get(&a->form, "Digits").n == 1)
        phone_note_other_key(g, a->sid, out);
    buf_add_str(&b, STR("<Gather numDigits=\"1\" timeout=\"10\">"));
    twiml_add_say(&b, &voice, 1, STR("Not acknowledged. Press 1 to acknowledge."));
    buf_add_str(&b, STR("</Gather>"));
    answer(a->request_id, buf_take(&b, out_arena(out)), out);
}

/* What the call was about stands in the URL, which is signed, too. */
static void take_key(struct global *g, const struct answer *a, const struct http_params *query,
                     struct out *out)
{
    struct incident *i = incident_get(g, http_param_get(query, "incident"));
    struct str user = http_param_get(query, "user");

    if (i == NULL || user.n == 0)
        end(g, a, PHONE_NOTHING, STR("This incident is not known here any more."), out);
    else if (!str_eq_c(http_param_get(&a->form, "Digits"), "1"))
        ask_again(g, a, out);
    else if (!is_used(g, a, out))
        acknowledge(g, a, i, user, out);
}

/* ---- a text message ---- */

static void add_called(struct called *c, struct str name, bool person)
{
    c->v[c->n].name = name;
    c->v[c->n++].person = person;
}

static struct called called_at(const struct global *g, struct str number, struct arena *a)
{
    const struct global_config *config = node_config(g);
    struct called ret = {.number = number};

    ret.v = arena_alloc(a, (config->users_n + config->receivers.n + 1) * sizeof(*ret.v));
    for (size_t i = 0; i < config->users_n; i++) {
        const struct user *u = &config->users[i].user;
        bool has = false;

        LABELS_EACH (&u->contacts, it)
            has = has || str_eq(phone_number(it->value, a), number);
        if (has)
            add_called(&ret, u->name, true);
    }
    for (size_t i = 0; i < config->receivers.n; i++) {
        const struct receiver *r = &config->receivers.v[i];
        bool has = false;

        for (size_t k = 0; k < r->n; k++)
            has = has ||
                  (entry_at(r, k) != NULL && str_eq(phone_number(entry_at(r, k)->to, a), number));
        if (has)
            add_called(&ret, r->name, false);
    }
    return ret;
}

/* The name by which one of those is a page's target, "RECEIVER" or "USER/RECEIVER"; "": none is. */
static struct str named_by(struct str target, const struct called *c)
{
    size_t slash = str_find_char(target, '/');
    struct str user = str_sub(target, 0, slash), receiver = str_sub(target, slash + 1, target.n);

    for (size_t k = 0; k < c->n; k++) {
        struct str name = c->v[k].name;

        if (slash == target.n ? !c->v[k].person && str_eq(target, name)
                              : str_eq(c->v[k].person ? user : receiver, name))
            return user;
    }
    return STR_EMPTY;
}

/* By which name somebody of those was paged; "": nobody was. */
static struct str paged_as(const struct incident *i, const struct called *c)
{
    struct str name = STR_EMPTY;
    const struct page *page;

    VEC_EACH (&i->paged, struct paged *, p) {
        if (name.n == 0)
            name = named_by(str_from((*p)->target), c);
    }
    TAILQ_FOREACH (page, &i->pages, link) { /* Twilio may have sent it, and its answer is late */
        if (name.n == 0 && attempt_may_have_arrived(&page->outgoing.attempt))
            name = named_by(str_from(page->target), c);
    }
    return name;
}

/* True if this entry of the target sends text messages to the phone. A template that computes its
 * number is assumed to give the person's phone. */
static bool entry_texts(const struct global *g, const char *target, size_t entry,
                        const struct called *c, struct arena *a)
{
    const struct person *person;
    const struct receiver *r = target_receiver(node_config(g), str_from(target), &person);
    struct str to;

    if (r == NULL || entry >= r->n || !entry_sends_texts(&r->v[entry]) ||
        named_by(str_from(target), c).n == 0)
        return false;
    to = entry_phone_number(&r->v[entry], person, a);
    return to.n == 0 || str_eq(to, c->number);
}

static bool entry_reached(const struct global *g, const struct incident *i, const char *target,
                          size_t entry, const struct called *c, struct arena *a)
{
    return entry_texts(g, target, entry, c, a) && !deliveries_entry_failed(i, target, entry);
}

/* True if the incident was reassigned to others after this page, or its recipient is off call. */
static bool is_relieved(const struct global *g, const struct incident *i, const struct paged *p,
                        struct str user)
{
    if (i->resolved || responders_await(i, user))
        return false;
    if (i->owner.user[0] != '\0' && (p->owner < i->owner.n || str_eq_c(user, i->owner.user)))
        return !str_eq_c(user, i->owner.user);
    return !target_is_in_policy(g, i, str_from(p->target));
}

/* True if a text message about the incident has reached the phone, as far as this node knows, and
 * its recipient is still expected to answer it. */
static bool was_texted(const struct global *g, const struct incident *i, const struct called *c,
                       struct arena *a)
{
    const struct page *page;

    VEC_EACH (&i->paged, struct paged *, p) {
        const struct receiver *r = target_receiver(node_config(g), str_from((*p)->target), NULL);

        for (size_t n = 0; r != NULL && n < r->n; n++) {
            if (entry_reached(g, i, (*p)->target, n, c, a) &&
                str_eq_c(arena_fmt(a, "twilio[%zu]", r->v[n].index), (*p)->entry) &&
                !is_relieved(g, i, *p, named_by(str_from((*p)->target), c)))
                return true;
        }
    }
    TAILQ_FOREACH (page, &i->pages, link) {
        if (attempt_may_have_arrived(&page->outgoing.attempt) &&
            entry_reached(g, i, page->target, page->integration, c, a))
            return true;
    }
    return false;
}

/* When the latest text messages about an incident were sent to the phone (wall clock), or 0. */
struct last_texts {
    int64_t page_ms, notice_ms;
};

static struct last_texts last_texts_of(const struct global *g, const struct incident *i,
                                       const struct called *c, struct arena *a)
{
    struct told_entries entries = {0};
    struct last_texts ret = {0};

    timeline_gather(g, i, a, &entries);
    VEC_EACH (&entries, const struct told_entry, e) {
        const struct receiver *r = target_receiver(node_config(g), e->said.who, NULL);
        int64_t *last = str_eq_c(e->said.what, "paged") ? &ret.page_ms : &ret.notice_ms;

        if (r == NULL || (last == &ret.notice_ms && !str_eq_c(e->said.what, "told")))
            continue;
        for (size_t n = 0; n < r->n; n++) {
            if (entry_reached(g, i, arena_str(a, e->said.who).p, n, c, a))
                *last = max_i64(*last, e->said.at_wall_ms);
        }
    }
    VEC_CLEAR(&entries);
    return ret;
}

static bool is_confirmed(const struct global *g, const struct incident *i, const struct called *c,
                         struct arena *a)
{
    VEC_EACH (&i->deliveries, const struct delivery, d) {
        if (d->confirmed && !d->outdated && entry_texts(g, d->target, d->integration, c, a))
            return true;
    }
    return false;
}

static bool was_acked_by(const struct incident *i, struct str user)
{
    VEC_EACH (&i->acks, const struct ack, k) {
        if (!k->revoked && str_eq_c(user, k->user))
            return true;
    }
    return false;
}

/* True if a reply without an ID may answer a message other than the page of `meant`. That is a
 * notice that followed the page or, until the page is known to have arrived, any recent message
 * that the person has not answered. */
static bool may_answer_another(const struct global *g, const struct incident *meant,
                               const struct called *c, struct arena *a)
{
    struct last_texts own = last_texts_of(g, meant, c, a);
    int64_t page_ms = own.page_ms != 0 ? own.page_ms : node_now(g).wall_ms;
    int64_t recent_ms =
        is_confirmed(g, meant, c, a) ? TIME_NEVER : node_now(g).wall_ms - RECENT_TEXT_MS;
    int64_t resolved_from_ms =
        min_i64(page_ms, recent_ms) - node_config(g)->reopen_window_ms - PAGED_LAST_MS;

    for (const struct incident *i = incident_first(g); i != NULL; i = incident_next(i)) {
        struct str user = paged_as(i, c);
        struct last_texts other;

        if (i == meant || user.n == 0 || (i->resolved && i->resolved_wall_ms < resolved_from_ms))
            continue;
        other = last_texts_of(g, i, c, a);
        if (other.notice_ms >= page_ms || other.notice_ms > recent_ms ||
            (other.page_ms > recent_ms && !was_acked_by(i, user)))
            return true;
    }
    return own.notice_ms > page_ms;
}

struct candidates {
    struct incident *one;
    size_t n;
    struct buf list; /* the first CHOICE_MAX, one per line */
};

/* The incidents that paged someone at the number. A reply without an ID can only mean a text
 * message that reached the phone. */
struct choice {
    struct candidates meant, others; /* both still wait for an acknowledgement */
    struct incident *over;           /* the newest one that could be meant but does not wait */
    struct incident *other_over;     /* the same for the other incidents */
};

static void add_candidate(struct candidates *c, struct incident *i)
{
    c->one = i;
    if (++c->n <= CHOICE_MAX)
        buf_add_fmt(&c->list, "\n%.*s %s", ID_DIGITS_SHOWN, i->id, i->title);
}

static void look(struct global *g, const struct called *c, struct str id, struct choice *ret,
                 struct arena *a)
{
    for (struct incident *i = incident_last(g); i != NULL; i = incident_prev(i)) {
        struct str user = paged_as(i, c);
        bool open = !i->resolved && (!incident_acked(i) || responders_await(i, user)), meant;

        if ((!open && ret->over != NULL) || !str_starts(incident_id(i), id) || user.n == 0)
            continue;
        meant = id.n > 0 || was_texted(g, i, c, a);
        if (open)
            add_candidate(meant ? &ret->meant : &ret->others, i);
        else if (meant)
            ret->over = i;
        else if (ret->other_over == NULL)
            ret->other_over = i;
    }
}

static void offer_others(struct global *g, const struct answer *a, const struct choice *choice,
                         struct out *out)
{
    struct str last = STR_EMPTY;

    if (choice->over != NULL)
        last = arena_fmt(out_arena(out), "%s is already %s. ", choice->over->title,
                         incident_state(choice->over));
    end(g, a, PHONE_NOTHING,
        arena_fmt(
            out_arena(out),
            STR_FMT
            "Nothing was acknowledged. To acknowledge an incident, reply with its ID:" STR_FMT,
            STR_ARG(last), STR_ARG(buf_str(&choice->others.list))),
        out);
}

/* Then Twilio has told them so, and refuses whatever is sent to them (its error 21610) until they
 * answer START. Of other languages' words it says which they stand for.
 * https://www.twilio.com/docs/messaging/tutorials/advanced-opt-out */
static bool wants_no_more(const struct answer *a)
{
    static const char *const words[] = {"stop", "stopall", "unsubscribe", "cancel",
                                        "end",  "quit",    "revoke",      "optout"};
    struct str text = str_trim(http_param_get(&a->form, "Body"));
    bool ret = str_eq_c(http_param_get(&a->form, "OptOutType"), "STOP");

    for (size_t i = 0; i < ARRAY_SIZE(words); i++)
        ret = ret || str_eq_nocase(text, str_from(words[i]));
    return ret;
}

static bool says_yes(const struct answer *a)
{
    return str_eq_nocase(str_trim(http_param_get(&a->form, "Body")), STR("yes"));
}

/* YES does not end an opt-out at every kind of number. In that case Twilio rejects the next page,
 * which records the opt-out again. */
static bool opts_in(const struct answer *a)
{
    struct str text = str_trim(http_param_get(&a->form, "Body"));

    return str_eq_c(http_param_get(&a->form, "OptOutType"), "START") || says_yes(a) ||
           str_eq_nocase(text, STR("start")) || str_eq_nocase(text, STR("unstop"));
}

static bool has_opted_out(const struct global *g, const struct called *c)
{
    for (size_t i = 0; i < c->n; i++) {
        if (opt_out_applies(g, c->v[i].name, c->number))
            return true;
    }
    return false;
}

/* It answers these, too, by itself. */
static bool is_keyword(const struct answer *a)
{
    static const char *const words[] = {"start", "unstop", "help", "info"};
    struct str text = str_trim(http_param_get(&a->form, "Body"));
    bool ret = http_param_get(&a->form, "OptOutType").n > 0;

    for (size_t i = 0; i < ARRAY_SIZE(words); i++)
        ret = ret || str_eq_nocase(text, str_from(words[i]));
    return ret;
}

static void note_stopped(struct global *g, const struct answer *a, const struct called *c,
                         struct out *out)
{
    node_phone_answers(g)->counts[PHONE_STOPPED]++;
    OUT_LOG(out, LOG_ERROR, COMPONENT,
            "somebody has answered STOP: Twilio sends them no page until they answer START",
            KV("who", c->n > 0 ? c->v[0].name : STR("nobody who is paged")));
    if (c->n > 0 && phone_use(g, a->sid, out))
        opt_outs_set(g, c->number, true, out);
    answer(a->request_id, STR_EMPTY, out);
}

static bool was_told(const struct phone_answers *p, uint64_t number, int64_t mono_ms)
{
    for (size_t i = 0; i < PHONE_HINTS_MAX && i < p->hints_n; i++) {
        if (p->hints[i].number == number && mono_ms - p->hints[i].mono_ms < PHONE_HINT_EVERY_MS)
            return true;
    }
    return false;
}

/* That the text does nothing, once in a while. */
static void hint(struct global *g, const struct answer *a, struct str number,
                 enum phone_result result, struct str text, struct out *out)
{
    struct phone_answers *p = node_phone_answers(g);
    uint64_t hash = xxh64(number.p, number.n, 0);

    if (was_told(p, hash, node_now(g).mono_ms)) {
        p->counts[result]++;
        answer(a->request_id, STR_EMPTY, out);
        return;
    }
    p->hints[p->hints_n % PHONE_HINTS_MAX].number = hash;
    p->hints[p->hints_n++ % PHONE_HINTS_MAX].mono_ms = node_now(g).mono_ms;
    end(g, a, result, text, out);
}

static void take_text(struct global *g, const struct answer *a, struct out *out)
{
    struct arena *arena = out_arena(out);
    struct str number = phone_number(http_param_get(&a->form, "From"), arena);
    struct called c = called_at(g, number, arena);
    struct choice choice = {.meant.list = BUF_EMPTY, .others.list = BUF_EMPTY};
    struct str id;

    if (wants_no_more(a)) {
        note_stopped(g, a, &c, out);
        return;
    }
    /* YES is a keyword only from a phone that has opted out, whatever Twilio calls it. */
    if (says_yes(a) ? has_opted_out(g, &c) : is_keyword(a)) {
        if (opts_in(a) && c.n > 0 && phone_use(g, a->sid, out))
            opt_outs_set(g, number, false, out);
        node_phone_answers(g)->counts[PHONE_KEYWORD]++;
        answer(a->request_id, STR_EMPTY, out);
        return;
    }
    if (c.n == 0) {
        hint(g, a, number, PHONE_UNKNOWN, STR("Nobody is paged at this number."), out);
        return;
    }
    if (!phone_text_is_ack(http_param_get(&a->form, "Body"), arena, &id)) {
        hint(g, a, number, PHONE_UNCLEAR,
             STR("Not understood, nothing is acknowledged. Answer 1 to acknowledge."), out);
        return;
    }
    if (is_used(g, a, out))
        return;
    look(g, &c, id, &choice, arena);
    if (choice.meant.n > 1)
        end(g, a, PHONE_UNCLEAR,
            arena_fmt(arena, "%zu incidents wait. Answer with the first word of one:" STR_FMT,
                      choice.meant.n, STR_ARG(buf_str(&choice.meant.list))),
            out);
    else if (choice.meant.n == 1 && id.n == 0 && may_answer_another(g, choice.meant.one, &c, arena))
        end(g, a, PHONE_UNCLEAR,
            arena_fmt(arena,
                      "Nothing was acknowledged, because your reply may be about another message. "
                      "To acknowledge this incident, reply with its ID:" STR_FMT,
                      STR_ARG(buf_str(&choice.meant.list))),
            out);
    else if (choice.meant.n == 1)
        acknowledge(g, a, choice.meant.one, arena_str(arena, paged_as(choice.meant.one, &c)), out);
    else if (choice.others.n > 0)
        offer_others(g, a, &choice, out);
    else if (choice.over != NULL)
        acknowledge(g, a, choice.over, STR_EMPTY, out);
    else if (choice.other_over != NULL)
        acknowledge(g, a, choice.other_over, STR_EMPTY, out);
    else
        end(g, a, PHONE_NOTHING, STR("No incident waits for you."), out);
    buf_clear(&choice.meant.list);
    buf_clear(&choice.others.list);
}

/* ---- requests ---- */

static bool same_account(const struct twilio_config *a, const struct twilio_config *b)
{
    return a != NULL && str_eq(a->answer_url, b->answer_url) && str_eq(a->secret, b->secret) &&
           str_eq(a->secret_file, b->secret_file) && str_eq(a->auth_token, b->auth_token) &&
           str_eq(a->auth_token_file, b->auth_token_file);
}

/* ret_any: some entry takes answers at all. */
static bool is_signed(const struct global *g, const struct engine_request *r, struct arena *a,
                      bool *ret_any)
{
    const struct twilio_callback posted = {
        .query = r->query, .body = r->body, .signature = r->signature};
    const struct twilio_config *last = NULL;
    size_t tried = 0;

    for (size_t i = 0; i < node_config(g)->receivers.n && tried < ACCOUNTS_MAX; i++) {
        const struct receiver *to = &node_config(g)->receivers.v[i];

        for (size_t k = 0; k < to->n; k++) {
            const struct twilio_config *c = entry_at(to, k);

            if (c == NULL || c->answer_url.n == 0 || same_account(last, c))
                continue;
            last = c;
            tried++;
            if (r->signature.n > 0 &&
                twilio_signature_is_valid(c, node_context(g)->files, &posted, a))
                return true;
        }
    }
    *ret_any = tried > 0;
    return false;
}

static void take(struct global *g, const struct engine_request *r, const struct http_params *query,
                 struct answer *a, struct out *out)
{
    struct ack *before = NULL;
    struct incident *i;

    a->sid = http_param_get(&a->form, "CallSid");
    a->call = a->sid.n > 0;
    if (!a->call)
        a->sid = http_param_get(&a->form, "MessageSid");
    i = is_sid(a->sid) ? find_repeated(g, a->sid, &before) : NULL;
    if (!is_sid(a->sid))
        out_reply_error(out, r->id, 400, "neither a call nor a message");
    else if (i != NULL)
        repeat(g, a, i, before, out);
    else if (a->call)
        take_key(g, a, query, out);
    else
        take_text(g, a, out);
}

void phone_answer(struct global *g, const struct engine_request *r, struct out *out)
{
    struct answer a = {.request_id = r->id};
    struct http_params query;
    bool any = true;

    if (!str_eq_c(r->method, "POST")) {
        out_reply_error(out, r->id, 405, "Twilio posts answers here");
    } else if (r->body.n > TWILIO_ANSWER_BYTES_MAX) {
        out_reply_error(out, r->id, 413, "larger than what Twilio posts");
    } else if (!is_signed(g, r, out_arena(out), &any)) {
        node_phone_answers(g)->counts[PHONE_FORGED] += any;
        if (any)
            OUT_LOG(
                out, LOG_WARN, COMPONENT,
                "an answer by phone is not signed: compare answer_url and auth_token with Twilio",
                KV("from", r->from));
        out_reply_error(out, r->id, any ? 403 : 404, "%s",
                        any ? "not signed by Twilio for this address"
                            : "no receiver has an answer_url");
    } else {
        query = http_query_parse(r->query, out_arena(out));
        a.form = http_query_parse(r->body, out_arena(out));
        if (!phone_report(g, r, &query, &a.form, out))
            take(g, r, &query, &a, out);
    }
}

void phone_metrics(const struct global *g, struct metrics *m)
{
    static const char *const names[] = {
        [PHONE_ACKED] = "acknowledged", [PHONE_REPEATED] = "repeated", [PHONE_NOTHING] = "nothing",
        [PHONE_UNCLEAR] = "unclear",    [PHONE_UNKNOWN] = "unknown",   [PHONE_STOPPED] = "stopped",
        [PHONE_KEYWORD] = "keyword",    [PHONE_FORGED] = "forged"};

    metrics_family(m, "tocsin_global_phone_answers_total", "counter",
                   "Answers from phones, by what came of them.");
    for (size_t i = 0; i < PHONE_RESULTS; i++) {
        struct metric_label label = {"result", str_from(names[i])};

        metrics_u64(m, "tocsin_global_phone_answers_total", &label, 1,
                    node_phone_answers(g)->counts[i]);
    }
    metrics_counter(m, "tocsin_global_pages_undelivered_total",
                    "Pages that Twilio took and could not deliver, and calls that nobody answered.",
                    node_phone_answers(g)->undelivered);
}
