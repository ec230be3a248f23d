/* The file of --federation.config, from text to struct. For edge_config.c. */
#pragma once

#include "edge/core/config/config.h"

/* Fills *ret; what is wrong goes to l. am may be NULL (it had mistakes of its own): receivers are
 * not checked then. The forward matchers' regexes are the caller's to clear, mistakes or not. */
void federation_load(struct config_loader *l, const struct yaml_node *root,
                     const struct am_config *am, struct federation_config *ret);
extern const struct config_section federation_section; /* for the reference page */
extern const struct config_section watch_section; /* struct watch_config, as a file of its own */
