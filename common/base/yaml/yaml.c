#include "common/base/yaml/yaml.h"

#include "common/base/map.h"
#include "common/base/text/confusables.h"
#include "common/base/text/text_encoding.h"
#include "common/base/utf8.h"
#include "common/base/vec.h"
#include "common/base/yaml/yaml_escapes.h"
#include "common/base/yaml/yaml_value.h"

#include <assert.h>
#include <errno.h>
#include <yaml.h>

/* Limit on %TAG directives, because libyaml compares each one with all earlier ones. Real files
 * have only a few. */
#define DIRECTIVES_MAX 64
#define YAML_BINARY_TAG "tag:yaml.org,2002:binary"

struct entry { /* Index entry for one key of the map being parsed. */
    struct str key;
    size_t index;
    bool merged; /* True if the key came from <<, so an explicit key may replace it. */
    UT_hash_handle hh;
};

struct anchor {
    struct str name;
    struct yaml_node *node;
    bool open; /* True while the node is being parsed. An alias to it would form a cycle. */
    UT_hash_handle hh;
};

struct pair {
    struct str key;
    struct yaml_node *value;
    int line;
    bool text; /* True if the key is a string. */
};

struct pairs {
    struct pair *v;
    size_t n, cap;
};

/* A list or map that is being parsed. When it ends, its pairs are copied into the node's arrays. */
struct frame {
    struct yaml_node *node;
    struct anchor *anchor;
    struct pairs pairs, replaced;
    struct entry *entries;
    struct yaml_node *key; /* In a map, the key whose value comes next. */
    bool flow;             /* True for flow style (brackets or braces). */
};

enum mode {
    MODE_GO,       /* Used by yaml_parse. */
    MODE_STANDARD, /* Used by yaml_parse_standard. */
    MODE_LOOSE     /* Used by yaml_parse_loose. */
};

struct loader {
    struct arena *arena;
    struct arena *scratch; /* Holds map entries and anchors until parsing ends. */
    struct error_list *errors;
    enum mode mode;
    size_t depth_max, nodes_max;
    struct frame stack[YAML_DEPTH_MAX];
    size_t depth;
    size_t nodes;
    bool has_aliases; /* True if `nodes` includes copies that were made for aliases. */
    struct anchor *anchors;
    struct yaml_node *root;
};

static int error_count(const struct loader *l)
{
    return (int)(l->errors->n + l->errors->left_out);
}

/* Allocates a node. Records an error and returns NULL if the node limit is reached. */
static struct yaml_node *node_new(struct loader *l, enum yaml_kind kind, int line)
{
    struct yaml_node *node;

    if (l->nodes >= l->nodes_max) {
        error_list_add(l->errors, line, "the document has too many values%s (maximum %zu)",
                       l->has_aliases ? " after expanding aliases" : "", l->nodes_max);
        return NULL;
    }
    l->nodes++;
    node = ARENA_NEW(l->arena, struct yaml_node);
    node->kind = kind;
    node->line = line;
    node->text = STR_EMPTY;
    return node;
}

/* ---- Aliases ---- */

static size_t height(const struct yaml_node *node)
{
    size_t highest = node->replaced != NULL ? height(node->replaced) : 0;

    for (size_t i = 0; i < node->n; i++) {
        size_t h = height(node->items[i]);

        if (h > highest)
            highest = h;
    }
    return node->kind == YAML_LIST || node->kind == YAML_MAP ? highest + 1 : 0;
}

/* Copies a subtree, counting each node toward the limit. Strings and key arrays are shared, because
 * they are never modified. */
static struct yaml_node *node_copy(struct loader *l, const struct yaml_node *from)
{
    struct yaml_node *node = node_new(l, from->kind, from->line);

