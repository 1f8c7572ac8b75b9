/* Implements the part of channel.h that is the same for every library. */
#include <assert.h>
#include <string.h>
#include "base/mem.h"
#include "channel_private.h"

void channel_fail(struct tls_channel *c, const char *why)
{
	c->phase = CHANNEL_FAILED;
	if (c->fault)
		return;
	c->fault = mem_new(sizeof(*c->fault));
	errmsg_set(c->fault, 0, "%s", why);
}

void channel_name_client(struct tls_channel *c, const char *name)
{
	const size_t size = strlen(name) + 1;

	if (*name)
		c->client_name = memcpy(mem_resize(c->client_name, size), name, size);
}

void channel_free(struct tls_channel *c)
{
	if (!c)
		return;
	mem_free(c->fault);
	mem_free(c->client_name);
	c->kind->done(c);
	mem_free(c);
}

enum channel_phase channel_phase(const struct tls_channel *c)
{
	return c->phase;
}

const char *channel_fault(const struct tls_channel *c)
{
	return c->fault ? c->fault->text : "";
}

int channel_error(const struct tls_channel *c)
{
	return c->fault && !c->err ? ERR_CORRUPT : c->err;
}

enum site_protocol channel_protocol(const struct tls_channel *c)
{
	return c->protocol;
}

bool channel_is_tls13(const struct tls_channel *c)
{
	return c->is_tls13;
}

const char *channel_client_name(const struct tls_channel *c)
{
	return c->client_name && c->phase >= CHANNEL_OPEN ? c->client_name : "";
}

size_t channel_bytes(const struct tls_channel *c)
{
	return c->kind->bytes(c);
}

size_t channel_decrypt(struct tls_channel *c, char *records, size_t n, char *text, struct buf *out)
{
	return c->phase >= CHANNEL_ENDED ? 0 : c->kind->decrypt(c, records, n, text, out);
}

int channel_encrypt(struct tls_channel *c, struct slice text, int is_last, struct buf *out)
{
	if (c->phase != CHANNEL_OPEN && c->phase != CHANNEL_ENDED)
		return ERR_UNAVAILABLE;
	if (c->is_closed)
		return 0;
	c->is_closed = is_last;
	return c->kind->encrypt(c, text, is_last, out);
}

void channel_sign(struct tls_channel *c)
{
	assert(c->phase == CHANNEL_SIGNING);
	c->kind->sign(c);
}
