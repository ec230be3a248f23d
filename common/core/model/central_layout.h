/* Recognizes alerts that come from several datacenters, and suggests the settings for a hub. */
#pragma once

#include "common/core/model/labels.h"

#define CENTRAL_LABELS 6
#define CENTRAL_SITES_NAMED 30

/* Initialize it with zeros. */
struct central_layout {
    struct central_values {
        struct str v[CENTRAL_SITES_NAMED]; /* Sorted. */
        size_t n;
        bool has_more;
    } of[CENTRAL_LABELS];
};

/* The customary names of the label for a datacenter, the most likely first. */
extern const struct str central_labels[CENTRAL_LABELS];

/* Notes a value of central_labels[label], if it can be a site's name. It is copied into `a`. */
void central_layout_add(struct central_layout *l, size_t label, struct str value, struct arena *a);
/* Returns the index of the first label that has several values, or CENTRAL_LABELS. */
size_t central_layout_label(const struct central_layout *l);
/* Returns a sentence that starts with "add", and has the settings of both tiers for that label. */
struct str central_layout_settings(const struct central_layout *l, struct str hub, struct arena *a);
