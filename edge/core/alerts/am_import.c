#include "edge/core/alerts/am_import.h"

#include "common/base/hash.h"
#include "common/base/json/json.h"
#include "common/base/json/json_fields.h"
#include "common/core/gossip/am_snapshot_reader.h"
#include "common/core/metrics/metrics_writer.h"
#include "common/core/notify/nflog.h"
#include "edge/core/alerts/mute.h"
#include "edge/core/node/node.h"
#include "edge/core/node/rows.h"

#include <errno.h>
#include <stdlib.h>

/* Maximum number of invalid records logged per file. All of them are counted. */
#define BAD_LOGGED_MAX 10

struct edge_import {
    struct arena *arena;
    /* The row that marks each file as imported, allocated in `arena`. Empty if the file has not
     * been imported. */
    struct str row[IMPORT_FILES];
    uint32_t crc; /* Of the chunks of the current file so far. */
    uint64_t count[IMPORT_FILES][IMPORT_RESULTS];
};

static const char *const file_names[IMPORT_FILES] = {
    [IMPORT_SILENCES] = "silences", [IMPORT_NFLOG] = "nflog"};
static const char *const result_names[IMPORT_RESULTS] = {[IMPORT_MERGED] = "taken",
                                                         [IMPORT_KNOWN] = "known",
                                                         [IMPORT_EXPIRED] = "expired",
                                                         [IMPORT_INVALID] = "invalid"};

struct edge_import *edge_import_new(void)
{
    struct edge_import *import = xcalloc(1, sizeof(*import));

    import->arena = arena_new(256);
    return import;
}

void edge_import_free(struct edge_import *import)
{
    if (import == NULL)
        return;
    arena_free(import->arena);
    free(import);
}

const char *edge_import_file_name(enum import_file file)
{
    return file_names[file];
}

struct str edge_import_result_name(enum import_result r)
{
    return str_from(result_names[r]);
}

bool edge_import_is_done(const struct edge *e, enum import_file file)
{
    return edge_modules(e)->import->row[file].n > 0;
}

bool edge_import_row_describes(struct str row, struct str content)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    const struct json_view *o;
    int64_t bytes = -1, crc = -1;

    if (json_view_parse_object(row, a, &o, NULL) < 0 ||
        JSON_GET(o, NULL, INTO("bytes", &bytes)) < 0 || bytes != (int64_t)content.n)
        return false;
    if (json_view_find(o, STR("crc32c")) == NULL) /* The checksum is optional. */
        return true;
    return JSON_GET(o, NULL, INTO("crc32c", &crc)) == 0 && crc == crc32c(0, content.p, content.n);
}

bool edge_import_is_current(const struct edge *e, enum import_file file, struct str content)
{
    return edge_import_row_describes(edge_modules(e)->import->row[file], content);
}

/* ---- records ---- */

enum import_result edge_import_silence(struct edge *e, const struct silence *s, struct now now,
                                       struct out *out, struct err *err)
{
    switch (edge_mute_merge_silence(e, s, now, out, err)) {
    case SILENCE_MERGED:
        return IMPORT_MERGED;
    case SILENCE_OLD:
        return IMPORT_KNOWN;
    case SILENCE_GONE:
        return IMPORT_EXPIRED;
    case SILENCE_FULL:
        (void)err_set(err, -ENOSPC, "too many silences (maximum %d)", SILENCES_MAX);
        break;
    case SILENCE_INVALID:
        break;
    }
    (void)err_wrap(err, "silence " STR_FMT, STR_ARG(str_sub(s->id, 0, SILENCE_ID_BYTES_MAX)));
    return IMPORT_INVALID;
}

enum import_result edge_import_entry(struct edge *e, const struct nflog_record *r, bool just_now,
                                     struct now now, struct arena *scratch, struct out *out,
                                     struct err *err)
{
    static const enum import_result results[] = {[NFLOG_MERGED] = IMPORT_MERGED,
                                                 [NFLOG_OLD] = IMPORT_KNOWN,
                                                 [NFLOG_EXPIRED] = IMPORT_EXPIRED,
                                                 [NFLOG_FULL] = IMPORT_INVALID};
    struct nflog_sent sent = {.at_wall_ms = r->at_wall_ms,
                              .expires_wall_ms = r->expires_wall_ms,
                              .just_now = just_now,
                              .firing = r->firing,
                              .firing_n = r->firing_n,
                              .resolved = r->resolved,
                              .resolved_n = r->resolved_n,
                              .kept = r->kept,
                              .unread = r->preserved_fields};
    enum nflog_merge merged;
    struct buf key CLEARED = BUF_EMPTY;

