/* Implements loopback.h. */
#include "loopback.h"
#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>

uint32_t loopback_address(void)
{
	return 0x7f000001 | ((uint32_t)getpid() & 0xffff) << 8;
}

int loopback_is_closed(int fd)
{
	char bytes[1000];
	ssize_t n;

	do
		n = recv(fd, bytes, sizeof(bytes), MSG_DONTWAIT);
	while (n > 0);
	return n == 0 || errno != EAGAIN;
}
