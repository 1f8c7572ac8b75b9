/* Implements processor.h. It assumes that a 64-bit processor also runs 32-bit programs: few lack
 * that mode, and no engine reports it. */
#include "applets/lib/engine/processor.h"

enum { MACHINE_DIGITS_AT = 2 * 18 }; /* the offset of e_machine (elf(5)) in an entry's hex digits */

static const struct processor {
	const char *name, *uname, *platform;
	const char *machine; /* the bytes of e_machine */
	const char *also; /* another architecture that a host with this processor may run, or "" */
} processors[] = {
	{ "amd64", "x86_64", "linux/amd64", "3e00", "386" },
	{ "386", "i686", "linux/386", "0300", "" },
	{ "arm64", "aarch64", "linux/arm64", "b700", "arm" },
	{ "arm", "armv8l", "linux/arm/v7", "2800", "arm64" },
	{ "arm", "armv7l", "linux/arm/v7", "2800", "" },
	{ "arm", "armv6l", "linux/arm/v6", "2800", "" },
	{ "riscv64", "riscv64", "linux/riscv64", "f300", "" },
	{ "ppc64le", "ppc64le", "linux/ppc64le", "1500", "" },
	{ "s390x", "s390x", "linux/s390x", "0016", "" },
	{ "mips64le", "mips64", "linux/mips64le", "0800", "" },
	{ "loong64", "loongarch64", "linux/loong64", "0201", "" },
};
enum { PROCESSORS = sizeof(processors) / sizeof(*processors) };

static const struct processor *find_processor(const char *name)
{
	for (const struct processor *p = processors; p < processors + PROCESSORS; p++) {
		if (slice_is(slice_of(name), p->name) || slice_is(slice_of(name), p->uname))
			return p;
	}
	return NULL;
}

uint32_t processor_emulated(struct slice entry)
{
	struct slice magic = { NULL, 0 };
	uint32_t set = 0;

	if (!slice_is(slice_cut(&entry, '\n'), "enabled"))
		return 0;
	while (entry.len) {
		struct slice value = slice_cut(&entry, '\n');

		if (slice_is(slice_cut(&value, ' '), "magic"))
			magic = value;
	}
	if (!slice_has_prefix(magic, "7f454c46") || magic.len < MACHINE_DIGITS_AT + 2)
		return 0;
	/* An entry may end after the first of the two bytes. */
	const size_t n = magic.len < MACHINE_DIGITS_AT + 4 ? 2 : 4;

	for (uint32_t i = 0; i < PROCESSORS; i++) {
		if (slice_same(magic.data + MACHINE_DIGITS_AT, processors[i].machine, n))
			set |= 1U << i;
	}
	return set;
}

bool processor_runs(const char *host, uint32_t emulated, const char *wanted)
{
	const struct processor *own = find_processor(host), *other = find_processor(wanted);

	if (!own || !other)
		return true;
	return strcmp(own->name, other->name) == 0 || strcmp(own->also, other->name) == 0 ||
	       (emulated >> (other - processors) & 1);
}

const char *processor_platform(const char *host)
{
	const struct processor *p = find_processor(host);

	return p ? p->platform : NULL;
}
