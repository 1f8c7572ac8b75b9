/* Implements file_senders.h. */
#include "applets/stack/compose/data/file_senders.h"
#include <string.h>
#include "base/path.h"
#include "crypt/sha256.h"

static const char *hash_source_text(struct arena *a, const char *text)
{
	uint8_t hash[SHA256_LEN];
	char hex[SHA256_HEX];

	sha256(slice_of(text), hash);
	sha256_hex(hash, hex);
	return arena_printf(a, "%.*s", PAYLOAD_HASH_DIGITS, hex);
}

const char *file_senders_identify(struct arena *a, const struct project_checkout *here)
{
	return hash_source_text(
		a, arena_printf(a, "%s:%s", here->computer ? here->computer : "", here->folder));
}

/* Returns the path relative to the checkout if it is inside, so that all clones agree on it. */
static const char *path_in_checkout(const struct project *p, const char *path)
{
	const char *whole = path_clean(p->cli->arena, p->folder, slice_of(path));

	if (p->folder[1] && host_path_is_within(whole, p->folder))
		return arena_printf(p->cli->arena, ".%s", whole + strlen(p->folder));
	return whole;
}

void file_senders_note(struct project *p, const struct project_checkout *here)
{
	struct arena *a = p->cli->arena;

	for (int kind = 0; kind < PAYLOAD_KINDS; kind++) {
		const struct list *all = &p->stack.payloads[kind];

		for (uint32_t i = 0; i < all->count; i++) {
			struct stack_payload *one = LIST_AT(all, struct stack_payload, i);

			if (!one->is_mounted_file)
				continue;
			one->sender = file_senders_identify(a, here);
			one->file = one->path ?
					    hash_source_text(a, path_in_checkout(p, one->path)) :
					    "";
		}
	}
}
