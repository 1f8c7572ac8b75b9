/* Implements payloads.h. */
#include "applets/lib/flags/payloads.h"
#include <string.h>
#include "applets/lib/cli/words.h"

enum { MODE_DEFAULT = 0444, MODE_MAX = 07777 };

struct payload_reference payload_reference_new(struct arena *a, const char *name,
					       const char *target, const char *uid,
					       const char *gid, int64_t mode)
{
	struct payload_file *file = arena_new(a, sizeof(*file));

	*file = (struct payload_file){
		.name = target ? target : name, .uid = uid ? uid : "0", .gid = gid ? gid : "0",
		.mode = mode < 0 ? MODE_DEFAULT : (uint64_t)mode,
	};
	return (struct payload_reference){ .file = file, .name = name };
}

/* Parses "0440", "440" and "0o440". */
static int parse_mode(const char *text, int64_t *mode)
{
	const char *digits = strncmp(text, "0o", 2) == 0 ? text + 2 : text;

	*mode = 0;
	for (const char *p = digits; *p; p++) {
		if (*p < '0' || *p > '7' || *mode > MODE_MAX)
			return ERR_INVALID;
		*mode = *mode * 8 + *p - '0';
	}
	return *digits && *mode <= MODE_MAX ? 0 : ERR_INVALID;
}

int payload_reference_parse(struct arena *a, const char *text, struct payload_reference *out,
			    struct errmsg *msg)
{
	const char *source = NULL, *target = NULL, *uid = NULL, *gid = NULL;
	struct strings fields;
	int64_t mode = -1;
	int err = words_csv(a, text, &fields, msg);

	if (err < 0)
		return err;
	for (uint32_t i = 0; i < fields.count; i++) {
		const char *value, *key = words_key(a, fields.items[i], &value);

		if (fields.count == 1 && !strchr(fields.items[i], '='))
			source = fields.items[i];
		else if (strcmp(key, "source") == 0 || strcmp(key, "src") == 0)
			source = value;
		else if (strcmp(key, "target") == 0)
			target = value;
		else if (strcmp(key, "uid") == 0)
			uid = value;
		else if (strcmp(key, "gid") == 0)
			gid = value;
		else if (strcmp(key, "mode") != 0)
			return errmsg_set(msg, ERR_INVALID, "\"%s\": \"%s\" is unknown: use "
					  "source=, target=, uid=, gid= and mode=", text, key);
		else if (parse_mode(value, &mode) < 0)
			return errmsg_set(msg, ERR_INVALID, "\"%s\": the mode must be octal, as "
					  "0440", text);
	}
	if (!source || !*source)
		return errmsg_set(msg, ERR_INVALID, "\"%s\": source= is missing", text);
	*out = payload_reference_new(a, source, target, uid, gid, mode);
	return 0;
}
