/* Implements nft.h. All numbers in nftables' attributes are in network byte order. */
#include "applets/lib/net/nft.h"
#include <assert.h>
#include <endian.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netlink.h>
#include <string.h>
#include "base/err.h"

#define ANONYMOUS_NAME "__set%d"	/* the kernel inserts a number */

static uint8_t protocol_of_table(struct nft_table table)
{
	return table.family == IP_V4 ? NFPROTO_IPV4 : NFPROTO_IPV6;
}

static size_t begin_message(struct buf *out, struct nft_table table, unsigned type, unsigned flags)
{
	struct nfgenmsg header = { .nfgen_family = protocol_of_table(table),
				   .version = NFNETLINK_V0 };

	return netlink_begin(out, NFNL_SUBSYS_NFTABLES << 8 | type, flags, &header,
			     sizeof(header));
}

static void add_border(struct buf *out, unsigned type)
{
	struct nfgenmsg header = { .res_id = htobe16(NFNL_SUBSYS_NFTABLES) };

	netlink_end(out, netlink_begin(out, type, 0, &header, sizeof(header)));
}

void nft_begin(struct buf *out)
{
	add_border(out, NFNL_MSG_BATCH_BEGIN);
}

void nft_end(struct buf *out)
{
	add_border(out, NFNL_MSG_BATCH_END);
}

/* ---- tables and chains ---- */

void nft_add_table(struct buf *out, struct nft_table table)
{
	size_t begin = begin_message(out, table, NFT_MSG_NEWTABLE, NLM_F_CREATE);

	netlink_put_str(out, NFTA_TABLE_NAME, table.name);
	netlink_end(out, begin);
}

void nft_remove_table(struct buf *out, struct nft_table table)
{
	size_t begin = begin_message(out, table, NFT_MSG_DELTABLE, 0);

	netlink_put_str(out, NFTA_TABLE_NAME, table.name);
	netlink_end(out, begin);
}

void nft_add_chain(struct buf *out, struct nft_table table, const char *chain,
		   const struct nft_hook *hook)
{
	size_t begin = begin_message(out, table, NFT_MSG_NEWCHAIN, NLM_F_CREATE), nested;

	netlink_put_str(out, NFTA_CHAIN_TABLE, table.name);
	netlink_put_str(out, NFTA_CHAIN_NAME, chain);
	if (hook) {
		nested = netlink_open(out, NFTA_CHAIN_HOOK);
		netlink_put_be32(out, NFTA_HOOK_HOOKNUM, hook->hook);
		netlink_put_be32(out, NFTA_HOOK_PRIORITY, (uint32_t)hook->priority);
		netlink_close(out, nested);
		netlink_put_str(out, NFTA_CHAIN_TYPE, hook->type);
	}
	netlink_end(out, begin);
}

void nft_remove_chain(struct buf *out, struct nft_table table, const char *chain)
{
	size_t begin = begin_message(out, table, NFT_MSG_DELCHAIN, 0);

	netlink_put_str(out, NFTA_CHAIN_TABLE, table.name);
	netlink_put_str(out, NFTA_CHAIN_NAME, chain);
	netlink_end(out, begin);
}

void nft_flush_chain(struct buf *out, struct nft_table table, const char *chain)
{
	size_t begin = begin_message(out, table, NFT_MSG_DELRULE, 0);

	netlink_put_str(out, NFTA_RULE_TABLE, table.name);
	netlink_put_str(out, NFTA_RULE_CHAIN, chain);
	netlink_end(out, begin);
}

/* ---- sets and their elements ---- */

static const char *name_of(const struct nft_set *set)
{
	return set->name ? set->name : ANONYMOUS_NAME;
}

/* The nft program's notes on a set or rule (libnftnl, udata.h) have a byte for the type, one for
 * the length, and numbers in host byte order. */
enum {
	NOTE_KEY_ORDER = 0, NOTE_DATA_ORDER = 1, NOTE_KEY_TYPEOF = 3, NOTE_DATA_TYPEOF = 4,
	NOTE_COMMENT = 0, ORDER_HOST = 1, ORDER_NETWORK = 2, NOTES_MAX = 128,
};

/* An expression of the nft program that gives a set its type: its kind, and what it loads. */
struct typeof_note {
	uint32_t kind, count, values[5];
};

enum { KIND_PAYLOAD = 7, KIND_CT = 12, KIND_CONCATENATION = 13 };