    if (node == NULL)
        return NULL;
    *node = *from;
    if (from->n == 0)
        return node;
    node->items = ARENA_ARRAY(l->arena, struct yaml_node *, from->n);
    for (size_t i = 0; i < from->n; i++) {
        node->items[i] = node_copy(l, from->items[i]);
        if (node->items[i] == NULL)
            return NULL;
    }
    if (from->replaced != NULL) {
        node->replaced = node_copy(l, from->replaced);
        if (node->replaced == NULL)
            return NULL;
    }
    return node;
}

static struct anchor *anchor_find(struct loader *l, struct str name)
{
    struct anchor *found;

    HASH_FIND(hh, l->anchors, name.p, name.n, found);
    return found;
}

/* Binds an anchor name to the node, replacing any earlier binding. Returns NULL if the event has no
 * anchor. */
static struct anchor *anchor_set(struct loader *l, const yaml_char_t *text, struct yaml_node *node)
{
    struct anchor *anchor;
    struct str name;

    if (text == NULL)
        return NULL;
    name = arena_str(l->scratch, str_from((const char *)text));
    anchor = anchor_find(l, name);
    if (anchor == NULL) {
        anchor = ARENA_NEW(l->scratch, struct anchor);
        anchor->name = name;
        HASH_ADD_KEYPTR(hh, l->anchors, anchor->name.p, anchor->name.n, anchor);
    }
    anchor->node = node;
    anchor->open = node->kind == YAML_LIST || node->kind == YAML_MAP;
    return anchor;
}

static struct yaml_node *alias_resolve(struct loader *l, struct str name, int line)
{
    const struct anchor *anchor = anchor_find(l, name);
    struct yaml_node *node;

    if (anchor == NULL || anchor->open) {
        error_list_add(l->errors, line,
                       anchor == NULL ? "unknown anchor \"" STR_FMT "\""
                                      : "anchor \"" STR_FMT "\" contains itself",
                       STR_ARG(str_sub(name, 0, 128)));
        return node_new(l, YAML_NULL, line);
    }
    if (l->depth + height(anchor->node) > l->depth_max) {
        error_list_add(
            l->errors, line,
            "the document is nested too deeply after expanding aliases (maximum %zu levels)",
            l->depth_max);
        return NULL;
    }
    l->has_aliases = true;
    node = node_copy(l, anchor->node);
    if (node != NULL)
        node->line = line; /* Child nodes keep their original line numbers. */
    return node;
}

/* ---- Maps ---- */

static struct entry *entry_find(const struct frame *f, struct str key)
{
    struct entry *found;

    HASH_FIND(hh, f->entries, key.p, key.n, found);
    return found;
}

static void pair_add(struct loader *l, struct frame *f, struct pair pair, bool merged)
{
    struct entry *entry = ARENA_NEW(l->scratch, struct entry);

    *entry = (struct entry){.key = pair.key, .index = f->pairs.n, .merged = merged};
    HASH_ADD_KEYPTR(hh, f->entries, entry->key.p, entry->key.n, entry);
    *VEC_PUSH(&f->pairs) = pair;
}

static void pair_replace(struct loader *l, struct frame *f, size_t index, struct pair pair)
{
    if (l->mode == MODE_GO)
        *VEC_PUSH(&f->replaced) = f->pairs.v[index];
    f->pairs.v[index] = pair;
}

static void pair_set(struct loader *l, struct frame *f, struct pair pair)
{
    struct entry *entry = entry_find(f, pair.key);

    if (entry == NULL) {
        pair_add(l, f, pair, false);
    } else if (entry->merged || l->mode == MODE_LOOSE) {
        pair_replace(l, f, entry->index, pair);
        entry->merged = false;
    } else {
        error_list_add(l->errors, pair.line, "key \"" STR_FMT "\" already set in map, on line %d",
                       STR_ARG(str_sub(pair.key, 0, 128)), f->pairs.v[entry->index].line);
    }
}

