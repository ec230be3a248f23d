/* Parts of the text of a "paged" timeline entry. The code in report/ and postmortem/ recognizes
 * them in the entries of all nodes, including nodes of other releases, so they must not be
 * reworded. */
#pragma once

#define PAGE_REMARK_LOW_URGENCY ", low urgency"
#define PAGE_REMARK_CONTINUES ", the receiving service is still escalating the previous page"
#define PAGE_REMARK_STANDBY "standby, step " /* Starts the text, and is followed by the number. */
#define PAGE_REMARK_EARLIER ", earlier pages not listed: " /* Is followed by their number. */
#define PAGE_REMARK_USER \
    ", for user " /* Ends the text of a standby page, followed by the name. \
                   */
/* Starts the key of a standby page, followed by the site. The entry is deduplicated by its ID. */
#define PAGE_KEY_SITE "site/"