/* "ct original zone", "ether saddr", "ip saddr", "tcp ackseq", "@th,96,32" and "udp dport" */
static const struct typeof_note typeof_zone = { KIND_CT, 2, { NFT_CT_ZONE, 0 } },
				typeof_mac = { KIND_PAYLOAD, 2, { 17, 2 } },
				typeof_address = { KIND_PAYLOAD, 2, { 12, 11 } },
				typeof_acknowledged = { KIND_PAYLOAD, 2, { 8, 4 } },
				typeof_vxlan_id = { KIND_PAYLOAD, 5, { 0, 0, 3, 96, 32 } },
				typeof_port = { KIND_PAYLOAD, 2, { 6, 2 } };

static size_t open_note(struct buf *notes, uint32_t type)
{
	buf_add(notes, (const char[]){ (char)type, 0 }, 2);
	return notes->len;
}

static void close_note(struct buf *notes, size_t begin)
{
	notes->data[begin - 1] = (char)(notes->len - begin);
}

static void add_number_note(struct buf *notes, uint32_t type, uint32_t number)
{
	size_t begin = open_note(notes, type);

	buf_add(notes, &number, sizeof(number));
	close_note(notes, begin);
}

static void add_typeof_note(struct buf *notes, uint32_t type, const struct typeof_note *of)
{
	size_t whole = open_note(notes, type), values;

	add_number_note(notes, 0, of->kind);
	values = open_note(notes, 1);
	for (uint32_t i = 0; i < of->count; i++)
		add_number_note(notes, i, of->values[i]);
	close_note(notes, values);
	close_note(notes, whole);
}

static void add_vxlan_note(struct buf *notes)
{
	size_t whole = open_note(notes, NOTE_KEY_TYPEOF), parts;

	add_number_note(notes, 0, KIND_CONCATENATION);
	parts = open_note(notes, 1);
	add_typeof_note(notes, 0, &typeof_vxlan_id);
	add_typeof_note(notes, 1, &typeof_port);
	close_note(notes, parts);
	close_note(notes, whole);
}

static void put_set_notes(struct buf *out, const struct nft_set *set)
{
	int key_is_zone = set->key_type == NFT_TYPE_ZONE;
	int data_is_zone = set->data_type == NFT_TYPE_ZONE;
	const struct typeof_note *other =
		set->data_type == NFT_TYPE_ADDRESS ? &typeof_address : &typeof_mac;
	struct buf notes;

	buf_init(&notes, NOTES_MAX);
	if (key_is_zone || data_is_zone) {
		add_number_note(&notes, NOTE_KEY_ORDER, key_is_zone ? ORDER_HOST : ORDER_NETWORK);
		add_number_note(&notes, NOTE_DATA_ORDER, key_is_zone ? ORDER_NETWORK : ORDER_HOST);
		add_typeof_note(&notes, NOTE_KEY_TYPEOF, key_is_zone ? &typeof_zone : other);
		add_typeof_note(&notes, NOTE_DATA_TYPEOF, key_is_zone ? other : &typeof_zone);
	} else if (set->key_type == NFT_TYPE_COUNT) {
		add_number_note(&notes, NOTE_KEY_ORDER, ORDER_HOST);
	} else if (set->key_type == NFT_TYPE_ACKNOWLEDGED) {
		add_number_note(&notes, NOTE_KEY_ORDER, ORDER_NETWORK);
		add_typeof_note(&notes, NOTE_KEY_TYPEOF, &typeof_acknowledged);
	} else if (set->key_type == NFT_TYPE_VXLAN) {
		add_vxlan_note(&notes);
	}
	if (notes.len)
		netlink_put(out, NFTA_SET_USERDATA, notes.data, notes.len);
	buf_done(&notes);
}

static uint32_t stored_type(enum nft_type type)
{
	if (type == NFT_TYPE_VXLAN)
		return NFT_TYPE_INTEGER << 6 | NFT_TYPE_PORT;
	return (uint32_t)(type < 0 && type != NFT_TYPE_VERDICT ? NFT_TYPE_INTEGER : type);
}

/* Changes the IPv4 addresses among a type's parts to IPv6, and counts the further bytes. */
static void widen_type(enum nft_type *type, uint8_t *bytes)
{
	for (int shift = 0; *type > 0 && *type >> shift; shift += 6) {
		if ((*type >> shift & 63) != NFT_TYPE_ADDRESS)
			continue;
		*type = (enum nft_type)(*type + (1 << shift));	/* the type of IPv6 is the next */
		*bytes = (uint8_t)(*bytes + IPV4_AT);
	}
}

static struct nft_set set_in_table(struct nft_table table, const struct nft_set *set)
{
	struct nft_set sized = *set;