    nflog_add_key(&key, r->group_key, r->receiver, arena_str(scratch, r->integration).p, r->index);
    merged = nflog_merge(edge_nflog(e), buf_str(&key), &sent, now, out);
    if (merged == NFLOG_FULL)
        (void)err_set(err, -ENOSPC,
                      "the notification log is full, so this notification may be sent again");
    return results[merged];
}

/* Imports the next record. Returns false if there are no more records. */
static bool import_next_record(struct edge *e, enum import_file file, struct import *im,
                               struct now now, struct arena *scratch, struct out *out)
{
    enum import_result result = IMPORT_INVALID;
    struct nflog_record entry;
    struct silence silence;
    enum import_step step;
    struct err err = {0};

    if (file == IMPORT_SILENCES) {
        step = import_silence(im, scratch, &silence, &err);
        if (step == IMPORT_RECORD)
            result = edge_import_silence(e, &silence, now, out, &err);
    } else {
        step = import_nflog(im, scratch, &entry, &err);
        if (step == IMPORT_RECORD)
            result = edge_import_entry(e, &entry, false, now, scratch, out, &err);
    }
    if (step == IMPORT_END)
        return false;
    if (++edge_modules(e)->import->count[file][result] <= BAD_LOGGED_MAX &&
        result == IMPORT_INVALID)
        OUT_LOG(out, LOG_WARN, "import",
                "failed to import a record from an Alertmanager data file; skipping it",
                KV("file", file_names[file]), KV("err", (const char *)err.text));
    return true;
}

/* ---- files ---- */

static void finish(struct edge *e, enum import_file file, size_t bytes, struct now now,
                   struct out *out)
{
    struct edge_import *import = edge_modules(e)->import;
    const uint64_t *count = import->count[file];
    struct json_writer w;
    struct buf b CLEARED = BUF_EMPTY;

    json_begin(&w, &b);
    JSON_PUT(&w, KV("at_ms", now.wall_ms), KV("bytes", (int64_t)bytes),
             KV("crc32c", (int64_t)import->crc));
    for (unsigned i = 0; i < IMPORT_RESULTS; i++)
        json_put_i64(&w, result_names[i], (int64_t)count[i]);
    import->row[file] = arena_str(import->arena, json_end(&w));
    out_put(out, EDGE_ROW_IMPORT, str_from(file_names[file]), import->row[file]);
    OUT_LOG(out, count[IMPORT_INVALID] > 0 ? LOG_WARN : LOG_INFO, "import",
            "imported an Alertmanager data file", KV("file", file_names[file]), KV("bytes", bytes),
            KV("taken", count[IMPORT_MERGED]), KV("known", count[IMPORT_KNOWN]),
            KV("expired", count[IMPORT_EXPIRED]), KV("invalid", count[IMPORT_INVALID]));
}

void edge_import(struct edge *e, const struct engine_import *in, struct now now, struct out *out)
{
    struct import im = {.records = in->records, .base = in->at};
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    struct edge_import *import = edge_modules(e)->import;

    import->crc = crc32c(in->at == 0 ? 0 : import->crc, in->records.p, in->records.n);
    while (import_next_record(e, in->file, &im, now, scratch, out))
        arena_reset(scratch);
    if (in->last)
        finish(e, in->file, in->at + in->records.n, now, out);
}

void edge_import_restore(struct edge *e, struct str key, struct str value)
{
    struct edge_import *import = edge_modules(e)->import;

    for (unsigned i = 0; i < IMPORT_FILES; i++) {
        if (str_eq_c(key, file_names[i]) && value.n > 0)
            import->row[i] = arena_str(import->arena, value);
    }
}

void edge_import_put_rows(struct edge *e, struct out *out)
{
    for (unsigned i = 0; i < IMPORT_FILES; i++) {
        if (edge_modules(e)->import->row[i].n > 0)
            out_put(out, EDGE_ROW_IMPORT, str_from(file_names[i]), edge_modules(e)->import->row[i]);
    }
}

void edge_import_metrics(const struct edge *e, struct metrics *m)
{
    metrics_family(m, "tocsin_import_records_total", "counter",
                   "Total number of records read from Alertmanager data files at startup, by file "
                   "and result.");
    for (unsigned i = 0; i < IMPORT_FILES; i++) {
        for (unsigned k = 0; k < IMPORT_RESULTS; k++)
            metrics_u64(m, "tocsin_import_records_total",
                        (struct metric_label[]){{"file", str_from(file_names[i])},
                                                {"result", str_from(result_names[k])}},
                        2, edge_modules(e)->import->count[i][k]);
    }
}
