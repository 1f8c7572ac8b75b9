/* See networks.h. */
#include <string.h>

#include "applets/lib/cli/words.h"
#include "applets/lib/flags/networks.h"
#include "applets/lib/model/interface.h"
#include "applets/lib/model/settings.h"

static int set_network_field(struct arena *a, struct network_target *t, const char *field,
		     struct errmsg *msg)
{
	const char *value, *key = words_key(a, field, &value);

	if (strcmp(key, "name") == 0) {
		t->target = value;
	} else if (strcmp(key, "alias") == 0) {
		t->aliases = strings_with(a, &t->aliases, value);
	} else if (strcmp(key, "driver-opt") == 0) {
		const char *option = words_key(a, value, &value);

		t->driver_opts = labels_with(a, &t->driver_opts, option, value);
	} else if (interface_option(a, key)) {
		const char *option = interface_option(a, key);
		const char *before = labels_get(&t->driver_opts, option);

		if (before && strcmp(option, LINK_LOCAL_OPTION) == 0)
			value = arena_printf(a, "%s,%s", before, value);
		t->driver_opts = labels_with(a, &t->driver_opts, option, value);
		return interface_check_option(option, value, msg);
	} else {
		return errmsg_set(msg, ERR_INVALID, "unknown field \"%.*s\"",
			SLICE_SHOWN(slice_of(key)));
	}
	return 0;
}

int networks_parse_flag(struct arena *a, const char *text, struct network_target *out,
			struct errmsg *msg)
{
	struct strings fields;
	int err;

	*out = (struct network_target){ .target = text };
	if (!strchr(text, '='))
		return *text ? 0 : errmsg_set(msg, ERR_INVALID, "a name is missing");
	out->target = NULL;
	err = words_csv(a, text, &fields, msg);
	for (uint32_t i = 0; err == 0 && i < fields.count; i++)
		err = set_network_field(a, out, fields.items[i], msg);
	if (err == 0 && (!out->target || !*out->target))
		err = errmsg_set(msg, ERR_INVALID, "name= is missing");
	return err < 0 ? errmsg_prefix(msg, err, "\"%.*s\"", SLICE_SHOWN(slice_of(text))) : 0;
}

/* Roughly: the engine looks closer. */
static int is_host_address(struct slice s)
{
	for (size_t i = 0; i < s.len; i++)
		if (!memchr("0123456789abcdefABCDEF.:%", s.data[i], 25))
			return slice_is(s, "host-gateway");
	return s.len > 0;
}

const char *networks_parse_host(struct arena *a, struct slice text)
{
	char divider = slice_find(text, '=') < text.len ? '=' : ':', *line;
	struct slice address = text, name = slice_cut(&address, divider);

	if (address.len > 2 && address.data[0] == '[' && address.data[address.len - 1] == ']')
		address = (struct slice){ address.data + 1, address.len - 2 };
	if (name.len == 0 || !is_host_address(address))
		return NULL;
	line = arena_new(a, address.len + name.len + 2);
	memcpy(line, address.data, address.len);
	line[address.len] = ' ';
	memcpy(line + address.len + 1, name.data, name.len);
	return line;
}
