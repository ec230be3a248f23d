/* The number of the protocol between tocsin's own nodes. It increases with each release that
 * changes the protocol. A node works with peers that have the same or the previous number. */
#pragma once

#define PROTOCOL 2
