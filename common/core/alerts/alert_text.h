/* The texts of an alert. Alerts of one rule have the names of their labels and annotations in
 * common, and most of their words: these lie once, in a form that is counted. An alert has what
 * differs from it (alert_pack.h). */
#pragma once

#include "common/base/id_map.h"
#include "common/core/alerts/alert_pack.h"

struct alert_form {
    struct alert_words pattern; /* the first alert's; long values are cut */
    struct str url_json;        /* its generatorURL, in quotes; "" when it needs no escape */
    size_t label_bytes, annotation_bytes; /* of the pattern's names and values */
    bool plain_labels, plain_annotations; /* none of them needs an escape in JSON */
    uint64_t ids[2];                      /* by which it is found; 0: none */
    size_t refs, bytes;
    struct {
        uint64_t block; /* the last one that has it */
        size_t number;  /* there */
    } written;          /* the edge's */
    struct label v[];   /* then the texts */
};

struct alert_text {
    struct alert_form *form;
    uint32_t n : 30;
    bool plain_labels : 1, plain_annotations : 1;
    char packed[];
};

struct alert_texts {
    struct id_map forms;
    struct alert_form *last; /* that was asked for; NULL: it is gone */
    struct alert_packer packer;
    size_t bytes; /* of all texts and forms */
};

void alert_texts_clear(struct alert_texts *t); /* every text is gone */

struct alert_text *alert_text_new(struct alert_texts *t, const struct alert_words *words);
void alert_text_free(struct alert_texts *t, struct alert_text *text); /* NULL is fine */

static inline struct str alert_text_packed(const struct alert_text *text)
{
    return (struct str){.p = text->packed, .n = text->n};
}

enum alert_likeness { ALERT_OTHER_LABELS, ALERT_OTHER_WORDS, ALERT_SAME_WORDS };

enum alert_likeness alert_text_compare(const struct alert_text *text,
                                       const struct alert_words *words);

/* Arrays lie in the arena; texts there too, or they are lent. */
struct alert_words alert_text_words(const struct alert_text *text, struct arena *arena);
struct labels alert_text_labels(const struct alert_text *text, struct arena *arena);
struct str alert_text_label(const struct alert_text *text, struct str name); /* "" when absent */

/* JSON: two objects, and a text that is "" when there is none. They lie in the arena. */
struct alert_json {
    struct str labels, annotations, generator_url;
};
struct alert_json alert_text_json(const struct alert_text *text, struct arena *arena);
void alert_text_add_labels_json(struct buf *b, const struct alert_text *text);
