/* The sites that a hub reports for. An alert is about one of them if its label has that value. */
#pragma once

#include "common/core/model/labels.h"

#define HUB_SITES_MAX 1000

struct hub_sites {
    struct str label;
    struct str *sites; /* Sorted and distinct. The list may include the hub itself. */
    size_t sites_n;    /* 0 if the site is not a hub. */
    uint64_t hash;     /* Of the label and the list. 0 if the site is not a hub. */
};

/* Sorts the list, removes repeated names, and sets the hash. */
void hub_sites_finish(struct hub_sites *h);
/* Returns the entry of the list that equals `value`, or NULL. */
const struct str *hub_sites_find(const struct hub_sites *h, struct str value);
/* Returns the listed site that the alert is about, or "" if it is about the hub. */
struct str hub_sites_of_alert(const struct hub_sites *h, struct labels l);
