#include "global/core/paging/phone_opt_outs.h"

#include "common/base/hash.h"
#include "common/base/json/json_fields.h"
#include "common/core/integrations/services/twilio.h"
#include "global/core/paging/contact_status.h"
#include "global/core/paging/pages.h"
#include "global/core/paging/targets.h"

#define ALERTNAME "TocsinContactUnreachable"

static const struct json_field fields[] = {
    JSON_FIELD(struct opt_out, "name", name),
    JSON_FIELD(struct opt_out, "checksum", checksum),
    JSON_FIELD(struct opt_out, "version", version),
    JSON_FIELD(struct opt_out, "stopped", stopped, .optional = true),
};

/* ---- the table ---- */

/* 16 bits are too few to recover the number. */
static unsigned checksum_of(struct str number)
{
    return (unsigned)(xxh64(number.p, number.n, 0) & 0xffff);
}

static size_t index_of(const struct opt_outs *t, struct str name, unsigned checksum)
{
    size_t i = 0;

    while (i < t->n && (t->v[i].checksum != checksum || !str_eq_c(name, t->v[i].name)))
        i++;
    return i;
}

/* The oldest entry that has ended and is worth less than the new one, or OPT_OUTS_MAX. */
static size_t index_to_replace(const struct opt_outs *t, const struct opt_out *by)
{
    size_t ret = OPT_OUTS_MAX;

    for (size_t i = 0; i < t->n; i++) {
        if (!t->v[i].stopped && t->v[i].version < by->version &&
            (ret == OPT_OUTS_MAX || t->v[i].version < t->v[ret].version))
            ret = i;
    }
    return ret;
}

static bool merge(struct opt_outs *t, const struct opt_out *o)
{
    size_t i = index_of(t, str_from(o->name), o->checksum);

    if (i < t->n && (o->version != t->v[i].version ? o->version < t->v[i].version
                                                   : o->stopped <= t->v[i].stopped))
        return false;
    if (i == OPT_OUTS_MAX)
        i = index_to_replace(t, o);
    if (i == OPT_OUTS_MAX)
        return false;
    t->n += i == t->n;
    t->v[i] = *o;
    t->reviewed_config = 0;
    return true;
}

bool opt_outs_merge(struct opt_outs *t, struct json_object *list)
{
    bool changed = false;

    JSON_EACH (list, it) {
        struct opt_out o = {.stopped = false};

        if (json_object_is_type(it.o, json_type_object) &&
            JSON_GET_FIELDS(it.o, fields, &o, NULL) == 0 && o.version < INT64_MAX / 2)
            changed |= merge(t, &o);
    }
    return changed;
}

void opt_outs_write(struct json_writer *w, const struct opt_outs *t)
{
    if (t->n == 0)
        return;
    json_key_array(w, "opt_outs");
    for (size_t i = 0; i < t->n; i++) {
        json_open_object(w);
        JSON_PUT_FIELDS(w, fields, &t->v[i]);
        json_close_object(w);
    }
    json_close_array(w);
}

bool opt_out_applies(const struct global *g, struct str name, struct str number)
{
    const struct opt_outs *t = &g->phone_news.opt_outs;
    size_t i = index_of(t, name, checksum_of(number));

    return i < t->n && t->v[i].stopped;
}

/* ---- who has the number ---- */

static bool receiver_texts(const struct receiver *r, const struct person *p, unsigned checksum,
                           struct str number, struct arena *a)
{
    for (size_t i = 0; r != NULL && i < r->n; i++) {
        struct str to =
            entry_sends_texts(&r->v[i]) ? entry_phone_number(&r->v[i], p, a) : STR_EMPTY;

        if (to.n > 0 && checksum_of(to) == checksum && (number.n == 0 || str_eq(to, number)))
            return true;
    }
    return false;
}

/* A number that is written in the receiver itself counts for the receiver, not for its users. If
 * `number` is "", only the checksum is compared. */
static bool person_is_texted(const struct person *p, unsigned checksum, struct str number,
                             struct arena *a)
{
    for (size_t i = 0; p != NULL && i < p->rules_n; i++) {
        const struct receiver *r = p->rules[i].receiver;

        if (receiver_texts(r, p, checksum, number, a) &&
            !receiver_texts(r, NULL, checksum, number, a))
            return true;
    }
    return false;
}

static bool is_active(const struct global *g, const struct opt_out *o, struct arena *a)
{
    struct str name = str_from(o->name);

    return o->stopped &&
           (person_is_texted(global_config_find_user(g->config, name), o->checksum, STR_EMPTY, a) ||
            receiver_texts(receivers_find(&g->config->receivers, name), NULL, o->checksum,
                           STR_EMPTY, a));
}

