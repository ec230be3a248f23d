#include "global/core/lifecycle/incident_json.h"

#include "common/base/json/json_fields.h"
#include "common/base/vec.h"
#include "common/core/model/labels_json.h"
#include "global/core/config/config.h"
#include "global/core/firings/older_releases.h"
#include "global/core/incident/force_resolved_alerts.h"
#include "global/core/incident/incident.h"
#include "global/core/incident/system_alert.h"
#include "global/core/incident/timeline_mirror.h"
#include "global/core/paging/deliveries.h"
#include "global/core/paging/followups.h"
#include "global/core/paging/pages.h"
#include "global/core/paging/targets.h"

#define SITES_PREFETCHED 16

/* These tables list groups of fields that the row and the mirror share, in output order. */
#define FIELD(name, member, ...) JSON_FIELD(struct incident, name, member, __VA_ARGS__)

static const struct json_field identity_fields[] = {
    FIELD("dedup_key", dedup_key),
    FIELD("generation", generation),
};
static const struct json_field forced[] = {
    FIELD("forced_by", forced_by, .optional = true, .max = MIRROR_COMMENT_MAX),
    FIELD("forced_comment", forced_comment, .optional = true, .max = MIRROR_COMMENT_MAX),
};

/* Fields that appear only in the row. */
static const struct json_field row_only_fields[] = {
    JSON_FIELD_HEX(struct incident, "owners", owner.config_hash),
    FIELD("linked", owner.linked),
    FIELD("past", history_only, .optional = true),
    FIELD("was_source", inhibition.was_source, .optional = true),
    FIELD("flapping", flapping, .optional = true),
    FIELD("rule", rule_name),
    FIELD("title", title),
    FIELD("terminal", terminal, .optional = true),
};

static const struct json_field mark_fields[] = {
    JSON_FIELD(struct mark, "target", target),
    JSON_FIELD(struct mark, "reason", reason),
    JSON_FIELD(struct mark, "done", done),
    JSON_FIELD(struct mark, "due_at_ms", due_wall_ms, .optional = true),
    JSON_FIELD(struct mark, "tried_ms", tried_after_ms, .optional = true),
};
/* Fields of a mark that appear only in the mirror. A rejected page is also sent as `done`, so older
 * nodes that ignore `refused` do not retry it. */
static const struct json_field mirror_mark_fields[] = {
    JSON_FIELD(struct mark, "refused", failed, .optional = true),
    JSON_FIELD(struct mark, "unsure", maybe_sent, .optional = true),
};

/* ---- writing ---- */

static void put_sites(struct json_writer *w, const struct incident *i, bool all)
{
    json_key_array(w, "sites");
    for (size_t n = 0; all && n < i->sites.n; n++) {
        /* The row is written for each new site, and the names are scattered across the heap. */
        if (n + SITES_PREFETCHED < i->sites.n)
            __builtin_prefetch(i->sites.v[n + SITES_PREFETCHED]);
        json_add_str(w, str_from(i->sites.v[n]));
    }
    json_close_array(w);
}

void incident_write_aliases(struct json_writer *w, const struct incident *i)
{
    if (i->known_as.n == 0)
        return;
    json_key_array(w, "known_as");
    VEC_EACH (&i->known_as, char *const, name)
        json_add_str(w, str_from(*name));
    json_close_array(w);
}

void incident_write_row(struct json_writer *w, const struct incident *i)
{
    JSON_PUT(w, KV("v", 1));
    JSON_PUT_FIELDS(w, identity_fields, i);
    shared_incident_write_row(w, &i->shared);
    JSON_PUT_FIELDS(w, row_only_fields, i);
    if (i->system != NULL) {
        labels_put_json(w, "system", i->system->labels);
        JSON_PUT(w, KV("system_summary", i->system->summary),
                 KV("system_over", i->system->resolved));
    }
    put_sites(w, i, true);
    incident_write_aliases(w, i);
    JSON_PUT(w, KV("resolved", i->resolved));
    JSON_PUT_FIELDS(w, forced, i);
    forced_alerts_write(w, &i->forced_alerts);
    JSON_PUT(w, KV("opened_ms", i->opened_wall_ms), KV("resolved_ms", i->resolved_wall_ms));
    JSON_PUT(w, kv_bool("claimed_here", i->claim != CLAIM_OTHER));
    json_key_array(w, "pages");
    VEC_EACH (&i->marks, const struct mark, m) {
        json_open_object(w);
        JSON_PUT_FIELDS(w, mark_fields, m);
        JSON_PUT(w, KV("failed", m->failed));
        if (!m->done && !m->failed && page_is_sent_from_here(i, m))
            JSON_PUT(w, kv_bool("sending", true));
        json_close_object(w);
    }
    json_close_array(w);
    notified_write(w, "told_to", &i->notified);
    sent_pages_write(w, &i->paged, false);
    deliveries_write(w, i, true);
    message_facts_write(w, &i->messages);
    digest_records_write(w, &i->digests);
}

