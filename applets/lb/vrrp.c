/* Implements vrrp.h: the state machine of RFC 5798 6.4. */
#include "applets/lb/vrrp.h"
#include "base/bytes.h"

enum { ADVERTISEMENT = 0x31, IP_BYTES = 20 };	/* version 3, type 1 */

struct advertisement {
	uint32_t from;
	uint16_t interval_cs;
	uint8_t priority;
};

static uint32_t get_ip_address(const uint8_t *bytes)
{
	return __builtin_bswap32(bytes_get_u32(bytes));
}

/* RFC 5798 5.2.8: with a pseudo-header. */
static uint16_t sum_advertisement(uint32_t from, uint32_t to, const uint8_t *bytes)
{
	uint64_t sum = (uint64_t)from + to + VRRP_PROTOCOL + VRRP_BYTES;

	for (int i = 0; i < VRRP_BYTES; i += 4)
		sum += get_ip_address(bytes + i);
	while (sum >> 16)
		sum = (sum & 0xffff) + (sum >> 16);
	return (uint16_t)~sum;
}

/* Returns 1 if the packet passes the checks of RFC 5798 7.1. */
static int read_advertisement(const struct vrrp *v, struct slice packet, struct advertisement *a)
{
	const uint8_t *ip = (const uint8_t *)packet.data, *b;

	if (packet.len != IP_BYTES + VRRP_BYTES || ip[0] != 0x45 || ip[8] != VRRP_TTL)
		return 0;
	b = ip + IP_BYTES;
	*a = (struct advertisement){ get_ip_address(ip + 12), (uint16_t)((b[4] & 15) << 8 | b[5]),
				     b[2] };
	return b[0] == ADVERTISEMENT && b[1] == v->id && b[3] == 1 && a->interval_cs &&
	       get_ip_address(b + 8) == v->address && a->from != v->own &&
	       (v->to == VRRP_GROUP || a->from == v->to) &&
	       sum_advertisement(a->from, get_ip_address(ip + 16), b) == 0;
}

static int write_advertisement(const struct vrrp *v, uint8_t priority, uint8_t *out)
{
	memcpy(out, (uint8_t[8]){ ADVERTISEMENT, v->id, priority, 1, (uint8_t)(v->interval_cs >> 8),
				  (uint8_t)v->interval_cs }, 8);
	bytes_put(out + 8, 4, __builtin_bswap32(v->address));
	bytes_put(out + 6, 2, __builtin_bswap16(sum_advertisement(v->own, v->to, out)));
	return 1;
}

/* Waits as a backup for so many of the master's intervals, and the skew time. */
static void await_master(struct vrrp *v, uint64_t now_ms, unsigned intervals)
{
	v->state = VRRP_BACKUP;
	v->due_ms = now_ms + (256 * intervals + 256 - v->priority) * v->master_cs * 10 / 256;
}

int vrrp_step(struct vrrp *v, uint64_t now_ms, struct slice packet, int is_fit,
	      uint8_t out[VRRP_BYTES])
{
	int was_master = v->state == VRRP_MASTER;
	struct advertisement a;

	if (!is_fit) {
		v->state = VRRP_UNFIT;
		v->due_ms = UINT64_MAX;
		return was_master && write_advertisement(v, 0, out);
	}
	if (v->state == VRRP_UNFIT) {
		v->master_cs = v->interval_cs;
		await_master(v, now_ms, 3);
	}
	if (!read_advertisement(v, packet, &a)) {
		/* Only the time has passed. */
	} else if (a.priority > v->priority ||
		   (a.priority == v->priority && (!was_master || a.from > v->own))) {
		v->master_cs = a.interval_cs;
		await_master(v, now_ms, 3);
	} else if (a.priority == 0 && was_master) {
		v->due_ms = now_ms;
	} else if (a.priority == 0) {
		await_master(v, now_ms, 0);
	}
	if (now_ms < v->due_ms)
		return 0;
	v->state = VRRP_MASTER;
	v->due_ms = now_ms + 10u * v->interval_cs;
	return write_advertisement(v, v->priority, out);
}
