/* What transport.c asks of a socket. A failure changes nothing that it relies on. */
#pragma once

void socket_set(int fd, int option, int value); /* of TCP */
void socket_reset_at_close(int fd);             /* -1 is fine */
/* The connection ends when the other host has not answered for TRANSPORT_IDLE_S and a while. */
void socket_notice_lost(int fd);
int socket_family(int fd);