static void merge_map(struct loader *l, struct frame *f, const struct yaml_node *source)
{
    if (source->replaced != NULL)
        merge_map(l, f, source->replaced);
    for (size_t i = 0; i < source->n; i++) {
        struct pair pair = {.key = source->keys[i],
                            .value = source->items[i],
                            .line = source->key_lines[i],
                            .text = source->key_is_string[i]};
        struct entry *entry = entry_find(f, pair.key);

        if (entry == NULL)
            pair_add(l, f, pair, true);
        else if (entry->merged || l->mode != MODE_STANDARD)
            pair_replace(l, f, entry->index, pair);
    }
}

/* Applies a merge key (<<). If the source is a list of maps, earlier maps take precedence. */
static void merge(struct loader *l, struct frame *f, const struct yaml_node *source, int line)
{
    bool good = source->kind == YAML_MAP || source->kind == YAML_LIST;

    for (size_t i = 0; source->kind == YAML_LIST && i < source->n; i++)
        good = good && source->items[i]->kind == YAML_MAP;
    if (!good)
        error_list_add(l->errors, line, "map merge requires a map or a list of maps as the value");
    else if (source->kind == YAML_MAP)
        merge_map(l, f, source);
    else
        for (size_t i = source->n; i-- > 0;)
            merge_map(l, f, source->items[i]);
}

/* Adds a completed node to the enclosing list or map, or makes it the root. */
static void attach_node(struct loader *l, struct yaml_node *node)
{
    struct yaml_value resolved;
    struct frame *f;
    struct yaml_node *key;
    bool text;

    if (l->depth == 0) {
        l->root = node;
        return;
    }
    f = &l->stack[l->depth - 1];
    if (f->node->kind == YAML_LIST) {
        *VEC_PUSH(&f->pairs) = (struct pair){.value = node};
        return;
    }
    if (f->key == NULL) {
        if (node->kind == YAML_LIST || node->kind == YAML_MAP)
            error_list_add(l->errors, node->line, "a key must be a scalar, not a list or a map");
        f->key = node;
        return;
    }
    key = f->key;
    f->key = NULL;
    if (key->kind == YAML_LIST || key->kind == YAML_MAP)
        return;
    if (key->kind == YAML_SCALAR && !key->quoted && str_eq_c(key->text, "<<")) {
        merge(l, f, node, key->line);
        return;
    }
    text = !yaml_resolve(key, &resolved) || resolved.type == YAML_IS_TEXT;
    if (text || l->mode != MODE_LOOSE)
        pair_set(l, f,
                 (struct pair){.key = key->text, .value = node, .line = key->line, .text = text});
}

/* ---- libyaml events ---- */

static bool is_null(struct str text)
{
    return text.n == 0 || str_eq_c(text, "~") || str_eq_c(text, "null") || str_eq_c(text, "Null") ||
           str_eq_c(text, "NULL");
}

/* Decodes a !!binary value. In template output it may contain any bytes, but in a file it must be
 * valid UTF-8. */
static void decode_binary(struct loader *l, struct yaml_node *node)
{
    if (!yaml_decode_binary(node->text, l->arena, &node->text))
        error_list_add(l->errors, node->line, "!!binary value contains invalid base64 data");
    else if (l->mode != MODE_LOOSE && !utf8_valid(node->text))
        error_list_add(l->errors, node->line, "a !!binary value must decode to valid UTF-8");
    node->kind = YAML_SCALAR;
    node->quoted = true;
    node->tag = NULL;
}

/* Applies extra checks to a scalar in template output. libyaml accepts slightly more syntax than
 * Go's library does, and it does not check values against their tags. */
static void check_loose_scalar(struct loader *l, struct yaml_node *node, bool plain)
{
    struct yaml_value resolved;

    if (!yaml_resolve(node, &resolved))
        error_list_add(l->errors, node->line, "the value does not match its YAML type tag %s",
                       node->tag);
    if (plain && l->depth > 0 && l->stack[l->depth - 1].flow &&
        str_find_char(node->text, '?') < node->text.n)
        error_list_add(l->errors, node->line,
                       "a value that contains \"?\" must be quoted inside [...] or {...}");
}

