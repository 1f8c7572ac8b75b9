/* loopback.h - sockets for tests that run in parallel. I/O. */
#ifndef SB_UNIT_LOOPBACK_H
#define SB_UNIT_LOOPBACK_H
#include <stdint.h>

/* Returns a loopback address that no other process uses, so that tests never share a port. */
uint32_t loopback_address(void);
/* Reads available bytes. Returns 1 if the other end has closed the connection. */
int loopback_is_closed(int fd);
#endif
