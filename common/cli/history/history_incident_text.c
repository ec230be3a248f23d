#include "common/cli/history/history_incident_text.h"

#include "common/base/json/json_fields.h"
#include "common/base/text/search.h"
#include "common/cli/lib/am_client.h"
#include "common/cli/lib/human_output.h"
#include "common/core/escalation/facts/attachments.h"
#include "common/core/escalation/snooze.h"

#define SHORT_ID_N 8

void history_translate_timeline_entry(struct json_object *entry)
{
    struct str what = am_text_of(entry, "what");
    struct str text = am_text_of(entry, "text");
    struct buf b CLEARED = BUF_EMPTY;

    if (text.n > 0) {
        event_add_details(&b, what, text);
        objects_set_text(entry, "text", buf_str(&b));
    }
    objects_set_text(entry, "what", event_label(what));
}

bool history_add_incident(struct buf *b, struct json_object *line)
{
    struct str what = STR_EMPTY, to = STR_EMPTY, user = STR_EMPTY, site = STR_EMPTY;
    struct str text = STR_EMPTY, id = STR_EMPTY, title = STR_EMPTY, team = STR_EMPTY, who;

    if (JSON_GET(line, NULL, INTO("what", &what), INTO("to", &to), INTO("user", &user),
                 INTO("site", &site), INTO("cause", &text), INTO("incident", &id),
                 INTO("title", &title), INTO("team", &team)) < 0 ||
        json_object_object_get_ex(line, "fp", NULL))
        return false;
    if (str_eq_c(what, "site")) {
        buf_add_fmt(b, "site " STR_FMT " is %s", STR_ARG(site),
                    str_eq_c(text, "silent") ? "unreachable" : "reachable again");
        return true;
    }
    if (id.n == 0)
        return false;
    who = to.n > 0 ? to : site.n > 0 ? site : str_eq_c(what, "owner") ? team : user;
    /* An acknowledgement that ends automatically has the name of the setting in place of a user. */
    if (str_eq_c(what, "unacknowledged") &&
        STR_IS_ONE_OF(who, "ack_timeout", "reopen_window", SNOOZE_ACTOR, ATTACHMENT_ACTOR,
                      OUTAGE_ALARM_ACTOR))
        who = STR_EMPTY;
    event_add_sentence(b, what, who, text);
    buf_add_fmt(b, " [incident " STR_FMT ": " STR_FMT "]", STR_ARG(str_sub(id, 0, SHORT_ID_N)),
                STR_ARG(title));
    return true;
}