static bool on_scalar(struct loader *l, const yaml_event_t *e, int line)
{
    const char *tag = (const char *)e->data.scalar.tag;
    struct str text = {.p = (const char *)e->data.scalar.value, .n = e->data.scalar.length};
    bool plain = e->data.scalar.style == YAML_PLAIN_SCALAR_STYLE;
    bool quoted = !plain || (tag != NULL && strcmp(tag, YAML_STR_TAG) == 0);
    struct yaml_node *node = node_new(l, !quoted && is_null(text) ? YAML_NULL : YAML_SCALAR, line);

    if (node == NULL)
        return false;
    node->text = arena_str(l->arena, text);
    node->quoted = quoted;
    node->tag = tag != NULL ? arena_str(l->arena, str_from(tag)).p : NULL;
    if (node->tag != NULL && strcmp(node->tag, YAML_BINARY_TAG) == 0)
        decode_binary(l, node);
    if (l->mode == MODE_LOOSE)
        check_loose_scalar(l, node, plain);
    (void)anchor_set(l, e->data.scalar.anchor, node);
    attach_node(l, node);
    return true;
}

static bool on_start(struct loader *l, enum yaml_kind kind, const yaml_char_t *anchor, bool flow,
                     int line)
{
    struct yaml_node *node;

    if (l->depth == l->depth_max) {
        error_list_add(l->errors, line, "the document is nested too deeply (maximum %zu levels)",
                       l->depth_max);
        return false;
    }
    node = node_new(l, kind, line);
    if (node == NULL)
        return false;
    l->stack[l->depth++] =
        (struct frame){.node = node, .anchor = anchor_set(l, anchor, node), .flow = flow};
    return true;
}

static void frame_clear(struct frame *f)
{
    HASH_CLEAR(hh, f->entries);
    VEC_CLEAR(&f->pairs);
    VEC_CLEAR(&f->replaced);
}

static void set_pairs(struct loader *l, struct yaml_node *node, const struct pairs *pairs)
{
    size_t n = pairs->n;

    node->n = n;
    node->items = ARENA_ARRAY(l->arena, struct yaml_node *, n);
    if (node->kind == YAML_MAP) {
        node->keys = ARENA_ARRAY(l->arena, struct str, n);
        node->key_lines = ARENA_ARRAY(l->arena, int, n);
        node->key_is_string = ARENA_ARRAY(l->arena, bool, n);
    }
    for (size_t i = 0; i < n; i++) {
        node->items[i] = pairs->v[i].value;
        if (node->kind == YAML_MAP) {
            node->keys[i] = pairs->v[i].key;
            node->key_lines[i] = pairs->v[i].line;
            node->key_is_string[i] = pairs->v[i].text;
        }
    }
}

static void on_end(struct loader *l)
{
    struct frame *f = &l->stack[l->depth - 1];
    struct yaml_node *node = f->node;

    set_pairs(l, node, &f->pairs);
    if (f->replaced.n > 0) {
        node->replaced = ARENA_NEW(l->arena, struct yaml_node);
        *node->replaced =
            (struct yaml_node){.kind = YAML_MAP, .line = node->line, .text = STR_EMPTY};
        set_pairs(l, node->replaced, &f->replaced);
    }
    if (f->anchor != NULL && f->anchor->node == node)
        f->anchor->open = false;
    frame_clear(f);
    l->depth--;
    attach_node(l, node);
}

