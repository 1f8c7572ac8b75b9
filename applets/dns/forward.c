/* Implements forward.h. */
#include "applets/dns/forward.h"
#include <arpa/inet.h>
#include <string.h>
#include "base/err.h"
#include "base/mem.h"
#include "applets/lib/net/netmap.h"

static int parse_server(struct slice text, struct forward_server *server)
{
	const struct slice address = slice_cut(&text, '%');

	*server = (struct forward_server){ .port = 53 };
	if (text.len >= sizeof(server->zone) ||
	    ip_parse_port(address, &server->address, &server->port) < 0)
		return ERR_INVALID;
	/* Routers often name their link-local address, which is useless without its zone. */
	if (!ip_is_link_local(server->address))
		return 0;
	if (!text.len)
		return ERR_INVALID;
	memcpy(server->zone, text.data, text.len);
	return 0;
}

static int is_same_server(const struct forward_server *a, const struct forward_server *b)
{
	return ip_equal(a->address, b->address) && a->port == b->port &&
	       strcmp(a->zone, b->zone) == 0;
}

static void read_timeout(struct forward *f, struct slice options)
{
	for (; options.len; options.data++, options.len--) {
		struct slice rest = options, word = slice_cut(&rest, ' ');
		uint64_t s;

		word = slice_cut(&word, '\t');
		if (!slice_has_prefix(word, "timeout:") ||
		    slice_to_u64(slice_after(word, "timeout:"), UINT32_MAX, &s) < 0)
			continue;
		s = s < FORWARD_TIMEOUT_MAX_S ? s : FORWARD_TIMEOUT_MAX_S;
		f->timeout_ms = (s ? (uint32_t)s : 1) * 1000;
	}
}

int forward_read_servers(struct forward *f, struct slice text)
{
	struct forward_server server;
	int is_new = 0;
	uint32_t n = 0;

	f->timeout_ms = FORWARD_TIMEOUT_S * 1000;
	while (text.data) {
		struct slice line = slice_trim(slice_cut(&text, '\n')), word = line;

		for (size_t i = 0; i < line.len; i++)
			if (line.data[i] == ' ' || line.data[i] == '\t') {
				word.len = i;
				break;
			}
		line = slice_trim((struct slice){ line.data + word.len, line.len - word.len });
		if (slice_is(word, "options"))
			read_timeout(f, line);
		if (!slice_is(word, "nameserver") || n == FORWARD_SERVERS_MAX ||
		    parse_server(line, &server) < 0)
			continue;
		if (n >= f->server_count || !is_same_server(&f->servers[n], &server)) {
			f->servers[n] = server;
			is_new = 1;
		}
		n++;
	}
	is_new |= n != f->server_count;
	f->server_count = n;
	return is_new;
}

static uint16_t *waiters_of(struct forward *f, const struct sockaddr_in *client)
{
	return &f->each[((client->sin_addr.s_addr ^ f->seed) * 2654435761u) >> 24];
}

static struct forward_question **bucket_of(struct forward *f, const struct dns_query *q)
{
	return &f->questions[dns_hash(q, f->seed) % FORWARD_BUCKETS];
}

static struct forward_question *find_question(struct forward *f, const struct dns_query *q)
{
	struct forward_question *at = *bucket_of(f, q);

	while (at && !(at->query.type == q->type && at->query.dnssec == q->dnssec &&
		       at->query.unchecked == q->unchecked && at->query.name.len == q->name.len &&
		       memcmp(at->query.name.bytes, q->name.bytes, q->name.len) == 0))
		at = at->next;
	return at;
}

/* Returns 1 if there would be too many with `more` questions. Each of those that end soon has a
 * client, too. */
static int is_over(const struct forward *f, uint32_t more)
{
	return f->question_count + more > FORWARD_QUESTIONS_MAX + f->ending ||
	       f->waiter_count + more > FORWARD_WAITERS_MAX + f->ending;
}

/* Returns the counter of the client that waits for the most answers. */
static const uint16_t *most_waiting(const struct forward *f)
{
	const uint16_t *most = f->each;

	for (unsigned i = 1; i < FORWARD_CLIENTS; i++)
		most = f->each[i] > *most ? &f->each[i] : most;
	return most;
}

int forward_ask(struct forward *f, const struct dns_query *q, void *from,
		const struct sockaddr_in *client, struct forward_question **question)
{
	struct forward_question *at = find_question(f, q);
	size_t size = (size_t)q->name.len + 4;
	struct forward_waiter *w;

	*question = NULL;
	if (f->server_count == 0)
		return ERR_NOT_FOUND;
	if (*waiters_of(f, client) >= FORWARD_EACH_MAX ||
	    (is_over(f, 1) && *waiters_of(f, client) + 1 >= *most_waiting(f)))
		return ERR_LIMIT;
	if (!at) {
		at = mem_new(sizeof(*at));
		at->query = *q;
		at->query.question = NULL;
		at->next = *bucket_of(f, q);
		*bucket_of(f, q) = at;
		f->question_count++;
		*question = at;
	}
	w = mem_new(sizeof(*w) + size);
	w->from = from;
	w->client = *client;
	w->query = *q;
	memcpy(w->question, q->question, size);
	w->query.question = w->question;
	w->next = at->waiters;
	at->waiters = w;
	f->waiter_count++;
	++*waiters_of(f, client);
	return 0;
}

struct forward_question *forward_excess(struct forward *f)
{
	const uint16_t *most;

	if (!is_over(f, 0))
		return NULL;
	most = most_waiting(f);
	for (unsigned i = 0; i < FORWARD_BUCKETS; i++)
		for (struct forward_question *q = f->questions[i]; q; q = q->next)
			if (!q->is_ending && q->waiters &&
			    waiters_of(f, &q->waiters->client) == most) {
				q->is_ending = 1;
				f->ending++;
				return q;
			}
	return NULL;
}

static struct forward_waiter *unlink_waiter(struct forward *f, struct forward_waiter **at)
{
	struct forward_waiter *w = *at;

	if (!w)
		return NULL;
	*at = w->next;
	f->waiter_count--;
	--*waiters_of(f, &w->client);
	return w;
}

struct forward_waiter *forward_take_waiter(struct forward *f, struct forward_question *question)
{
	return unlink_waiter(f, &question->waiters);
}

void forward_end(struct forward *f, struct forward_question *question)
{
	struct forward_question **at = bucket_of(f, &question->query);

	while (question->waiters)
		mem_free(unlink_waiter(f, &question->waiters));
	while (*at != question)
		at = &(*at)->next;
	*at = question->next;
	f->question_count--;
	f->ending -= question->is_ending;
	mem_free(question);
}

void forward_forget(struct forward *f, const void *from)
{
	for (unsigned i = 0; i < FORWARD_BUCKETS; i++)
		for (struct forward_question *q = f->questions[i]; q; q = q->next)
			for (struct forward_waiter **at = &q->waiters; *at;)
				if ((*at)->from == from)
					mem_free(unlink_waiter(f, at));
				else
					at = &(*at)->next;
}
