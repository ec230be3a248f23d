/* Runs a single gossip node in virtual time. Tests feed it messages from imaginary peers and
 * inspect its output. */
#pragma once

#include "tests/lib/test.h"

#include "common/core/gossip/gossip.h"
#include "common/core/gossip/wire/conn_message.h"
#include "common/core/gossip/wire/packet.h"

#define T0 INT64_C(500000) /* Start time. */

extern const uint8_t solo_versions[6];

struct solo {
    struct gossip *g;
    struct now now;
    struct arena *arena;
    struct gossip_output out;
};

/* Returns the address 10.0.0.<last>:9094. The node under test is at 10.0.0.1. */
struct gossip_address address_of(uint8_t last);
struct gossip_options options(void);
struct solo *solo(void);
struct solo *solo_with(struct gossip_options o);
void done(struct solo *s);
void forget(struct solo *s); /* Discards the output recorded so far. */

/* ---- input to the node ---- */

void solo_receive_packet(struct solo *s, uint8_t from, const struct wire_message *m);
/* Delivers an alive message for the peer n<i> at address_of(i). */
void solo_receive_alive(struct solo *s, int i, uint32_t incarnation);
void solo_receive_alive_at(struct solo *s, struct str who, uint32_t incarnation,
                           struct gossip_address a, struct str meta);
void solo_receive_accusation(
    struct solo *s, enum wire_type type, struct str who, uint32_t incarnation,
    const char *from); /* Delivers a suspect or dead message about the peer `who`. */
/* Adds n live peers, named n2 to n<n + 1>, and discards the output. */
void with_peers(struct solo *s, int n);
void run_to(struct solo *s, int64_t at_ms);
/* Runs until `at_ms`, acknowledges every probe, and discards the output. */
void solo_run_acking_probes(struct solo *s, int64_t at_ms);

/* ---- output of the node ---- */

size_t events(const struct solo *s, enum gossip_event_kind kind);
enum gossip_state state_of(struct solo *s, int i);
/* Returns the nth message of this type in the recorded output, and its destination in *ret_to. If
 * there is no such message, returns one of type WIRE_COMPRESS. */
struct wire_message sent(struct solo *s, enum wire_type type, size_t nth,
                         struct gossip_address *ret_to);
size_t count_sent(struct solo *s, enum wire_type type);
/* Returns the message in the node's first write to a connection. */
struct conn_message answer(struct solo *s, struct conn_reader *r);
