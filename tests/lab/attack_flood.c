/* Implements attack_flood.h. Connections are blocking, so each one has its own process. */
#include "attack_flood.h"
#include <bearssl.h>
#include <poll.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>
#include "base/bytes.h"
#include "base/mem.h"
#include "applets/lib/model/session.h"

enum { REPORTS = 500, HALF = SESSION_REPORT_MAX, SEND_S = 5 };

static struct end end;

void flood_show_chain(struct tls *t, const struct attacker *a)
{
	static br_x509_certificate chain[FLOOD_CHAIN];
	static br_ec_private_key key;

	for (size_t i = 0; i < FLOOD_CHAIN; i++) {
		struct slice der = i ? a->root : a->identity->chain[0];

		chain[i] = (br_x509_certificate){ (unsigned char *)(uintptr_t)der.data, der.len };
	}
	key = (br_ec_private_key){ BR_EC_secp256r1, (unsigned char *)(uintptr_t)a->identity->key,
				   TLS_KEY_LEN };
	br_ssl_client_set_single_ec((br_ssl_client_context *)(void *)t, chain, FLOOD_CHAIN, &key,
				    BR_KEYTYPE_SIGN, BR_KEYTYPE_EC, &br_ec_p256_m31,
				    br_ecdsa_i31_sign_asn1);
}

void flood_handshakes(const struct attacker *a, size_t count, uint64_t for_ms)
{
	uint64_t end_ms = end_now_ms() + for_ms;
	atomic_ullong *shook = mmap(NULL, sizeof(*shook), PROT_READ | PROT_WRITE,
				    MAP_SHARED | MAP_ANONYMOUS, -1, 0);

	if (shook == MAP_FAILED)
		exit(2);
	for (size_t i = 0; i < count; i++) {
		if (fork() != 0)
			continue;
		while (end_now_ms() < end_ms) {
			(void)end_open(&end, a);
			end_close(&end);
			(*shook)++;
		}
		_exit(0);
	}
	while (wait(NULL) > 0)
		;
	printf("handshakes %llu\n", (unsigned long long)*shook);
}

/* Returns 1 if the connection is now that of a node's agent. */
static int flood_as_agent(const struct attacker *a)
{
	struct timeval limit = { .tv_sec = SEND_S };
	uint8_t hello[AGENT_LEN];
	struct slice body;

	if (end_open(&end, a) != HEARD_FRAME ||
	    end_hear(&end, END_WAIT_MS, &body) != HEARD_FRAME)
		return 0;
	(void)setsockopt(end.fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit));
	agent_hello_build(hello);
	end_say(&end, '\0', (struct slice){ (char *)hello, AGENT_LEN });
	return 1;
}

void flood_reports(const struct attacker *a, struct slice report, uint64_t for_ms)
{
	uint64_t end_ms = end_now_ms() + for_ms, said = 0;
	struct buf many;
	int sessions = 0;

	buf_init(&many, END_TEXT_MAX);
	for (int i = 0; i < REPORTS; i++)
		frames_add_two(&many, SLICE("M"), report);
	while (end_now_ms() < end_ms) {
		int open = flood_as_agent(a);
		struct slice body;

		sessions += open;
		while (open && end_now_ms() < end_ms) {
			enum heard heard;

			end_send_text(&end, buf_slice(&many));
			said += REPORTS;
			do
				heard = end_hear(&end, 1, &body);
			while (heard == HEARD_FRAME);
			open = heard != HEARD_CLOSED;
		}
		end_close(&end);
	}
	printf("sessions %d reports %llu\n", sessions, (unsigned long long)said);
	buf_done(&many);
}

void flood_half(const struct attacker *a, uint64_t for_ms)
{
	char *half = mem_new(HALF);

	if (flood_as_agent(a)) {
		bytes_put(half, FRAMES_HEAD, HALF);
		half[FRAMES_HEAD] = 'M';
		end_send_text(&end, (struct slice){ half, HALF });
		(void)poll(NULL, 0, (int)for_ms);
	}
	end_close(&end);
	mem_free(half);
}
