/* Reads users, teams and escalation chains from Grafana OnCall's public API. */
#include "common/cli/import/readers/reader.h"
#include "global/core/config/config.h"

#define REPEATS 5 /* How often the step "repeat_escalation" restarts a chain. */
#define CHAIN_WAIT_S_DEFAULT 300

/* The number of steps that use each of a user's two lists of notification rules. */
struct importance {
    size_t important, ordinary;
};

static int64_t read_wait(struct reader *r, const struct json_view *o, int64_t default_s)
{
    return read_int(r, o, "duration", 0, INT32_MAX, default_s) * MS_PER_S;
}

static void read_one_user(struct reader *r, const struct json_view *o)
{
    struct import_user *u = read_user(r, o, "username", "email", "timezone");

    u->admin = read_is(o, "role", "admin");
    READ_EACH (read_array(r, o, "teams"), it) {
        struct import_team *team = read_reference(r, &u->o, IMPORT_TEAM, it, "");

        if (read_is(o, "role", "viewer"))
            account_note(r->a, &u->o,
                         "The user has read-only access, and was therefore not added to any team.");
        else if (team != NULL)
            import_group_add(r->a->arena, &team->members, u);
    }
}

static void read_rule_list(struct reader *r, struct import_user *u, const struct json_view *rules,
                           bool important, bool low_urgency)
{
    int64_t after_ms = 0;

    READ_EACH (rules, it) {
        struct import_rule rule = {
            .method = read_is(it, "type", "notify_by_email")        ? IMPORT_EMAIL
                      : read_is(it, "type", "notify_by_sms")        ? IMPORT_SMS
                      : read_is(it, "type", "notify_by_phone_call") ? IMPORT_CALL
                                                                    : IMPORT_OTHER_METHOD,
            .original = read_quoted(r, it, "type"),
            .after_ms = after_ms,
            .low_urgency = low_urgency,
        };

        if (read_flag(it, "important", false) != important)
            continue;
        if (rule.method == IMPORT_EMAIL) /* The API does not reveal phone numbers. */
            rule.address = u->login;
        if (read_is(it, "type", "wait"))
            after_ms = min_i64(after_ms + read_wait(r, it, 0), MS_PER_WEEK);
        else
            LIST_ADD(r->a->arena, &u->rules, rule);
    }
}

/* In OnCall, each step chooses between a user's default and important rules. In tocsin, the urgency
 * of the incident does. If any step is important, the important rules get high urgency. */
static void read_notification_rules(struct reader *r, struct import_user *u, bool use_important)
{
    const struct json_view *rules =
        read_sorted(r,
                    reader_list(r, "results", "/api/v1/personal_notification_rules/?user_id=%s",
                                reader_escape(r, str_from(u->o.id))),
                    "position");

    read_rule_list(r, u, rules, true, false);
    if (!use_important && u->rules.n > 0) {
        account_note(r->a, NULL,
                     "The important notification rules of all users were left out, because no "
                     "escalation chain uses them.");
        u->rules.n = 0;
    }
    read_rule_list(r, u, rules, false, u->rules.n > 0);
}

/* Adds the entry's recipients to the step. Returns false if the entry does not page people. */
static bool read_recipients(struct reader *r, struct import_policy *p, struct import_step *step,
                            const struct json_view *o)
{
    struct import_group users = {0};

    if (read_is(o, "type", "notify_on_call_from_schedule")) {
        read_step_schedule(r, p, step, o, "notify_on_call_from_schedule");
    } else if (read_is(o, "type", "notify_persons")) {
        users = read_group(r, &p->o, o, "persons_to_notify");
    } else if (read_is(o, "type", "notify_person_next_each_time")) {
        users = read_group(r, &p->o, o, "persons_to_notify_next_each_time");
        account_note(
            r->a, &p->o,
            "A step pages all of its recipients, because tocsin has no round-robin assignment.");
    } else if (read_is(o, "type", "notify_team_members")) {
        const struct import_team *team = read_reference(r, &p->o, IMPORT_TEAM, o, "team_to_notify");

        users = team != NULL ? team->members : users;
    } else {
        account_note(r->a, &p->o, "A step of type %s was left out.", read_quoted(r, o, "type"));
        return false;
    }
    import_group_merge(r->a->arena, &step->users, users);
    return true;
}

/* Reads a time condition before the first notification, which makes the whole chain wait. */
static void read_hours(struct reader *r, struct import_policy *p, const struct json_view *o)
{
    struct import_window w = {.weekdays = EVERY_WEEKDAY,
                              .start_ms = read_time_of_day(r, o, "notify_if_time_from")};

    w.length_ms =
        (read_time_of_day(r, o, "notify_if_time_to") - w.start_ms + MS_PER_DAY - 1) % MS_PER_DAY +
        1;
    LIST_ADD(r->a->arena, &p->hours, w);
    account_note(
        r->a, &p->o,
        "The time condition became support hours, so the escalation also pauses when they end.");
}

