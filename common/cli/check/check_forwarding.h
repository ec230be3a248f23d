/* Compares an edge's routing tree with the alerts that its federation file forwards, and advises on
 * the places where paging may differ from what the tree suggests. */
#pragma once

#include "edge/core/config/config.h"

/* Adds notes to `ret`. Their line numbers refer to the Alertmanager file. */
void check_forwarding(const struct federation_config *f, const struct am_config *am,
                      struct error_list *ret);
/* Adds a note at `line` of the federation file if "tocsinctl status" would report that the probe is
 * not forwarded. `am` may be NULL. */
void check_probe_forwarding(const struct federation_config *f, const struct am_config *am, int line,
                            struct error_list *ret);