/* Ends the entries of phones that have left the configuration, so that they can be replaced. */
static void end_obsolete(struct global *g, struct arena *a)
{
    struct opt_outs *t = &g->phone_news.opt_outs;

    for (size_t i = 0; i < t->n; i++) {
        if (t->v[i].stopped && !is_active(g, &t->v[i], a)) {
            t->v[i].stopped = false;
            t->v[i].version++;
        }
    }
}

static bool set(struct global *g, struct str name, unsigned checksum, bool stopped, struct out *out)
{
    struct opt_outs *t = &g->phone_news.opt_outs;
    struct opt_out o = {.checksum = checksum, .version = g->now.wall_ms, .stopped = stopped};
    size_t i = index_of(t, name, checksum);

    if (i < t->n && t->v[i].stopped && stopped)
        return false;
    if (i == OPT_OUTS_MAX)
        end_obsolete(g, out_arena(out));
    if (i < t->n)
        o.version = max_i64(o.version, t->v[i].version + 1);
    (void)snprintf(o.name, sizeof(o.name), STR_FMT, STR_ARG(name));
    if (name.n < sizeof(o.name) && merge(t, &o))
        return true;
    if (stopped)
        OUT_LOG(out, LOG_ERROR, "phone",
                "cannot record a STOP reply because the table is full or the name is too long",
                KV("name", name));
    return false;
}

void opt_outs_set(struct global *g, struct str number, bool stopped, struct out *out)
{
    const struct global_config *c = g->config;
    unsigned checksum = checksum_of(number);
    bool changed = false;

    for (size_t i = 0; i < c->users_n && number.n > 0; i++) {
        if (person_is_texted(&c->users[i], checksum, number, out_arena(out)))
            changed |= set(g, c->users[i].user.name, checksum, stopped, out);
    }
    for (size_t i = 0; i < c->receivers.n && number.n > 0; i++) {
        if (receiver_texts(&c->receivers.v[i], NULL, checksum, number, out_arena(out)))
            changed |= set(g, c->receivers.v[i].name, checksum, stopped, out);
    }
    if (changed)
        phone_news_publish(g, out);
}

void opt_outs_on_delivery(struct global *g, struct str number, struct out *out)
{
    const struct opt_outs *t = &g->phone_news.opt_outs;

    for (size_t i = 0; i < t->n; i++) {
        if (t->v[i].stopped && t->v[i].checksum == checksum_of(number)) {
            opt_outs_set(g, number, false, out);
            return;
        }
    }
}

/* Without an answer_url, nothing could ever end the opt-out, so it is not recorded. */
void opt_outs_on_rejection(struct global *g, const struct page *p, struct out *out)
{
    const struct receiver_integration *to = p->attempt.to;
    const struct person *person;

    if (to == NULL || !entry_sends_texts(to) ||
        ((const struct twilio_config *)to->config)->answer_url.n == 0 ||
        !str_contains(str_from(p->attempt.error), STR("error " TWILIO_OPTED_OUT ")")))
        return;
    (void)target_receiver(g->config, str_from(p->target), &person);
    opt_outs_set(g, entry_phone_number(to, person, out_arena(out)), true, out);
}

/* ---- incidents ---- */

static void update_incident(struct global *g, const struct opt_out *o, struct out *out)
{
    struct arena *a = out_arena(out);
    struct label v[] = {{STR_INIT("alertname"), STR_INIT(ALERTNAME)},
                        {STR_INIT("name"), str_from(o->name)},
                        {STR_INIT("severity"), STR_INIT("warning")}};
    struct system_alert alert = {
        .labels = {v, ARRAY_SIZE(v)},
        .summary = arena_fmt(a,
                             "%s replied STOP, so Twilio sends no text messages to that phone, "
                             "including pages. Reply START from the phone to receive them again.",
                             o->name),
        .over = !is_active(g, o, a)};

    (void)incident_system(g, arena_fmt(a, ALERTNAME "\xff%s\xff%u", o->name, o->checksum), &alert,
                          STR("contact-unreachable"), arena_fmt(a, ALERTNAME " %s", o->name),
                          "the phone receives text messages again, or its number was removed", out);
}

void opt_outs_step(struct global *g, struct out *out)
{
    struct opt_outs *t = &g->phone_news.opt_outs;

    if (t->reviewed_config == g->configs)
        return;
    t->reviewed_config = g->configs;
    for (size_t i = 0; i < t->n; i++)
        update_incident(g, &t->v[i], out);
}
