/* Implements prefetch.h. To answer a read, the manager needs a round trip to the other managers to
 * confirm its state. After one confirmation, the state is recent enough for all reads until the
 * next change or pause. */
#include "applets/lib/cli/prefetch.h"
#include <string.h>
#include "http/url.h"

enum { REQUEST_BYTES = 96 }; /* the size of a request without its path */

struct prefetch_read {
	const char *path;
	uint32_t uses; /* how many requests its answer may still serve */
};

void prefetch_init(struct prefetch *h)
{
	*h = (struct prefetch){};
	buf_init(&h->announced, CLI_TEXT_MAX);
	arena_init(&h->arena);
}

void prefetch_forget(struct prefetch *h)
{
	if (!h)
		return;
	buf_done(&h->announced);
	arena_done(&h->arena);
	prefetch_init(h);
}

void prefetch_announce(struct cli *cli, const char *path)
{
	if (cli->ahead && !cli->no_leader && !strpbrk(path, " \r\n"))
		buf_add(&cli->ahead->announced, path, strlen(path) + 1);
}

/* Removes one announcement of the path, if there is one. */
static void drop_announcement(struct prefetch *h, const char *path)
{
	const size_t len = strlen(path) + 1;

	for (size_t at = 0; at < h->announced.len; at += strlen(h->announced.data + at) + 1) {
		char *next = h->announced.data + at;

		if (strcmp(next, path) != 0)
			continue;
		h->announced.len -= len;
		memmove(next, next + len, h->announced.len - at);
		return;
	}
}

static bool is_plain_read(const struct cli_request *r)
{
	return (!r->method || strcmp(r->method, "GET") == 0) && !r->piece && !r->headers &&
	       !r->registry_auth;
}

bool prefetch_take(struct prefetch *h, const struct cli_request *r, struct arena *a,
		   struct cli_answer *answer)
{
	if (!h || !is_plain_read(r)) {
		prefetch_forget(h);
		return false;
	}
	drop_announcement(h, r->path);
	for (uint32_t i = 0; i < h->sent.answered; i++) {
		const struct http_follower *one = &h->sent.items[i];

		if (!one->status || !h->reads[i].uses || strcmp(h->reads[i].path, r->path) != 0)
			continue;
		h->reads[i].uses--;
		answer->status = one->status;
		answer->body = arena_copy(a, one->body);
		return true;
	}
	return false;
}

/* Returns true for a read that the manager passes to a node's engine
 * (manager/api/engine_routing.h). */
static bool is_read_of_node(const char *target)
{
	struct slice query = slice_of(target), parts[2];
	const struct slice path = slice_cut(&query, '?');

	return http_path_match(path, "/containers/{}/{}", parts) ||
	       http_path_match(path, "/nodes/{}/containers/json", parts) ||
	       http_path_match(path, "/nodes/{}/images/{}/json", parts);
}

/* Returns 1 if the manager answers from a state that the leader has confirmed. */
static int is_read_of_state(const char *path)
{
	static const char *const starts[] = { "/services", "/tasks",	"/secrets",
					      "/configs",  "/networks", "/swarm/stacks/" };
	int is_read = strcmp(path, CLI_SWARM) == 0 || strcmp(path, "/nodes") == 0;

	for (size_t i = 0; i < sizeof(starts) / sizeof(*starts); i++)
		is_read |= slice_has_prefix(slice_of(path), starts[i]);
	return is_read && !strstr(path, "stale");
}

static void add_follower(struct prefetch *h, const char *path, int is_confirmed)
{
	struct http_followers *all = &h->sent;
	const char *target = path;

	if (is_confirmed)
		target = arena_printf(&h->arena, "%s%cconfirmed", path,
				      strchr(path, '?') ? '&' : '?');
	h->reads = arena_grow(&h->arena, h->reads, all->count, sizeof(*h->reads));
	h->reads[all->count] = (struct prefetch_read){ path, 1 };
	all->items = arena_grow(&h->arena, all->items, all->count, sizeof(*all->items));
	all->items[all->count++] = (struct http_follower){ .target = slice_of(target) };
}

static struct prefetch_read *find_sent_read(const struct prefetch *h, const char *path)
{
	for (uint32_t i = 0; i < h->sent.count; i++)
		if (strcmp(h->reads[i].path, path) == 0)
			return &h->reads[i];
	return nullptr;
}

static bool is_company_full(const struct prefetch *h, bool is_parallel, size_t bytes)
{
	return is_parallel ? h->sent.count == PREFETCH_PARALLEL_MAX : bytes >= PREFETCH_BYTES_MAX;
}

struct prefetch_batch prefetch_next_batch(struct prefetch *h, const char *path)
{
	const bool is_parallel = is_read_of_node(path);
	struct slice rest = h ? buf_slice(&h->announced) : SLICE("");

	if (!rest.len || is_read_of_node(rest.data) != is_parallel)
		return (struct prefetch_batch){};
	h->has_read &= h->sent.count && h->sent.answered == h->sent.count;
	h->has_read |= is_read_of_state(path);
	arena_reset(&h->arena);
	h->reads = nullptr;
	h->sent = (struct http_followers){ .arena = &h->arena };
	for (size_t bytes = 0; rest.len && is_read_of_node(rest.data) == is_parallel &&
			       !is_company_full(h, is_parallel, bytes);) {
		const char *next = arena_str(&h->arena, slice_cut(&rest, '\0'));
		struct prefetch_read *same = find_sent_read(h, next);

		if (same) {
			same->uses++;
			continue;
		}
		add_follower(h, next, h->has_read && is_read_of_state(next));
		h->has_read |= is_read_of_state(next);
		bytes += strlen(next) + REQUEST_BYTES;
	}
	buf_consume(&h->announced, h->announced.len - rest.len);
	return (struct prefetch_batch){ &h->sent, is_parallel };
}
