/* Writes the organization as configuration files, with the changes of the reloads so far. */
#include "tests/sim/combined/combined.h"

#include "tests/sim/twilio.h"

static const char inhibition_yml[] = "inhibit_rules:\n"
                                     "- {name: cause, source_matchers: ['kind=\"cause\"'], "
                                     "target_matchers: ['kind=~\".*symptom\"']}\n";

static const char *yes_or_no(unsigned value)
{
    return value ? "true" : "false";
}

static void add_receivers(struct buf *b, const struct organization *org)
{
    buf_add_str(b, STR("receivers:\n"));
    for (int i = 0; i < 2; i++)
        buf_add_fmt(b,
                    "- {name: %s, digest: %s, webhook_configs: [{url: 'http://provider/%s/{{ "
                    ".User.name }}'}]}\n",
                    i ? "mail" : "text", yes_or_no(org->digests), i ? "mail" : "text");
    buf_add_fmt(
        b,
        "- name: call\n"
        "  digest: %s\n"
        "  twilio_configs:\n"
        "  - {api_url: 'http://twilio', " TWILIO_ACCOUNT_YML
        ", to: '{{ .User.phone }}', way: call,\n"
        "     answer_url: '" TWILIO_ANSWER_URL "',\n"
        "     speech: 'BEGIN,{{ .PossibleDuplicate }},{{ if .Digest }}digest,"
        "{{ range .Digest.Incidents }}{{ .Title }} {{ end }}{{ else }},"
        "{{ range .Alerts }}{{ if eq .Status \"firing\" }}{{ .Labels.id }} {{ end }}{{ end "
        "}}{{ end }},{{ with .Digest }}{{ with .Earlier }}{{ .Title }}{{ end }}{{ end }}(END)'}\n",
        yes_or_no(org->digests));
}

static void add_users(struct buf *b, const struct world *w)
{
    buf_add_str(b, STR("users:\n"));
    for (int user = ANN; user < USERS; user++) {
        if (HAS(w->removed, user))
            continue;
        buf_add_fmt(b,
                    "- {name: %s, contacts: {phone: '+141555501%d'}, notify: [{receiver: text}, "
                    "{receiver: mail, urgency: low}",
                    user_names[user], 10 + user);
        if (w->record.org.call_after > 0)
            buf_add_fmt(b, ", {receiver: call, after: %ds}", w->record.org.call_after);
        buf_add_str(b, STR("]}\n"));
    }
}

/* A removed user is replaced by the other user of the same rotation. */
static const char *name_in_rotation(const struct world *w, int team, int user)
{
    return user_names[HAS(w->removed, user) ? 2 * FIRST_MEMBER(team) + 1 - user : user];
}

static void add_schedule(struct buf *b, const struct world *w, int team)
{
    int first = FIRST_MEMBER(team), handoff = w->record.org.handoff;

    buf_add_fmt(b, "- {name: %s-primary, time_zone: UTC, layers: [{users: [%s", team_names[team],
                name_in_rotation(w, team, first));
    if (handoff > 0)
        buf_add_fmt(b, ", %s], start: '2025-12-31 00:%02d', every: 1d}]}\n",
                    name_in_rotation(w, team, first + 1), handoff / 60);
    else
        buf_add_str(b, STR("]}]}\n"));
}

static void add_members(struct buf *b, const struct world *w, int first)
{
    buf_add_str(b, STR("members: ["));
    for (int user = first; user < first + 3; user++) {
        if (!HAS(w->removed, user))
            buf_add_fmt(b, "%s, ", user_names[user]);
    }
    buf_add_str(b, STR("]"));
}

static void add_team(struct buf *b, const struct world *w, int team)
{
    const char *name = team_names[team];

    buf_add_fmt(b, "- {name: %s, owns: ['team=~\"%s%s\"'], escalation_policy: %s, ", name, name,
                (team == TEAM_NET) == w->has_moved_web ? "|web" : "", name);
    add_members(b, w, FIRST_MEMBER(team));
    buf_add_fmt(b, ", roles: {primary: %s%s, secondary: %s}}\n",
                w->primary[team] != NOBODY ? name_in_rotation(w, team, w->primary[team]) : name,
                w->primary[team] != NOBODY ? "" : "-primary", user_names[FIRST_MEMBER(team) + 2]);
}

static void add_policy(struct buf *b, const struct organization *org, int team)
{
    buf_add_fmt(b, "- {name: %s, steps: [", team_names[team]);
    if (org->wait[team] > 0)
        buf_add_fmt(b, "{wait: true, delay: %ds}, ", org->wait[team]);
    buf_add_fmt(b, "{notify: [{role: primary}], delay: %ds}", org->delay[team]);
    if (team != TEAM_ROOT)
        buf_add_fmt(b, ", {notify: [{role: secondary}], delay: %ds}", org->delay[team]);
    buf_add_fmt(b, "], repeat: %u%s", HAS(org->repeats, team),
                HAS(org->stops, team) ? ", on_exhausted: stop" : "");
    if (org->ack_timeout > 0)
        buf_add_fmt(b, ", ack_timeout: %ds", org->ack_timeout);
    buf_add_str(b, STR("}\n"));
}

