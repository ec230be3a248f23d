#include "common/cli/history/history_incident_text.h"

#include "common/base/json/json_fields.h"

#define SHORT_ID_N 8

/* The sentence for each line type. If it starts with a space, its subject (a target, site, team or
 * user) is prepended. Otherwise the subject is appended after "by". */
static const struct {
    const char *what, *sentence;
    /* If true, the line's text follows after a colon. Otherwise it is shown in parentheses. */
    bool text_continues;
} kinds[] = {
    {"opened", "an incident begins"},
    {"reopened", "the incident goes on, as it fires again"},
    {"resolved", "the incident is resolved"},
    {"superseded", "another incident goes on in its place"},
    {"site_affected", " is affected"},
    {"step", "next step", true},
    {"nobody", "nobody is there", true},
    {"paged", " paged"},
    {"page_refused", " NOT paged, given up"},
    {"not_delivered", " has NOT got the page"},
    {"told", " has heard of it", true},
    {"not_told", " has NOT heard of it", true},
    {"severity", "it has got worse", true},
    {"threshold", "it has spread to more sites", true},
    {"new_alerts", "new alerts", true},
    {"owner", " has it now"},
    {"exhausted", "the policy has ended, and nobody has acknowledged"},
    {"acknowledged", " acknowledged it"},
    {"unacknowledged", "the acknowledgement was taken back"},
    {"escalated", " wanted the next step at once"},
    {"responder", " had somebody else paged, too", true},
    {"reassigned", " gave it to somebody else", true},
    {"note", " noted", true},
};

static void add_sentence(struct buf *b, const char *sentence, struct str who)
{
    if (sentence[0] == ' ')
        buf_add_str(b, who);
    buf_add_str(b, str_from(sentence));
    if (sentence[0] != ' ' && who.n > 0)
        buf_add_fmt(b, " by " STR_FMT, STR_ARG(who));
}

bool history_add_incident(struct buf *b, struct json_object *line)
{
    struct str what = STR_EMPTY, to = STR_EMPTY, user = STR_EMPTY, site = STR_EMPTY;
    struct str text = STR_EMPTY, id = STR_EMPTY, title = STR_EMPTY, team = STR_EMPTY, who;
    bool known = false;

    if (JSON_GET(line, NULL, INTO("what", &what), INTO("to", &to), INTO("user", &user),
                 INTO("site", &site), INTO("cause", &text), INTO("incident", &id),
                 INTO("title", &title), INTO("team", &team)) < 0 ||
        json_object_object_get_ex(line, "fp", NULL))
        return false;
    if (str_eq_c(what, "site")) {
        buf_add_fmt(b, "site " STR_FMT " is %s", STR_ARG(site),
                    str_eq_c(text, "silent") ? "silent" : "heard again");
        return true;
    }
    if (id.n == 0)
        return false;
    who = to.n > 0 ? to : site.n > 0 ? site : str_eq_c(what, "owner") ? team : user;
    for (size_t i = 0; i < ARRAY_SIZE(kinds) && !known; i++) {
        known = str_eq_c(what, kinds[i].what);
        if (!known)
            continue;
        add_sentence(b, kinds[i].sentence, who);
        if (text.n > 0 && kinds[i].text_continues)
            buf_add_fmt(b, ": " STR_FMT, STR_ARG(text));
        else if (text.n > 0 && !str_eq(text, title))
            buf_add_fmt(b, " (" STR_FMT ")", STR_ARG(text));
    }
    if (!known) /* Unknown line type from a newer version. */
        buf_add_fmt(b, STR_FMT " " STR_FMT " " STR_FMT, STR_ARG(what), STR_ARG(who), STR_ARG(text));
    buf_add_fmt(b, " [" STR_FMT " " STR_FMT "]", STR_ARG(str_sub(id, 0, SHORT_ID_N)),
                STR_ARG(title));
    return true;
}
