/* Implements adverts.h. */
#include "applets/daemon/host/adverts.h"
#include <errno.h>
#include <net/if.h>
#include <netinet/icmp6.h>
#include <unistd.h>
#include "applets/daemon/store/datadir.h"
#include "applets/lib/engine/bridge.h"
#include "io/dir.h"
#include "io/file.h"
#include "io/log.h"
#include "io/sock.h"

#define ADVERTS_FILE "%s/" DATADIR_ADVERTS
#define IPV6_SETTING "%s/ipv6/conf/%s/%s"

enum { NAMES_BYTES_MAX = 1 << 20 }; /* 65,000 interfaces */

static bool has_setting(const char *path, const char *value)
{
	struct buf text;
	bool has;

	buf_init(&text, 64);
	has = file_read(path, text.max, &text, NULL) == 0 &&
	      slice_is(slice_trim(buf_slice(&text)), value);
	buf_done(&text);
	return has;
}

/* Returns true if the setting was 1, and is 2 now. */
static bool raise_accept_ra(const char *path)
{
	return has_setting(path, "1") && file_append(path, SLICE("2\n"), NULL) == 0;
}

/* Asks the interface's routers for an advertisement (RFC 4861, 6.3.7), because they may otherwise
 * send one only every half hour (6.2.1). If the interface has no address yet, this fails, and the
 * kernel asks later. */
static void solicit_routers(const char *interface)
{
	const struct nd_router_solicit question = { .nd_rs_type = ND_ROUTER_SOLICIT };
	union sock_address all = sock_address_of((struct ip){ { 0xff, 2, [15] = 2 } }, 0);
	const int hops = 255; /* routers ignore a solicitation with another hop limit */
	int fd;

	all.v6.sin6_scope_id = if_nametoindex(interface);
	fd = all.v6.sin6_scope_id ? socket(AF_INET6, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_ICMPV6) : -1;
	if (fd < 0)
		return;
	if (setsockopt(fd, IPPROTO_IPV6, IPV6_MULTICAST_HOPS, &hops, sizeof(hops)) == 0)
		(void)sendto(fd, &question, sizeof(question), MSG_DONTWAIT, &all.any,
			     sock_address_size(&all));
	close(fd);
}

void adverts_keep(const char *settings, const char *data_dir)
{
	struct errmsg msg = { "" };
	struct buf names;
	struct arena a;
	struct dir all = { .error = ENOENT };

	arena_init(&a);
	buf_init(&names, NAMES_BYTES_MAX);
	if (has_setting(arena_printf(&a, IPV6_SETTING, settings, "all", "forwarding"), "0"))
		all = dir_open(arena_printf(&a, "%s/ipv6/conf", settings));
	while (dir_next(&all)) {
		const char *path = arena_printf(&a, IPV6_SETTING, settings, all.name, "accept_ra");
		const struct slice name = slice_of(all.name);

		/* Containers must not become the host's router. */
		if (slice_is(name, "default") || slice_is(name, "all") ||
		    slice_has_prefix(name, BRIDGE_INTERFACE_PREFIX))
			continue;
		if (raise_accept_ra(path) || has_setting(path, "2"))
			buf_printf(&names, "%s\n", all.name);
	}
	if (!all.error && file_write(arena_printf(&a, ADVERTS_FILE, data_dir), buf_slice(&names),
				     0600, FILE_DURABLE, &msg) < 0)
		log_printf(LOG_ERROR, "%s; after a boot, the host may lack its IPv6 default route",
			   msg.text);
	buf_done(&names);
	arena_done(&a);
}

void adverts_restore(const char *settings, const char *data_dir)
{
	struct buf names;
	struct arena a;

	arena_init(&a);
	buf_init(&names, NAMES_BYTES_MAX);
	/* Most nodes lack the file. */
	(void)file_read(arena_printf(&a, ADVERTS_FILE, data_dir), names.max, &names, NULL);
	for (struct slice rest = buf_slice(&names); rest.len;) {
		const char *name = arena_str(&a, slice_cut(&rest, '\n'));

		if (raise_accept_ra(arena_printf(&a, IPV6_SETTING, settings, name, "accept_ra")))
			solicit_routers(name);
	}
	buf_done(&names);
	arena_done(&a);
}
