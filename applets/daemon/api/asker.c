/* Implements asker.h. Clients for which the kernel reports no pid are treated as one group. These
 * are clients over plain TCP, and clients outside of this process's pid namespace. */
#include "applets/daemon/api/asker.h"
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

enum { PEER_PIDFD = 77 }; /* SO_PEERPIDFD, which musl lacks */

/* Returns the inode of the client's pidfd, or 0. Since Linux 6.9, this inode identifies a process
 * in any pid namespace. */
static uint32_t find_peers_inode(int fd)
{
	struct stat s = { 0 };
	int process;

	if (getsockopt(fd, SOL_SOCKET, PEER_PIDFD, &process, &(socklen_t){ sizeof(process) }) < 0)
		return 0;
	(void)fstat(process, &s); /* on failure, the inode stays 0 */
	close(process);
	return (uint32_t)s.st_ino;
}

struct asker asker_identify(const struct tls_port *port, int fd)
{
	struct ucred peer = { 0 };

	if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){ sizeof(peer) }) < 0 ||
	    peer.pid <= 0)
		return (struct asker){ UINT32_MAX, find_peers_inode(fd) };
	if (peer.pid == getpid())
		return tls_port_asker(port, fd);
	const pid_t group = getpgid(peer.pid);

	return (struct asker){ group > 0 ? (uint32_t)group : UINT32_MAX, (uint32_t)peer.pid };
}

struct slice asker_mark(const struct tls_port *port, int fd, struct slice target, struct buf *out)
{
	struct slice query = target, path = slice_cut(&query, '?');

	/* Leave paths under /v1/, the most frequent requests, unchanged. Add the parameter `asker`
	 * to all others, because the paths that open a stream have many spellings. */
	if (slice_has_prefix(path, "/v1/"))
		return target;
	const struct asker who = asker_identify(port, fd);

	buf_printf(out, "%.*s?asker=%u.%u%s%.*s", SLICE_ARGS(path), who.group, who.process,
		   query.len ? "&" : "", SLICE_ARGS(query));
	return buf_slice(out);
}
