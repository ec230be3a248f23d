/* The Message facts of an incident, which record the firings that each page named (rule M3). The
 * Answer and End facts are in shared_incident.h. See docs/decisions/paging-facts.md.
 *
 * A merge combines both lists, and drops the oldest messages that exceed the limits. Messages are
 * ordered by their logical clock and then by their sending time. Two copies of one message combine
 * their firings, and a recorded result is never cleared. */
#pragma once

#include "common/core/escalation/facts/fact.h"
#include "common/core/escalation/firing_set.h"
#include "common/core/model/cert_identity.h"

/* Compaction keeps up to this many messages, and fewer if their sets are large. */
#define MESSAGE_FACTS_MAX 32

/* R12: what other nodes need to know about a page while its sender waits for the result. */
struct awaited_result {
    char node[IDENTITY_NAME_MAX + 1];
    unsigned integration; /* The index of the integration in the receiver. */
    int64_t order_ms;     /* The page's place in the incident's timeline. */
};

struct message_fact {
    /* These three members and `clock` identify the message. Its links and buttons quote
     * `sent_wall_ms`. */
    char *recipient;
    char key[33]; /* The key of the page, or the ID of the digest that carried it. */
    int64_t sent_wall_ms;

    uint64_t clock; /* Greater than the clock of each message that its sender knew. */
    /* Identifies a series of retries that each followed a failure, or is 0. Only the latest retry
     * is kept, so that the outage of a provider does not displace the messages that have arrived.
     */
    uint64_t retry_series;
    uint64_t owner; /* The incident's number of owner changes. */
    unsigned run;
    unsigned gaps; /* The number of the incident's gaps that preceded the message. */
    struct firing_set firings;
    bool failed; /* The outcome: the message has certainly not arrived. */
    /* No response has shown whether the message has arrived. Only the global tier sets this. */
    bool unconfirmed;
    struct awaited_result *awaited; /* NULL unless the sender still waits for that response. */
};

struct message_facts {
    FACT_LIST(FACT struct message_fact); /* Sorted by clock, oldest first. */
};

enum message_result { MESSAGE_ACCEPTED, MESSAGE_FAILED, MESSAGE_UNCONFIRMED };

/* Records a copy of a message that this node sends, and returns the clock that it has assigned. */
uint64_t message_facts_record(struct message_facts *l, const struct message_fact *m);
/* Returns whether `l` has changed. */
bool message_facts_merge(struct message_facts *l, const struct message_facts *other);
/* Records the outcome of `m`, which is in the list. */
void message_facts_finish(struct message_facts *l, const struct message_fact *m,
                          enum message_result result);
bool message_facts_await_result(const struct message_facts *l);
void message_facts_clear(struct message_facts *l);

/* Writes the JSON fields "messages" and "unconfirmed", unless they would be empty. */
void message_facts_write(struct json_writer *w, const struct message_facts *l);
/* Merges both fields of `o` into the list, and skips malformed messages. */
void message_facts_read(const struct json_view *o, struct message_facts *l);