	if (table.family == IP_V6) {
		widen_type(&sized.key_type, &sized.key_bytes);
		widen_type(&sized.data_type, &sized.data_bytes);
	}
	return sized;
}

void nft_value_add(struct nft_value *v, const void *part, size_t n)
{
	assert(v->size + n <= sizeof(v->bytes));
	memcpy(v->bytes + v->size, part, n);
	v->size += (n + 3) / 4 * 4;
}

void nft_value_add_address(struct nft_value *v, struct ip address)
{
	nft_value_add(v, ip_packed(&address).data, ip_packed(&address).len);
}

static size_t begin_set(struct buf *out, struct nft_table table, const struct nft_set *set,
			uint32_t flags)
{
	size_t begin = begin_message(out, table, NFT_MSG_NEWSET, NLM_F_CREATE);
	const struct nft_set sized = set_in_table(table, set);

	netlink_put_str(out, NFTA_SET_TABLE, table.name);
	netlink_put_str(out, NFTA_SET_NAME, name_of(set));
	netlink_put_be32(out, NFTA_SET_ID, set->id);
	netlink_put_be32(out, NFTA_SET_FLAGS, flags);
	netlink_put_be32(out, NFTA_SET_KEY_TYPE, stored_type(sized.key_type));
	netlink_put_be32(out, NFTA_SET_KEY_LEN, sized.key_bytes);
	if (set->data_bytes) {
		netlink_put_be32(out, NFTA_SET_DATA_TYPE, stored_type(sized.data_type));
		netlink_put_be32(out, NFTA_SET_DATA_LEN, sized.data_bytes);
	}
	put_set_notes(out, set);
	return begin;
}

void nft_add_set(struct buf *out, struct nft_table table, const struct nft_set *set)
{
	uint32_t flags = (set->name ? 0 : NFT_SET_ANONYMOUS | NFT_SET_CONSTANT) |
			 (set->data_bytes ? NFT_SET_MAP : 0);

	netlink_end(out, begin_set(out, table, set, flags));
}

void nft_add_dynamic_set(struct buf *out, struct nft_table table, const struct nft_set *set,
			 uint32_t max, uint32_t keep_ms)
{
	size_t begin = begin_set(out, table, set, NFT_SET_EVAL | NFT_SET_TIMEOUT), limits;
	uint64_t timeout = htobe64(keep_ms);

	netlink_put(out, NFTA_SET_TIMEOUT, &timeout, sizeof(timeout));
	netlink_put_be32(out, NFTA_SET_GC_INTERVAL, keep_ms);
	limits = netlink_open(out, NFTA_SET_DESC);
	netlink_put_be32(out, NFTA_SET_DESC_SIZE, max);
	netlink_close(out, limits);
	netlink_end(out, begin);
}

struct element {
	size_t message, list, item;
};

static void open_element(struct element *e, struct buf *out, unsigned type, struct nft_table table,
			 const struct nft_set *set)
{
	e->message = begin_message(out, table, type,
				   type == NFT_MSG_NEWSETELEM ? NLM_F_CREATE : 0);
	netlink_put_str(out, NFTA_SET_ELEM_LIST_TABLE, table.name);
	netlink_put_str(out, NFTA_SET_ELEM_LIST_SET, name_of(set));
	if (!set->name)
		netlink_put_be32(out, NFTA_SET_ELEM_LIST_SET_ID, set->id);
	e->list = netlink_open(out, NFTA_SET_ELEM_LIST_ELEMENTS);
	e->item = netlink_open(out, NFTA_LIST_ELEM);
}

static void close_element(const struct element *e, struct buf *out)
{
	netlink_close(out, e->item);
	netlink_close(out, e->list);
	netlink_end(out, e->message);
}

/* Writes bytes as a value of nftables, in an attribute of this type. */
static void put_value(struct buf *out, unsigned type, const void *data, size_t n)
{
	size_t nested = netlink_open(out, type);

	netlink_put(out, NFTA_DATA_VALUE, data, n);
	netlink_close(out, nested);
}

static void put_verdict(struct buf *out, unsigned type, int code, const char *chain)
{
	size_t data = netlink_open(out, type), verdict = netlink_open(out, NFTA_DATA_VERDICT);

	netlink_put_be32(out, NFTA_VERDICT_CODE, (uint32_t)code);
	if (chain)
		netlink_put_str(out, NFTA_VERDICT_CHAIN, chain);
	netlink_close(out, verdict);
	netlink_close(out, data);
}

