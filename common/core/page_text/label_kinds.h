/* Classifies an alert's labels by what they describe. */
#pragma once

#include "common/core/model/labels.h"

/* A subject lists the labels that the alert's text does not mention in this order. */
enum label_kind {
    LABEL_HOST,
    LABEL_NAMESPACE,
    LABEL_PLACEMENT, /* A pod or a node. */
    LABEL_OBJECT,    /* Any label that tocsin does not know, such as `mountpoint`. */
    LABEL_SCOPE,     /* Many objects share it, such as `cluster`. */
    LABEL_EXPORTER,  /* The name or address of a program that reports on other things. */
    LABEL_SCRAPE,    /* Other facts about how the alert was collected. */
    LABEL_HEADING    /* A message shows it in another place. */
};

/* Sets kinds[i] for each label. */
void label_kinds_of(struct labels labels, enum label_kind *kinds);

struct str label_value_without_port(struct str value);
bool label_value_is_ip_and_port(struct str value);
