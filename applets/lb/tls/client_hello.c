/* Implements client_hello.h. */
#include "applets/lb/tls/client_hello.h"
#include "base/ascii.h"

enum { RECORD_HANDSHAKE = 22, CLIENT_HELLO = 1, VERSION_AND_RANDOM = 34 };

/* Removes n bytes. If there are fewer, both the result and *in have data NULL. */
static struct slice cut_hello_bytes(struct slice *in, size_t n)
{
	struct slice bytes = { in->data, n };

	if (!in->data || n > in->len) {
		*in = (struct slice){ NULL, 0 };
		return *in;
	}
	*in = slice_skip(*in, n);
	return bytes;
}

static size_t cut_hello_number(struct slice *in, size_t size)
{
	struct slice bytes = cut_hello_bytes(in, size);
	size_t n = 0;

	for (size_t i = 0; i < bytes.len; i++)
		n = n << 8 | (uint8_t)bytes.data[i];
	return n;
}

/* Removes a vector with its length of `size` bytes (RFC 8446 3.4). */
static struct slice cut_hello_vector(struct slice *in, size_t size)
{
	size_t n = cut_hello_number(in, size);

	return cut_hello_bytes(in, n);
}

static int copy_server_name(struct slice extension, char host[ROUTE_HOST_MAX])
{
	struct slice list = cut_hello_vector(&extension, 2);
	size_t type = cut_hello_number(&list, 1);
	struct slice name = cut_hello_vector(&list, 2);

	name.len -= name.len && name.data[name.len - 1] == '.';
	if (type != 0 || !name.data || name.len > ROUTE_HOST_MAX)
		return ERR_INVALID;
	for (size_t i = 0; i < name.len; i++)
		host[i] = ascii_lower(name.data[i]);
	return (int)name.len;
}

static int read_hello_body(struct slice body, char host[ROUTE_HOST_MAX])
{
	struct slice extensions;

	(void)cut_hello_bytes(&body, VERSION_AND_RANDOM);
	(void)cut_hello_vector(&body, 1); /* session */
	(void)cut_hello_vector(&body, 2); /* ciphers */
	(void)cut_hello_vector(&body, 1); /* compression */
	if (body.data && !body.len)
		return 0;
	for (extensions = cut_hello_vector(&body, 2); extensions.len;) {
		size_t type = cut_hello_number(&extensions, 2);
		struct slice extension = cut_hello_vector(&extensions, 2);

		if (type == 0)
			return copy_server_name(extension, host);
	}
	return extensions.data ? 0 : ERR_INVALID;
}

int client_hello_find_name(struct slice in, struct buf *scratch, char host[ROUTE_HOST_MAX])
{
	int is_full = in.len >= CLIENT_HELLO_MAX;

	in.len = is_full ? CLIENT_HELLO_MAX : in.len;
	buf_reset(scratch);
	while (in.len) {
		struct slice record, message;

		if (cut_hello_number(&in, 1) != RECORD_HANDSHAKE)
			return ERR_INVALID;
		(void)cut_hello_bytes(&in, 2); /* version */
		record = cut_hello_vector(&in, 2);
		buf_add_slice(scratch, record);
		message = buf_slice(scratch);
		if (message.len && cut_hello_number(&message, 1) != CLIENT_HELLO)
			return ERR_INVALID;
		message = cut_hello_vector(&message, 3);
		if (message.data)
			return read_hello_body(message, host);
	}
	return is_full ? ERR_INVALID : ERR_MORE;
}