void nft_add_element(struct buf *out, struct nft_table table, const struct nft_set *set,
		     const void *key, const void *data)
{
	struct element e;

	open_element(&e, out, NFT_MSG_NEWSETELEM, table, set);
	put_value(out, NFTA_SET_ELEM_KEY, key, set_in_table(table, set).key_bytes);
	if (data)
		put_value(out, NFTA_SET_ELEM_DATA, data, set_in_table(table, set).data_bytes);
	close_element(&e, out);
}

void nft_add_goto(struct buf *out, struct nft_table table, const struct nft_set *set,
		  const void *key,
		  const char *chain)
{
	struct element e;

	open_element(&e, out, NFT_MSG_NEWSETELEM, table, set);
	put_value(out, NFTA_SET_ELEM_KEY, key, set_in_table(table, set).key_bytes);
	put_verdict(out, NFTA_SET_ELEM_DATA, NFT_GOTO, chain);
	close_element(&e, out);
}

void nft_ask_element(struct buf *out, struct nft_table table, const struct nft_set *set,
		     const void *key)
{
	struct element e;

	open_element(&e, out, NFT_MSG_GETSETELEM, table, set);
	put_value(out, NFTA_SET_ELEM_KEY, key, set_in_table(table, set).key_bytes);
	close_element(&e, out);
}

void nft_remove_element(struct buf *out, struct nft_table table, const struct nft_set *set,
			const void *key)
{
	struct element e;

	open_element(&e, out, NFT_MSG_DELSETELEM, table, set);
	put_value(out, NFTA_SET_ELEM_KEY, key, set_in_table(table, set).key_bytes);
	close_element(&e, out);
}

/* ---- rules ---- */

static void begin_rule_message(struct nft_rule *rule, struct buf *out, unsigned flags,
			       struct nft_table table, const char *chain)
{
	rule->out = out;
	rule->table = table;
	rule->message = begin_message(out, table, NFT_MSG_NEWRULE, NLM_F_CREATE | flags);
	netlink_put_str(out, NFTA_RULE_TABLE, table.name);
	netlink_put_str(out, NFTA_RULE_CHAIN, chain);
}

void nft_rule_begin(struct nft_rule *rule, struct buf *out, struct nft_table table,
		    const char *chain)
{
	begin_rule_message(rule, out, NLM_F_APPEND, table, chain);
	rule->expressions = netlink_open(out, NFTA_RULE_EXPRESSIONS);
}

void nft_rule_begin_first(struct nft_rule *rule, struct buf *out, struct nft_table table,
			  const char *chain, const char *comment)
{
	size_t n = strlen(comment) + 1;
	struct buf notes;

	buf_init(&notes, NOTES_MAX);
	buf_add(&notes, (const char[]){ NOTE_COMMENT, (char)n }, 2);
	buf_add(&notes, comment, n);
	begin_rule_message(rule, out, 0, table, chain);
	netlink_put(out, NFTA_RULE_USERDATA, notes.data, notes.len);
	rule->expressions = netlink_open(out, NFTA_RULE_EXPRESSIONS);
	buf_done(&notes);
}

void nft_rule_end(struct nft_rule *rule)
{
	netlink_close(rule->out, rule->expressions);
	netlink_end(rule->out, rule->message);
}

void nft_rule_next(struct nft_rule *rule, const char *chain)
{
	nft_rule_end(rule);
	nft_rule_begin(rule, rule->out, rule->table, chain);
}

struct expression {
	size_t item, data;
};

static struct expression open_expression(struct nft_rule *rule, const char *name)
{
	struct expression e;

	e.item = netlink_open(rule->out, NFTA_LIST_ELEM);
	netlink_put_str(rule->out, NFTA_EXPR_NAME, name);
	e.data = netlink_open(rule->out, NFTA_EXPR_DATA);
	return e;
}

static void close_expression(struct nft_rule *rule, struct expression e)
{
	netlink_close(rule->out, e.data);
	netlink_close(rule->out, e.item);
}

/* Adds an expression whose attributes are all numbers. list: pairs of type and value, ended by type
 * 0. */
static void add_numbers(struct nft_rule *rule, const char *name, const uint32_t (*list)[2])
{
	struct expression e = open_expression(rule, name);

	for (; (*list)[0]; list++)
		netlink_put_be32(rule->out, (*list)[0], (*list)[1]);
	close_expression(rule, e);
}

void nft_meta(struct nft_rule *rule, uint32_t key, uint32_t to)
{
	add_numbers(rule, "meta", (const uint32_t[][2]){
		{ NFTA_META_DREG, to }, { NFTA_META_KEY, key }, { 0 } });
}

