/* Generates the shell scripts of "tocsinctl init", and the instructions that it prints. `binaries`
 * is the directory that contains the running tocsinctl. */
#pragma once

#include "common/base/buf.h"
#include "common/cli/init/plan.h"

/* The scripts that start and stop a setup on this machine. */
void init_start_script(struct buf *b, const struct plan *p, const char *binaries);
void init_stop_script(struct buf *b, const struct plan *p);
/* The script that installs a node's files on its host. */
void init_install_script(struct buf *b, const struct plan *p, const struct plan_node *n);
/* The scripts that copy renewed certificates to the hosts, and that schedule the renewal. */
void init_push_script(struct buf *b, const struct plan *p);
void init_renewal_script(struct buf *b, const struct plan *p);
/* The wrapper that runs tocsinctl with the addresses and the login of this setup. */
void init_wrapper_script(struct buf *b, const struct plan *p, const char *binaries);

/* Describes the result, and lists the commands that start the setup and send a test page. */
void init_next_steps(struct buf *b, const struct plan *p, const char *directory);