static void put_mirror_pages(struct json_writer *w, const struct incident *i)
{
    json_key_array(w, "pages");
    VEC_EACH (&i->marks, const struct mark, m) {
        struct mark sent = *m;

        sent.done = m->done || m->failed;
        sent.maybe_sent = m->maybe_sent && !m->done;
        sent.tried_after_ms = sent.done && m->tried_after_ms == 1 ? 0 : m->tried_after_ms;
        json_open_object(w);
        JSON_PUT_FIELDS(w, mark_fields, &sent);
        JSON_PUT_FIELDS(w, mirror_mark_fields, &sent);
        json_close_object(w);
    }
    json_close_array(w);
}

void incident_write_mirrored(struct json_writer *w, const struct incident *i, enum brevity brevity)
{
    struct incident brief = *i;

    if (brevity >= NO_SITES)
        brief.forced_comment = NULL;
    JSON_PUT_FIELDS(w, identity_fields, i);
    JSON_PUT(w, KV("opened_at_ms", i->opened_wall_ms), KV("state", incident_state(i)),
             KV("resolved_at_ms", i->resolved ? i->resolved_wall_ms : 0));
    if (i->resolved && (i->ended_site != NULL || (i->recovered && i->ended_wall_ms > 0)))
        JSON_PUT(w, KV("ended_at_ms", i->ended_wall_ms));
    put_sites(w, i, brevity < NO_SITES);
    shared_incident_write_mirror(w, &i->shared, brevity);
    if (brevity < NO_PAGES)
        put_mirror_pages(w, i);
    if (brevity < NO_PAGED && (i->paged.n > 0 || i->forced_alerts.n > 0)) {
        sent_pages_write(w, &i->paged, true);
        /* A node that has only this mirror needs the title for the resolved notification. */
        JSON_PUT(w, KV("title", i->title));
    }
    if (brevity < NO_NOTIFIED)
        notified_write(w, "told_to", &i->notified);
    if (!i->resolved && i->mirrored_ack_timeout_ms > 0)
        JSON_PUT(w, KV("ack_timeout_ms", i->mirrored_ack_timeout_ms));
    if (i->hold.overrides)
        JSON_PUT(w, KV("hold_overrides", i->hold.overrides));
    if (i->hold.for_ms > 0 || i->hold.overrides || i->hold.alerts_hash != 0)
        JSON_PUT(w, KV("hold_ms", i->hold.for_ms), KV("hold_until_ms", i->hold.until_wall_ms),
                 KV_HEX("hold_alerts", i->hold.alerts_hash));
    JSON_PUT_FIELDS(w, forced, &brief);
    if (brevity < NO_PAGES)
        forced_alerts_write(w, &i->forced_alerts);

    deliveries_write(w, i, brevity < NO_PAGES);
    if (brevity < NO_PAGES)
        digest_records_write(w, &i->digests);
    if (brevity < NO_SITES)
        message_facts_write(w, &i->messages);
    if (brevity < NO_TIMELINE)
        timeline_write_mirrored(w, i);
}

/* ---- reading ---- */

static bool read_system(const struct json_view *o, struct incident *i)
{
    struct system_alert s = {.summary = STR_EMPTY};
    const struct json_view *labels = NULL;
    struct arena *a CLEARED_ARENA = NULL;

    if (JSON_GET(o, NULL, INTO_OBJECT("system", &labels), INTO("system_summary", &s.summary),
                 INTO("system_over", &s.resolved)) < 0)
        return false;
    if (labels == NULL)
        return true;
    a = arena_new(0);
    if (!labels_read_view(labels, a, &s.labels))
        return false;
    i->system = system_alert_new(s.labels, s.summary);
    i->system->resolved = s.resolved;
    return true;
}

