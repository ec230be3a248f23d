/* Encodes and decodes MeshEntry, the notification log record in Alertmanager's gossip and snapshots
 * (see docs/formats/alertmanager-records.md). As in silence_record.h, a decoded record is encoded
 * back to the same bytes.
 *
 * The receiver data (field 8) is preserved verbatim in `preserved_fields`, and its string values
 * are also decoded into `kept`. `kept` is encoded only for entries created by tocsin, which have an
 * empty `preserved_fields`. */
#pragma once

#include "common/base/str.h"
#include "common/core/gossip/wire/protobuf.h"
#include "common/core/model/labels.h"

#define NFLOG_RECORD_BYTES_MAX MIB(4)
/* Limit for each of the firing and resolved lists. This many hashes nearly fill a record. */
#define NFLOG_RECORD_ALERTS_MAX 400000
#define NFLOG_RECORD_KEPT_MAX 64

struct nflog_record {
    struct str group_key;
    struct str receiver, integration;
    /* Index of the integration among the receiver's integrations of the same type. */
    uint32_t index;
    int64_t at_wall_ms; /* Time of the notification. */
    int64_t expires_wall_ms;
    /* Alert hashes from labels_xxh64, in the order of the alerts. */
    const uint64_t *firing, *resolved;
    size_t firing_n, resolved_n;
    struct labels kept; /* String values from the receiver data, at most NFLOG_RECORD_KEPT_MAX. */
    /* Encoded fields preserved by the decoder, or "" for an entry created by tocsin. */
    struct str preserved_fields;
};

/* Decodes a record. Strings are borrowed from `record`, and arrays are allocated in the arena.
 * Returns -EINVAL if the record is malformed, has no receiver or group key, or exceeds a limit. */
MUST_CHECK int nflog_record_read(struct str record, size_t base, struct arena *a,
                                 struct nflog_record *ret, struct err *err);
/* Appends the encoded record without a length prefix. */
void nflog_record_add(struct buf *b, const struct nflog_record *e);
