/* Determines the type and value of a scalar under YAML 1.1 as implemented by Go's yaml.v2. Words
 * such as yes and off are booleans, integers may use base 2, 8, 10 or 16 (but not 60), and digits
 * may be separated by underscores. Timestamps remain strings. */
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
        uint64_t u; /* YAML_IS_UINT is only used for values above INT64_MAX. */
        double f;   /* May be infinite or NaN. */
    };
};

/* Resolves a YAML_NULL or YAML_SCALAR node. Returns false if its text does not have the type that
 * its tag requires. A value with an unknown tag is a string. */
MUST_CHECK bool yaml_resolve(const struct yaml_node *n, struct yaml_value *ret);

/* Resolves an unquoted scalar that has no tag. */
struct yaml_value yaml_resolve_plain(struct str text);

/* Decodes a !!binary value, which is padded base64 with optional line breaks. Returns false if it
 * is invalid. */
MUST_CHECK bool yaml_decode_binary(struct str text, struct arena *a, struct str *ret);