void nft_payload(struct nft_rule *rule, uint32_t base, uint32_t offset, uint32_t bytes,
		 uint32_t to)
{
	add_numbers(rule, "payload", (const uint32_t[][2]){
		{ NFTA_PAYLOAD_DREG, to }, { NFTA_PAYLOAD_BASE, base },
		{ NFTA_PAYLOAD_OFFSET, offset }, { NFTA_PAYLOAD_LEN, bytes }, { 0 } });
}

/* Loads the first bytes of an address; 0: all. */
static void load_address_start(struct nft_rule *rule, enum nft_end end, uint32_t bytes, uint32_t to)
{
	const uint32_t size = rule->table.family == IP_V4 ? 4 : 16;
	const uint32_t source_at = rule->table.family == IP_V4 ? 12 : 8;

	nft_payload(rule, NFT_PAYLOAD_NETWORK_HEADER, source_at + (end == NFT_SOURCE ? 0 : size),
		    bytes ? bytes : size, to);
}

void nft_address(struct nft_rule *rule, enum nft_end end, uint32_t to)
{
	load_address_start(rule, end, 0, to);
}

uint32_t nft_after_address(const struct nft_rule *rule)
{
	return rule->table.family == IP_V4 ? NFT_REG32_01 : NFT_REG_2;
}

void nft_payload_write(struct nft_rule *rule, uint32_t base, uint32_t offset, uint32_t bytes,
		       uint32_t from)
{
	add_numbers(rule, "payload", (const uint32_t[][2]){
		{ NFTA_PAYLOAD_SREG, from }, { NFTA_PAYLOAD_BASE, base },
		{ NFTA_PAYLOAD_OFFSET, offset }, { NFTA_PAYLOAD_LEN, bytes },
		{ NFTA_PAYLOAD_CSUM_TYPE, NFT_PAYLOAD_CSUM_NONE }, { 0 } });
}

static void add_ct(struct nft_rule *rule, uint32_t key, enum nft_way way, uint32_t where,
		   uint32_t reg)
{
	struct expression e = open_expression(rule, "ct");

	netlink_put_be32(rule->out, where, reg);
	netlink_put_be32(rule->out, NFTA_CT_KEY, key);
	if (way != NFT_BOTH_WAYS)
		netlink_put_u8(rule->out, NFTA_CT_DIRECTION, way == NFT_REPLY);
	close_expression(rule, e);
}

void nft_ct(struct nft_rule *rule, uint32_t key, enum nft_way way, uint32_t to)
{
	add_ct(rule, key, way, NFTA_CT_DREG, to);
}

void nft_ct_write(struct nft_rule *rule, uint32_t key, enum nft_way way, uint32_t from)
{
	add_ct(rule, key, way, NFTA_CT_SREG, from);
}

void nft_destination_is_nearby(struct nft_rule *rule, uint32_t to)
{
	add_numbers(rule, "fib", (const uint32_t[][2]){
		{ NFTA_FIB_DREG, to }, { NFTA_FIB_RESULT, NFT_FIB_RESULT_OIF },
		{ NFTA_FIB_FLAGS, NFTA_FIB_F_DADDR | NFTA_FIB_F_IIF | NFTA_FIB_F_PRESENT },
		{ 0 } });
}

void nft_destination_type(struct nft_rule *rule, uint32_t to)
{
	add_numbers(rule, "fib", (const uint32_t[][2]){
		{ NFTA_FIB_DREG, to }, { NFTA_FIB_RESULT, NFT_FIB_RESULT_ADDRTYPE },
		{ NFTA_FIB_FLAGS, NFTA_FIB_F_DADDR }, { 0 } });
}

void nft_type_on_interface(struct nft_rule *rule, int is_source, uint32_t to)
{
	add_numbers(rule, "fib", (const uint32_t[][2]){
		{ NFTA_FIB_DREG, to }, { NFTA_FIB_RESULT, NFT_FIB_RESULT_ADDRTYPE },
		{ NFTA_FIB_FLAGS, is_source ? NFTA_FIB_F_SADDR | NFTA_FIB_F_OIF :
					      NFTA_FIB_F_DADDR | NFTA_FIB_F_IIF }, { 0 } });
}

void nft_constant(struct nft_rule *rule, const void *data, size_t n)
{
	struct expression e = open_expression(rule, "immediate");

	netlink_put_be32(rule->out, NFTA_IMMEDIATE_DREG, NFT_REG_1);
	put_value(rule->out, NFTA_IMMEDIATE_DATA, data, n);
	close_expression(rule, e);
}

