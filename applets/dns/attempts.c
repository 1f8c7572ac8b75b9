/* Implements attempts.h. */
#include "applets/dns/attempts.h"

/* The first pause is the timeout divided by this. With 5 s, a datagram is repeated at 1, 3 and 7
 * s. */
enum { REPEAT_PART = 5 };

static uint64_t earlier_ms(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

/* Returns when the next server may be asked. */
static uint64_t end_of_turn_ms(const struct forward *f, const struct attempt *a, uint32_t server)
{
	return a->began_ms + (f->servers[server].is_silent ? ATTEMPTS_HEAD_START_MS :
							     f->timeout_ms - ATTEMPTS_EARLY_MS);
}

/* Returns the time until which the query waits for this attempt. glibc asks twice from one socket,
 * so it accepts an answer for two timeouts. A silent server does not delay another server's
 * error. */
static uint64_t end_of_hope_ms(const struct attempts *all, const struct forward *f, uint32_t server)
{
	const struct attempt *a = &all->at[server];

	if (!a->was_silent || !f->servers[server].is_silent)
		return a->began_ms + 2 * (uint64_t)f->timeout_ms - ATTEMPTS_EARLY_MS;
	for (uint32_t i = 0; i < f->server_count; i++) {
		if (all->at[i].errors == ATTEMPTS_ERRORS_MAX)
			return end_of_turn_ms(f, a, server);
	}
	return a->began_ms + f->timeout_ms - ATTEMPTS_EARLY_MS;
}

struct attempts_order attempts_step(struct attempts *all, struct forward *f, uint64_t now_ms)
{
	const uint32_t pause_ms = f->timeout_ms / REPEAT_PART;
	uint64_t due_ms = UINT64_MAX, end_ms = 0;

	for (uint32_t i = 0; i < f->server_count; i++) {
		struct forward_server *server = &f->servers[i];
		struct attempt *a = &all->at[i];

		if (a->errors == ATTEMPTS_ERRORS_MAX)
			continue;
		if (!a->is_open) {
			a->is_open = true;
			a->began_ms = a->errors ? a->began_ms : now_ms;
			a->repeat_ms = now_ms + pause_ms;
			a->was_silent = server->is_silent;
			return (struct attempts_order){ ATTEMPTS_ASK, .server = i };
		}
		if (now_ms >= a->repeat_ms) {
			a->repeat_ms = now_ms + (now_ms - a->began_ms) + pause_ms;
			return (struct attempts_order){ ATTEMPTS_REPEAT, .server = i };
		}
		if (!a->is_overdue && now_ms >= end_of_turn_ms(f, a, i)) {
			a->is_overdue = true;
			server->is_silent |= server->heard_ms < a->began_ms;
			if (server->is_silent)
				return (struct attempts_order){ ATTEMPTS_WATCH, .server = i };
		}
		if (end_ms < end_of_hope_ms(all, f, i))
			end_ms = end_of_hope_ms(all, f, i);
		due_ms = earlier_ms(due_ms, a->repeat_ms);
		if (!a->is_overdue) {
			due_ms = earlier_ms(due_ms, end_of_turn_ms(f, a, i));
			break;
		}
	}
	if (now_ms >= end_ms)
		return (struct attempts_order){ .action = ATTEMPTS_GIVE_UP };
	return (struct attempts_order){ ATTEMPTS_WAIT, .until_ms = earlier_ms(due_ms, end_ms) };
}

void attempts_failed(struct attempts *all, uint32_t server)
{
	all->at[server].is_open = false;
	all->at[server].errors++;
}

void attempts_prolong(struct attempts *all, uint32_t server, uint64_t now_ms)
{
	all->at[server].began_ms = now_ms;
}

void attempts_heard(struct forward *f, uint32_t server, uint64_t now_ms)
{
	f->servers[server].heard_ms = now_ms;
	f->servers[server].is_silent = false;
}

/* Limits how long a fallback server's answer is cached, so that the answer does not stay in use
 * after a preferred server has recovered. */
uint32_t attempts_ttl_s(const struct forward *f, uint32_t server, const struct dns_reply *reply)
{
	for (uint32_t i = 0; i < server; i++) {
		if (!f->servers[i].is_silent || reply->code != DNS_OK)
			return 0;
	}
	return server && reply->ttl > ATTEMPTS_FALLBACK_TTL_S ? ATTEMPTS_FALLBACK_TTL_S :
								reply->ttl;
}
