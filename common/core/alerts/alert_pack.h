/* The texts of an alert as their difference from a pattern: another alert with the same names of
 * labels and annotations. One template has written the annotations of all alerts of a rule, so
 * that they differ in a few words. It is the same in memory and in the store:
 * docs/formats/edge-store.md has the bytes.
 *
 * A label's value is the pattern's or stands there whole, so that it can be lent. Annotations and
 * generatorURL are made of pieces of both. Any pattern gives the right texts; a near one, few
 * bytes. */
#pragma once

#include "common/base/buf.h"
#include "common/base/bytes.h"
#include "common/core/model/labels.h"

struct alert_words {
    struct labels labels, annotations;
    struct str generator_url;
};

bool alert_words_same_names(const struct alert_words *a, const struct alert_words *b);

/* ---- packing ---- */

struct alert_packer { /* zeroed at first */
    char *room;
    size_t cap;
};

struct alert_packed {
    struct str bytes;                         /* lent by the packer until it packs again */
    struct str label_bytes, annotation_bytes; /* of them, what is text and not the pattern's */
};

struct alert_packed alert_pack(struct alert_packer *p, const struct alert_words *pattern,
                               const struct alert_words *words);
void alert_packer_clear(struct alert_packer *p);

/* ---- reading: each label, each annotation, then generatorURL, and each with the pattern's ---- */

struct alert_unpacker {
    struct bytes_reader numbers, texts;
};

static inline struct alert_unpacker alert_unpacker(struct str packed)
{
    struct alert_unpacker u = {.texts = bytes_reader(packed)};

    u.numbers = bytes_reader(bytes_text(&u.texts));
    return u;
}

static inline struct str alert_unpack_label(struct alert_unpacker *u, struct str pattern)
{
    uint64_t code = bytes_number(&u->numbers);

    return code == 0 ? pattern : bytes_take(&u->texts, code - 1);
}

/* The others, in one of three ways. As a text: the pattern's, or in the arena. */
struct str alert_unpack_text(struct alert_unpacker *u, struct str pattern, struct arena *a);
/* Written where there is room for it: no longer than the pattern's and the packed bytes together.
 */
char *alert_unpack_to(struct alert_unpacker *u, struct str pattern, char *to);
/* Compared; after false nothing more can be read. */
bool alert_unpack_is(struct alert_unpacker *u, struct str pattern, struct str text);

/* All of it, of bytes that may be anything; false: they are none that were packed so. Arrays and
 * texts lie in the arena, in the pattern or in the bytes. */
MUST_CHECK bool alert_unpack(const struct alert_words *pattern, struct str packed, struct arena *a,
                             struct alert_words *ret);
