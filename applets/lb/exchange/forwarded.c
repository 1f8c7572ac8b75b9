/* Implements forwarded.h. */
#include "applets/lb/exchange/forwarded.h"

struct origin forwarded_find_client(const struct lb_exchange *x)
{
	struct slice list =
		x->is_trusted ? message_find(&x->request, "x-forwarded-for") : SLICE("");
	struct origin client = *x->caller.from;

	while (list.len && client.size && origin_is_in(&client, router_trusted(x->pool))) {
		const char *comma = memrchr(list.data, ',', list.len);
		size_t start = comma ? (size_t)(comma + 1 - list.data) : 0;

		origin_parse_client(slice_trim(slice_skip(list, start)), &client);
		list.len = start - (start > 0);
	}
	return client;
}

static void name_real_client(struct lb_exchange *x)
{
	struct origin client = forwarded_find_client(x);
	char text[IP_TEXT_MAX];

	if (client.size)
		rewrite_set_field(&x->request, SLICE("X-Real-IP"),
				  slice_of(ip_format(client.address[0], text)));
}

void forwarded_clean_request(struct lb_exchange *x)
{
	const struct lb_networks *trust = router_trusted(x->pool);

	x->is_trusted = trust->count && origin_is_in(x->caller.from, trust);
	/* 0.0.0.0/0 trusts every client, also of IPv6. */
	for (uint32_t i = 0; i < trust->count; i++)
		x->is_trusted |= trust->items[i].subnet.bits == 0 &&
				 ip_family(trust->items[i].subnet.first) == IP_V4;
	x->seen = rewrite_fields(&x->request, x->is_trusted) & ~(unsigned)REWRITE_EVENTS;
	x->is_secure = x->caller.at.kind == LB_HTTPS;
	if (x->is_trusted) {
		struct slice schemes = message_find(&x->request, "x-forwarded-proto");
		struct slice first = slice_trim(slice_cut(&schemes, ','));

		x->is_secure |= slice_is_nocase(first, "https") || slice_is_nocase(first, "wss");
	}
	for (int i = 0; i < 16; i++)
		x->id[i] = "0123456789abcdef"[x->choice.random >> 4 * i & 15];
	x->id[16] = '\0';
	int lacks_client = x->is_trusted && !message_find(&x->request, "x-real-ip").len;

	rewrite_add_claims(&x->request, x->caller.from, x->is_secure, x->is_trusted, x->id,
			   &x->caller.host->scratch);
	if (lacks_client)
		name_real_client(x);
}
