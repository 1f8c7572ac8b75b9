/* Implements net/netlink.h. */
#include "applets/lib/net/netlink.h"
#include <endian.h>
#include <linux/netlink.h>
#include <string.h>

/* Returns the padding after n bytes: messages and attributes begin at multiples of 4. */
static size_t pad_length(size_t n)
{
	return (4 - n % 4) % 4;
}

static void add_padded(struct buf *out, const void *data, size_t n)
{
	buf_add(out, data, n);
	buf_add(out, "\0\0\0", pad_length(n));
}

size_t netlink_begin(struct buf *out, unsigned type, unsigned flags, const void *family, size_t n)
{
	struct nlmsghdr header = {
		.nlmsg_type = (uint16_t)type, .nlmsg_flags = (uint16_t)(flags | NLM_F_REQUEST),
	};
	size_t begin = out->len;

	buf_add(out, &header, sizeof(header));
	add_padded(out, family, n);
	return begin;
}

void netlink_end(struct buf *out, size_t begin)
{
	uint32_t length = (uint32_t)(out->len - begin);

	if (!out->failed)
		memcpy(out->data + begin, &length, sizeof(length));
}

void netlink_put(struct buf *out, unsigned type, const void *data, size_t n)
{
	struct nlattr header = { (uint16_t)(sizeof(header) + n), (uint16_t)type };

	buf_add(out, &header, sizeof(header));
	add_padded(out, data, n);
}

void netlink_put_str(struct buf *out, unsigned type, const char *text)
{
	netlink_put(out, type, text, strlen(text) + 1);
}

void netlink_put_u8(struct buf *out, unsigned type, uint8_t value)
{
	netlink_put(out, type, &value, sizeof(value));
}

void netlink_put_u32(struct buf *out, unsigned type, uint32_t value)
{
	netlink_put(out, type, &value, sizeof(value));
}

void netlink_put_be32(struct buf *out, unsigned type, uint32_t value)
{
	netlink_put_u32(out, type, htobe32(value));
}

size_t netlink_open(struct buf *out, unsigned type)
{
	size_t begin = out->len;

	netlink_put(out, type | NLA_F_NESTED, NULL, 0);
	return begin;
}

void netlink_close(struct buf *out, size_t begin)
{
	uint16_t length = (uint16_t)(out->len - begin);

	if (!out->failed)
		memcpy(out->data + begin, &length, sizeof(length));
}

/* Removes n bytes and their padding from *rest, which has at least n. */
static struct slice cut_padded(struct slice *rest, size_t n)
{
	struct slice cut = { rest->data, n };
	size_t whole = n + pad_length(n);

	if (whole > rest->len)
		whole = rest->len;
	*rest = (struct slice){ rest->data + whole, rest->len - whole };
	return cut;
}

int netlink_next(struct slice *rest, struct netlink_message *message)
{
	struct nlmsghdr header;
	struct slice whole;

	if (rest->len < sizeof(header))
		return 0;
	memcpy(&header, rest->data, sizeof(header));
	if (header.nlmsg_len < sizeof(header) || header.nlmsg_len > rest->len)
		return 0;
	whole = cut_padded(rest, header.nlmsg_len);
	message->type = header.nlmsg_type;
	message->flags = header.nlmsg_flags;
	message->payload = (struct slice){ whole.data + sizeof(header),
					   whole.len - sizeof(header) };
	return 1;
}

struct slice netlink_find(struct slice attributes, unsigned type)
{
	struct nlattr header;

	while (attributes.len >= sizeof(header)) {
		struct slice whole;

		memcpy(&header, attributes.data, sizeof(header));
		if (header.nla_len < sizeof(header) || header.nla_len > attributes.len)
			break;
		whole = cut_padded(&attributes, header.nla_len);
		if ((header.nla_type & NLA_TYPE_MASK) == type)
			return (struct slice){ whole.data + sizeof(header),
					       whole.len - sizeof(header) };
	}
	return (struct slice){ NULL, 0 };
}

uint32_t netlink_find_u32(struct slice attributes, unsigned type)
{
	struct slice value = netlink_find(attributes, type);
	uint32_t number = 0;

	if (value.len >= sizeof(number))
		memcpy(&number, value.data, sizeof(number));
	return number;
}
