#include "common/base/yaml/yaml_escapes.h"

#include "common/base/yaml/yaml.h"

#include <yaml.h>

/* Limit on strings that contain \', because each one requires another parse from the start. */
#define STRINGS_MAX 300

/* Converts a libyaml character index to a byte offset. libyaml does not count the byte order
 * mark. */
static size_t char_to_byte_offset(struct str text, size_t index)
{
    size_t i = str_starts(text, STR("\xEF\xBB\xBF")) ? 3 : 0;

    for (; i < text.n; i++) {
        if (((uint8_t)text.p[i] & 0xC0) != 0x80 && index-- == 0)
            break;
    }
    return i;
}

/* Returns the offset of the first \' that libyaml rejects, or text.n if there is none. Running the
 * parser is the only reliable way to know whether the escape is inside double quotes. */
static size_t find_rejected_escape(struct str text)
{
    yaml_parser_t parser;
    yaml_event_t event;
    size_t depth = 0, at = text.n;
    bool more = true;

    if (yaml_parser_initialize(&parser) == 0)
        abort();
    yaml_parser_set_input_string(&parser, (const unsigned char *)text.p, text.n);
    while (more && yaml_parser_parse(&parser, &event) != 0) {
        depth += event.type == YAML_MAPPING_START_EVENT || event.type == YAML_SEQUENCE_START_EVENT;
        depth -= event.type == YAML_MAPPING_END_EVENT || event.type == YAML_SEQUENCE_END_EVENT;
        more = depth <= YAML_DEPTH_MAX && event.type != YAML_DOCUMENT_END_EVENT &&
               event.type != YAML_STREAM_END_EVENT;
        yaml_event_delete(&event);
    }
    if (parser.error == YAML_SCANNER_ERROR)
        at = char_to_byte_offset(text, parser.problem_mark.index);
    yaml_parser_delete(&parser);
    return str_starts(str_sub(text, at, text.n), STR("\\'")) ? at : text.n;
}

struct str yaml_unescape_quotes(struct str text, struct arena *a)
{
    struct str current = text;
    size_t strings = 0, at;
    char *p;

    if (!str_contains(text, STR("\\'")))
        return text;
    p = arena_alloc(a, text.n + 1);
    memcpy(p, text.p, text.n);
    current.p = p;
    while ((at = find_rejected_escape(current)) < current.n) {
        size_t to = at;

        if (++strings > STRINGS_MAX)
            return text;
        while (at < current.n && p[at] != '"') { /* Rewrite the rest of this quoted string. */
            bool escape = p[at] == '\\' && at + 1 < current.n;

            if (escape && p[at + 1] == '\'')
                at++;
            else if (escape)
                p[to++] = p[at++];
            p[to++] = p[at++];
        }
        memmove(p + to, p + at, current.n - at);
        current.n -= at - to;
    }
    return current;
}
