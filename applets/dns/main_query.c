/* `swarmbox dns query NAME`: asks this node's dns. Uses TCP, so the answer is complete. */
#include <poll.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include "applets/dns/main.h"
#include "io/entropy.h"
#include "io/output.h"
#include "io/sock.h"

enum { ANSWER_MS = 20000 };	/* dns itself waits almost so long for three servers */

static void skip_step(void *context)
{
	(void)context;
}

static void add_server_names(void *context, const struct netmap *record)
{
	names_update(context, record);
}

/* Finds the address where this node's dns listens. */
static int find_server(const char *path, uint32_t *address, struct errmsg *msg)
{
	struct names names;
	struct helper_netmap from = { .begin = skip_step, .take = add_server_names,
				      .end = skip_step, .context = &names, .path = path };
	int err;

	names_init(&names);
	err = helper_read(&from, msg);
	file_tail_close(&from.tail);
	*address = 0;
	for (uint32_t i = 0; i < names_count(&names) && !*address; i++)
		*address = names_gateway(&names, i);
	if (err == 0 && !*address)
		err = errmsg_set(msg, ERR_NOT_FOUND, "no network exists on this node, so no dns "
				 "answers here; --listen ADDRESS asks another one");
	names_done(&names);
	return err;
}

static int wait_for_server(int fd, short events)
{
	struct pollfd p = { .fd = fd, .events = events };

	return poll(&p, 1, ANSWER_MS) == 1 ? 0 : ERR_TIMEOUT;
}

static int read_answer_bytes(int fd, uint8_t *to, size_t len)
{
	while (len) {
		ssize_t n = wait_for_server(fd, POLLIN) < 0 ? -1 : recv(fd, to, len, 0);

		if (n <= 0)
			return ERR_UNAVAILABLE;
		to += n;
		len -= (size_t)n;
	}
	return 0;
}

/* Sends the question. Returns the length of the answer, or an error. */
static int exchange_query(int fd, const struct dns_query *q, uint8_t answer[DNS_MESSAGE_MAX],
			  struct errmsg *msg)
{
	uint8_t asked[2 + DNS_QUERY_MAX], size[2];
	size_t n;
	int err = wait_for_server(fd, POLLOUT);

	if (err == 0)
		err = sock_connected(fd, msg);
	else
		errmsg_set(msg, err, "no answer");
	if (err < 0)
		return err;
	n = dns_build_query(asked + 2, q, q->id, 0);
	asked[0] = (uint8_t)(n >> 8);
	asked[1] = (uint8_t)n;
	if (send(fd, asked, n + 2, MSG_NOSIGNAL) < 0 || read_answer_bytes(fd, size, 2) < 0 ||
	    read_answer_bytes(fd, answer, (size_t)size[0] << 8 | size[1]) < 0)
		return errmsg_set(msg, ERR_UNAVAILABLE, "no answer");
	return size[0] << 8 | size[1];
}

/* Builds the question: for an address such as "10.0.1.3" its name, for "_http._tcp.web" a port. */
static int make_query(const char *name, struct dns_query *q)
{
	char text[80];
	struct ip address;
	size_t len = 0;

	*q = (struct dns_query){ .type = name[0] == '_' ? DNS_SRV : DNS_A };
	entropy_fill(&q->id, sizeof(q->id));
	if (ip_parse(slice_of(name), &address) < 0)
		return dns_name_from(slice_of(name), &q->name);
	q->type = DNS_PTR;
	for (int i = sizeof(address.bytes) - 1; i >= 0; i--) {
		const unsigned byte = address.bytes[i];

		if (ip_family(address) == IP_V6)
			len += (size_t)snprintf(text + len, sizeof(text) - len, "%x.%x.", byte & 15,
						byte >> 4);
		else if (i >= IPV4_AT)
			len += (size_t)snprintf(text + len, sizeof(text) - len, "%u.", byte);
	}
	snprintf(text + len, sizeof(text) - len, "%s.arpa",
		 ip_family(address) == IP_V6 ? "ip6" : "in-addr");
	return dns_name_from(slice_of(text), &q->name);
}

/* Returns 1 if the record is of a kind that is printed. */
static int print_record(const uint8_t *answer, size_t len, const struct dns_record *r)
{
	size_t at = (size_t)(r->data - answer);
	uint8_t name[DNS_NAME_MAX];
	char text[DNS_NAME_MAX + 1];

	if ((r->type == DNS_A && r->len == 4) || (r->type == DNS_AAAA && r->len == 16)) {
		output_printf(OUTPUT_OUT, "%s\n",
			      ip_format(ip_unpack((struct slice){ (const char *)r->data, r->len }),
					text));
	} else if (r->type == DNS_PTR && dns_read_name(answer, len, at, name)) {
		dns_name_text(name, text);
		output_printf(OUTPUT_OUT, "%s\n", text);
	} else if (r->type == DNS_SRV && r->len > 6 && dns_read_name(answer, len, at + 6, name)) {
		dns_name_text(name, text);
		output_printf(OUTPUT_OUT, "%s:%u\n", text, r->data[4] << 8 | r->data[5]);
	} else {
		return 0;
	}
	return 1;
}

/* Asks, and prints the answer. is_own: the server is this node's dns. Returns the number of lines,
 * or an error. */
static int ask_and_print(const struct dns_query *q, uint32_t server, uint16_t port, int is_own,
			 struct errmsg *msg)
{
	static uint8_t answer[DNS_MESSAGE_MAX];
	int fd = is_own ? sock_connect_own(server, NETMAP_DNS_PORT, msg) :
			  sock_connect_tcp(ip_of_v4(server), port, msg);
	int len = fd < 0 ? fd : exchange_query(fd, q, answer, msg), lines = 0;
	struct dns_record record;
	size_t at = 0;

	if (fd >= 0)
		close(fd);
	if (len < 0)
		return len;
	if (len < DNS_HEADER || (answer[3] & 15) == DNS_NO_NAME)
		return errmsg_set(msg, ERR_NOT_FOUND, "the name does not exist");
	if ((answer[3] & 15) != DNS_OK)
		return errmsg_set(msg, ERR_UNAVAILABLE, "the host's DNS servers did not answer");
	while (dns_next(answer, (size_t)len, &at, &record))
		lines += print_record(answer, (size_t)len, &record);
	return lines;
}

int dns_query(const char *name, const char *netmap, uint32_t server, uint16_t port)
{
	struct errmsg msg = { { 0 } };
	struct dns_query q;
	int is_own = !server, result = is_own ? find_server(netmap, &server, &msg) : 0;

	if (result == 0 && make_query(name, &q) < 0)
		result = errmsg_set(&msg, ERR_INVALID, "not a name");
	if (result == 0)
		result = ask_and_print(&q, server, port, is_own, &msg);
	if (result < 0) {
		output_printf(OUTPUT_ERR, "swarmbox: dns: query %s: %s\n", name, msg.text);
		return 1;
	}
	/* Scripts expect one line for each task, so IPv6 only stands in for IPv4. */
	if (result == 0 && q.type == DNS_A) {
		q.type = DNS_AAAA;
		(void)ask_and_print(&q, server, port, is_own, &msg);	/* the name exists anyway */
	}
	return 0;
}