/* Handles one libyaml event. Returns false at the end of the document or after a fatal error. */
static bool on_event(struct loader *l, const yaml_event_t *e)
{
    int line = (int)e->start_mark.line + 1;
    struct yaml_node *node;

    switch (e->type) {
    case YAML_SCALAR_EVENT:
        return on_scalar(l, e, line);
    case YAML_SEQUENCE_START_EVENT:
        return on_start(l, YAML_LIST, e->data.sequence_start.anchor,
                        e->data.sequence_start.style == YAML_FLOW_SEQUENCE_STYLE, line);
    case YAML_MAPPING_START_EVENT:
        return on_start(l, YAML_MAP, e->data.mapping_start.anchor,
                        e->data.mapping_start.style == YAML_FLOW_MAPPING_STYLE, line);
    case YAML_SEQUENCE_END_EVENT:
    case YAML_MAPPING_END_EVENT:
        on_end(l);
        return true;
    case YAML_ALIAS_EVENT:
        node = alias_resolve(l, str_from((const char *)e->data.alias.anchor), line);
        if (node == NULL)
            return false;
        attach_node(l, node);
        return true;
    case YAML_DOCUMENT_END_EVENT:
    case YAML_STREAM_END_EVENT:
        return false;
    case YAML_NO_EVENT:
    case YAML_STREAM_START_EVENT:
    case YAML_DOCUMENT_START_EVENT:
        break;
    }
    return true;
}

static int line_at(struct str text, size_t offset)
{
    int line = 1;

    for (size_t i = 0; i < offset && i < text.n; i++)
        line += text.p[i] == '\n';
    return line;
}

static struct str line_of(struct str text, int number)
{
    struct str line = STR_EMPTY;

    for (int i = 0; i < number && str_split(&text, '\n', &line); i++)
        ;
    return line;
}

/* Detects a line such as "receiver:a". A colon only ends a key if whitespace follows it. */
static bool lacks_space(struct str line)
{
    size_t colon = str_find_char(line, ':');

    return colon + 1 < line.n && strchr(" \t\r", line.p[colon + 1]) == NULL;
}

static size_t indent_of(struct str line)
{
    size_t n = 0;

    while (n < line.n && line.p[n] == ' ')
        n++;
    return n;
}

/* Returns a hint for a value that unexpectedly continues on the next line. This happens if the line
 * above is not a valid key, or if the next line's key is indented deeper. Returns NULL if neither
 * applies. */
static const char *previous_line_hint(struct str above, struct str line)
{
    if (confusable_name(above) != NULL)
        return confusable_name(above);
    if (lacks_space(above))
        return "a colon that is not followed by a space";
    return indent_of(line) > indent_of(above)
               ? "a key that already has a value, so the next key must not be indented further"
               : NULL;
}

/* Returns a hint that explains a common syntax error better than libyaml's message does, or NULL if
 * there is none. Updates *ret_line if the hint refers to a different line. */
static const char *syntax_hint(const yaml_parser_t *p, struct str text, int *ret_line)
{
    int number = (int)p->problem_mark.line + 1, above = number - 1;
    struct str line = line_of(text, number), rest = line;
    struct str before =
        p->context != NULL ? line_of(text, (int)p->context_mark.line + 1) : STR_EMPTY;
    uint32_t rune = 0;

    if (p->error == YAML_READER_ERROR) /* libyaml does not set problem_mark for these errors. */
        return NULL;
    for (size_t i = 0; i <= p->problem_mark.column && rest.n > 0; i++)
        rest = str_sub(rest, utf8_decode(rest, &rune), rest.n);
    if (confusable_name(before) != NULL) {
        *ret_line = (int)p->context_mark.line + 1;
        return confusable_name(before);
    }
    if (confusable_name(line) != NULL)
        return confusable_name(line);
    if (p->error == YAML_SCANNER_ERROR && rune == '\t')
        return "a tab, but YAML must be indented with spaces";
    if (p->error == YAML_SCANNER_ERROR && (rune == '@' || rune == '`' || rune == '%'))
        return "a value that starts with @, ` or %, which must be quoted";
    if (p->problem == NULL || !str_starts(str_from(p->problem), STR("mapping values")))
        return NULL;
    if (str_find_char(line, ':') < p->problem_mark.column)
        return "a value with \": \" in it, which must be quoted";
    while (above > 1 && str_trim(line_of(text, above)).n == 0)
        above--;
    *ret_line = above;
    return above > 0 ? previous_line_hint(line_of(text, above), line) : NULL;
}