/* Writes NFT_REG_1, and corrects the checksum at sum_offset of the same header. */
static void write_address(struct nft_rule *rule, uint32_t base, uint32_t offset,
			  uint32_t sum_offset)
{
	add_numbers(rule, "payload", (const uint32_t[][2]){
		{ NFTA_PAYLOAD_SREG, NFT_REG_1 }, { NFTA_PAYLOAD_BASE, base },
		{ NFTA_PAYLOAD_OFFSET, offset }, { NFTA_PAYLOAD_LEN, sizeof(uint32_t) },
		{ NFTA_PAYLOAD_CSUM_TYPE, NFT_PAYLOAD_CSUM_INET },
		{ NFTA_PAYLOAD_CSUM_OFFSET, sum_offset },
		{ NFTA_PAYLOAD_CSUM_FLAGS,
		  base == NFT_PAYLOAD_NETWORK_HEADER ? NFT_PAYLOAD_L4CSUM_PSEUDOHDR : 0 }, { 0 } });
}

void nft_write_address(struct nft_rule *rule, enum nft_end end)
{
	write_address(rule, NFT_PAYLOAD_NETWORK_HEADER, end == NFT_SOURCE ? 12 : 16, 10);
}

void nft_set_address(struct nft_rule *rule, enum nft_end end, uint32_t address)
{
	nft_constant(rule, &(uint32_t){ htobe32(address) }, sizeof(address));
	nft_write_address(rule, end);
}

void nft_set_icmp_address(struct nft_rule *rule, uint32_t offset, uint32_t address)
{
	nft_constant(rule, &(uint32_t){ htobe32(address) }, sizeof(address));
	write_address(rule, NFT_PAYLOAD_TRANSPORT_HEADER, offset, 2);
}

void nft_set_port(struct nft_rule *rule, uint32_t offset, uint16_t port)
{
	const uint8_t bytes[] = { (uint8_t)(port >> 8), (uint8_t)port };

	nft_constant(rule, bytes, sizeof(bytes));
	add_numbers(rule, "payload", (const uint32_t[][2]){
		{ NFTA_PAYLOAD_SREG, NFT_REG_1 },
		{ NFTA_PAYLOAD_BASE, NFT_PAYLOAD_TRANSPORT_HEADER },
		{ NFTA_PAYLOAD_OFFSET, offset }, { NFTA_PAYLOAD_LEN, sizeof(bytes) },
		{ NFTA_PAYLOAD_CSUM_FLAGS, NFT_PAYLOAD_L4CSUM_PSEUDOHDR }, { 0 } });
}

void nft_lower_mss(struct nft_rule *rule, uint16_t mss)
{
	enum { OPTION_MSS = 2, VALUE_AT = 2 };	/* RFC 9293, section 3.2 */
	const uint8_t bytes[] = { (uint8_t)(mss >> 8), (uint8_t)mss };
	struct expression e;

	nft_constant(rule, bytes, sizeof(bytes));
	e = open_expression(rule, "exthdr");
	netlink_put_be32(rule->out, NFTA_EXTHDR_SREG, NFT_REG_1);
	netlink_put_u8(rule->out, NFTA_EXTHDR_TYPE, OPTION_MSS);
	netlink_put_be32(rule->out, NFTA_EXTHDR_OFFSET, VALUE_AT);
	netlink_put_be32(rule->out, NFTA_EXTHDR_LEN, sizeof(bytes));
	netlink_put_be32(rule->out, NFTA_EXTHDR_OP, NFT_EXTHDR_OP_TCPOPT);
	close_expression(rule, e);
}

static void add_comparison(struct nft_rule *rule, uint32_t how, uint32_t from, const void *data,
			   size_t n)
{
	struct expression e = open_expression(rule, "cmp");

	netlink_put_be32(rule->out, NFTA_CMP_SREG, from);
	netlink_put_be32(rule->out, NFTA_CMP_OP, how);
	put_value(rule->out, NFTA_CMP_DATA, data, n);
	close_expression(rule, e);
}

void nft_equal(struct nft_rule *rule, uint32_t from, const void *data, size_t n)
{
	add_comparison(rule, NFT_CMP_EQ, from, data, n);
}

void nft_differs(struct nft_rule *rule, uint32_t from, const void *data, size_t n)
{
	add_comparison(rule, NFT_CMP_NEQ, from, data, n);
}

