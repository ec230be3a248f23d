#include "global/core/incidents/lifecycle/incident_json.h"

#include "common/base/json/json_fields.h"
#include "common/base/json/json_output.h"
#include "common/base/vec.h"
#include "common/core/model/labels_json.h"
#include "global/core/config/config.h"
#include "global/core/incidents/paging/pages.h"
#include "global/core/incidents/record/force_resolved_alerts.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/system_alert.h"
#include "global/core/incidents/record/timeline_mirror.h"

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
    JSON_FIELD_HEX(struct incident, "owners", facts.shared.owner.config_hash),
    FIELD("linked", facts.shared.owner.linked),
    FIELD("past", history_only, .optional = true),
    FIELD("was_source", inhibition.was_source, .optional = true),
    FIELD("flapping", flapping, .optional = true),
    FIELD("group_wait_from_ms", group_wait.began_wall_ms, .optional = true),
    FIELD("group_wait_restarted", group_wait.has_restarted, .optional = true),
    FIELD("paused_at_ms", paused_wall_ms, .optional = true),
    FIELD("cause_gone_at_ms", outage.cause_gone_wall_ms, .optional = true),
    FIELD("joined_site", outage.joined_site, .optional = true),
    FIELD("joined_at_ms", outage.joined_wall_ms, .optional = true),
    FIELD("suppressed_moved", standings.moved, .optional = true),
    FIELD("rule", rule_name),
    FIELD("title", title),
    FIELD("terminal", terminal, .optional = true),
};

/* ---- writing ---- */

static void put_sites(struct json_writer *w, const char *key, const struct site_list *l, bool all)
{
    json_key_array(w, key);
    for (size_t n = 0; all && n < l->n; n++) {
        /* The row is written for each new site, and the names are scattered across the heap. */
        if (n + SITES_PREFETCHED < l->n)
            __builtin_prefetch(l->v[n + SITES_PREFETCHED]);
        json_add_str(w, str_from(l->v[n]));
    }
    json_close_array(w);
}