void files_add_global(struct buf *b, const struct sim *s)
{
    const struct world *w = world_of(s);
    const struct organization *org = &w->record.org;

    buf_add_fmt(b, "reopen_window: %ds\nsilent_after: %ds\naccess: {}\n", REOPEN_WINDOW_S,
                SILENT_AFTER_S);
    buf_add_fmt(b, "group_wait: %ds\n", org->group_wait);
    add_receivers(b, org);
    add_users(b, w);
    buf_add_str(b, STR("schedules:\n"));
    add_schedule(b, w, TEAM_DB);
    add_schedule(b, w, TEAM_NET);
    if (org->rosters)
        buf_add_str(b, STR("rosters:\n"
                           "- {sites: [ams1], schedules: [db-primary], contacts: [phone]}\n"
                           "- {sites: [fra1], schedules: [net-primary], contacts: [phone]}\n"));
    buf_add_str(b, STR("escalation_policies:\n"));
    for (int team = TEAM_DB; team <= TEAM_ROOT; team++)
        add_policy(b, org, team);
    buf_add_str(b, STR("teams:\n- {name: root, escalation_policy: root, roles: {primary: rita}, "));
    add_members(b, w, RITA);
    buf_add_fmt(b,
                ",\n   support_hours: {time_zone: UTC, time_intervals: [{times: [{start_time: "
                "'00:%02d', end_time: '23:00'}]}]}}\n",
                org->support_begins / 60);
    add_team(b, w, TEAM_DB);
    add_team(b, w, TEAM_NET);
    buf_add_fmt(b,
                "rules:\n"
                "- {name: low, matchers: ['kind=~\"low.*\"'], urgency: low}\n"
                "- {name: noisy, matchers: ['kind=\"noisy\"'], urgency: %s}\n"
                "- {name: office, matchers: ['kind=\"office\"'], outside_support_hours: wait}\n",
                w->has_low_noise ? "low" : "high");
    if (!org->edge_inhibition)
        buf_add_str(b, str_from(inhibition_yml));
}

void files_add_alertmanager(struct buf *b, const struct sim *s)
{
    const struct organization *org = &world_of(s)->record.org;

    if (org->edge_inhibition)
        buf_add_str(b, str_from(inhibition_yml));
    if (org->mute_ends == 0)
        return;
    buf_add_fmt(b,
                "time_intervals:\n"
                "- name: inside\n"
                "  time_intervals: [{times: [{start_time: '00:%02d', end_time: '00:%02d'}]}]\n"
                "- name: outside\n"
                "  time_intervals: [{times: [{start_time: '00:%02d', end_time: '24:00'}",
                org->mute_begins / 60, org->mute_ends / 60, org->mute_ends / 60);
    if (org->mute_begins > 0)
        buf_add_fmt(b, ", {start_time: '00:00', end_time: '00:%02d'}", org->mute_begins / 60);
    buf_add_str(b, STR("]}]\n"));
}

void files_add_routes(struct buf *b, const struct sim *s)
{
    if (world_of(s)->record.org.mute_ends > 0)
        buf_add_str(b, STR(", routes: [{matchers: [route=muted], mute_time_intervals: [inside]}, "
                           "{matchers: [route=inactive], active_time_intervals: [outside]}]"));
}

static void add_gateway(struct buf *b, const struct organization *org, const char *name,
                        const char *address)
{
    buf_add_fmt(
        b, "- {name: %s, digest: %s, webhook_configs: [{url: 'http://provider/standby/%s'}]}\n",
        name, yes_or_no(org->digests), address);
}

/* A reload does not change the edges' files, so a removed user stays in the standby steps. */
void files_add_federation(struct buf *b, const struct sim *s)
{
    const struct organization *org = &world_of(s)->record.org;
    const char *user = user_names[org->standby_user];

    buf_add_str(b,
                STR("senders:\n"
                    "- name: tool\n" /* The key is "abc". */
                    "  key_hashes: "
                    "['sha256:ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad']\n"
                    "  mapping:\n"
                    "    action: '{{ .action }}'\n"
                    "    dedup_key: '{{ .labels.id }}'\n"
                    "    summary: '{{ .annotations.summary }}'\n"
                    "    labels: {alertname: '{{ .labels.alertname }}', team: '{{ .labels.team "
                    "}}', kind: '{{ .labels.kind }}',\n"
                    "             problem: '{{ .labels.problem }}', id: '{{ .labels.id }}'}\n"));
    if (org->standby_user == NOBODY)
        return;
    buf_add_str(b, STR("receivers:\n"));
    add_gateway(b, org, "gateway", user);
    if (org->rosters)
        add_gateway(b, org, "roster", "{{ .User.phone }}/{{ .User.name }}");
    buf_add_str(b, STR("standby:\n  steps:\n"));
    /* A site's roster has only one of these schedules, so the site skips the other step. */
    for (int team = TEAM_DB; org->rosters && team <= TEAM_NET; team++)
        buf_add_fmt(b, "  - {notify: [{receiver: roster, schedule: %s-primary}], delay: %ds}\n",
                    team_names[team], org->standby_delay);
    buf_add_fmt(b, "  - {notify: [{receiver: gateway, user: %s}], delay: %ds}\n", user,
                org->standby_delay);
    if (org->ack_timeout > 0)
        buf_add_fmt(b, "  ack_timeout: %ds\n", org->ack_timeout);
}