static void add_syntax_error(struct loader *l, const yaml_parser_t *p, struct str text)
{
    int line = p->error == YAML_READER_ERROR ? line_at(text, p->problem_offset)
                                             : (int)p->problem_mark.line + 1;
    const char *problem = p->problem != NULL ? p->problem : "invalid YAML";
    int at = line;
    const char *hint = l->mode != MODE_LOOSE ? syntax_hint(p, text, &at) : NULL;
    char hint_prefix[40] = "";

    if (hint == NULL)
        hint = "";
    else if (at == line)
        (void)snprintf(hint_prefix, sizeof(hint_prefix), "; this line contains ");
    else
        (void)snprintf(hint_prefix, sizeof(hint_prefix), "; line %d contains ", at);
    if (p->context != NULL)
        error_list_add(l->errors, line, "%s %s (line %d)%s%s", problem, p->context,
                       (int)p->context_mark.line + 1, hint_prefix, hint);
    else
        error_list_add(l->errors, line, "%s%s%s", problem, hint_prefix, hint);
}

/* Input is passed to libyaml in chunks of the size that Go's library reads. Invalid bytes after the
 * end of the document cause an error only if they have been read, so both libraries then reject the
 * same inputs. */
#define LIBYAML_BUFFER_BYTES KIB(16)
#define GO_BUFFER_BYTES 512

static int read_chunk(void *arg, unsigned char *to, size_t room, size_t *ret_read)
{
    struct str *rest = arg;
    size_t n = GO_BUFFER_BYTES;

    if (room < LIBYAML_BUFFER_BYTES && LIBYAML_BUFFER_BYTES - room < 4)
        n -= LIBYAML_BUFFER_BYTES - room; /* libyaml's buffer still holds part of a character. */
    if (n > rest->n)
        n = rest->n;
    if (n > room)
        n = room;
    if (n > 0)
        memcpy(to, rest->p, n);
    *rest = str_sub(*rest, n, rest->n);
    *ret_read = n;
    return 1;
}

/* Finds the next document that is not empty. Errors in it are not reported. */
static void find_next_document(struct loader *l, yaml_parser_t *parser)
{
    yaml_event_t event;
    bool empty = l->root != NULL;

    while (empty && yaml_parser_parse(parser, &event) != 0) {
        if (event.type == YAML_DOCUMENT_START_EVENT)
            l->root->next_line = (int)event.start_mark.line + 1;
        else if (event.type == YAML_DOCUMENT_END_EVENT)
            l->root->next_line = 0;
        else
            empty = event.type == YAML_SCALAR_EVENT && event.data.scalar.length == 0;
        yaml_event_delete(&event);
    }
}

static void run_parser(struct loader *l, struct str text)
{
    yaml_parser_t parser;
    yaml_event_t event;
    struct str rest = text;
    bool more = true;

    if (yaml_parser_initialize(&parser) == 0)
        abort();
    /* Let libyaml detect the encoding. If the encoding is set explicitly, libyaml counts a byte
     * order mark as the first column. */
    if (l->mode == MODE_LOOSE)
        yaml_parser_set_input(&parser, read_chunk, &rest);
    else
        yaml_parser_set_input_string(&parser, (const unsigned char *)text.p, text.n);
    while (more) {
        if (yaml_parser_parse(&parser, &event) == 0) {
            add_syntax_error(l, &parser, text);
            break;
        }
        more = on_event(l, &event);
        if (event.type == YAML_DOCUMENT_END_EVENT && l->mode != MODE_LOOSE)
            find_next_document(l, &parser);
        yaml_event_delete(&event);
    }
    yaml_parser_delete(&parser);
}