/* The alerts' sites are omitted first, so that they never displace what paging depends on. */
static void put_site_lists(struct json_writer *w, const struct incident *i, enum brevity brevity)
{
    put_sites(w, "sites", &i->sites, brevity < NO_SITES);
    if (i->has_alert_sites)
        put_sites(w, "alert_sites", &i->alert_sites, brevity == FULL_BODY);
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

static bool is_sending(const struct incident_facts *f, const struct step_page *page)
{
    return page_is_sent_from_here(CONTAINER_OF(unconst(f), struct incident, facts), page);
}

void incident_write_row(struct json_writer *w, const struct incident *i)
{
    JSON_PUT(w, KV("v", 1));
    JSON_PUT_FIELDS(w, identity_fields, i);
    facts_write_row(w, &i->facts, is_sending);
    JSON_PUT_FIELDS(w, row_only_fields, i);
    if (i->system != NULL) {
        labels_put_json(w, "system", i->system->labels);
        JSON_PUT(w, KV("system_summary", i->system->summary),
                 KV("system_over", i->system->resolved));
    }
    put_site_lists(w, i, FULL_BODY);
    incident_write_aliases(w, i);
    JSON_PUT_FIELDS(w, forced, i);
    forced_alerts_write(w, &i->forced_alerts);
    JSON_PUT(w, KV("opened_ms", i->opened_wall_ms), KV("resolved_ms", i->resolved_wall_ms));
    JSON_PUT(w, kv_bool("claimed_here", i->claim != CLAIM_OTHER));
    digest_records_write(w, &i->digests);
}

void incident_write_mirrored(struct json_writer *w, const struct incident *i, enum brevity brevity)
{
    struct incident brief = *i;

    if (brevity >= NO_SITES)
        brief.forced_comment = NULL;
    JSON_PUT_FIELDS(w, identity_fields, i);
    JSON_PUT(w, KV("opened_at_ms", i->opened_wall_ms), KV("state", incident_state(i)));
    if (i->facts.resolved)
        JSON_PUT(w, KV("resolved_at_ms", i->resolved_wall_ms));
    if (i->facts.resolved && (i->ended_site != NULL || (i->recovered && i->ended_wall_ms > 0)))
        JSON_PUT(w, KV("ended_at_ms", i->ended_wall_ms));
    json_put_flag(w, "suppressed_left", incident_holds_bystanders(i) || i->standings.moved > 0);
    put_site_lists(w, i, brevity);
    facts_write_mirror(w, &i->facts, brevity);
    /* A node that has only this mirror needs the title for the resolved notification. */
    if (brevity < NO_PAGED && (i->facts.paged.n > 0 || i->forced_alerts.n > 0))
        JSON_PUT(w, KV("title", i->title));
    if (!i->facts.resolved && i->mirrored_ack_timeout_ms > 0)
        JSON_PUT(w, KV("ack_timeout_ms", i->mirrored_ack_timeout_ms));
    if (i->hold.overrides)
        JSON_PUT(w, KV("hold_overrides", i->hold.overrides));
    if (i->hold.for_ms > 0 || i->hold.overrides || i->hold.alerts_hash != 0)
        JSON_PUT(w, KV("hold_ms", i->hold.for_ms), KV("hold_until_ms", i->hold.until_wall_ms),
                 KV_HEX("hold_alerts", i->hold.alerts_hash));
    JSON_PUT_FIELDS(w, forced, &brief);
    if (brevity < NO_PAGES) {
        forced_alerts_write(w, &i->forced_alerts);
        digest_records_write(w, &i->digests);
    }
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

static void read_sites(const struct json_view *names, struct site_list *ret)
{
    JSON_VIEW_EACH (names, it) {
        if (json_view_is(it, JSON_STRING))
            (void)site_list_add(ret, it->text);
    }
}

/* Parses the fields that the row and the mirror share. */
static bool read_common(const struct json_view *o, struct incident *i)
{
    const struct json_view *sites = NULL, *alert_sites = NULL;

    if (JSON_GET_FIELDS(o, identity_fields, i, NULL) < 0 ||
        JSON_GET_FIELDS(o, forced, i, NULL) < 0 ||
        JSON_GET(o, NULL, INTO_ARRAY("sites", &sites), INTO_ARRAY("alert_sites", &alert_sites)) < 0)
        return false;
    read_sites(sites, &i->sites);
    read_sites(alert_sites, &i->alert_sites);
    i->has_alert_sites = alert_sites != NULL;
    forced_alerts_read(o, &i->forced_alerts);
    (void)digest_records_read(o, &i->digests);
    return true;
}

bool incident_read_row(const struct json_view *o, struct incident *i, struct now now)
{
    const struct json_view *names = NULL;
    bool claimed_here = false;

    if (!facts_read_row(o, &i->facts, now) || !read_common(o, i) || !read_system(o, i) ||
        JSON_GET_FIELDS(o, row_only_fields, i, NULL) < 0 ||
        JSON_GET(o, NULL, INTO("opened_ms", &i->opened_wall_ms),
                 INTO("resolved_ms", &i->resolved_wall_ms), INTO("claimed_here", &claimed_here),
                 INTO_ARRAY("known_as", &names)) < 0)
        return false;
    JSON_VIEW_EACH (names, it) {
        if (json_view_is(it, JSON_STRING))
            *VEC_PUSH(&i->known_as) = xstrdup(it->text.p);
    }
    i->claim = claimed_here ? CLAIM_RESTORED : CLAIM_OTHER;
    /* While the run continues, each page of a step that this node claimed may have left. */
    VEC_EACH (&i->facts.step_pages, struct step_page, page)
        page->interrupted |= claimed_here && !i->facts.resolved && i->facts.shared.acks.n == 0;
    return true;
}

/* A manual resolve opens a new incident for all alerts that it does not cover, so the part for one
 * site would page for every other site. The resolve therefore waits for the full mirror. */
static void ignore_partial_resolve(const struct json_view *o, struct incident *remote)
{
    if (!remote->facts.shared.forced || json_view_find(o, STR("partial")) == NULL)
        return;
    facts_omit_resolve(&remote->facts);
    remote->resolved_wall_ms = remote->ended_wall_ms = 0;
}

bool incident_read_mirrored(const struct json_view *o, struct incident *remote)
{
    if (!facts_read_mirror(o, &remote->facts) || !read_common(o, remote) ||
        JSON_GET(o, NULL, INTO("opened_at_ms", &remote->opened_wall_ms),
                 INTO("resolved_at_ms", &remote->resolved_wall_ms),
                 INTO("ended_at_ms", &remote->ended_wall_ms), INTO("title", &remote->title),
                 INTO("suppressed_left", &remote->standings.has_left_out)) < 0)
        return false;
    ignore_partial_resolve(o, remote);
    timeline_read_mirrored(o, remote);
    return remote->generation > 0 && strlen(remote->dedup_key) == DEDUP_KEY_N;
}
