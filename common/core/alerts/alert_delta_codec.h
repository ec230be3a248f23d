/* Compresses the strings of an alert by encoding their difference from a pattern, which is another
 * alert with the same label and annotation names. This works well because the annotations of all
 * alerts of a rule come from one template and differ in only a few words. The encoding is specified
 * in docs/formats/edge-store.md.
 *
 * A label value is either the pattern's value or stored in full, so it can be borrowed without
 * copying. Annotations and generatorURL are assembled from pieces of the pattern and literal
 * pieces. Any pattern produces correct results, but a similar one needs fewer bytes.
 *
 * In memory, a literal piece can be replaced by a reference to one of the alert's label values. Its
 * number is the label's index plus one more than the remaining length of the text, which no literal
 * can have. A reference skips the pattern's value of that label, so no skip count follows it. The
 * database format has no references. */
#pragma once

#include "common/base/buf.h"
#include "common/base/bytes.h"
#include "common/core/alerts/label_mentions.h"

struct alert_strings {
    struct labels labels, annotations;
    struct str generator_url;
};

bool alert_strings_same_names(const struct alert_strings *a, const struct alert_strings *b);

/* ---- packing ---- */

struct alert_packer { /* Reusable scratch buffer. Initialize it with zeros. */
    char *buffer;
    size_t cap;
};

struct alert_packed {
    struct str bytes; /* borrowed from the packer until the next alert_pack call */
    /* the literal text that does not come from the pattern */
    struct str label_bytes, annotation_bytes;
    size_t referenced_bytes; /* total length of the pieces that refer to label values */
};

/* `mentions` describes the pattern. */
struct alert_packed alert_pack(struct alert_packer *p, const struct alert_strings *pattern,
                               const struct label_mentions *mentions,
                               const struct alert_strings *words);

enum alert_repacking {
    REPACK_DIFFERENCE, /* the result needs the same pattern */
    REPACK_IN_FULL     /* the result works with any pattern that has the same names */
};

/* Converts the result of alert_pack to the database format. The result is borrowed from the packer.
 */
struct str alert_repack(struct alert_packer *p, const struct alert_strings *pattern,
                        struct str packed, enum alert_repacking how);
void alert_packer_clear(struct alert_packer *p);

/* ---- unpacking ----
 *
 * Fields must be read in order: each label, each annotation, then generatorURL. Each call takes the
 * pattern's value for that field. */

struct alert_unpacker {
    struct bytes_reader numbers, texts;
    /* The labels of the alert and of the pattern. Set them before reading a text with references.
     */
    struct labels labels, pattern_labels;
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

/* Reads the next annotation or generatorURL. The result is either the pattern's string or allocated
 * in the arena. */
struct str alert_unpack_text(struct alert_unpacker *u, struct str pattern, struct arena *a);
/* Reads the next annotation or generatorURL into `to`, and returns the end of the output. The
 * output is never longer than the pattern's value plus the packed and the referenced bytes. */
char *alert_unpack_to(struct alert_unpacker *u, struct str pattern, char *to);
/* Reads the next annotation or generatorURL and returns true if it equals `text`. After a false
 * result, the unpacker cannot be used any further. */
bool alert_unpack_equals(struct alert_unpacker *u, struct str pattern, struct str text);

/* Unpacks all fields from untrusted bytes. Returns false if they are not a valid encoding for this
 * pattern. The result points into the arena, the pattern and the packed bytes. */
MUST_CHECK bool alert_unpack(const struct alert_strings *pattern, struct str packed,
                             struct arena *a, struct alert_strings *ret);
