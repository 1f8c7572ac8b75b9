/* names_private.h - the tables that names.c keeps and names_answer.c reads. Pure. */
#ifndef SB_APPLETS_DNS_NAMES_PRIVATE_H
#define SB_APPLETS_DNS_NAMES_PRIVATE_H
#include "applets/dns/names.h"

struct names_network {
	const char *id;		/* borrowed from network_ids */
	uint8_t name[DNS_NAME_MAX];
	uint8_t name_len;	/* without the final empty label; 0: no valid name */
	uint32_t gateway;	/* the same on each node in the network */
	uint32_t subnet;
	uint8_t subnet_bits;
	struct ip_subnet ipv6;	/* bits 0: none */
	uint8_t internal;
	uint8_t ingress;	/* has addresses, but no names */
	uint32_t uses;		/* by records; 0: the place is free */
	uint32_t here;		/* its tasks on this node: with one, the node is in the network */
};

/* A service in one network. */
struct names_service {
	const uint8_t *name;		/* NULL: not valid in DNS */
	const struct names_entry *key;	/* its name within its stack; NULL: none */
	int is_single;			/* its tasks have NETMAP_SINGLE */
	int64_t *lookups;		/* of its record */
	const char *stack;		/* NULL: none */
	uint32_t network;
	uint32_t vip;
	int is_container;		/* a standalone container */
	struct names_host *hosts;	/* its tasks: open, then starting, then closed */
	uint32_t host_count;		/* number of tasks that accept connections */
	uint32_t all_count;		/* with the starting tasks */
	uint32_t here;			/* tasks on this node */
	struct names_port *ports;
	uint32_t port_count;
};

/* An address: a task's, or a virtual IP. */
struct names_host {
	uint32_t address;
	uint32_t network;
	struct names_host *next;	/* with the same hash */
	struct names_host *same;	/* links the addresses of one task in several networks in a
					 * ring */
	const uint8_t *name;	/* for PTR and SRV; NULL: no name */
	const struct names_service *service;
	uint8_t closed;
	uint8_t flags;		/* enum netmap_task_flag */
};

struct names_port {
	const char *name;	/* NULL: no name */
	enum netmap_protocol protocol;
	uint16_t port;
};

/* A name in one network. */
struct names_entry {
	const uint8_t *name;
	uint32_t network;
	struct names_entry *next;	/* with the same hash */
	const struct names_service *service;
	const struct names_host *host;	/* if the name stands for a single task, else NULL */
	uint8_t len;		/* of the name, without the final empty label */
};

/* What one record of the netmap has added. The block continues with the arrays and the names. */
struct names_record {
	int64_t lookups;
	const char *stack;
	struct names_service *services;
	struct names_host *hosts;
	struct names_entry *entries;
	struct names_port *ports;
	uint32_t service_count, host_count, entry_count, port_count;
	uint8_t *text;		/* the rest of the block */
};

static inline uint32_t hash_name(const uint8_t *name, size_t len)
{
	uint32_t h = 2166136261u;	/* FNV-1a */

	for (size_t i = 0; i < len; i++)
		h = (h ^ name[i]) * 16777619u;
	return h;
}

/* Combines both; the lower bits of the result depend on all others. */
static inline uint32_t in_network(uint32_t hash, uint32_t network)
{
	hash = (hash ^ network * 0x9e3779b9u) * 0x85ebca6bu;
	return hash ^ hash >> 15;
}
#endif
