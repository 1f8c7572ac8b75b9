/* Implements the part of channel.h that is the same for every library. */
#include <assert.h>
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

void channel_free(struct tls_channel *c)
{
	if (!c)
		return;
	mem_free(c->fault);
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
