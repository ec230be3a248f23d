#include "global/core/message_kinds.h"

#include "common/core/monitoring/retest.h"
#include "common/core/sms/responses.h"
#include "global/core/health/status/test_page.h"
#include "global/core/incidents/paging/followups.h"
#include "global/core/incidents/paging/pages.h"
#include "global/core/oncall/user_notices.h"

const struct outbox_kind *const global_message_kinds[] = {
    &page_kind,         /* Asks a person to acknowledge an incident. */
    &followup_kind,     /* Notifies the recipients of a page of what happened next. */
    &user_notice_kind,  /* Notifies a user of a change to their shifts or silences. */
    &test_page_kind,    /* Lets a user test their own contact methods. */
    &retest_kind,       /* Lets an admin test a receiver that has failed. */
    &sms_response_kind, /* Responds to a reply through an SMS gateway. */
    NULL,
};