static bool read_marks(const struct json_view *list, struct incident *i)
{
    bool all = true;

    JSON_VIEW_EACH (list, it) {
        struct mark m = {.target = NULL};

        if (JSON_GET_FIELDS(it, mark_fields, &m, NULL) == 0 &&
            JSON_GET_FIELDS(it, mirror_mark_fields, &m, NULL) == 0 &&
            JSON_GET(it, NULL, INTO("failed", &m.failed), INTO("sending", &m.interrupted)) == 0) {
            *VEC_PUSH(&i->marks) = m;
            continue;
        }
        free(m.target);
        free(m.reason);
        all = false;
    }
    return all;
}

/* Parses the fields that the row and the mirror share. Invalid marks are skipped
 * individually, and *ret_all is set to false if there were any. */
static bool read_common(const struct json_view *o, struct incident *i, bool *ret_all)
{
    const struct json_view *sites = NULL, *marks = NULL, *notified = NULL, *sent_pages = NULL;

    if (JSON_GET_FIELDS(o, identity_fields, i, NULL) < 0 ||
        JSON_GET_FIELDS(o, forced, i, NULL) < 0 ||
        JSON_GET(o, NULL, INTO_ARRAY("sites", &sites), INTO_ARRAY("pages", &marks),
                 INTO_ARRAY("paged", &sent_pages), INTO_OBJECT("told_to", &notified)) < 0 ||
        i->at.step >= POLICY_STEPS_MAX)
        return false;
    JSON_VIEW_EACH (sites, it) {
        if (json_view_is(it, JSON_STRING))
            (void)incident_add_site(i, it->text);
    }
    notified_read(notified, &i->notified);
    sent_pages_read(sent_pages, &i->paged);

    forced_alerts_read(o, &i->forced_alerts);
    digest_records_read(o, &i->digests);
    message_facts_read(o, &i->messages);
    *ret_all = read_marks(marks, i);
    return true;
}

bool incident_read_row(const struct json_view *o, struct incident *i)
{
    const struct json_view *names = NULL;
    bool claimed_here = false, all;

    if (!shared_incident_read_row(o, &i->shared) || !read_common(o, i, &all) || !all ||
        !read_system(o, i) || JSON_GET_FIELDS(o, row_only_fields, i, NULL) < 0 ||

        JSON_GET(o, NULL, INTO("resolved", &i->resolved), INTO("opened_ms", &i->opened_wall_ms),
                 INTO("resolved_ms", &i->resolved_wall_ms), INTO("claimed_here", &claimed_here),
                 INTO_ARRAY("known_as", &names)) < 0)
        return false;
    JSON_VIEW_EACH (names, it) {
        if (json_view_is(it, JSON_STRING))
            *VEC_PUSH(&i->known_as) = xstrdup(it->text.p);
    }
    deliveries_read(o, i);
    older_import_row(i);
    i->claim = claimed_here ? CLAIM_RESTORED : CLAIM_OTHER;
    /* Rows from older versions have no `sending` field. */
    VEC_EACH (&i->marks, struct mark, m)
        m->interrupted |= claimed_here && !i->resolved && i->acks.n == 0;
    return true;
}

bool incident_read_mirrored(const struct json_view *o, struct incident *remote)
{
    struct str state = STR_EMPTY;
    bool all;

    if (!shared_incident_read_mirror(o, &remote->shared) || !read_common(o, remote, &all) ||
        JSON_GET(o, NULL, INTO("opened_at_ms", &remote->opened_wall_ms), INTO("state", &state),
                 INTO("resolved_at_ms", &remote->resolved_wall_ms),
                 INTO("ended_at_ms", &remote->ended_wall_ms), INTO("title", &remote->title)) < 0)
        return false;
    timeline_read_mirrored(o, remote);
    deliveries_read(o, remote);
    remote->resolved = str_eq_c(state, "resolved");

    return remote->generation > 0 && strlen(remote->dedup_key) == DEDUP_KEY_N;
}
