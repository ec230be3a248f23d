/* The Request facts, which are the users' actions other than acknowledging and resolving. An action
 * is immutable, except for its flags `paged`, `announced`, `answered` and `overdue`.
 *
 * A request for an added responder or an assignee has a number, which its pages have in their
 * reason. It stays open, even if the incident is acknowledged, until it is answered or the incident
 * resolves. A later reassignment also ends the request for an assignee. */
#pragma once

#include "common/core/escalation/facts/fact.h"
#include "common/core/escalation/facts/reason.h"

/* Maximum number of actions per incident. Older actions are dropped, but stay in the timeline. */
#define INCIDENT_ACTIONS_MAX 40
/* Maximum bytes in an action's text. Edges apply the same limit to notes. */
#define ACTION_TEXT_MAX 1000
/* Number of leading characters of an ack's ID that an action stores in `acks`. */
#define ACTION_ACK_ID_N 16

struct ack;
struct incident_facts;

enum incident_action_kind {
    ACTION_NOTE,
    ACTION_ESCALATED,
    ACTION_RESPONDER,
    ACTION_REASSIGNED,
    ACTION_ATTACHED, /* See attachments.h. */
    ACTION_CAUSE,    /* An update that announces newly attached incidents. */
    ACTION_UPDATE,
    ACTION_KINDS
};

struct incident_action {
    char id[17];
    char what[16]; /* Name of the action's kind, as returned by action_kind_name. */
    char by[129], text[ACTION_TEXT_MAX + 1];
    int64_t at_wall_ms;
    int64_t received_mono_ms; /* When this process accepted or received the action. */
    struct {
        unsigned run, phase, round;
        int step;
    } at; /* Escalation position when the action was taken. ACTION_ESCALATED and ACTION_REASSIGNED
             affect only the step that follows this position. */

    /* The remaining members describe whom to page for ACTION_RESPONDER and ACTION_REASSIGNED. */
    char target_kind[9]; /* What `name` refers to: "user", "schedule" or "team". */
    char name[129];
    unsigned n;
    bool paged; /* The paging node has scheduled the pages for the requested people. */
    /* A node other than the paging node has scheduled the pages, because the paging node had not
     * done so in time. For ACTION_UPDATE, the update has been sent. */
    bool announced;
    bool answered;   /* One of the requested people has acknowledged. */
    bool overdue;    /* Its author has been notified that no responder has answered (M4). */
    bool outranks;   /* The policy ignores suppressions until the request is answered. */
    bool urgent;     /* The incident has high urgency from now on. */
    bool begins_run; /* False for the assignment of an older release, whose run has continued. */
    char recipients[256]; /* Who is paged first, for the response. It is not replicated. */
    char acks[64 * ACTION_ACK_ID_N + 1];
    uint64_t owner_n; /* The owner count after a reassignment to a user, and otherwise 0. */
};

struct incident_actions {
    FACT_LIST(FACT struct incident_action); /* Sorted from oldest to newest. */
};

enum action_target { NAMES_NO_ONE, NAMES_USER, NAMES_SCHEDULE, NAMES_TEAM };

const char *action_kind_name(enum incident_action_kind kind);
/* Returns ACTION_KINDS for a kind that only a newer version knows. */
enum incident_action_kind action_kind(const struct incident_action *d);
bool action_is(const struct incident_action *d, enum incident_action_kind kind);
/* Returns whether the action is sent to the people who were paged. */
bool action_is_update(const struct incident_action *d);
enum action_target action_target(const struct incident_action *d);
const struct incident_action *action_find(const struct incident_facts *f, struct str id);

/* Returns the latest action that changes when the next escalation step is due, or NULL. An
 * escalation makes the step due immediately, and an assignment to a user or a schedule postpones
 * it. */
const struct incident_action *actions_step_override(const struct incident_facts *f);
/* Returns the latest escalation or reassignment, or NULL. */
const struct incident_action *actions_last_request(const struct incident_facts *f);
/* Returns whether the action is a request that no one has answered and no reassignment has
 * replaced. */
bool action_is_open(const struct incident_facts *f, const struct incident_action *d);

/* Returns whether the action is an open request with its own pages. */
bool request_waits(const struct incident_facts *f, const struct incident_action *d);
bool requests_wait(const struct incident_facts *f);
bool request_has_page(const struct incident_action *d, const struct reason *reason);
/* Returns the open request that a page belongs to, or NULL. */
const struct incident_action *request_of_page(const struct incident_facts *f,
                                              const struct reason *reason);
/* Returns whether the page belongs to a closed request. A page can be replicated before its
 * request, and is then neither open nor done. */
bool request_is_done(const struct incident_facts *f, const struct reason *reason);
/* Returns whether the request pages the user, either by name or through a schedule or team. */
bool request_pages_user(const struct incident_facts *f, const struct incident_action *d,
                        struct str user);
/* Return whether an open request pages the user or the target. */
bool requests_await_user(const struct incident_facts *f, struct str user);
bool requests_await_target(const struct incident_facts *f, const char *target);
/* Returns whether the request refers to the answer, because its node had that answer. */
bool request_knew_answer(const struct incident_action *d, const struct ack *a);
/* Returns whether the answer is older than the request, whose node did not have it. */
bool request_missed_answer(const struct incident_action *d, const struct ack *a);
