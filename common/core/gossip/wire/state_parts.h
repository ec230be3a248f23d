/* Encodes and decodes the application payloads of Alertmanager's gossip (see
 * docs/formats/gossip.md). A Part is a key, such as "sil" or "nfl", with data, and a FullState is a
 * list of Parts. For both of those keys, the data is a sequence of length-prefixed records. */
#pragma once

#include "common/core/gossip/wire/protobuf.h"

#define PART_SILENCES "sil"
#define PART_NFLOG "nfl"
/* Keys specific to tocsin. They never appear in a FullState. */
#define PART_TURNS "tocsin/turns"
#define PART_SOURCES "tocsin/sources"
#define PART_MIRRORS "tocsin/mirrors" /* Used only between global nodes. */
#define PART_DUTY "tocsin/duty"
#define PART_HEARTBEATS "tocsin/heartbeats"
#define PART_STANDBY "tocsin/standby"
#define PART_ROSTER "tocsin/roster"
#define PART_DRILL "tocsin/drill"
#define PART_SENDERS "tocsin/senders"
#define PART_PEER_MIRRORS "tocsin/peer-mirrors"
#define PART_ALERTS "tocsin/alerts"

struct part {
    struct str key;
    struct str data; /* May be empty. */
    size_t data_at;  /* Offset of `data` in the input. */
};

/* Decodes a Part. The result points into `bytes`. */
MUST_CHECK int part_read(struct str bytes, struct part *ret, struct err *err);
void part_add(struct buf *b, struct str key, struct str data);

/* Iterator over the parts of a FullState. */
struct full_state {
    struct pb_error fault;
    struct pb_reader reader;
};
void full_state_begin(struct full_state *f, struct str bytes);
/* Reads the next part. Returns false at the end or on error. */
bool full_state_next(struct full_state *f, struct part *ret);
MUST_CHECK int full_state_result(const struct full_state *f, struct err *err);
/* Appends one part to an encoded FullState. */
void full_state_add(struct buf *b, struct str key, struct str data);
