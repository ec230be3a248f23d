/* The Message facts of an incident, which record the firings that each page named (rule M3). The
 * Answer and End facts are in shared_incident.h. See docs/decisions/paging-facts.md.
 *
 * A merge combines both lists, and drops the oldest messages that exceed the limits. Messages are
 * ordered by their logical clock and then by their sending time. Two copies of one message combine
 * their firings, and a recorded failure is never cleared. */
#pragma once

#include "common/core/escalation/facts/fact.h"
#include "common/core/escalation/firing_set.h"

/* Compaction keeps up to this many messages, and fewer if their sets are large. */
#define MESSAGE_FACTS_MAX 32

struct message_fact {
    /* These three members and `clock` identify the message. Its links and buttons quote
     * `sent_wall_ms`. */
    char *recipient;
    char key[33]; /* The key of the page, or the ID of the digest that carried it. */
    int64_t sent_wall_ms;

    uint64_t clock; /* Greater than the clock of each message that its sender knew. */
    uint64_t owner; /* The incident's number of owner changes. */
    unsigned run;
    unsigned gaps; /* The number of the incident's gaps that preceded the message. */
    struct firing_set firings;
    bool failed; /* The outcome: the message has certainly not arrived. */

    /* Until when the sending node adds further firings, or 0. It is not stored or replicated. */
    int64_t open_until_mono_ms;
};

struct message_facts {
    FACT_LIST(FACT struct message_fact); /* Sorted by clock, oldest first. */
};

/* Records a copy of a message that this node sends, and assigns its clock. */
void message_facts_record(struct message_facts *l, const struct message_fact *m);
/* Returns whether `l` has changed. */
bool message_facts_merge(struct message_facts *l, const struct message_facts *other);
/* Record the outcome of `m`, which is in the list, and further firings that it stands for. */
void message_facts_fail(struct message_facts *l, const struct message_fact *m);
void message_facts_extend(struct message_facts *l, const struct message_fact *m,
                          const struct firing_set *firings);
void message_facts_clear(struct message_facts *l);

/* Writes the JSON field "messages", unless the list is empty. */
void message_facts_write(struct json_writer *w, const struct message_facts *l);
/* Merges the field "messages" of `o` into the list, and skips malformed messages. */
void message_facts_read(const struct json_view *o, struct message_facts *l);
