/* Implements host_values.h. */
#include "applets/machine/host_values.h"
#include <string.h>

enum { PORT_MAX = 65535 };

static struct strings split_given(struct machine *m, const struct setting *s, struct strings given)
{
	const char *variable = s->variable ? m->world->env(m->world, s->variable) : NULL;
	int is_path = strcmp(s->key, "SSHKey") == 0;
	struct strings all = { NULL, 0 };

	if (!given.count && variable && *variable)
		given = (struct strings){ &variable, 1 };
	for (uint32_t i = 0; i < given.count; i++) {
		for (struct slice rest = slice_of(given.items[i]); rest.data;) {
			struct slice one = slice_cut(&rest, is_path ? '\0' : ',');

			all.items = arena_grow(m->arena, all.items, all.count, sizeof(*all.items));
			all.items[all.count++] =
				arena_str(m->arena, is_path ? one : slice_trim(one));
		}
	}
	return all;
}

int host_values_take(struct machine *m, const struct setting *s, struct strings given,
		     struct host_values_place place, struct errmsg *msg)
{
	struct strings all = split_given(m, s, given);
	int is_address = strcmp(s->key, MACHINE_ADDRESS) == 0;
	const char *value;
	uint64_t port;

	if (!all.count)
		return 0;
	/* With one name, a later flag overrides an earlier one, as in docker-machine. */
	if (all.count > 1 && all.count != place.count && (place.count > 1 || is_address))
		return errmsg_set(msg, ERR_INVALID,
				  "--%s has %u values for %u %s: give one for each name", s->flag,
				  all.count, place.count, place.count == 1 ? "name" : "names");
	value = all.items[all.count == place.count ? place.index : all.count - 1];
	if (is_address && all.count > 1 && !*value)
		return errmsg_set(msg, ERR_INVALID, "--%s: the value for %s is empty", s->flag,
				  m->name);
	if (s->kind != SETTING_NUMBER) {
		driver_set_text(m, s->key, value);
		return 0;
	}
	if (slice_to_u64(slice_of(value), PORT_MAX, &port) < 0)
		return errmsg_set(msg, ERR_INVALID, "--%s: \"%s\" is not a port", s->flag, value);
	driver_set_number(m, s->key, (int64_t)port);
	return 0;
}

static bool is_same_host(const struct machine *a, const struct machine *b)
{
	const char *address = driver_text(a, MACHINE_ADDRESS);

	return *address && slice_is_nocase(slice_of(address), driver_text(b, MACHINE_ADDRESS)) &&
	       driver_number(a, MACHINE_SSH_PORT) == driver_number(b, MACHINE_SSH_PORT);
}

int host_values_check(const struct machine *all, uint32_t count, struct errmsg *msg)
{
	for (const struct machine *b = all; b < all + count; b++) {
		for (const struct machine *a = all; a < b; a++) {
			if (strcmp(a->name, b->name) == 0)
				return errmsg_set(msg, ERR_INVALID, "the name %s is given twice",
						  a->name);
			if (is_same_host(a, b))
				return errmsg_set(msg, ERR_INVALID,
						  "%s and %s would both be the host %s: give one "
						  "--%s-ip-address for each name",
						  a->name, b->name, driver_text(a, MACHINE_ADDRESS),
						  a->driver->name);
		}
	}
	return 0;
}
