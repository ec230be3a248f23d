#include "common/core/template/text/markup.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/text/search.h"

#define ZERO_WIDTH_SPACE "\xe2\x80\x8b"
#define MARKDOWN "\\`*_~|<>[]#"

enum link_form { LINK_PLAIN, LINK_MARKDOWN, LINK_SLACK, LINK_JIRA };

struct markup {
    const char *name;
    const char *entities;    /* Characters that become HTML entities. */
    const char *backslashed; /* Other characters that get a backslash. */
    enum link_form link;
    bool has_paragraphs; /* A line break needs an empty line. */
    /* No service has an escape for "@name", so an invisible character separates the two parts. */
    bool splits_mentions;
    /* The same is done to links, tags and code fences if the service has no reliable escape. */
    bool splits_syntax;
};

static const struct markup markups[] = {
    {"plain", "", "", LINK_PLAIN},
    /* https://docs.slack.dev/messaging/formatting-message-text has no escape for emphasis. */
    {"slack", "&<>", "", LINK_SLACK, .splits_mentions = true},
    {"discord", "", MARKDOWN, LINK_MARKDOWN, .splits_mentions = true},
    {"webex", "&", MARKDOWN, LINK_MARKDOWN, .has_paragraphs = true, .splits_mentions = true},
    /* Mattermost converts Slack's <URL|label> before it reads any backslashes. */
    {"mattermost", "&<>", MARKDOWN, LINK_MARKDOWN, .has_paragraphs = true, .splits_mentions = true},
    /* https://github.com/RocketChat/fuselage/pull/899 limits backslashes to a few characters. */
    {"rocketchat", "", "*_~`", LINK_MARKDOWN, .splits_mentions = true, .splits_syntax = true},
    /* Connector cards also accept HTML, and Adaptive Cards do not. See
     * https://learn.microsoft.com/microsoftteams/platform/concepts/cards/cards-format */
    {"teams", "", "", LINK_MARKDOWN, .has_paragraphs = true, .splits_syntax = true},
    {"telegram", "", "", LINK_PLAIN, .splits_mentions = true},
    /* In Jira, two backslashes are a line break. */
    {"jira", "\\", "[]{}!*_|", LINK_JIRA},
    /* For fields that are plain text or markup, depending on the client or on a setting. */
    {"any", "", "", LINK_PLAIN, .splits_mentions = true, .splits_syntax = true},
};

const struct markup *markup_find(struct str name)
{
    return TABLE_FIND(markups, name, name);
}

static bool is_in(char c, const char *set)
{
    return c != '\0' && strchr(set, c) != NULL;
}

/* Returns the length of the URL that begins at text.p[at], up to its first unusual character. */
static size_t url_length(struct str text, size_t at)
{
    struct str rest = str_sub(text, at, text.n);
    size_t n = 0;

    if ((at > 0 && !is_in(text.p[at - 1], " \n(")) ||
        !(str_starts(rest, STR("https://")) || str_starts(rest, STR("http://"))))
        return 0;
    while (n < rest.n && (ascii_is_alnum(rest.p[n]) || is_in(rest.p[n], "-._~:/?#&=%+,")))
        n++;
    return n;
}

/* Returns whether text.p[at] must be separated from the next character. */
static bool needs_split(const struct markup *m, struct str text, size_t at)
{
    struct str next = str_sub(text, at + 1, text.n);
    char c = text.p[at];

    if (next.n == 0 || ascii_is_space(next.p[0]))
        return false;
    if (c == '@') /* An email address is not a mention. */
        return m->splits_mentions && (at == 0 || !ascii_is_alnum(text.p[at - 1]));
    if (!m->splits_syntax)
        return false;
    if (c == ']' && next.p[0] == ':') /* This defines a link, except in "[::1]:9100". */
        return next.n == 1 || !ascii_is_digit(next.p[1]);
    return c == '<' || (c == ']' && next.p[0] == '(') || (is_in(c, "`~") && next.p[0] == c);
}

static void add_entity(struct buf *b, char c)
{
    if (c == '&')
        buf_add_str(b, STR("&amp;"));
    else if (c == '<')
        buf_add_str(b, STR("&lt;"));
    else if (c == '>')
        buf_add_str(b, STR("&gt;"));
    else
        buf_add_fmt(b, "&#%d;", c);
}

/* Percent-encodes the characters that could end a link. */
static void add_url(struct buf *b, const struct markup *m, struct str url)
{
    size_t host = str_find(url, STR("://")) + 3;
    size_t path = host + str_find_char(str_sub(url, host, url.n), '/');
    bool has_ipv6_host = host < url.n && url.p[host] == '[';

    for (size_t i = 0; i < url.n; i++) {
        unsigned char c = (unsigned char)url.p[i];
        bool is_bracket = is_in(url.p[i], "[]") && !(has_ipv6_host && i < path);

        if (c <= ' ' || is_bracket || is_in(url.p[i], "\"<>\\`|(){}"))
            buf_add_fmt(b, "%%%02X", c);
        else if (c == '&' && m->link == LINK_SLACK)
            add_entity(b, '&');
        else
            buf_add_char(b, url.p[i]);
    }
}

static void add_escaped(struct buf *b, const struct markup *m, char c)
{
    if (is_in(c, m->entities)) {
        add_entity(b, c);
        return;
    }
    if (is_in(c, m->backslashed))
        buf_add_char(b, '\\');
    if (c == '\n' && m->has_paragraphs)
        buf_add_char(b, '\n');
    buf_add_char(b, c);
}

void markup_add_text(struct buf *b, const struct markup *m, struct str text)
{
    for (size_t at = 0; at < text.n;) {
        size_t url_n = text.p[at] == 'h' ? url_length(text, at) : 0;

        if (url_n > 0) {
            add_url(b, m, str_sub(text, at, at + url_n));
            at += url_n;
            continue;
        }
        add_escaped(b, m, text.p[at]);
        if (needs_split(m, text, at++))
            buf_add_str(b, STR(ZERO_WIDTH_SPACE));
    }
}

void markup_add_link(struct buf *b, const struct markup *m, struct str label, struct str url)
{
    static const struct {
        const char *open, *between, *close;
    } forms[] = {[LINK_PLAIN] = {"", ": ", ""},
                 [LINK_MARKDOWN] = {"[", "](", ")"},
                 [LINK_JIRA] = {"[", "|", "]"}};

    if (m->link == LINK_SLACK) {
        buf_add_char(b, '<');
        add_url(b, m, url);
        buf_add_fmt(b, "|" STR_FMT ">", STR_ARG(label));
        return;
    }
    buf_add_fmt(b, "%s" STR_FMT "%s", forms[m->link].open, STR_ARG(label), forms[m->link].between);
    add_url(b, m, url);
    buf_add_str(b, str_from(forms[m->link].close));
}
