#define WRITES_FACTS
#include "common/core/escalation/facts/internal.h"

#include "common/base/json/json_fields.h"
#include "common/base/vec.h"

/* The step pages are stored and transmitted as the list "pages". */
static const struct json_field step_page_fields[] = {
    JSON_FIELD(struct step_page, "target", target),
    JSON_FIELD(struct step_page, "reason", reason.text),
    JSON_FIELD(struct step_page, "done", done),
    JSON_FIELD(struct step_page, "due_at_ms", due_wall_ms, .optional = true),
    JSON_FIELD(struct step_page, "tried_ms", tried_after_ms, .optional = true),
};
/* Fields of a step page that appear only in the mirror. There, a rejected page is also `done`. */
static const struct json_field mirror_step_page_fields[] = {
    JSON_FIELD(struct step_page, "refused", failed, .optional = true),
    JSON_FIELD(struct step_page, "unsure", maybe_sent, .optional = true),
};

static const struct json_field shift_fields[] = {
    JSON_FIELD(struct shift_fact, "schedule", schedule),
    JSON_FIELD(struct shift_fact, "users", users),
    JSON_FIELD(struct shift_fact, "changes", changes, .optional = true),
};

/* ---- writing ---- */

void notified_write(struct json_writer *w, const char *key, const struct notified *t)
{
    if (t->n == 0)
        return;
    json_key_object(w, key);
    VEC_EACH (t, const struct notified_receiver, r)
        json_put_bool(w, r->name, r->accepted);
    json_close_object(w);
}

static void put_shifts(struct json_writer *w, const struct shift_facts *l)
{
    if (l->n == 0)
        return;
    JSON_PUT_STRUCTS(w, "shifts", shift_fields, l->v, l->n);
}

void facts_write_row(struct json_writer *w, const struct incident_facts *f,
                     bool (*is_sending)(const struct incident_facts *f,
                                        const struct step_page *page))
{
    shared_incident_write_row(w, &f->shared);
    JSON_PUT(w, KV("resolved", f->resolved));
    json_key_array(w, "pages");
    VEC_EACH (&f->step_pages, const struct step_page, page) {
        json_open_object(w);
        JSON_PUT_FIELDS(w, step_page_fields, page);
        JSON_PUT(w, KV("failed", page->failed));
        if (step_page_is_pending(page) && is_sending(f, page))
            JSON_PUT(w, kv_bool("sending", true));
        json_close_object(w);
    }
    json_close_array(w);
    notified_write(w, "told_to", &f->notified);
    sent_pages_write(w, &f->paged, false);
    deliveries_write(w, f, true);
    message_facts_write(w, &f->messages);
    put_shifts(w, &f->shifts);
}

static void put_mirror_pages(struct json_writer *w, const struct incident_facts *f)
{
    json_key_array(w, "pages");
    VEC_EACH (&f->step_pages, const struct step_page, page) {
        struct step_page sent = *page;

        sent.done = page->done || page->failed;
        sent.maybe_sent = page->maybe_sent && !page->done;
        sent.tried_after_ms = sent.done && page->tried_after_ms == 1 ? 0 : page->tried_after_ms;
        json_open_object(w);
        JSON_PUT_FIELDS(w, step_page_fields, &sent);
        JSON_PUT_FIELDS(w, mirror_step_page_fields, &sent);
        json_close_object(w);
    }
    json_close_array(w);
}

void facts_write_mirror(struct json_writer *w, const struct incident_facts *f, enum brevity brevity)
{
    shared_incident_write_mirror(w, &f->shared, brevity);
    if (brevity < NO_PAGES)
        put_mirror_pages(w, f);
    if (brevity < NO_PAGED)
        sent_pages_write(w, &f->paged, true);
    if (brevity < NO_NOTIFIED)
        notified_write(w, "told_to", &f->notified);
    deliveries_write(w, f, brevity < NO_PAGES);
    if (brevity < NO_SITES) {
        message_facts_write(w, &f->messages);
        put_shifts(w, &f->shifts);
    }
}

/* ---- reading ---- */

static void notified_read(const struct json_view *o, struct notified *t)
{
    JSON_VIEW_EACH (o, it) {
        if (o->kind == JSON_OBJECT && it->kind == JSON_BOOL)
            (void)notified_add(t, it->key, it->truth);
    }
}

static bool read_step_pages(const struct json_view *list, struct incident_facts *f)
{
    bool all = true;

    JSON_VIEW_EACH (list, it) {
        struct step_page page = {.target = NULL};

        if (JSON_GET_FIELDS(it, step_page_fields, &page, NULL) == 0 &&
            JSON_GET_FIELDS(it, mirror_step_page_fields, &page, NULL) == 0 &&
            JSON_GET(it, NULL, INTO("failed", &page.failed), INTO("sending", &page.interrupted)) ==
                0) {
            page.reason = reason_parse(str_from(page.reason.text));
            page.done = page.done && !page.failed;
            *VEC_PUSH(&f->step_pages) = page;
            continue;
        }
        free(page.target);
        all = false;
    }
    return all;
}

static void read_shifts(const struct json_view *list, struct shift_facts *l)
{
    JSON_VIEW_EACH (list, it) {
        struct shift_fact s = {.schedule = NULL};

        if (JSON_GET_FIELDS(it, shift_fields, &s, NULL) == 0)
            (void)shifts_add(l, str_from(s.schedule), str_from(s.users), s.changes);
        free(s.schedule);
        free(s.users);
    }
}

static bool read_pages(const struct json_view *o, struct incident_facts *f, bool is_row)
{
    const struct json_view *step_pages = NULL, *notified = NULL, *sent_pages = NULL, *shifts = NULL;

    if (JSON_GET(o, NULL, INTO_ARRAY("pages", &step_pages), INTO_ARRAY("paged", &sent_pages),
                 INTO_OBJECT("told_to", &notified), INTO_ARRAY("shifts", &shifts)) < 0 ||
        f->shared.at.step >= POLICY_STEPS_MAX || (!read_step_pages(step_pages, f) && is_row))
        return false;
    notified_read(notified, &f->notified);
    read_shifts(shifts, &f->shifts);
    sent_pages_read(sent_pages, &f->paged);
    message_facts_read(o, &f->messages);
    deliveries_read(o, f);
    return true;
}

bool facts_read_row(const struct json_view *o, struct incident_facts *f, struct now now)
{
    if (!shared_incident_read_row(o, &f->shared) || !read_pages(o, f, true) ||
        JSON_GET(o, NULL, INTO("resolved", &f->resolved)) < 0)
        return false;
    if (f->shared.at.step < 0)
        facts_leave_step(f, NULL);
    else
        facts_raise_rounds(f, f->shared.at.round);
    VEC_EACH (&f->shared.acks, struct ack, a)
        a->at_mono_ms = now.mono_ms - max_i64(0, now.wall_ms - a->at_wall_ms);
    facts_start_spacing(f, now);
    facts_start_timers(f, now);
    return true;
}

bool facts_read_mirror(const struct json_view *o, struct incident_facts *f)
{
    struct str state = STR_EMPTY;

    if (!shared_incident_read_mirror(o, &f->shared) || !read_pages(o, f, false) ||
        JSON_GET(o, NULL, INTO("state", &state)) < 0)
        return false;
    f->resolved = str_eq_c(state, "resolved");
    return f->shared.owner.n == 0 || f->shared.team_name[0] != '\0';
}

void facts_omit_resolve(struct incident_facts *f)
{
    f->shared.forced = f->resolved = false;
    sent_pages_clear(&f->paged);
}
