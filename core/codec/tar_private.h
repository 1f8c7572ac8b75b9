/* tar_private.h - shared by the files of codec/tar.h. Pure. */
#ifndef SB_CODEC_TAR_PRIVATE_H
#define SB_CODEC_TAR_PRIVATE_H
#include "codec/tar.h"

/* A header block. Numbers are octal text, or in GNU's format binary after a byte >= 0x80. */
struct tar_header {
	char name[100], mode[8], uid[8], gid[8], size[12], mtime[12], checksum[8];
	char type;
	char link[100], magic[6], version[2], user[32], group[32], major[8], minor[8];
	union {
		char prefix[155]; /* the first part of the name, in POSIX's format */
		struct {
			char unused[41], extents[4][24], has_more, size[12];
		} sparse; /* in GNU's format */
	};
	char padding[12];
};
_Static_assert(sizeof(struct tar_header) == TAR_BLOCK, "a header is one block");

#define TAR_XATTR_KEY "SCHILY.xattr."

enum { TAR_ACLS = 2 };

/* A kind of ACL: its attribute in Linux, and the key of its text in pax records. */
extern const struct tar_acl {
	const char *attribute, *key;
} tar_acl_kinds[TAR_ACLS];

static inline uint64_t tar_padding_of(uint64_t size)
{
	return (TAR_BLOCK - size % TAR_BLOCK) % TAR_BLOCK;
}

/* Appends the text (acl(5)) of an attribute's value. Returns false if the value is no ACL. */
[[nodiscard]] bool tar_acl_build(struct slice value, struct buf *text);
/* Converts an ACL's text to the attribute's value. Returns ERR_CORRUPT, or ERR_UNSUPPORTED for a
 * name without its number. */
[[nodiscard]] int tar_acl_parse(struct arena *a, struct slice text, struct slice *value);
/* Returns the mode with the ACL's mask as the group's rights, as Linux has it. */
uint32_t tar_acl_mode(struct slice value, uint32_t mode);

/* What pax records say beyond the entry. */
struct tar_pax {
	uint64_t stored; /* bytes of data in the archive */
	int is_sparse; /* the data begins with a map, and the entry has the file's real size */
	struct slice sparse_path, acls[TAR_ACLS];
};

/* Applies pax records to the entry, which then points into them and into a. Errors as
 * tar_read_next; msg does not say where. */
[[nodiscard]] int tar_pax_apply(struct arena *a, struct slice records, struct tar_entry *e,
				struct tar_pax *pax, struct errmsg *msg);
/* Call it after the entry's last records. Errors are as for tar_pax_apply. */
[[nodiscard]] int tar_pax_finish(struct arena *a, struct tar_entry *e, const struct tar_pax *pax,
				 struct errmsg *msg);
#endif
