/* Finds settings that keep the buttons in Slack and Telegram messages from working. */
#pragma once

#include "global/core/config/config.h"

/* Adds notes about the receivers and users of `part`, which is one of the files of `c`. */
void check_buttons(const struct global_config *c, const struct global_config *part,
                   struct error_list *ret);
