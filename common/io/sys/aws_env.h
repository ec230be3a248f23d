/* What Amazon's tools take from a process: AWS_… variables and the shared files below ~/.aws. */
#pragma once

#include "common/core/integrations/services/aws_credentials.h"

#define AWS_FILE_BYTES_MAX KIB(64)

struct aws_env;
struct receivers;

struct aws_env *aws_env_new(void);    /* empty */
void aws_env_free(struct aws_env *e); /* NULL is fine */
/* Reads it all if one of them is Amazon's; it stays empty else. At a reload again, so that keys can
 * be changed: what was lent before has changed, too. A file that is not there is empty; one that
 * can't be read is told in the log. */
void aws_env_read(struct aws_env *e, const struct receivers *receivers);
const struct aws_environment *aws_env_get(const struct aws_env *e); /* lent; lives as long as e */
