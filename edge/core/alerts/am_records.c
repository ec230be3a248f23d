#include "edge/core/alerts/am_records.h"

#include "common/core/gossip/wire/nflog_record.h"
#include "common/core/gossip/wire/protobuf.h"
#include "common/core/gossip/wire/silence_record.h"

void edge_record_add_silence(struct buf *b, const struct silence *s)
{
    size_t opened = pb_open(b, 0);

    silence_record_add(b, s);
    pb_close(b, opened);
}

bool edge_record_is_portable(const struct silence *s)
{
    return s->sets_n == 1;
}

void edge_record_add_entry(struct buf *b, struct str key, const struct nflog_entry *entry)
{
    struct nflog_record r;
    struct nflog_key k;
    size_t opened;

    if (!nflog_key_split(key, &k))
        return;
    r = (struct nflog_record){.group_key = k.group_key,
                              .receiver = k.receiver,
                              .integration = k.integration,
                              .index = k.index,
                              .at_wall_ms = entry->at_wall_ms,
                              .expires_wall_ms =
                                  entry->at_wall_ms + entry->expires_mono_ms - entry->at_mono_ms,
                              .firing = entry->firing,
                              .firing_n = entry->firing_n,
                              .resolved = entry->resolved,
                              .resolved_n = entry->resolved_n,
                              .kept = entry->kept,
                              .preserved_fields = entry->unread};
    opened = pb_open(b, 0);
    nflog_record_add(b, &r);
    pb_close(b, opened);
}
