/* Parses and validates YAML numbers, URLs, network addresses and header names the same way as the
 * Go libraries that Alertmanager uses. */
#pragma once

#include "common/base/arena.h"
#include "common/base/err.h"

/* Parses a YAML 1.1 integer as Go does. Accepts a sign, underscores, the prefixes 0x, 0o and 0b,
 * and a leading 0 for octal. */
MUST_CHECK bool scalar_to_i64(struct str s, int64_t *ret);
/* Parses a YAML float, including exponents and the spellings of .inf and .nan. */
MUST_CHECK bool scalar_to_float(struct str s, double *ret);
/* Parses an integer, or a float that is then truncated toward zero. Fails if the value does not fit
 * in an int64_t. */
MUST_CHECK bool scalar_to_integer(struct str s, int64_t *ret);

/* Checks that `url` is an absolute HTTP or HTTPS URL that Go's net/url accepts. It needs a host, a
 * numeric port if any, and valid percent escapes. Control characters and spaces in the host are
 * rejected. Error messages match Alertmanager's. */
MUST_CHECK int config_check_url(struct str url, struct err *err);
/* Checks that Go's net/url can parse `url`. The scheme and host are optional. */
MUST_CHECK int config_check_proxy_url(struct str url, struct err *err);
/* Checks that `address` has the form host:port, [ipv6]:port or :port. The port may be a service
 * name but must not be empty. */
MUST_CHECK int config_check_hostport(struct str address, struct err *err);

/* Returns the canonical capitalization of an HTTP or email header name, such as "Message-Id". An
 * invalid header name is returned unchanged. */
struct str header_canonical(struct arena *a, struct str name);
/* Returns `url` with a trailing slash added to its path if it has none. */
struct str url_with_slash(struct arena *a, struct str url);

/* Truncates a value for quoting in an error message. */
struct str config_truncate_for_error(struct str s);
