/* Implements authors.h. A request's author is the user or program that has sent it.
 *
 * Easy to get wrong: two kinds of clients have this daemon's own process id. The TLS port relays
 * through an unnamed socket pair. The code that deploys new images (managing/releases.h) connects
 * to the API's socket, and forwards the author that was already determined for its own client,
 * either here or by the web page's login check.
 */
#include "applets/daemon/api/authors.h"
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/utsname.h>
#include <unistd.h>
#include "applets/lib/cli/cli.h"
#include "applets/daemon/events/events.h"
#include "applets/daemon/host/in_image.h"
#include "applets/daemon/host/process.h"
#include "http/url.h"
#include "io/clock.h"
#include "io/file.h"

enum { PASSWD_BYTES_MAX = 1 << 20, NAME_KNOWN_MS = 1000 };

static void look_up_user(uid_t uid, char name[AUTHOR_NAME_MAX + 1])
{
	struct buf text;

	(void)snprintf(name, AUTHOR_NAME_MAX + 1, "%u", (unsigned)uid); /* it fits */
	buf_init(&text, PASSWD_BYTES_MAX);
	(void)file_read("/etc/passwd", PASSWD_BYTES_MAX, &text, NULL); /* on failure, use the uid */
	for (struct slice rest = buf_slice(&text); rest.len;) {
		struct slice line = slice_cut(&rest, '\n'), user = slice_cut(&line, ':');
		uint64_t number;

		(void)slice_cut(&line, ':'); /* the password */
		if (slice_to_u64(slice_cut(&line, ':'), UINT32_MAX, &number) < 0 || number != uid)
			continue;
		(void)snprintf(name, AUTHOR_NAME_MAX + 1, "%.*s", SLICE_SHOWN(user));
		break;
	}
	buf_done(&text);
}

static const char *name_user(struct authors *all, uid_t uid)
{
	const uint64_t now_ms = clock_now_ms();

	if (!all->known_name[0] || all->known_user != uid ||
	    now_ms >= all->known_ms + NAME_KNOWN_MS) {
		look_up_user(uid, all->known_name);
		all->known_user = uid;
		all->known_ms = now_ms;
	}
	return all->known_name;
}

/* Returns the author for a client on this host. A container's uid may equal the uid of any person
 * on the host, so only a process that is known to run outside of containers gets a user's name. */
static struct author name_local_client(struct authors *all, struct arena *a,
				       const struct ucred *peer, const char *host)
{
	/* The kernel gives no pid for a process outside of our pid namespace. A host sees the
	 * processes of all its containers, but a daemon in a container may not. */
	const bool is_above_host = peer->pid == 0 && !in_image();
	const enum process_origin origin =
		is_above_host ? PROCESS_BESIDE : process_find_origin(peer->pid);

	switch (origin) {
	case PROCESS_BESIDE:
		return (struct author){ AUTHOR_USER,
					.name = arena_printf(a, "%s@%s", name_user(all, peer->uid),
							     host) };
	case PROCESS_IN_CONTAINER:
		return (struct author){ AUTHOR_CONTAINER,
					.name = arena_printf(a, "container@%s", host) };
	case PROCESS_UNKNOWN:
		break;
	}
	return (struct author){ AUTHOR_UNKNOWN,
				.name = arena_printf(a, "uid-%u@%s", (unsigned)peer->uid, host) };
}

static bool has_socket_path(int fd)
{
	struct sockaddr_un address;
	socklen_t size = sizeof(address);

	return getsockname(fd, (struct sockaddr *)&address, &size) == 0 &&
	       size > sizeof(address.sun_family);
}

static const char *read_claim(struct arena *a, const struct http_head *head, struct slice target)
{
	struct slice claim = { NULL, 0 };

	(void)slice_cut(&target, '?'); /* the path */
	if (http_url_decode(a, http_head_find(head, AUTHOR_HEADER), &claim) < 0 || !claim.len)
		(void)http_query_find(target, "by", a, &claim); /* else it stays empty */
	return claim.len ? arena_str(a, claim) : NULL;
}

/* Returns the user's name for the name in a client certificate. It strips the suffix of
 * "USER.<bootstrap>", which `swarmbox machine` and docker-machine write. */
static const char *name_certified(struct arena *a, const char *name)
{
	const char *dot = strrchr(name, '.');

	if (dot && strcmp(dot, ".<bootstrap>") == 0)
		name = arena_str(a, (struct slice){ name, (size_t)(dot - name) });
	return *name ? name : "(no name)";
}

/* Sets *author to the sender of the request at fd, and returns 1. Returns 0 if the client is this
 * daemon itself (managing/releases.h), whose request already contains the author. Returns
 * ERR_NOT_FOUND if a TLS client has disconnected. */
static int find_author(struct authors *all, struct arena *a, int fd, struct author *author)
{
	struct ucred peer = { .uid = (uid_t)-1 };
	struct utsname host = { 0 };

	(void)getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){ sizeof(peer) });
	(void)uname(&host); /* it cannot fail */
	const struct author *of_run = command_runs_author(all->runs, peer.pid);

	if (of_run) {
		*author = *of_run;
	} else if (peer.uid == (uid_t)-1) {
		*author = (struct author){ AUTHOR_TCP,
					   .name = arena_printf(a, "remote@%s", host.nodename) };
	} else if (peer.pid != getpid()) {
		*author = name_local_client(all, a, &peer, host.nodename);
	} else if (has_socket_path(fd)) {
		return 0;
	} else {
		const char *name = tls_port_client_name(all->port, fd);

		if (!name)
			return ERR_NOT_FOUND;
		*author = (struct author){ AUTHOR_CERTIFICATE, .name = name_certified(a, name) };
	}
	return 1;
}

int authors_mark(struct authors *all, struct arena *a, uint64_t id, struct slice *target)
{
	struct http_head head;
	struct author author;

	if (api_server_head(all->server, id, &head) < 0)
		return ERR_NOT_FOUND;
	const int found = find_author(all, a, api_server_client(all->server, id), &author);

	if (found <= 0)
		return found;
	author.claimed = read_claim(a, &head, *target);
	author.level = author_parse_level(http_head_find(&head, AUTHOR_LEVEL_HEADER));
	*target = author_mark(a, &author, *target);
	/* The parameter `by` is recorded in the history of a project or stack. */
	if (!slice_is(head.method, "GET"))
		*target = slice_of(arena_printf(
			a, "%.*s%s", SLICE_ARGS(*target),
			cli_path(a, "&by=%s", author.claimed ? author.claimed : author.name)));
	return 0;
}

void authors_note(struct authors *all, uint64_t id, const char *action, const char *object_id)
{
	struct event ev = { .kind = EVENT_REQUEST, .request.method = SLICE("POST") };
	struct arena a;

	arena_init(&a);
	ev.request.id = api_server_draw(all->server); /* no client gets the answer */
	ev.request.target = slice_of(cli_path(&a, "/swarm/audit?stale&do=%s&object=%s", action,
					      object_id ? object_id : ""));
	/* on failure, the entry has no author */
	(void)authors_mark(all, &a, id, &ev.request.target);
	daemon_deliver(all->queue, MANAGER, &ev);
	arena_done(&a);
}
