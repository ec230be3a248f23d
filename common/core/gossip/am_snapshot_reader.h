/* Reads Alertmanager's snapshot files, `silences` and `nflog` in its data directory. Each file is a
 * sequence of length-prefixed records (see docs/formats/alertmanager-records.md). An invalid record
 * is reported and skipped. After a corrupt length prefix, the rest of the file cannot be read. */
#pragma once

#include "common/core/gossip/wire/nflog_record.h"
#include "common/core/gossip/wire/silence_record.h"

#define IMPORT_FILE_BYTES_MAX MIB(256)

/* Returns the length of the next chunk of whole records in `rest`, so that a file can be passed to
 * an engine in pieces. A chunk has at least one record, and more as long as they fit in bytes_max.
 * If a length prefix is corrupt, the chunk covers all remaining bytes so that the reader reports
 * the error. Returns 0 if `rest` is empty. */
size_t import_piece(struct str rest, size_t bytes_max);

struct import { /* Iterator over the records in one chunk. */
    struct str records;
    size_t at;   /* Read offset in `records`. */
    size_t base; /* Offset of `records` in the file. */
};

enum import_step {
    IMPORT_END,
    IMPORT_RECORD,
    IMPORT_BAD /* *err describes the error and its file offset. The caller can continue reading. */
};

/* These functions read the next record. Strings are borrowed from the input, and arrays are
 * allocated in the arena. */
enum import_step import_silence(struct import *im, struct arena *a, struct silence *ret,
                                struct err *err);
enum import_step import_nflog(struct import *im, struct arena *a, struct nflog_record *ret,
                              struct err *err);
