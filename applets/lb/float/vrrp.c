/* Implements vrrp.h: the state machine of RFC 5798 6.4. */
#include "applets/lb/float/vrrp.h"
#include "base/bytes.h"

enum { ADVERTISEMENT = 0x31, IP_BYTES = 20, HEAD_BYTES = 8 };	/* version 3, type 1 */

struct advertisement {
	uint32_t from;
	uint16_t interval_cs;
	uint8_t priority;
	uint8_t is_plain;	/* its checksum has no pseudo-header */
};

static uint32_t get_ip_address(const uint8_t *bytes)
{
	return __builtin_bswap32(bytes_get_u32(bytes));
}

/* pseudo: the sum of a pseudo-header, or 0. len is a multiple of 4. */
static uint16_t sum_advertisement(uint64_t pseudo, const uint8_t *bytes, size_t len)
{
	uint64_t sum = pseudo;

	for (size_t i = 0; i < len; i += 4)
		sum += get_ip_address(bytes + i);
	while (sum >> 16)
		sum = (sum & 0xffff) + (sum >> 16);
	return (uint16_t)~sum;
}

static uint64_t sum_pseudo_header(uint32_t from, uint32_t to, size_t len)
{
	return (uint64_t)from + to + VRRP_PROTOCOL + len;
}

/* Returns 1 if the packet passes the checks of RFC 9568 7.1, and lists our address. */
static int read_advertisement(const struct vrrp *v, struct slice packet, struct advertisement *a)
{
	const uint8_t *ip = (const uint8_t *)packet.data, *b;
	size_t head = packet.len ? (ip[0] & 15u) * 4 : 0, len = packet.len - head;
	int has_address = 0, has_pseudo_header;

	if (head < IP_BYTES || packet.len < head + VRRP_BYTES || ip[0] >> 4 != 4 ||
	    ip[8] != VRRP_TTL)
		return 0;
	b = ip + head;
	if (len % 4 || len < HEAD_BYTES + 4u * b[3])
		return 0;
	for (size_t i = 0; i < b[3]; i++)
		has_address |= get_ip_address(b + HEAD_BYTES + 4 * i) == v->address;
	*a = (struct advertisement){ get_ip_address(ip + 12), (uint16_t)((b[4] & 15) << 8 | b[5]),
				     b[2], 0 };
	has_pseudo_header = !sum_advertisement(sum_pseudo_header(a->from, get_ip_address(ip + 16),
								 len), b, len);
	a->is_plain = !has_pseudo_header;
	return b[0] == ADVERTISEMENT && b[1] == v->id && has_address && a->interval_cs &&
	       a->from != v->own && (v->to == VRRP_GROUP || a->from == v->to) &&
	       (has_pseudo_header || sum_advertisement(0, b, len) == 0);
}

static int write_advertisement(const struct vrrp *v, uint8_t priority, uint8_t *out)
{
	for (int i = 0; i <= v->knows_plain; i++, out += VRRP_BYTES) {
		uint64_t pseudo = i ? 0 : sum_pseudo_header(v->own, v->to, VRRP_BYTES);

		memcpy(out, (uint8_t[HEAD_BYTES]){ ADVERTISEMENT, v->id, priority, 1,
			(uint8_t)(v->interval_cs >> 8), (uint8_t)v->interval_cs }, HEAD_BYTES);
		bytes_put(out + HEAD_BYTES, 4, __builtin_bswap32(v->address));
		bytes_put(out + 6, 2,
			  __builtin_bswap16(sum_advertisement(pseudo, out, VRRP_BYTES)));
	}
	return 1 + v->knows_plain;
}

/* Waits as a backup for so many of the master's intervals, and the skew time. */
static void await_master(struct vrrp *v, uint64_t now_ms, unsigned intervals)
{
	v->state = VRRP_BACKUP;
	v->due_ms = now_ms + (256 * intervals + 256 - v->priority) * v->master_cs * 10 / 256;
}

int vrrp_step(struct vrrp *v, uint64_t now_ms, struct slice packet, int is_fit,
	      uint8_t out[VRRP_OUT_MAX])
{
	int was_master = v->state == VRRP_MASTER;
	struct advertisement a;
	int is_heard = read_advertisement(v, packet, &a);

	v->knows_plain |= is_heard && a.is_plain;
	if (!is_fit) {
		v->state = VRRP_UNFIT;
		v->due_ms = UINT64_MAX;
		return was_master ? write_advertisement(v, 0, out) : 0;
	}
	if (v->state == VRRP_UNFIT) {
		v->master_cs = v->interval_cs;
		await_master(v, now_ms, 3);
	}
	if (!is_heard) {
		/* Only the time has passed. */
	} else if (a.priority > v->priority ||
		   (a.priority == v->priority && (!was_master || a.from > v->own))) {
		v->master_cs = a.interval_cs;
		await_master(v, now_ms, 3);
	} else if (was_master) {	/* RFC 9568 6.4.3: the other master learns of us at once */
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
