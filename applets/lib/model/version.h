/* version.h - the version of this binary, and of other swarmbox binaries. Pure. */
#ifndef SB_MODEL_VERSION_H
#define SB_MODEL_VERSION_H
#include <stdint.h>
#include "base/slice.h"

/* Bytes of a binary. The release before takes only 8 MiB, which tools/size guards. */
enum { BINARY_MAX = 16 << 20 };

/* The two builds: with BearSSL alone, and with OpenSSL, too. The names follow the enum. */
enum version_build { BUILD_SMALL, BUILD_OPENSSL };
extern const char *const version_build_names[];
/* From this level on, a node can change to the other build of the version that it runs. */
enum { BUILD_SWITCH_LEVEL = 8 };

/* From this level on, the installed command runs the binary that an upgrade has stored. */
/* tidy: level: an older binary stays installed when its node runs an upgrade */
enum { STORED_COMMAND_LEVEL = 7 };

/* The same test as version_has_openssl, as a pattern for grep; install.sh has it, too. */
#define VERSION_OPENSSL_PATTERN "ECDHE[+]AES128[+]AESGCM"

/* Each binary contains these bytes, so a node knows a file before it runs the file. The layout
 * only grows at its end. */
struct version {
	char magic[15];
	uint8_t managers_protocol, agents_protocol;	/* codec/frames.h */
	char text[48];		/* from tools/release/version-text, or make's $VERSION */
	char level_mark[7];	/* private, as the next: a binary of level 1 has other bytes here */
	uint8_t level;
};
extern const struct version version_own;
#define version_text (version_own.text)

/* Finds the version in a file's content. NULL: the file is no swarmbox, or one from before
 * `swarmbox upgrade`. */
const struct version *version_find(struct slice binary);
/* Returns the binary's level (model/level.h). */
uint32_t version_level(const struct version *v);
/* Returns 1 if the file is a build with OpenSSL. */
int version_has_openssl(struct slice binary);
/* Returns 1 if this ELF program is for the processor that an engine reports. */
int version_runs_on(struct slice binary, struct slice processor);
/* Returns true if a build with OpenSSL exists for that processor. */
bool version_offers_openssl(struct slice processor);
#endif
