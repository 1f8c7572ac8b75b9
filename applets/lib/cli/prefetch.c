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

void prefetch_init(struct prefetch *prefetch)
{
	*prefetch = (struct prefetch){};
	buf_init(&prefetch->announced, CLI_TEXT_MAX);
	arena_init(&prefetch->arena);
}

void prefetch_forget(struct prefetch *prefetch)
{
	if (!prefetch)
		return;
	buf_done(&prefetch->announced);
	arena_done(&prefetch->arena);
	prefetch_init(prefetch);
}

void prefetch_announce(struct cli *cli, const char *path)
{
	if (cli->ahead && !cli->no_leader && !strpbrk(path, " \r\n"))
		buf_add(&cli->ahead->announced, path, strlen(path) + 1);
}

/* Removes one announcement of the path, if there is one. */
static void drop_announcement(struct prefetch *prefetch, const char *path)
{
	const size_t len = strlen(path) + 1;

	for (size_t at = 0; at < prefetch->announced.len;
	     at += strlen(prefetch->announced.data + at) + 1) {
		char *next = prefetch->announced.data + at;

		if (strcmp(next, path) != 0)
			continue;
		prefetch->announced.len -= len;
		memmove(next, next + len, prefetch->announced.len - at);
		return;
	}
}

static bool is_plain_read(const struct cli_request *r)
{
	return (!r->method || strcmp(r->method, "GET") == 0) && !r->piece && !r->headers &&
	       !r->registry_auth;
}

bool prefetch_take(struct prefetch *prefetch, const struct cli_request *r, struct arena *a,
		   struct cli_answer *answer)
{
	if (!prefetch || !is_plain_read(r)) {
		prefetch_forget(prefetch);
		return false;
	}
	drop_announcement(prefetch, r->path);
	for (uint32_t i = 0; i < prefetch->sent.answered; i++) {
		const struct http_follower *one = &prefetch->sent.items[i];

		if (!one->status || !prefetch->reads[i].uses ||
		    strcmp(prefetch->reads[i].path, r->path) != 0)
			continue;
		prefetch->reads[i].uses--;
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

/* Returns true if the manager answers from a state that the leader has confirmed. */
static bool is_read_of_state(const char *path)
{
	static const char *const starts[] = { "/services", "/tasks",	"/secrets",
					      "/configs",  "/networks", "/swarm/stacks/" };
	int is_read = strcmp(path, CLI_SWARM) == 0 || strcmp(path, "/nodes") == 0;

	for (size_t i = 0; i < sizeof(starts) / sizeof(*starts); i++)
		is_read |= slice_has_prefix(slice_of(path), starts[i]);
	return is_read && !strstr(path, "stale");
}

static void add_follower(struct prefetch *prefetch, const char *path, int is_confirmed)
{
	struct http_followers *all = &prefetch->sent;
	const char *target = path;

	if (is_confirmed)
		target = arena_printf(&prefetch->arena, "%s%cconfirmed", path,
				      strchr(path, '?') ? '&' : '?');
	prefetch->reads =
		arena_grow(&prefetch->arena, prefetch->reads, all->count, sizeof(*prefetch->reads));
	prefetch->reads[all->count] = (struct prefetch_read){ path, 1 };
	all->items = arena_grow(&prefetch->arena, all->items, all->count, sizeof(*all->items));
	all->items[all->count++] = (struct http_follower){ .target = slice_of(target) };
}

static struct prefetch_read *find_sent_read(const struct prefetch *prefetch, const char *path)
{
	for (uint32_t i = 0; i < prefetch->sent.count; i++)
		if (strcmp(prefetch->reads[i].path, path) == 0)
			return &prefetch->reads[i];
	return nullptr;
}

static bool is_company_full(const struct prefetch *prefetch, bool is_parallel, size_t bytes)
{
	return is_parallel ? prefetch->sent.count == PREFETCH_PARALLEL_MAX :
			     bytes >= PREFETCH_BYTES_MAX;
}

struct prefetch_batch prefetch_next_batch(struct prefetch *prefetch, const char *path)
{
	const bool is_parallel = is_read_of_node(path);
	struct slice rest = prefetch ? buf_slice(&prefetch->announced) : SLICE("");

	if (!rest.len || is_read_of_node(rest.data) != is_parallel)
		return (struct prefetch_batch){};
	prefetch->has_read &=
		prefetch->sent.count && prefetch->sent.answered == prefetch->sent.count;
	prefetch->has_read |= is_read_of_state(path);
	arena_reset(&prefetch->arena);
	prefetch->reads = nullptr;
	prefetch->sent = (struct http_followers){ .arena = &prefetch->arena };
	for (size_t bytes = 0; rest.len && is_read_of_node(rest.data) == is_parallel &&
			       !is_company_full(prefetch, is_parallel, bytes);) {
		const char *next = arena_str(&prefetch->arena, slice_cut(&rest, '\0'));
		struct prefetch_read *same = find_sent_read(prefetch, next);

		if (same) {
			same->uses++;
			continue;
		}
		add_follower(prefetch, next, prefetch->has_read && is_read_of_state(next));
		prefetch->has_read |= is_read_of_state(next);
		bytes += strlen(next) + REQUEST_BYTES;
	}
	buf_consume(&prefetch->announced, prefetch->announced.len - rest.len);
	return (struct prefetch_batch){ &prefetch->sent, is_parallel };
}
