/* The status finding for users who would be paged during an absence (oncall/absences.h). */
#pragma once

struct answer;

/* Call it after answer_check_on_call, because it may replace the summary of that check. */
void answer_check_absences(struct answer *t);
