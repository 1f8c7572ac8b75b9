/* private.h - a peer of the tunnel, as tunnel.c and peers.c share it. Pure. */
#ifndef SB_APPLETS_TUNNEL_PRIVATE_H
#define SB_APPLETS_TUNNEL_PRIVATE_H
#include "applets/tunnel/tunnel.h"
#include "base/id.h"

enum { WAITING_BYTES_MAX = 64 * 1024 }; /* of a peer's packets that wait for a session */

struct session {
	struct noise_session keys;
	uint32_t own, peer;		/* indexes; own 0: there is no session */
	uint64_t born_ms;
	uint64_t sent;			/* number of packets, which is the next one's counter */
	uint64_t newest;		/* the highest counter received + 1 */
	uint64_t seen[TUNNEL_WINDOW / 64];	/* a bit for each counter before that */
	int is_ours;			/* this node began the handshake */
};

enum peer_timer {
	TIMER_RETRY,		/* the handshake has not been answered */
	TIMER_SILENCE,		/* no packet has come since we sent one: the session may be lost */
	TIMER_ANSWER,		/* we have sent nothing since a packet came */
	TIMER_NAT,
	TIMER_WIPE,
	TIMER_COUNT,
};

/* Counters that grow with the traffic of a peer. */
struct peer_traffic {
	uint64_t sent, received;
};

struct tunnel_peer {
	char id[ID_LEN + 1];		/* of its node */
	struct peer_traffic traffic, reviewed;
	int is_silent;
	int reviews;			/* in a row that speak against is_silent */
	int is_met;			/* this process or an earlier one has heard it */
	uint32_t quiet_reviews;		/* since it was last heard */
	uint32_t address;		/* in the tunnel */
	struct ip listed;		/* where it is according to the netmap; 0: not known */
	uint32_t slot;
	uint64_t round;
	struct noise_key key;
	int is_key_new;			/* no session has used the key yet */
	struct tunnel_endpoint endpoint;	/* the last authentic message came from there */
	struct session previous, current, next;
	uint64_t due_ms[TIMER_COUNT];	/* 0: not set */
	/* the handshake that we began: */
	struct noise_handshake handshake;	/* own 0: none */
	uint64_t begun_ms, first_ms;	/* its last and its first attempt; 0: none */
	uint8_t signature[NOISE_MAC_LEN];	/* of the last message, for the cookie */
	uint8_t cookie[NOISE_MAC_LEN];
	uint64_t cookie_ms;		/* it is valid until then */
	/* the peer's newest handshake: */
	uint8_t time[NOISE_TIME_LEN];	/* as the peer wrote it */
	uint64_t hello_ms;		/* when it arrived; 0: none has */
	struct buf waiting;		/* packets, each after its length in 2 bytes */
};

/* Returns a key of t->peers; *address must outlive it. */
static inline struct slice address_key_of(const uint32_t *address)
{
	return (struct slice){ (const char *)address, sizeof(*address) };
}

static inline void set_timer(struct tunnel *t, struct tunnel_peer *p, enum peer_timer timer,
		      uint64_t at_ms)
{
	p->due_ms[timer] = at_ms;
	if (at_ms < t->next_ms)
		t->next_ms = at_ms;
}

/* Sets a timer that does not run yet. */
static inline void begin_timer(struct tunnel *t, struct tunnel_peer *p, enum peer_timer timer,
			uint64_t at_ms)
{
	if (!p->due_ms[timer])
		set_timer(t, p, timer, at_ms);
}

/* Begins a handshake, unless the peer's endpoint is unknown or the last attempt is recent. */
void contact_peer(struct tunnel *t, struct tunnel_peer *p, uint64_t now_ms);
/* Gives up the handshake that this node has begun. */
void end_handshake(struct tunnel_peer *p);
#endif
