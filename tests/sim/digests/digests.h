/* Implements --digests, which sends storms of incidents to a few users. See README.md.
 *
 * Each alert fires once and is a separate incident, so a set of incidents is a bit mask of alerts.
 * All times are in milliseconds of simulation time. */
#pragma once

#include "tests/sim/sim.h"

#define DIG_NEVER (INT64_MAX / 4) /* Small enough that adding a duration cannot overflow. */
#define DIG_FAULTS_END_MS (15 * MS_PER_MIN)
#define DIG_END_MS (21 * MS_PER_MIN)
#define DIG_ALERTS_MAX 64
#define DIG_ALERT(index) (UINT64_C(1) << (index))

/* ---- The configuration (config.c) ---- */

enum dig_user { DIG_ANN, DIG_BOB, DIG_CLEO, DIG_RITA, DIG_USERS };
enum dig_method { DIG_SMS, DIG_CALL, DIG_METHODS };

struct dig_plan {
    int64_t delay_ms;      /* The delay of every step, at both tiers. */
    int64_t call_after_ms; /* The time from a user's SMS to their call. */
    int64_t response_ms;   /* The maximum time that the provider takes to respond. */
    unsigned replies_per_10000, refusals_per_10000, undelivered_per_10000;
};

extern const char *const dig_user_names[DIG_USERS];

struct dig_plan dig_plan_draw(uint64_t seed);
void dig_add_global_yml(struct buf *b, const struct sim *s);
void dig_add_standby_yml(struct buf *b, const struct sim *s);
/* Returns the user that a step of the global tier pages for the alert. */
enum dig_user dig_step_user(const struct sim_alert *a, unsigned phase, unsigned step);

/* ---- The record ---- */

/* The kinds of message that are limited separately. */
enum dig_class { DIG_PAGE, DIG_LOW_URGENCY_PAGE, DIG_NOTICE, DIG_LOW_URGENCY_NOTICE };

/* A request that a node sent to the provider. */
struct dig_message {
    int64_t t, answered_at;
    int64_t reported_at; /* When the provider reported it as undelivered, or DIG_NEVER. */
    int node;
    unsigned life;
    enum dig_user user;
    enum dig_method method;
    enum dig_class class;
    bool refused; /* The provider responded with status 503 and sent nothing. */
    uint64_t alerts;
    const char *id;   /* The ID of the digest or of the only incident. */
    const char *code; /* The reply code, or "" if the message is not a digest. */
    const char *link, *key_press_url, *report_url;
};

enum dig_reply_kind { DIG_BY_CODE, DIG_BY_KEY, DIG_BY_LINK };

struct dig_reply {
    size_t message;
    enum dig_reply_kind kind;
    int node;
    unsigned life;
    int64_t asked_at, answered_at;
    int status;     /* HTTP status, or 0 if no response arrived. */
    bool confirmed; /* The response says that every incident of the message is handled. */
    /* The node's list of incidents after the response. listed_at is DIG_NEVER if there is none. */
    int64_t listed_at;
    uint64_t triggered, acknowledged;
};

struct digests {
    struct dig_plan plan;
    HISTORY(dig_message, messages);
    HISTORY(dig_reply, replies);
    const char *incidents[DIG_ALERTS_MAX]; /* The ID at the global tier, or NULL if unknown. */
    /* The incidents that each global node lists at the end of the run. */
    uint64_t triggered[SIM_NODES_MAX], acknowledged[SIM_NODES_MAX];
    int faults_left;
    bool busy[SIM_NODES_MAX]; /* A fault is active at the node. */
    /* One more than the index of the site's active partition in the history, or 0. */
    size_t site_partition[SIM_SITES_MAX];
};

static inline struct digests *digests_of(const struct sim *s)
{
    return s->o.state;
}

static inline bool dig_is_digest(const struct dig_message *m)
{
    return m->code[0] != '\0';
}

/* ---- The simulation (world.c, faults.c, provider.c, users.c) ---- */

struct sim *digests_run(const struct sim_options *o);
/* Returns the index of the alert with this name, or -1 for an incident about tocsin itself. */
int dig_alert_named(const struct sim *s, struct str name);
/* Returns a random running global node, or -1 if there is none. */
int dig_pick_global(struct sim *s);

/* Partitions the site from all global nodes, unless it already is. */
void dig_partition_site(struct sim *s, int site, int64_t for_ms);
/* Possibly schedules a fault at the node that has just sent the page. */
void dig_aim_fault(struct sim *s, size_t message);

void dig_provider_receive(struct sim *s, struct sim_node *from, const struct engine_send *send);

/* Lets the recipient of a page reply to it. */
void dig_user_reads(struct sim *s, size_t message);
/* Asks each global node for its incidents, and records them when the responses arrive. */
void dig_list_incidents(struct sim *s);

/* ---- The checkers (check_messages.c, check_replies.c) ---- */

void dig_check_messages(struct sim *s);
void dig_check_replies(struct sim *s);
/* Returns the incidents of all messages that were replied to by time t. */
uint64_t dig_replied(const struct sim *s, int64_t t);
/* Returns whether any fault is active during [from, to]. */
bool dig_has_fault(const struct sim *s, int64_t from, int64_t to);
