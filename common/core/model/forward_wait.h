/* The suppression cause of an alert that is waiting for its route's group_wait at an edge. */
#pragma once

#define FORWARD_WAIT_CAUSE "muted:group_wait"
