/* Silences and entries of the notification log as Alertmanager's records, each behind its length:
 * what its peers are sent, and what its snapshot files hold
 * (docs/formats/alertmanager-records.md). */
#pragma once

#include "common/core/mute/silence.h"
#include "common/core/notify/nflog.h"

void edge_record_add_silence(struct buf *b, const struct silence *s);
/* Whether every Alertmanager reads it. Those before 0.32 know one matcher set only, and those of
 * 0.32 to 0.34 store a silence with several and then fail to list any. */
bool edge_record_for_all(const struct silence *s);

/* Nothing when the key is none that Alertmanager could make. */
void edge_record_add_entry(struct buf *b, struct str key, const struct nflog_entry *entry);
