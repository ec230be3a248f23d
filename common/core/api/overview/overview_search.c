/* Searches the labels and the summary of an alert for words. */
#include "common/core/api/overview/overview.h"

struct str overview_summary(struct labels annotations)
{
    struct str text = labels_get(annotations, STR("summary"));

    if (text.n == 0)
        text = labels_get(annotations, STR("message"));
    return text.n > 0 ? text : labels_get(annotations, STR("description"));
}

/* `word` is not empty. Setting the case bit rules out most positions without a
 * branch for letters. */
static bool has_word(struct str text, struct str word)
{
    const int first = word.p[0] | 0x20;

    for (size_t at = 0; at + word.n <= text.n; at++) {
        if ((text.p[at] | 0x20) == first && str_eq_nocase(str_sub(text, at, at + word.n), word))
            return true;
    }
    return false;
}

static bool alert_has_word(struct labels l, struct str summary, struct str word)
{
    LABELS_EACH (&l, it) {
        if (has_word(it->value, word))
            return true;
    }
    return has_word(summary, word);
}

bool overview_finds(const struct overview_query *q, struct labels l, struct str summary)
{
    for (size_t i = 0; i < q->words_n; i++) {
        if (!alert_has_word(l, summary, q->words[i]))
            return false;
    }
    return true;
}
