/* Hands standby records over to the global nodes before one of them gets the paging duty back. */
#pragma once

#include "common/base/now.h"

struct json_writer;
struct standby;

bool standby_is_lacked(const struct standby *s, size_t node); /* some record, by that one */
/* `"standby":[…]` of such records; nothing when there are none. */
void standby_write_journal(struct standby *s, size_t node, struct now now, struct json_writer *w);
void standby_journal_done(struct standby *s, size_t node, bool ok); /* its fate */
void standby_forget_receipts(struct standby *s, unsigned nodes);    /* BIT(node) each */
