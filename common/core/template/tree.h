/* The syntax tree of a parsed template. A tree is allocated in an arena and is immutable after
 * parsing, so all renderings can share it. */
#pragma once

#include "common/core/template/value.h"

enum node_kind {
    NODE_TEXT,
    NODE_ACTION, /* Uses `pipe`. */
    NODE_IF,     /* NODE_IF, NODE_WITH and NODE_RANGE use `pipe`, `list` and `other`. */
    NODE_WITH,
    NODE_RANGE,
    NODE_TEMPLATE, /* `text` is the template's name, and `pipe` is the argument or NULL. */
    NODE_BREAK,
    NODE_CONTINUE,
    /* These two kinds end a list during parsing and never appear in a tree. */
    NODE_ELSE,
    NODE_END,
    /* The remaining kinds are expressions. */
    NODE_PIPE,
    NODE_IDENT,
    NODE_DOT,
    NODE_NIL,
    NODE_BOOL,
    NODE_NUMBER,
    NODE_STRING,
    NODE_FIELD,    /* `names` holds the chain of field names. */
    NODE_VARIABLE, /* `text` is the name including "$", and `names` holds any fields after it. */
    NODE_CHAIN,    /* The fields in `names`, applied to the expression `inner`. */
};

struct tree;

struct node_list {
    struct node **v;
    size_t n, cap;
};

struct node_command {
    struct node **args;
    size_t n, cap;
    size_t pos, end;
};

struct node_number {
    bool is_int, float_spelling;
    int64_t i;
    double f;
};

struct node {
    enum node_kind kind;
    size_t pos, end; /* Byte range in the source, for error messages. */
    /* The value of a NODE_TEXT or NODE_STRING. Otherwise a name, or a number as written. */
    struct str text;
    union {
        struct {
            struct node *pipe;
            struct node_list *list, *other; /* `other` is the else branch, or NULL. */
            /* Target of a NODE_TEMPLATE. If NULL, it is looked up by name during execution. */
            const struct tree *callee;
        };
        struct { /* For NODE_PIPE. */
            struct str decl[2];
            size_t decl_n;
            bool assign;
            struct node_command *commands;
            size_t commands_n, commands_cap;
        };
        struct { /* For NODE_FIELD, NODE_VARIABLE and NODE_CHAIN. */
            struct node *inner;
            struct str *names;
            size_t names_n, names_cap;
        };
        bool truth;
        struct node_number number;
        const struct tv_func *func; /* For NODE_IDENT. */
    };
};

/* A named template, which is either a define or the top-level text of a file. */
struct tree {
    struct str name;   /* The name that {{template}} refers to. */
    struct str file;   /* Name of the containing file, for error messages. */
    struct str source; /* Complete source of the containing file. */
    struct node_list *root;
    bool empty; /* True if the body has only white space and comments. */
    struct tree *next;
};

/* Parses `text` into a list of trees. The top-level tree, named `file`, comes first, followed by
 * the defines in the order in which they end. The trees and a copy of the text are allocated in the
 * arena. With `builtins_only`, Alertmanager's functions are rejected as undefined. */
MUST_CHECK int tree_parse(struct tree **ret, struct str file, struct str text, bool builtins_only,
                          struct arena *a, struct err *err);

/* Converts a byte offset into a line number, counted from 1, and a byte column, counted from 0. */
void tree_position(struct str source, size_t pos, size_t *ret_line, size_t *ret_column);
