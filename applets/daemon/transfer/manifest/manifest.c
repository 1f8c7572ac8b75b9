/* Implements manifest.h. */
#include "applets/daemon/transfer/manifest/manifest.h"
#include <sys/stat.h>
#include "base/bytes.h"
#include "base/err.h"
#include "base/mem_spill.h"
#include "crypt/blake2b.h"

void manifest_hash(struct slice bytes, char hash[SHA256_LEN])
{
	blake2b_hash(bytes, (uint8_t *)hash);
}

int manifest_match(struct slice bytes, const char *hash)
{
	char found[SHA256_LEN];

	manifest_hash(bytes, found);
	if (memcmp(found, hash, SHA256_LEN) == 0)
		return 1;
	sha256(bytes, (uint8_t *)found);
	return memcmp(found, hash, SHA256_LEN) == 0;
}

static struct slice cut_next_pass(struct slice *rest)
{
	struct slice part = { rest->data, rest->len < MEM_PASS_BYTES ? rest->len : MEM_PASS_BYTES };

	*rest = slice_skip(*rest, part.len);
	mem_passed(part.len);
	return part;
}

void manifest_append(struct buf *out, struct slice bytes)
{
	while (bytes.len)
		buf_add_slice(out, cut_next_pass(&bytes));
}

int manifest_equal(struct slice a, struct slice b)
{
	int is_equal = a.len == b.len;

	while (is_equal && a.len)
		is_equal = slice_equal(cut_next_pass(&a), cut_next_pass(&b));
	return is_equal;
}

int manifest_keeps(uint64_t mode)
{
	return S_ISDIR(mode) || S_ISREG(mode) || S_ISLNK(mode) || S_ISFIFO(mode);
}

static void add_varint(struct buf *out, uint64_t value)
{
	char bytes[BYTES_VARINT_MAX];

	buf_add(out, bytes, bytes_put_varint(bytes, value));
}

static int cut_varint(struct slice *rest, uint64_t *value)
{
	size_t n = bytes_get_varint(rest->data, rest->len, value);

	if (n)
		*rest = slice_skip(*rest, n);
	return n > 0;
}

void manifest_add_string(struct buf *out, struct slice bytes)
{
	add_varint(out, bytes.len);
	manifest_append(out, bytes);
}

int manifest_cut_string(struct slice *rest, struct slice *bytes)
{
	uint64_t n;

	if (!cut_varint(rest, &n) || n > rest->len)
		return 0;
	*bytes = (struct slice){ rest->data, (size_t)n };
	*rest = slice_skip(*rest, bytes->len);
	return 1;
}

void manifest_add(struct buf *out, const struct manifest_entry *e)
{
	for (int i = 0; i < ENTRY_NUMBERS; i++)
		add_varint(out, e->numbers[i]);
	mem_passed(sizeof(e->numbers));
	manifest_add_string(out, e->name);
	manifest_add_string(out, e->attributes);
	manifest_add_string(out, e->data);
}

static int is_sound_entry(const struct manifest_entry *e)
{
	uint64_t mode = e->numbers[ENTRY_MODE], size = e->numbers[ENTRY_SIZE];
	uint64_t blocks = size / MANIFEST_BLOCK + (size % MANIFEST_BLOCK != 0);

	if (!e->name.len || e->name.len > 255 ||
	    (e->numbers[ENTRY_DEPTH] && memchr(e->name.data, '/', e->name.len)) ||
	    memchr(e->name.data, 0, e->name.len) || slice_is(e->name, ".") ||
	    slice_is(e->name, ".."))
		return 0;
	if (S_ISDIR(mode))
		return e->numbers[ENTRY_DEPTH] < MANIFEST_DEPTH_MAX;
	if (!e->numbers[ENTRY_DEPTH] && !(S_ISREG(mode) && *e->name.data == '/'))
		return 0;
	return S_ISREG(mode) ? e->data.len == blocks * SHA256_LEN : manifest_keeps(mode);
}

int manifest_cut(struct slice *rest, struct manifest_entry *e)
{
	for (int i = 0; i < ENTRY_NUMBERS; i++) {
		if (!cut_varint(rest, &e->numbers[i]))
			return 0;
	}
	return manifest_cut_string(rest, &e->name) && manifest_cut_string(rest, &e->attributes) &&
	       manifest_cut_string(rest, &e->data);
}

int manifest_may_follow(uint64_t *depth_max, const struct manifest_entry *e)
{
	if (e->numbers[ENTRY_DEPTH] > *depth_max || !is_sound_entry(e))
		return 0;
	*depth_max = e->numbers[ENTRY_DEPTH] + S_ISDIR(e->numbers[ENTRY_MODE]);
	return 1;
}

int manifest_next(struct manifest_reader *r, struct manifest_entry *e)
{
	const size_t before = r->rest.len;

	if (!before)
		return 0;
	if (!manifest_cut(&r->rest, e) || !manifest_may_follow(&r->depth_max, e))
		return ERR_CORRUPT;
	mem_passed(before - r->rest.len);
	return 1;
}

int manifest_find_volume(struct slice manifest, const char *name, struct manifest_entry *found)
{
	struct manifest_reader r = { slice_skip(manifest, MANIFEST_HEAD), 0 };
	struct manifest_entry e;

	while (manifest_next(&r, &e) > 0) {
		if (!e.numbers[ENTRY_DEPTH] && slice_is(e.name, name)) {
			*found = e;
			return 1;
		}
	}
	return 0;
}

uint64_t manifest_inode(uint64_t volume_device, uint64_t device, uint64_t inode)
{
	/* The odd factor spreads the devices over all 64 bits, and keeps 0 for the volume's. */
	return inode ^ (device ^ volume_device) * UINT64_C(0x9e3779b97f4a7c15);
}

struct slice manifest_link_key(const struct manifest_entry *e, uint8_t key[SHA256_LEN])
{
	struct {
		uint64_t numbers[ENTRY_NUMBERS];
		uint8_t content[SHA256_LEN];
	} file;

	if (!S_ISREG(e->numbers[ENTRY_MODE]) || e->numbers[ENTRY_LINKS] < 2)
		return SLICE("");
	memcpy(file.numbers, e->numbers, sizeof(file.numbers));
	file.numbers[ENTRY_DEPTH] = file.numbers[ENTRY_STAMP] = file.numbers[ENTRY_LINKS] = 0;
	blake2b_hash(e->data, file.content);
	blake2b_hash((struct slice){ (const char *)&file, sizeof(file) }, key);
	return (struct slice){ (const char *)key, SHA256_LEN };
}
