/* Worlds that combine all paging features, for the oracle to judge. A timeline is a record that has
 * no results yet: an organization, and what senders, users and faults will do. See
 * ../oracle/README.md. */
#pragma once

#include "tests/sim/oracle/oracle.h"
#include "tests/sim/sim.h"

extern const char *const team_names[TEAMS], *const kind_names[KINDS],
                                                *const feature_names[FEATURES];
extern const char *const alert_names[ALERTS];

/* command.c: Runs `sim --oracle`, and returns its exit status. */
int oracle_command(int argc, char **argv);

/* report.c */
/* Prints the tables. Returns whether all excuses are within their shares. */
bool tally_report(const struct tally *t);
/* Prints how often each place that accepts two results needed the second one. */
void tally_report_choices(const struct tally *t);
/* Prints each pair of features that never affected the same incident. */
bool tally_has_all_pairs(const struct tally *t);
bool tally_has_excuses(const struct tally *t);

/* generate.c */
/* Uses its own random numbers, so it does not affect the rest of the seed's timeline. */
int group_wait_of_seed(uint64_t seed);
struct record timeline_generate(uint64_t seed, bool faults, bool is_realistic, bool has_rosters);

/* timeline.c */
void organization_print(const struct organization *org);
void event_print(const struct event *e);
/* Returns false, with a message on standard error, if the file is not a valid timeline. */
bool timeline_read(const char *path, struct record *ret);
struct record timeline_copy(const struct record *timeline);
bool timeline_equals(const struct record *a, const struct record *b);
void timeline_release(struct record *r);

/* shrink.c: Removes from the timeline whatever `still_fails` does not need. That function returns
 * the time of the failure, or 0.  */
void timeline_shrink(struct record *timeline, const struct failure *failure,
                     int (*still_fails)(const struct record *, void *), void *arg);

/* play.c */
enum detail { SHOW_NOTHING, SHOW_MESSAGES, SHOW_LOGS };
/* Runs the timeline on the real engines. The caller releases the returned record. */
struct record timeline_play(const struct record *timeline, enum detail detail);
/* Plays the timeline, and judges the record. */
void timeline_judge(const struct record *timeline, enum detail detail, struct verdict *ret);

/* An alert as one replica sees it. */
struct posted_alert {
    bool firing;
    int starts, ends;
    unsigned stale; /* The edges that were down at each post of the last resolve. */
    unsigned edges;
    unsigned unreached; /* The edges that the last resolve and its repeats do not reach. */
    int blind_until;    /* The alert cannot fire before this time. */
};

struct received_roster {
    unsigned life; /* The run of the edge that has these shifts. */
    struct {
        int64_t from_wall_ms;
        unsigned users;
    } shifts[128];
    size_t shifts_n;
    int on_call_at[USERS]; /* The last time at which each user, or NOBODY, was on call. */
};

/* The state of a run. */
struct world {
    struct record record;
    bool shows_messages;
    int index[NODES]; /* The index of each node in the simulator. */
    struct {
        struct event declared;
        bool is_manual;
        char id[40];      /* From the latest page of the global tier. */
        unsigned failing; /* The alerts whose condition is true. */
        struct posted_alert alerts[ALERTS][REPLICAS];
    } incidents[INCIDENTS];
    /* For each message, the URL that acknowledges it. */
    struct {
        char **v;
        size_t n, cap;
    } answer_urls;
    struct received_roster rosters[G1]; /* One for each edge. */
    /* The results of reloads. */
    int primary[TEAMS];
    unsigned removed;
    bool has_low_noise, has_moved_web;
    /* The end of each fault of the providers. */
    int down_until, slow_until, mute_until, unreachable_until[USERS];
};

static inline struct world *world_of(const struct sim *s)
{
    return s->o.state;
}

static inline int second_of(const struct sim *s)
{
    return (int)(s->now / MS_PER_S);
}

/* play.c */
/* Returns the nodes of the set that can respond. */
unsigned running(const struct sim *s, unsigned nodes);
/* Returns a running node of `preferred`, or else of `fallback`, as a load balancer would. Returns
 * -1 if there is none. */
int pick_node(const struct sim *s, unsigned preferred, unsigned fallback);
/* Appends the event to the record at the current time, and returns its index. */
size_t record_event(struct sim *s, struct event e);

/* clients.c */
void client_post(struct sim *s, const struct event *e);
void client_act(struct sim *s, const struct event *planned);

/* files.c */
void files_add_global(struct buf *b, const struct sim *s);
void files_add_alertmanager(struct buf *b, const struct sim *s);
void files_add_routes(struct buf *b, const struct sim *s);
void files_add_federation(struct buf *b, const struct sim *s);

/* rosters.c */
void rosters_observe(struct sim *s, const struct sim_node *n, const struct engine_input *in,
                     const struct engine_output *o);
void rosters_annotate(const struct world *w, struct message *m);
void rosters_judge(const struct record *r, struct verdict *v);

/* providers.c */
void provider_receive(struct sim *s, struct sim_node *from, const struct engine_send *send);