/* Checks the limits on size and %TAG directives before the text is passed to libyaml. */
static bool check_input_limits(struct str text, struct error_list *m)
{
    size_t directives = 0;

    if (text.n > YAML_BYTES_MAX) {
        error_list_add(m, 0, "the file is too large (%zu bytes, maximum %zu)", text.n,
                       YAML_BYTES_MAX);
        return false;
    }
    for (struct str rest = text, line; str_split(&rest, '\n', &line);)
        directives += str_starts(line, STR("%TAG"));
    if (directives > DIRECTIVES_MAX)
        error_list_add(m, 0, "the file has more than %d %%TAG directives", DIRECTIVES_MAX);
    return directives <= DIRECTIVES_MAX;
}

static int parse(struct str text, enum mode mode, size_t depth_max, struct arena *a,
                 struct yaml_node **ret, struct error_list *m)
{
    struct loader *l;
    int before, found;

    assert(depth_max <= YAML_DEPTH_MAX);
    if (!check_input_limits(text, m))
        return -EINVAL;
    l = xcalloc(1, sizeof(*l));
    l->arena = a;
    l->scratch = arena_new(0);
    l->errors = m;
    l->mode = mode;
    l->depth_max = depth_max;
    l->nodes_max = mode == MODE_LOOSE ? YAML_LOOSE_NODES_MAX : YAML_NODES_MAX;
    before = error_count(l);
    if (text.n != 0)
        run_parser(l, text);
    while (l->depth > 0)
        frame_clear(&l->stack[--l->depth]);
    HASH_CLEAR(hh, l->anchors);
    found = error_count(l) - before;
    if (found == 0)
        *ret = l->root != NULL ? l->root : node_new(l, YAML_NULL, 1);
    arena_free(l->scratch);
    free(l);
    return found == 0 ? 0 : -EINVAL;
}

static int parse_file(struct str text, enum mode mode, struct arena *a, struct yaml_node **ret,
                      struct error_list *m)
{
    struct err err;
    int line;

    if (text_file_decode(text, a, &text, &line, &err) < 0) {
        error_list_add(m, line, "%s", err.text);
        return -EINVAL;
    }
    return parse(yaml_unescape_quotes(text, a), mode, YAML_DEPTH_MAX, a, ret, m);
}

int yaml_parse(struct str text, struct arena *a, struct yaml_node **ret, struct error_list *m)
{
    return parse_file(text, MODE_GO, a, ret, m);
}

int yaml_parse_standard(struct str text, struct arena *a, struct yaml_node **ret,
                        struct error_list *m)
{
    return parse_file(text, MODE_STANDARD, a, ret, m);
}

int yaml_parse_loose(struct str text, size_t depth_max, struct arena *a, struct yaml_node **ret)
{
    struct error_list m;
    int r;

    error_list_init(&m);
    r = parse(text, MODE_LOOSE, depth_max, a, ret, &m);
    error_list_clear(&m);
    return r;
}

/* ---- Tree accessors ---- */

const struct yaml_node *yaml_find(const struct yaml_node *map, const char *key)
{
    if (map == NULL || map->kind != YAML_MAP)
        return NULL;
    for (size_t i = 0; i < map->n; i++)
        if (str_eq_c(map->keys[i], key))
            return map->items[i];
    return NULL;
}

static bool is_one_of(const struct yaml_node *n, const char *const words[], size_t count)
{
    if (n == NULL || n->kind != YAML_SCALAR || n->quoted)
        return false;
    for (size_t i = 0; i < count; i++)
        if (str_eq_c(n->text, words[i]))
            return true;
    return false;
}

bool yaml_is_true(const struct yaml_node *n)
{
    static const char *const words[] = {"y",  "Y",  "yes",  "Yes",  "YES", "on",
                                        "On", "ON", "true", "True", "TRUE"};

    return is_one_of(n, words, ARRAY_SIZE(words));
}

bool yaml_is_bool(const struct yaml_node *n)
{
    static const char *const words[] = {"n",   "N",   "no",    "No",    "NO",   "off",
                                        "Off", "OFF", "false", "False", "FALSE"};

    return yaml_is_true(n) || is_one_of(n, words, ARRAY_SIZE(words));
}
