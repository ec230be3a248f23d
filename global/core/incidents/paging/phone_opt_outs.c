#include "global/core/incidents/paging/phone_opt_outs.h"

#include "common/base/hash.h"
#include "common/base/json/json_fields.h"
#include "common/core/integrations/services/twilio.h"
#include "global/core/cluster/node/events.h"
#include "global/core/cluster/node/node.h"
#include "global/core/config/config.h"
#include "global/core/config/people.h"
#include "global/core/incidents/paging/contact_validation.h"
#include "global/core/incidents/paging/pages.h"
#include "global/core/incidents/paging/phone_events_mirror.h"
#include "global/core/incidents/paging/targets.h"

struct opt_outs {
    struct opt_out v[OPT_OUTS_MAX];
    size_t n;
    /* Value of node_context.configs when the incidents were last updated, or 0 if the table has
     * changed since then. */
    uint64_t reviewed_config;
};

struct opt_outs *opt_outs_new(void)
{
    return xcalloc(1, sizeof(struct opt_outs));
}

static const struct json_field fields[] = {
    JSON_FIELD(struct opt_out, "name", name),
    JSON_FIELD(struct opt_out, "checksum", checksum),
    JSON_FIELD(struct opt_out, "version", version),
    JSON_FIELD(struct opt_out, "stopped", stopped, .optional = true),
};

/* ---- the opt-out table ---- */

/* Returns a 16-bit checksum, which is too short to reveal the phone number. */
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

/* Returns the index of the oldest entry whose opt-out has ended and that is older than `by`, or
 * OPT_OUTS_MAX if there is none. */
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

bool opt_outs_merge(struct global *g, const struct json_view *list)
{
    struct opt_outs *t = node_modules(g)->opt_outs;
    bool changed = false;

    JSON_VIEW_EACH (list, it) {
        struct opt_out o = {.stopped = false};

        if (json_view_is(it, JSON_OBJECT) && JSON_GET_FIELDS(it, fields, &o, NULL) == 0 &&
            o.version < INT64_MAX / 2)
            changed |= merge(t, &o);
    }
    return changed;
}

void opt_outs_write(struct json_writer *w, const struct global *g)
{
    const struct opt_outs *t = node_modules(g)->opt_outs;

    if (t->n == 0)
        return;
    JSON_PUT_STRUCTS(w, "opt_outs", fields, t->v, t->n);
}

bool opt_out_applies(const struct global *g, struct str name, struct str number)
{
    const struct opt_outs *t = node_modules(g)->opt_outs;
    size_t i = index_of(t, name, checksum_of(number));

    return i < t->n && t->v[i].stopped;
}

/* ---- matching numbers to users and receivers ---- */

static bool receiver_texts_number(const struct receiver *r, const struct person *p,
                                  unsigned checksum, struct str number, struct arena *a)
{
    for (size_t i = 0; r != NULL && i < r->n; i++) {
        struct str to =
            integration_sends_sms(&r->v[i]) ? integration_phone_number(&r->v[i], p, a) : STR_EMPTY;

        if (to.n > 0 && checksum_of(to) == checksum && (number.n == 0 || str_eq(to, number)))
            return true;
    }
    return false;
}

/* Returns whether the person's text messages go to this number. A number that is set literally in a
 * receiver belongs to the receiver, not to its users. If `number` is "", only the checksum is
 * compared. */
static bool person_is_texted(const struct person *p, unsigned checksum, struct str number,
                             struct arena *a)
{
    for (size_t i = 0; p != NULL && i < p->rules_n; i++) {
        const struct receiver *r = p->rules[i].receiver;

        if (receiver_texts_number(r, p, checksum, number, a) &&
            !receiver_texts_number(r, NULL, checksum, number, a))
            return true;
    }
    return false;
}

static bool is_active(const struct global *g, const struct opt_out *o, struct arena *a)
{
    struct str name = str_from(o->name);

    return o->stopped && (person_is_texted(global_config_find_user(node_config(g), name),
                                           o->checksum, STR_EMPTY, a) ||
                          receiver_texts_number(receivers_find(&node_config(g)->receivers, name),
                                                NULL, o->checksum, STR_EMPTY, a));
}

/* Ends the opt-outs of phones that are no longer in the configuration, so that their entries can be
 * reused. */
static void end_obsolete(struct global *g, struct arena *a)
{
    struct opt_outs *t = node_modules(g)->opt_outs;

    for (size_t i = 0; i < t->n; i++) {
        if (t->v[i].stopped && !is_active(g, &t->v[i], a)) {
            t->v[i].stopped = false;
            t->v[i].version++;
        }
    }
}

static bool set(struct global *g, struct str name, unsigned checksum, bool stopped, struct out *out)
{
    struct opt_outs *t = node_modules(g)->opt_outs;
    struct opt_out o = {.checksum = checksum, .version = node_now(g).wall_ms, .stopped = stopped};
    size_t i = index_of(t, name, checksum);

    if (i < t->n && t->v[i].stopped && stopped)
        return false;
    if (i == OPT_OUTS_MAX)
        end_obsolete(g, out_arena(out));
    if (i < t->n)
        o.version = max_i64(o.version, t->v[i].version + 1);
    str_copy(o.name, sizeof(o.name), name);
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
    const struct global_config *c = node_config(g);
    unsigned checksum = checksum_of(number);
    bool changed = false;

    for (size_t i = 0; i < c->users_n && number.n > 0; i++) {
        if (person_is_texted(&c->users[i], checksum, number, out_arena(out)))
            changed |= set(g, c->users[i].user.name, checksum, stopped, out);
    }
    for (size_t i = 0; i < c->receivers.n && number.n > 0; i++) {
        if (receiver_texts_number(&c->receivers.v[i], NULL, checksum, number, out_arena(out)))
            changed |= set(g, c->receivers.v[i].name, checksum, stopped, out);
    }
    if (changed)
        phone_mirror_publish(g, out);
}

void opt_outs_on_delivery(struct global *g, struct str number, struct out *out)
{
    const struct opt_outs *t = node_modules(g)->opt_outs;

    for (size_t i = 0; i < t->n; i++) {
        if (t->v[i].stopped && t->v[i].checksum == checksum_of(number)) {
            opt_outs_set(g, number, false, out);
            return;
        }
    }
}

/* The opt-out is not recorded if the integration has no answer_url, because Twilio could then never
 * report its end. */
void opt_outs_on_rejection(struct global *g, const struct page *p, struct out *out)
{
    const struct receiver_integration *to = p->outgoing.attempt.to;
    const struct person *person;

    if (to == NULL || !integration_sends_sms(to) ||
        ((const struct twilio_config *)to->config)->answer_url.n == 0 ||
        !p->outgoing.attempt.opted_out)
        return;
    (void)target_receiver(node_config(g), str_from(p->target), &person);
    opt_outs_set(g, integration_phone_number(to, person, out_arena(out)), true, out);
}

/* ---- TocsinContactUnreachable incidents ---- */

void opt_outs_step(struct global *g, struct out *out)
{
    struct opt_outs *t = node_modules(g)->opt_outs;

    if (t->reviewed_config == node_context(g)->configs)
        return;
    t->reviewed_config = node_context(g)->configs;
    for (size_t i = 0; i < t->n; i++)
        node_events(g)->on_opt_out(g, &t->v[i], is_active(g, &t->v[i], out_arena(out)), out);
}
