/* Implements release_download.h. The files' names are those of tools/release. */
#include "applets/machine/release_download.h"
#include <string.h>
#include "crypt/sha256.h"

enum { SUMS_MAX = 64 << 10 }; /* a release has some 40 files */

static const char *find_release_name(struct arena *a, struct release_build build)
{
	static const char *const names[][2] = {
		{ "x86_64", "swarmbox-linux-amd64" },	 { "aarch64", "swarmbox-linux-arm64" },
		{ "armv7l", "swarmbox-linux-armv7" },	 { "armv8l", "swarmbox-linux-armv7" },
		{ "riscv64", "swarmbox-linux-riscv64" }, { "i686", "swarmbox-linux-386" },
	};

	for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++)
		if (strcmp(names[i][0], build.processor) == 0)
			return arena_printf(a, "%s%s", names[i][1],
					    build.wanted == BUILD_OPENSSL ? "-openssl" : "");
	return NULL;
}

static bool fits_host(struct slice binary, struct release_build build)
{
	return version_runs_on(binary, slice_of(build.processor)) &&
	       (version_has_openssl(binary) != 0) == (build.wanted == BUILD_OPENSSL);
}

static int read_whole_binary(struct world *w, const char *path, struct buf *out, struct errmsg *msg)
{
	buf_reset(out);
	return w->read_file(w, path, BINARY_MAX, out, msg);
}

int release_download_check(struct world *w, struct arena *a, struct strings given,
			   struct errmsg *msg)
{
	struct strings names;
	struct buf file;
	int err = 0;

	buf_init(&file, BINARY_MAX);
	for (uint32_t i = 0; err == 0 && i < given.count; i++) {
		if (w->list(w, given.items[i], a, &names, NULL) == 0)
			continue;
		err = read_whole_binary(w, given.items[i], &file, msg);
		if (err == 0 && (!version_find(buf_slice(&file)) ||
				 !slice_has_prefix(buf_slice(&file), "\177ELF")))
			err = errmsg_set(msg, ERR_INVALID, "%s is not a binary of swarmbox",
					 given.items[i]);
	}
	buf_done(&file);
	return err < 0 ? errmsg_prefix(msg, ERR_INVALID, "--swarm-binary") : 0;
}

/* Returns true if the folder's SHA256SUMS has another sum for this file: a broken download. */
static bool differs_from_sums(struct machine *m, const char *folder, const char *name,
			      struct slice content)
{
	uint8_t hash[SHA256_LEN];
	char sum[SHA256_HEX];
	struct buf sums;
	bool differs = false;

	sha256(content, hash);
	sha256_hex(hash, sum);
	buf_init(&sums, SUMS_MAX);
	/* A folder need not have that list. */
	(void)m->world->read_file(m->world, arena_printf(m->arena, "%s/SHA256SUMS", folder),
				  SUMS_MAX, &sums, NULL);
	for (struct slice rest = buf_slice(&sums); rest.len;) {
		struct slice line = slice_cut(&rest, '\n'), listed = slice_cut(&line, ' ');

		differs |= slice_is(slice_trim(line), name) && !slice_is(listed, sum);
	}
	buf_done(&sums);
	return differs;
}

static int read_from_folder(struct machine *m, const char *folder, struct release_build build,
			    struct buf *out, struct errmsg *msg)
{
	const char *name = find_release_name(m->arena, build), *path;
	int err;

	if (!name || !folder)
		return ERR_NOT_FOUND;
	path = arena_printf(m->arena, "%s/%s", folder, name);
	err = read_whole_binary(m->world, path, out, msg);
	if (err < 0)
		return err;
	if (differs_from_sums(m, folder, name, buf_slice(out)))
		return errmsg_set(msg, ERR_CORRUPT,
				  "%s differs from SHA256SUMS beside it: get it again", path);
	if (!version_find(buf_slice(out)) || !fits_host(buf_slice(out), build))
		return errmsg_set(
			msg, ERR_CORRUPT, "%s is not a swarmbox for %s %s OpenSSL: get it again",
			path, build.processor, build.wanted == BUILD_OPENSSL ? "with" : "without");
	return 0;
}

static int read_given_binary(struct machine *m, const char *path, struct release_build build,
			     struct buf *out, struct errmsg *msg)
{
	struct strings names;
	int err;

	if (m->world->list(m->world, path, m->arena, &names, NULL) == 0)
		return read_from_folder(m, path, build, out, msg);
	err = read_whole_binary(m->world, path, out, msg);
	return err < 0 || fits_host(buf_slice(out), build) ? err : ERR_NOT_FOUND;
}

/* Reads the binary beside this program, and checks its version, because it may be left over from
 * another release. */
static int read_neighbour(struct machine *m, struct release_build build, struct buf *out,
			  struct errmsg *msg)
{
	const char *folder = m->world->program_folder, *version;
	int err = read_from_folder(m, folder, build, out, msg);

	if (err < 0)
		return err;
	version = version_find(buf_slice(out))->text;
	if (strcmp(version, version_text) == 0)
		return 0;
	return errmsg_set(
		msg, ERR_STALE,
		"%s/%s has the version %s, and this program %s: replace it, or name it in "
		"--swarm-binary",
		folder, find_release_name(m->arena, build), version, version_text);
}

/* Looks for one build of swarmbox in the files and folders of --swarm-binary. Without that option,
 * looks at this program and in its folder. */
static int read_one_build(struct machine *m, struct release_build build, struct strings given,
			  struct buf *out, struct errmsg *msg)
{
	int err = given.count ? ERR_NOT_FOUND :
				read_given_binary(m, "/proc/self/exe", build, out, msg);

	for (uint32_t i = 0; err == ERR_NOT_FOUND && i < given.count; i++)
		err = read_given_binary(m, given.items[i], build, out, msg);
	return err == ERR_NOT_FOUND && !given.count ? read_neighbour(m, build, out, msg) : err;
}

static int read_best_build(struct machine *m, struct release_build build, struct strings given,
			   struct buf *out, struct errmsg *msg)
{
	const int err = read_one_build(m, build, given, out, msg);

	if (err != ERR_NOT_FOUND || build.is_required)
		return err;
	build.wanted = build.wanted == BUILD_OPENSSL ? BUILD_SMALL : BUILD_OPENSSL;
	return read_one_build(m, build, given, out, msg);
}

int release_download_read(struct machine *m, struct release_build build, struct strings given,
			  struct buf *out, struct errmsg *msg)
{
	const char *name = find_release_name(m->arena, build);
	int err = read_best_build(m, build, given, out, msg);

	if (err == ERR_NOT_FOUND && given.count)
		err = read_best_build(m, build, (struct strings){}, out, msg);
	if (err != ERR_NOT_FOUND)
		return err;
	if (!name)
		return errmsg_set(
			msg, ERR_UNSUPPORTED,
			"the host's processor is %s, for which there is no release of swarmbox",
			build.processor);
	return errmsg_set(
		msg, err,
		"the host's processor is %s%s: put %s of the release %s beside this program, "
		"or name it in --swarm-binary",
		build.processor, build.is_required ? ", and its swarmbox has OpenSSL" : "", name,
		version_text);
}
