/* Stores the labels, annotations and generatorURL of alerts. The alerts of one rule share their
 * label and annotation names and most of their text, so the shared part is stored once, in a
 * reference-counted form. Each alert stores only its difference from the form
 * (alert_delta_codec.h). */
#pragma once

#include "common/base/id_map.h"
#include "common/core/alerts/alert_delta_codec.h"

struct alert_form {
    struct alert_strings
        pattern; /* strings of the form's first alert, with long values truncated */
    /* the pattern's generatorURL as a JSON string; "" if it needs no escaping */
    struct str url_json;
    size_t label_bytes, annotation_bytes; /* total size of the pattern's names and values */
    bool plain_labels, plain_annotations; /* the names and values need no JSON escaping */
    uint64_t ids[2];                      /* lookup keys in alert_texts.forms; 0 if unused */
    uint64_t names_hash;
    /* Forms with the same value are known to have the same label and annotation names, which saves
     * comparing them. Forms with different values may have the same names too. */
    int64_t names_id;
    size_t refs, bytes;
    struct {
        uint64_t block; /* the last block of the alert log that has an alert with this form */
        size_t alerts;  /* the number of such alerts in that block */
        size_t number;  /* the form's number in that block + 1, or 0 if the block lacks the form */
        bool rare;      /* the form had few alerts in the block before that */
    } written;          /* used by the edge */
    struct label_mentions mentions;
    struct label v[]; /* the pattern's labels and annotations, followed by their strings */
};

struct alert_text {
    struct alert_form *form;
    uint32_t n : 30;
    bool plain_labels : 1, plain_annotations : 1;
    uint16_t referenced_bytes; /* see struct alert_packed */
    char packed[];
};

struct alert_texts {
    struct id_map forms;
    struct alert_form *last; /* the most recently used form; NULL if it has been freed */
    int64_t last_names_id;
    struct alert_packer packer;
    size_t bytes;            /* total size of all texts and forms */
    size_t referenced_bytes; /* total of all texts */
};

/* Frees the container. All texts must already have been freed. */
void alert_texts_clear(struct alert_texts *t);

struct alert_text *alert_text_new(struct alert_texts *t, const struct alert_strings *words);
/* Frees `old` and returns a text for `words`, which must have the same labels. */
struct alert_text *alert_text_replace(struct alert_texts *t, struct alert_text *old,
                                      const struct alert_strings *words);
/* Frees a text. `text` may be NULL. */
void alert_text_free(struct alert_texts *t, struct alert_text *text);

static inline struct str alert_text_packed(const struct alert_text *text)
{
    return (struct str){.p = text->packed, .n = text->n};
}

enum alert_likeness { ALERT_OTHER_LABELS, ALERT_OTHER_STRINGS, ALERT_SAME_STRINGS };

enum alert_likeness alert_text_compare(const struct alert_text *text,
                                       const struct alert_strings *words);

/* Unpacks the text. Arrays are allocated in the arena. Strings are either in the arena or borrowed
 * from `text`. */
struct alert_strings alert_text_strings(const struct alert_text *text, struct arena *arena);
struct labels alert_text_labels(const struct alert_text *text, struct arena *arena);
/* Returns the label's value, or "" if there is no such label. */
struct str alert_text_label(const struct alert_text *text, struct str name);

/* An alert's fields as JSON, allocated in the arena. `labels` and `annotations` are objects.
 * generator_url is a JSON string, or empty if the alert has no URL. */
struct alert_json {
    struct str labels, annotations, generator_url;
};
struct alert_json alert_text_json(const struct alert_text *text, struct arena *arena);
void alert_text_add_labels_json(struct buf *b, const struct alert_text *text);
