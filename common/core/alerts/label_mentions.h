/* Finds the places where an alert's annotations and generatorURL contain its label values. Other
 * alerts of the same rule probably have their own label values in those places, which
 * alert_delta_codec.h uses to store each value only once. */
#pragma once

#include "common/core/model/labels.h"

#define MENTIONS_MAX 32
#define MENTION_LABELS_MAX 32 /* only the first labels of an alert are considered */
#define MENTION_BYTES_MIN 3

struct label_mention {
    uint8_t text;  /* index of the annotation, or the number of annotations for generatorURL */
    uint8_t label; /* index of the label */
    uint16_t at;   /* offset in the text */
};

/* Mentions that do not overlap, sorted by text and offset. */
struct label_mentions {
    size_t n;
    struct label_mention v[MENTIONS_MAX];
};

static inline bool label_is_mentionable(struct str value)
{
    return value.n >= MENTION_BYTES_MIN;
}

struct label_mentions label_mentions_find(struct labels labels, struct labels annotations,
                                          struct str generator_url);
