/* io_nodes.h - managers' cluster ports and their clients in one event loop, connected over the
 * loopback, with certificates made for the test. I/O. */
#ifndef SB_UNIT_IO_NODES_H
#define SB_UNIT_IO_NODES_H
#include "base/buf.h"
#include "crypt/x509.h"
#include "applets/daemon/cluster/agent_client.h"
#include "applets/daemon/cluster/agent_server.h"
#include "io/loop.h"
#include "applets/daemon/ports/cluster_port.h"
#include "io_clock.h"

enum { NODES_MANAGERS = 2, NODES_WAIT_MS = 8000, NODES_PERIOD_MS = 2000, NODES_OWN_ID = 100 };

struct nodes_who {
	uint8_t key[X509_KEY_LEN];
	struct buf cert;
	struct tls_identity identity;
	struct channel_config config;
};

struct nodes;

struct manager_end {
	struct nodes *swarm;
	struct cluster_port port;
	struct cluster_port_handler port_handler;
	struct agent_server agents;
	struct agent_server_handler agents_handler;
	struct buf story;	/* events such as "+1:worker1 1:text -1 manager:7 enrol:NAME:text
				 * " */
	uint64_t drawn, turn;
	uint64_t enrol;		/* id of the last enrolment */
	char address[32];
	uint16_t number;	/* port number */
};

struct nodes {
	struct loop loop;
	struct nodes_who root, manager, worker, stranger;	/* stranger: no certificate */
	struct tls_anchor anchor;
	struct tls_pin pin;
	struct manager_end managers[NODES_MANAGERS];
	struct agent_client agent;
	struct agent_client_handler agent_handler;
	struct buf heard;	/* events at the agent: "+ text|- removed " */
	struct channel *held;	/* the last channel from a manager */
};

/* Managers listen; the agent knows no managers yet. Until nodes_close, time passes only in
 * nodes_turn (io_clock.h). */
struct nodes *nodes_open(void);
void nodes_close(struct nodes *s);
uint32_t nodes_address(void);
void nodes_manager_start(struct nodes *s, int i);
void nodes_manager_end(struct nodes *s, int i);
void nodes_turn(struct nodes *s);

/* Runs the event loop until the condition holds. The test fails if it never does. */
#define NODES_WAIT(s, condition)                                                           \
	do {											\
		uint64_t end_ms = clock_now_ms() + NODES_WAIT_MS;				\
		bool holds;									\
		while (!(holds = (condition)) && clock_now_ms() < end_ms)			\
			nodes_turn(s);								\
		unit_check(holds, #condition, __FILE__, __LINE__);				\
	} while (0)
#endif
