/* Implements version.h. The only file that uses SB_VERSION, so that a new commit recompiles only
 * this file. */
#include "applets/lib/model/version.h"
#include <string.h>
#include "codec/frames.h"
#include "applets/lib/model/level.h"

enum { ELF_MACHINE = 18 };	/* offset of e_machine's low byte */

_Static_assert(sizeof(SB_VERSION) <= sizeof(version_text), "the version is too long");
/* Weak, so that the compiler keeps the struct whole and copies no part of it. */
__attribute__((weak)) const struct version version_own = {
	"@(#)swarmbox ", HELLO_VERSION, AGENT_VERSION, SB_VERSION, "level ", LEVEL_OWN,
};

const char *const version_build_names[] = { "small", "openssl", NULL };

const struct version *version_find(struct slice binary)
{
	for (size_t i = 0; i + sizeof(version_own) <= binary.len; i++) {
		const struct version *v = (const struct version *)(binary.data + i);

		if (*v->magic == '@' && !memcmp(v->magic, version_own.magic, sizeof(v->magic)) &&
		    v->text[0] && !v->text[sizeof(v->text) - 1])
			return v;
	}
	return NULL;
}

uint32_t version_level(const struct version *v)
{
	if (memcmp(v->level_mark, version_own.level_mark, sizeof(v->level_mark)) != 0)
		return LEVEL_FIRST;
	return level_of_number(v->level);
}

/* 0.3 has no mark for this, so the test looks for a list of ciphers of channel_openssl.c. It
 * compares two parts, or each binary would contain the whole. */
int version_has_openssl(struct slice binary)
{
	static const char head[] = "ECDHE+AES128";

	for (struct slice rest = binary; rest.len; rest = slice_skip(rest, 1)) {
		if (*rest.data == *head && slice_has_prefix(rest, head) &&
		    slice_has_prefix(slice_skip(rest, strlen(head)), "+AESGCM"))
			return 1;
	}
	return 0;
}

/* Docker names a processor as `uname -m` does, Podman as Go does. */
static const struct {
	uint8_t low;
	char name[8];
} known[] = {
	{ 3, "i686" }, { 3, "386" }, { 40, "armv7l" }, { 40, "armv8l" }, { 40, "arm" },
	{ 62, "x86_64" }, { 62, "amd64" }, { 183, "aarch64" }, { 183, "arm64" }, { 243, "riscv64" },
};

int version_runs_on(struct slice binary, struct slice processor)
{
	for (size_t i = 0; binary.len > ELF_MACHINE && i < sizeof(known) / sizeof(*known); i++)
		if (slice_is(processor, known[i].name))
			return (uint8_t)binary.data[ELF_MACHINE] == known[i].low;
	return 0;
}

bool version_offers_openssl(struct slice processor)
{
	return slice_is(processor, "x86_64") || slice_is(processor, "amd64") ||
	       slice_is(processor, "aarch64") || slice_is(processor, "arm64");
}
