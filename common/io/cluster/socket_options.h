/* Socket option helpers for transport.c. They ignore errors because the transport works without
 * these options. */
#pragma once

void socket_set_tcp_option(int fd, int option,
                           int value); /* Sets an option at the IPPROTO_TCP level. */
void socket_reset_at_close(int fd);    /* Makes close() send a TCP reset. Accepts -1. */
/* Enables TCP keepalive, so that the connection closes if the peer does not respond for about twice
 * TRANSPORT_IDLE_S. */
void socket_enable_keepalive(int fd);
int socket_family(int fd);
