/* The high-water mark file records the last sequence number committed to the database, so that lost
 * commits can be detected. It has two slots that are written alternately. A slot is overwritten
 * only while the other one is known to be on disk, so a torn write or a failed sync loses at most
 * the newest mark. docs/formats/store.md describes the format. */
#pragma once

#include "common/base/err.h"

#define STORE_ID_BYTES 16

struct hwm_mark {
    uint8_t store_id[STORE_ID_BYTES]; /* ID of the database that the mark belongs to. */
    uint64_t seq;                     /* Sequence number of the last committed operation. */
    bool clean;    /* True if the store was closed cleanly after that operation. */
    bool missing;  /* True if rows were lost and the store's owner has not yet handled the loss. */
    bool restored; /* True if the database is a backup that no daemon has opened yet. */
};

struct hwm {
    int fd; /* -1 if the file is not open, in which case each write tries to open it. */
    uint64_t generation; /* Generation of the newest valid slot. Its parity selects the slot. */
    char *path;
};

/* Opens or creates the file. If it has a valid slot, sets *ret_found and stores the newest mark in
 * *ret_mark. This never fails. If the file cannot be opened, no mark is found and hwm_write reports
 * the error later. */
void hwm_open(struct hwm *h, const char *path, struct hwm_mark *ret_mark, bool *ret_found);
/* Writes and syncs the mark. Returns 0 or a negative errno. */
MUST_CHECK int hwm_write(struct hwm *h, const struct hwm_mark *mark);
void hwm_close_file(
    struct hwm *h); /* Closes the file, so that the next write opens the path again. */
void hwm_close(struct hwm *h);