/* Returns whether the entry may keep the rest of the chain from running. OnCall skips a condition
 * that lacks its settings. */
static bool is_barrier(const struct json_view *o)
{
    return read_is(o, "type", "resolve") ||
           (read_is(o, "type", "notify_if_num_alerts_in_window") &&
            read_any(o, "num_alerts_in_window") != NULL) ||
           (read_is(o, "type", "notify_if_time_from_to") &&
            read_any(o, "notify_if_time_from") != NULL && read_any(o, "notify_if_time_to") != NULL);
}

static void read_chain(struct reader *r, const struct json_view *o, struct importance *steps)
{
    struct import_policy *p = read_object(r, IMPORT_POLICY, o);
    const struct json_view *entries =
        reader_list(r, "results", "/api/v1/escalation_policies/?escalation_chain_id=%s",
                    reader_escape(r, str_from(p->o.id)));
    struct import_step step = {.only_waits = true};
    bool has_notified = false;

    p->team = read_reference(r, &p->o, IMPORT_TEAM, o, "team_id");
    READ_EACH (read_sorted(r, entries, "position"), it) {
        if (p->repeat > 0)
            account_note(r->a, &p->o,
                         "The steps after \"repeat_escalation\" run in every round instead of "
                         "after the last round.");
        if (read_is(it, "type", "wait")) {
            step.delay_ms = min_i64(step.delay_ms + read_wait(r, it, CHAIN_WAIT_S_DEFAULT),
                                    2 * STEP_DELAY_MS_MAX);
            continue;
        }
        if (read_is(it, "type", "repeat_escalation")) {
            p->repeat = REPEATS;
            continue;
        }
        if (is_barrier(it) && read_is(it, "type", "notify_if_time_from_to") && !has_notified &&
            p->hours.n == 0) {
            read_hours(r, p, it);
            continue;
        }
        if (is_barrier(it)) {
            account_note(
                r->a, &p->o,
                "The step of type %s and all steps after it were left out, so they page no one.",
                read_quoted(r, it, "type"));
            break;
        }
        has_notified |= !str_starts(read_text(r, it, "type"), STR("notify_if_"));
        struct import_step next = {0};

        if (!read_recipients(r, p, step.delay_ms > 0 ? &next : &step, it))
            continue;
        if (step.delay_ms > 0) {
            LIST_ADD(r->a->arena, &p->steps, step);
            step = next;
        }
        step.only_waits = false;
        *(read_flag(it, "important", false) ? &steps->important : &steps->ordinary) += 1;
    }
    step.only_waits = !has_notified;
    if (step.delay_ms == 0 && p->repeat > 0)
        account_note(r->a, &p->o, "The policy repeats after 5 minutes instead of immediately.");
    if (step.delay_ms == 0)
        step.delay_ms = STEP_DELAY_MS_DEFAULT;
    LIST_ADD(r->a->arena, &p->steps, step);
}

static void read_account(struct reader *r)
{
    const struct json_view *users, *chains;
    struct importance steps = {0};

    READ_EACH (reader_list(r, "results", "/api/v1/teams/"), it)
        (void)read_object(r, IMPORT_TEAM, it);
    users = reader_list(r, "results", "/api/v1/users/");
    READ_EACH (users, it)
        read_one_user(r, it);
    oncall_read_schedules(r);
    if (r->shifts_only)
        return;
    chains = reader_list(r, "results", "/api/v1/escalation_chains/");
    READ_EACH (chains, it) {
        reader_progress(r, "escalation chains", chains, it);
        read_chain(r, it, &steps);
    }
    if (steps.important > 0 && steps.ordinary > 0)
        account_note(r->a, NULL,
                     "All steps use the important notification rules. The default rules apply to "
                     "low-urgency incidents.");
    READ_EACH (users, it) {
        reader_progress(r, "users", users, it);
        read_notification_rules(r, r->a->users.v[it - users->v], steps.important > 0);
    }
}

static void add_page_query(struct buf *b, size_t pages, size_t items UNUSED)
{
    buf_add_fmt(b, "page=%zu", pages + 1);
}

static bool has_more(const struct json_view *page)
{
    return read_any(page, "next") != NULL;
}

const struct import_service service_oncall = {
    .name = "oncall",
    .title = "Grafana OnCall",
    .key_prefix = "",
    .accept = "application/json",
    .not_read = "integrations with their routes, templates and heartbeats, outgoing webhooks, chat "
                "channels, and alert groups",
    .add_page_query = add_page_query,
    .has_more = has_more,
    .read = read_account,
};