static void add_bitwise(struct nft_rule *rule, uint32_t from, struct slice mask)
{
	struct expression e = open_expression(rule, "bitwise");

	netlink_put_be32(rule->out, NFTA_BITWISE_SREG, from);
	netlink_put_be32(rule->out, NFTA_BITWISE_DREG, from);
	netlink_put_be32(rule->out, NFTA_BITWISE_LEN, (uint32_t)mask.len);
	put_value(rule->out, NFTA_BITWISE_MASK, mask.data, mask.len);
	put_value(rule->out, NFTA_BITWISE_XOR, IP_ANY_V6.bytes, mask.len);
	close_expression(rule, e);
}

void nft_mask(struct nft_rule *rule, uint32_t from, uint32_t bits)
{
	add_bitwise(rule, from, (struct slice){ (const char *)&bits, sizeof(bits) });
}

void nft_in_subnet(struct nft_rule *rule, enum nft_end end, const struct ip_subnet *subnet)
{
	const struct slice first = ip_packed(&subnet->first);
	char mask[sizeof(struct ip)] = { 0 };

	assert(subnet->bits && ip_family(subnet->first) == rule->table.family);
	if (subnet->bits % 8 == 0) {
		load_address_start(rule, end, subnet->bits / 8U, NFT_REG_1);
		nft_equal(rule, NFT_REG_1, first.data, subnet->bits / 8U);
		return;
	}
	memset(mask, 0xff, subnet->bits / 8U);
	mask[subnet->bits / 8] = (char)(0xff00 >> subnet->bits % 8);
	nft_address(rule, end, NFT_REG_1);
	add_bitwise(rule, NFT_REG_1, (struct slice){ mask, first.len });
	nft_equal(rule, NFT_REG_1, first.data, first.len);
}

void nft_first_time(struct nft_rule *rule, const struct nft_set *set, uint32_t from)
{
	struct expression e = open_expression(rule, "lookup");

	netlink_put_str(rule->out, NFTA_LOOKUP_SET, set->name);
	netlink_put_be32(rule->out, NFTA_LOOKUP_SREG, from);
	netlink_put_be32(rule->out, NFTA_LOOKUP_FLAGS, NFT_LOOKUP_F_INV);
	close_expression(rule, e);
	e = open_expression(rule, "dynset");
	netlink_put_str(rule->out, NFTA_DYNSET_SET_NAME, set->name);
	netlink_put_be32(rule->out, NFTA_DYNSET_SREG_KEY, from);
	netlink_put_be32(rule->out, NFTA_DYNSET_OP, NFT_DYNSET_OP_ADD);
	close_expression(rule, e);
}

void nft_lookup(struct nft_rule *rule, const struct nft_set *set, uint32_t from, uint32_t to)
{
	struct expression e = open_expression(rule, "lookup");

	netlink_put_str(rule->out, NFTA_LOOKUP_SET, name_of(set));
	if (!set->name)
		netlink_put_be32(rule->out, NFTA_LOOKUP_SET_ID, set->id);
	netlink_put_be32(rule->out, NFTA_LOOKUP_SREG, from);
	if (set->data_bytes)
		netlink_put_be32(rule->out, NFTA_LOOKUP_DREG, to);
	close_expression(rule, e);
}

void nft_count(struct nft_rule *rule, uint32_t modulus, uint32_t to)
{
	add_numbers(rule, "numgen", (const uint32_t[][2]){
		{ NFTA_NG_DREG, to }, { NFTA_NG_MODULUS, modulus },
		{ NFTA_NG_TYPE, NFT_NG_INCREMENTAL }, { 0 } });
}

void nft_dnat(struct nft_rule *rule, int with_port)
{
	add_numbers(rule, "nat", (const uint32_t[][2]){
		{ NFTA_NAT_TYPE, NFT_NAT_DNAT },
		{ NFTA_NAT_FAMILY, protocol_of_table(rule->table) },
		{ NFTA_NAT_REG_ADDR_MIN, NFT_REG_1 },
		{ with_port ? NFTA_NAT_REG_PROTO_MIN : 0, nft_after_address(rule) }, { 0 } });
}

static void add_source_translation(struct nft_rule *rule)
{
	add_numbers(rule, "nat", (const uint32_t[][2]){
		{ NFTA_NAT_TYPE, NFT_NAT_SNAT },
		{ NFTA_NAT_FAMILY, protocol_of_table(rule->table) },
		{ NFTA_NAT_REG_ADDR_MIN, NFT_REG_1 }, { 0 } });
}

void nft_snat(struct nft_rule *rule, struct ip address)
{
	nft_constant(rule, ip_packed(&address).data, ip_packed(&address).len);
	add_source_translation(rule);
}

