/* Encodes silences and notification log entries as length-prefixed Alertmanager records. This is
 * the format of Alertmanager's gossip and snapshot files (see
 * docs/formats/alertmanager-records.md). */
#pragma once

#include "common/core/mute/silence.h"
#include "common/core/notify/nflog.h"

void edge_record_add_silence(struct buf *b, const struct silence *s);
/* Returns whether every Alertmanager version can handle the silence, which requires that it has a
 * single matcher set. Versions before 0.32 support only one set. Versions 0.32 to 0.34 store a
 * silence with several sets, but then fail to list any silences. */
bool edge_record_is_portable(const struct silence *s);

/* Appends a notification log entry to `b`. Appends nothing if `key` is not in Alertmanager's
 * format. */
void edge_record_add_entry(struct buf *b, struct str key, const struct nflog_entry *entry);
