#include "common/core/alerts/label_mentions.h"

#include "common/base/bytes.h"

/* Finds the longest label value with which `text` starts, and returns its length or 0. `candidates`
 * has a bit for each label to try. */
static size_t longest_value(struct labels labels, uint32_t candidates, struct str text,
                            uint8_t *ret_label)
{
    size_t longest = 0;

    for (; candidates != 0; candidates &= candidates - 1) {
        uint8_t label = (uint8_t)__builtin_ctz(candidates);
        struct str value = labels.v[label].value;

        if (value.n > longest && value.n <= text.n && bytes_eq(text.p, value.p, value.n)) {
            longest = value.n;
            *ret_label = label;
        }
    }
    return longest;
}

struct label_mentions label_mentions_find(struct labels labels, struct labels annotations,
                                          struct str generator_url)
{
    uint32_t by_first_byte[UINT8_MAX + 1] = {0};
    struct label_mentions found = {0};

    for (size_t i = 0; i < labels.n && i < MENTION_LABELS_MAX; i++) {
        if (label_is_mentionable(labels.v[i].value))
            by_first_byte[(uint8_t)labels.v[i].value.p[0]] |= UINT32_C(1) << i;
    }
    for (size_t i = 0; i <= annotations.n && i <= UINT8_MAX; i++) {
        struct str text = i < annotations.n ? annotations.v[i].value : generator_url;

        for (size_t at = 0; at < text.n && at <= UINT16_MAX && found.n < MENTIONS_MAX;) {
            struct label_mention mention = {.text = (uint8_t)i, .at = (uint16_t)at};
            size_t n = longest_value(labels, by_first_byte[(uint8_t)text.p[at]],
                                     (struct str){text.p + at, text.n - at}, &mention.label);

            if (n > 0)
                found.v[found.n++] = mention;
            at += n > 0 ? n : 1;
        }
    }
    return found;
}