void nft_keep_source(struct nft_rule *rule)
{
	nft_address(rule, NFT_SOURCE, NFT_REG_1);
	add_source_translation(rule);
}

void nft_masquerade(struct nft_rule *rule)
{
	add_numbers(rule, "masq", (const uint32_t[][2]){ { 0 } });
}

void nft_reject(struct nft_rule *rule, int is_tcp)
{
	struct expression e = open_expression(rule, "reject");

	netlink_put_be32(rule->out, NFTA_REJECT_TYPE,
			 is_tcp ? NFT_REJECT_TCP_RST : NFT_REJECT_ICMP_UNREACH);
	netlink_put_u8(rule->out, NFTA_REJECT_ICMP_CODE,
		       is_tcp ? 0 : rule->table.family == IP_V4 ? 3 : 4);
	close_expression(rule, e);
}

static void add_verdict(struct nft_rule *rule, int verdict, const char *chain)
{
	struct expression e = open_expression(rule, "immediate");

	netlink_put_be32(rule->out, NFTA_IMMEDIATE_DREG, NFT_REG_VERDICT);
	put_verdict(rule->out, NFTA_IMMEDIATE_DATA, verdict, chain);
	close_expression(rule, e);
}

void nft_verdict(struct nft_rule *rule, int verdict)
{
	add_verdict(rule, verdict, NULL);
}

void nft_goto(struct nft_rule *rule, const char *chain)
{
	add_verdict(rule, NFT_GOTO, chain);
}

void nft_jump(struct nft_rule *rule, const char *chain)
{
	add_verdict(rule, NFT_JUMP, chain);
}

/* ---- notifications ---- */

static struct slice find_nft_name(struct slice attributes, unsigned type)
{
	struct slice name = netlink_find(attributes, type);

	return slice_cut(&name, '\0');
}

void nft_list_rules(struct buf *out, struct nft_table table)
{
	size_t begin = begin_message(out, table, NFT_MSG_GETRULE, NLM_F_DUMP);

	netlink_put_str(out, NFTA_RULE_TABLE, table.name);
	netlink_end(out, begin);
}

int nft_parse_listed(const struct netlink_message *message, struct nft_listed *out)
{
	struct slice rest = message->payload, notes;

	if (message->type != (NFNL_SUBSYS_NFTABLES << 8 | NFT_MSG_NEWRULE) ||
	    rest.len < sizeof(struct nfgenmsg))
		return ERR_INVALID;
	rest.data += sizeof(struct nfgenmsg);
	rest.len -= sizeof(struct nfgenmsg);
	*out = (struct nft_listed){ .chain = find_nft_name(rest, NFTA_RULE_CHAIN) };
	notes = netlink_find(rest, NFTA_RULE_USERDATA);
	if (notes.len > 2 && notes.data[0] == NOTE_COMMENT)
		out->comment = slice_cut(&(struct slice){ notes.data + 2, notes.len - 2 }, '\0');
	return 0;
}

int nft_parse_change(const struct netlink_message *message, struct nft_change *out)
{
	struct slice rest = message->payload;
	unsigned type = NFNL_MSG_TYPE(message->type);

	if (message->type == NLMSG_OVERRUN) {
		*out = (struct nft_change){ .is_removal = 1 };
		return 0;
	}
	if (NFNL_SUBSYS_ID(message->type) != NFNL_SUBSYS_NFTABLES || type > NFT_MSG_DELSETELEM ||
	    rest.len < sizeof(struct nfgenmsg) ||
	    (rest.data[0] != NFPROTO_IPV4 && rest.data[0] != NFPROTO_IPV6 &&
	     rest.data[0] != NFPROTO_INET))
		return ERR_INVALID;
	rest.data += sizeof(struct nfgenmsg);
	rest.len -= sizeof(struct nfgenmsg);
	/* Tables, chains, rules, sets and elements each have three types: NEW, GET and DEL. All
	 * name their table in the same attribute. */
	*out = (struct nft_change){ .table = find_nft_name(rest, NFTA_TABLE_NAME),
				    .is_removal = type % 3 == NFT_MSG_DELTABLE,
				    .is_rule = type / 3 == NFT_MSG_NEWRULE / 3,
				    .is_inet = message->payload.data[0] == NFPROTO_INET };
	if (out->is_rule)
		out->chain = find_nft_name(rest, NFTA_RULE_CHAIN);
	if (type / 3 == NFT_MSG_NEWCHAIN / 3)
		out->chain = find_nft_name(rest, NFTA_CHAIN_NAME);
	return 0;
}
