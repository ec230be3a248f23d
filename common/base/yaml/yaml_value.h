/* What a scalar means by YAML 1.1's rules as Go's yaml.v2 has them: words for bools, four notations
 * of integers, underscores between digits, no base 60. Timestamps stay texts. */
#pragma once

#include "common/base/yaml/yaml.h"

enum yaml_type {
    YAML_IS_NULL,
    YAML_IS_BOOL,
    YAML_IS_INT,
    YAML_IS_UINT,
    YAML_IS_FLOAT,
    YAML_IS_TEXT
};

struct yaml_value {
    enum yaml_type type;
    union {
        bool b;
        int64_t i;
        uint64_t u; /* YAML_IS_UINT: beyond INT64_MAX */
        double f;   /* may be infinite or no number */
    };
};

/* Of a YAML_NULL or YAML_SCALAR. False when its tag says another type than its text has; an
 * unknown tag makes it a text. */
MUST_CHECK bool yaml_resolve(const struct yaml_node *n, struct yaml_value *ret);

/* The same of a plain scalar without a tag. */
struct yaml_value yaml_resolve_plain(struct str text);

/* What a !!binary holds: base64, padded, line breaks skipped. False when it is none. */
MUST_CHECK bool yaml_decode_binary(struct str text, struct arena *a, struct str *ret);
