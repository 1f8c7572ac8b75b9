/* Implements forward.h. */
#include "applets/dns/forward.h"
#include <arpa/inet.h>
#include <string.h>
#include "base/err.h"
#include "base/mem.h"
#include "codec/netmap.h"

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

int forward_read_servers(struct forward *f, struct slice text)
{
	struct forward_server server;
	int is_new = 0;
	uint32_t n = 0;

	while (text.data && n < FORWARD_SERVERS_MAX) {
		struct slice line = slice_trim(slice_cut(&text, '\n')), word = line;

		for (size_t i = 0; i < line.len; i++)
			if (line.data[i] == ' ' || line.data[i] == '\t') {
				word.len = i;
				break;
			}
		line = slice_trim((struct slice){ line.data + word.len, line.len - word.len });
		if (!slice_is(word, "nameserver") || parse_server(line, &server) < 0)
			continue;
		is_new |= !is_same_server(&f->servers[n], &server);
		f->servers[n++] = server;
	}
	is_new |= n != f->server_count;
	f->server_count = n;
	if (is_new)
		f->first = 0;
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

uint32_t forward_try(struct forward *f, struct forward_question *question,
		     const uint64_t random[2])
{
	uint32_t wait_ms = FORWARD_TRY_MS + FORWARD_TRY_MS / 2U * question->tries;

	if (question->tries == FORWARD_TRIES || question->is_ending || f->server_count == 0)
		return 0;
	/* The first server did not answer: begin later questions with the next one. */
	if (question->tries == 1 &&
	    is_same_server(&question->server, &f->servers[f->first % f->server_count]))
		f->first++;
	question->server = f->servers[(f->first + (question->tries > 1)) % f->server_count];
	question->tries++;
	question->by_tcp = 0;
	question->asked_len = (uint16_t)dns_build_query(question->asked, &question->query,
							(uint16_t)random[0], random[1]);
	return wait_ms;
}

void forward_by_tcp(struct forward_question *question, uint16_t id)
{
	question->by_tcp = 1;
	question->asked_len = (uint16_t)dns_build_query(question->asked, &question->query, id, 0);
}

void forward_answered(struct forward *f, const struct forward_question *question)
{
	for (uint32_t i = 0; i < f->server_count; i++)
		if (is_same_server(&f->servers[i], &question->server))
			f->first = i;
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
