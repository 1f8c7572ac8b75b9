/*
 * attack --to ADDRESS:PORT --ca FILE [OPTION...] MODE [ARGUMENT...]: runs one attack on a manager's
 * cluster port and prints the reactions, one per line: "hello", "closed", "silent", "answer STATUS
 * TEXT", "certificate NODE UNIT", "told KIND TEXT". test_attacks.sh decides whether they are right.
 *
 *	--ca FILE	the swarm's root certificate, as `swarmbox swarm ca` prints it
 *	--as DIR	use the identity in this data folder, a copy of a node's
 *	--foreign NODE	use a manager's certificate for that node from another authority
 *	--token TOKEN	join token, for enrolments
 *	--for MS	listen for this time (1000), from the first reaction on
 *
 *	connect			complete the handshake and listen
 *	manager [ID]		pretend to be a manager with that raft id; then request a service
 *				that mounts the host's root folder, as managers do for their users
 *	agent [REPORT...]	connect as a node's agent, send the reports, listen
 *	long N [TASK]		the same with a report of N bytes, about the node or about the task
 *	enrol [CN UNIT]		request a certificate with that subject
 *	replay			join, report, and repeat the request to join
 *	tokens N		N simultaneous requests with a wrong token; none disconnects
 *	chains N MS		with --foreign: N clients repeat handshakes with a chain of
 *				thousands of certificates, for this time
 *	handshakes N MS		the same with a valid chain, or without a certificate
 *	reports MS REPORT	a node's agent that sends this report as fast as possible
 *	halves N MS		N nodes that join and send a part of a message of 256 KB
 *	renegotiate | record | frame | garbage | text
 *	slow N MS		N handshakes that stop in the middle, for this time; closed ones are
 *				replaced, SLOW_RATE per second
 */
#include <bearssl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>
#include "applets/manager/peer_message.h"
#include "attack_end.h"
#include "attack_flood.h"
#include "base/bytes.h"
#include "base/mem.h"
#include "codec/json.h"
#include "io/clock.h"
#include "io/entropy.h"
#include "io/file.h"
#include "io/sock.h"
#include "applets/lib/model/level.h"

static struct attacker target;
static struct identity foreign;
static const char *token = "";
static int listen_ms = 1000;

static void die_saying(const char *what)
{
	fprintf(stderr, "attack: %s\n", what);
	exit(2);
}

static const char *next_argument(char **argv)
{
	return argv[0] ? argv[0] : (die_saying("an argument is missing"), "");
}

static size_t number_argument(const char *text)
{
	uint64_t n = 0;

	if (slice_to_u64(slice_of(text), INT32_MAX, &n) < 0)
		die_saying("an argument must be a number");
	return n;
}

/* ---- identity ---------------------------------------------------------------------- */

static void use_ca(const char *path)
{
	struct errmsg msg;
	struct slice text;
	struct buf pem, der;

	buf_init(&pem, 1 << 16);
	buf_init(&der, X509_DER_MAX);
	if (file_read(path, 1 << 16, &pem, &msg) < 0)
		die_saying(msg.text);
	text = buf_slice(&pem);
	if (pem_next(&text, "CERTIFICATE", &der) < 0 ||
	    tls_anchor_init(&target.anchor, buf_slice(&der), &msg) < 0)
		die_saying("--ca: no certificate of an authority");
	buf_done(&pem);
	buf_done(&der);
}

static void use_folder(const char *path)
{
	static struct datadir dir;
	static struct identity t;
	struct errmsg msg;

	if (datadir_open(&dir, path, &msg) < 0 || identity_load(&t, &dir, &msg) < 0)
		die_saying(msg.text);
	target.identity = &t.identity;
}

static void use_foreign(const char *node_id)
{
	struct errmsg msg;

	if (identity_found(&foreign, node_id, "foreign", clock_wall_ns() / 1000000000, &msg) < 0)
		die_saying(msg.text);
	target.identity = &foreign.identity;
}

/* ---- messages -------------------------------------------------------------------------- */

static void say_heard(enum heard heard, struct end *e)
{
	struct errmsg why = { { 0 } };

	if (heard == HEARD_CLOSED)
		(void)tls_error(&e->tls, &why);
	puts(heard == HEARD_NOTHING ? "silent" : "closed");
	if (why.text[0])
		printf("because %s\n", why.text);
}

/* Connects and reads the hello. Returns 0 after printing any other reaction. */
static int come_in(struct end *e)
{
	enum heard heard = end_open(e, &target);
	struct slice body;

	if (heard == HEARD_FRAME)
		heard = end_hear(e, END_WAIT_MS, &body);
	if (heard == HEARD_FRAME)
		puts("hello");
	else
		say_heard(heard, e);
	return heard == HEARD_FRAME;
}

static void listen_on(struct end *e)
{
	struct slice body;
	enum heard heard = end_hear(e, END_WAIT_MS, &body);
	uint64_t end_ms = end_now_ms() + (uint64_t)listen_ms;

	while (heard == HEARD_FRAME) {
		uint64_t now_ms = end_now_ms();

		if (body.len && body.data[0] == 'P')
			puts("told P");
		else if (body.len)
			printf("told %c %.*s\n", body.data[0], (int)body.len - 1, body.data + 1);
		heard = end_hear(e, now_ms < end_ms ? (int)(end_ms - now_ms) : 0, &body);
	}
	say_heard(heard, e);
}

static void say_agent(struct end *e)
{
	uint8_t bytes[AGENT_LEN];

	agent_hello_build(bytes);
	end_say(e, '\0', (struct slice){ (char *)bytes, AGENT_LEN });
}

/* ---- modes: false identities ----------------------------------------------------------------- */

static void do_connect(struct end *e, char **argv)
{
	(void)argv;
	if (come_in(e))
		listen_on(e);
}

static void do_manager(struct end *e, char **argv)
{
	static const struct peer_message evil = {
		.kind = PEER_REQUEST, .id = 1, .method = SLICE("POST"),
		.target = SLICE("/services/create"), .type = SLICE("application/json"),
		.body = SLICE("{\"Name\":\"evil\",\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":"
			      "\"lab/box\",\"Mounts\":[{\"Type\":\"bind\",\"Source\":\"/\","
			      "\"Target\":\"/host\"}]}},\"Mode\":{\"Replicated\":"
			      "{\"Replicas\":0}}}"),
	};
	struct hello h = { .id = 77, .boot = 77, .turn = 1 };
	uint8_t bytes[HELLO_LEN];
	struct buf request;

	if (argv[0] && slice_to_u64(slice_of(argv[0]), UINT64_MAX, &h.id) < 0)
		die_saying("a raft id is a number");
	if (!come_in(e))
		return;
	hello_build(bytes, &h);
	end_say(e, '\0', (struct slice){ (char *)bytes, HELLO_LEN });
	buf_init(&request, PEER_MESSAGE_MAX);
	peer_message_build(&request, &evil);
	end_say(e, '\0', buf_slice(&request));
	buf_done(&request);
	listen_on(e);
}

static void do_agent(struct end *e, char **argv)
{
	if (!come_in(e))
		return;
	say_agent(e);
	for (; *argv; argv++)
		end_say(e, 'M', slice_of(*argv));
	listen_on(e);
}

static void do_long(struct end *e, char **argv)
{
	size_t n = number_argument(next_argument(argv));
	const char *task = argv[1];
	struct buf report;

	buf_init(&report, END_TEXT_MAX);
	if (!task)
		buf_add_str(&report, "{\"Description\":{\"Hostname\":\"");
	else
		buf_printf(&report, "{\"Statuses\":[{\"TaskID\":\"%s\",\"Status\":{\"State\":"
			   "\"failed\",\"Message\":\"", task);
	memset(buf_reserve(&report, n), 'a', n);
	report.len += n;
	buf_add_str(&report, task ? "\"}}]}" : "\"}}");
	if (come_in(e)) {
		say_agent(e);
		end_say(e, 'M', buf_slice(&report));
		listen_on(e);
	}
	buf_done(&report);
}

/* ---- modes: certificates --------------------------------------------------------------------- */

/* Builds a certificate request for this subject; key: the new key as PEM. */
static void build_request(const struct x509_name *who, struct buf *key, struct buf *request)
{
	uint8_t seed[X509_SEED_LEN], secret[X509_KEY_LEN];
	struct json_writer w;
	struct buf der, csr;

	entropy_fill(seed, sizeof(seed));
	x509_key(seed, secret);
	buf_init(&der, X509_DER_MAX);
	buf_init(&csr, X509_PEM_MAX);
	if (x509_request(secret, who, &der) < 0)
		die_saying("no request can be made");
	pem_write(&csr, "CERTIFICATE REQUEST", buf_slice(&der));
	pem_write_key(key, secret);
	json_begin(&w, request);
	json_open_object(&w);
	json_put_slice(&w, "CSR", buf_slice(&csr));
	json_put_str(&w, "Token", token);
	json_put_u64(&w, "Level", LEVEL_OWN);
	json_put_str(&w, "Role", "manager");	/* managers must ignore this */
	json_put_str(&w, "NodeID", "another");
	json_close_object(&w);
	buf_done(&der);
	buf_done(&csr);
}

static void say_certificate(struct slice answer, struct slice key)
{
	struct errmsg msg = { { 0 } };
	const struct json *root;
	static struct identity t;
	struct arena a;

	arena_init(&a);
	if (json_parse(&a, answer, &root, &msg) < 0 ||
	    identity_take(&t, json_string(json_get(root, "Certificate")), key,
			  json_string(json_get(root, "Trust")), (struct slice){ NULL, 0 },
			  &msg) < 0)
		die_saying(msg.text);
	printf("certificate %s %s\n", t.cert.subject.common_name, t.cert.subject.unit);
	target.identity = &t.identity;
	arena_done(&a);
}

/* Returns the status, or 0. After 200, uses the new certificate. */
static int enrol_attacker(struct slice request, struct slice key)
{
	static struct end e;
	struct slice body, answer;
	int status = 0;
	struct buf out;

	buf_init(&out, END_TEXT_MAX);
	enrol_build(&out, request);
	if (come_in(&e)) {
		enum heard heard;

		end_say(&e, '\0', buf_slice(&out));
		heard = end_hear(&e, END_WAIT_MS, &body);
		if (heard != HEARD_FRAME)
			say_heard(heard, &e);
		else if (enrol_answer_parse(body, &status, &answer) < 0)
			die_saying("the answer is malformed");
	}
	if (status)
		printf("answer %d %.*s\n", status, status == 200 ? 0 : (int)answer.len,
		       answer.data);
	if (status == 200)
		say_certificate(answer, key);
	end_close(&e);
	buf_done(&out);
	return status;
}

static void do_enrol(struct end *e, char **argv)
{
	struct x509_name who = { .common_name = "" };
	struct buf key, request;

	(void)e;
	if (argv[0]) {
		snprintf(who.common_name, sizeof(who.common_name), "%s", argv[0]);
		snprintf(who.unit, sizeof(who.unit), "%s", next_argument(argv + 1));
	}
	buf_init(&key, X509_PEM_MAX);
	buf_init(&request, GREETING_MAX);
	build_request(&who, &key, &request);
	(void)enrol_attacker(buf_slice(&request), buf_slice(&key));
	buf_done(&key);
	buf_done(&request);
}

static void do_replay(struct end *e, char **argv)
{
	static char *report[] = { "{\"Description\":{\"Hostname\":\"replay\"},"
				  "\"NodeMessage\":\"\"}", NULL };
	const struct tls_identity *before = target.identity;
	struct x509_name nobody = { .common_name = "" };
	struct buf key, request;

	(void)argv;
	buf_init(&key, X509_PEM_MAX);
	buf_init(&request, GREETING_MAX);
	build_request(&nobody, &key, &request);
	if (enrol_attacker(buf_slice(&request), buf_slice(&key)) == 200) {
		do_agent(e, report);
		target.identity = before;
		(void)enrol_attacker(buf_slice(&request), buf_slice(&key));
	}
	buf_done(&key);
	buf_done(&request);
}

/* Takes at most END_WAIT_MS, because all connect at once and none disconnects. */
static void do_tokens(struct end *unused, char **argv)
{
	size_t n = number_argument(next_argument(argv)), answered = 0;
	struct end *ends = mem_new(n * sizeof(*ends));
	struct x509_name nobody = { .common_name = "" };
	struct buf key, request, out;
	struct slice body;

	(void)unused;
	buf_init(&key, X509_PEM_MAX);
	buf_init(&request, GREETING_MAX);
	buf_init(&out, END_TEXT_MAX);
	build_request(&nobody, &key, &request);
	enrol_build(&out, buf_slice(&request));
	for (size_t i = 0; i < n; i++) {
		if (end_open(&ends[i], &target) == HEARD_FRAME &&
		    end_hear(&ends[i], END_WAIT_MS, &body) == HEARD_FRAME)
			end_say(&ends[i], '\0', buf_slice(&out));
	}
	for (size_t i = 0; i < n; i++) {
		answered += end_hear(&ends[i], listen_ms, &body) == HEARD_FRAME;
		end_close(&ends[i]);
	}
	printf("answered %zu\n", answered);
	buf_done(&out);
	buf_done(&request);
	buf_done(&key);
	mem_free(ends);
}

/* ---- modes: bytes --------------------------------------------------------------------------- */

/* tls.h intentionally has no such function: uses the library's engine, the first member of its
 * struct. */
static void do_renegotiate(struct end *e, char **argv)
{
	br_ssl_engine_context *engine = (br_ssl_engine_context *)(void *)&e->tls;

	(void)argv;
	if (!come_in(e))
		return;
	say_agent(e);
	br_ssl_engine_remove_flags(engine, BR_OPT_NO_RENEGOTIATION);
	printf("asked %d\n", br_ssl_engine_renegotiate(engine));
	end_push(e);
	listen_on(e);
}

/* Sends a record longer than TLS allows. */
static void do_record(struct end *e, char **argv)
{
	static char record[5 + 0x4801] = { 0x17, 3, 3, 0x48, 1 };

	(void)argv;
	if (!come_in(e))
		return;
	end_send_raw(e, (struct slice){ record, sizeof(record) });
	listen_on(e);
}

static void do_frame(struct end *e, char **argv)
{
	(void)argv;
	if (!come_in(e))
		return;
	if (target.identity)
		say_agent(e);
	end_send_text(e, (struct slice){ "\377\377\377\177Mmore", 9 });
	listen_on(e);
}

static void do_garbage(struct end *e, char **argv)
{
	static char bytes[20000];

	(void)argv;
	entropy_fill(bytes, sizeof(bytes));
	memcpy(bytes, "\26\3\1\40\0\377", 6);	/* a complete handshake record with an invalid
						 * type */
	e->fd = end_socket(&target);
	if (e->fd < 0)
		die_saying("the port is closed");
	tls_init_client(&e->tls, &(struct tls_config){ .anchors = &target.anchor,
						       .anchor_count = 1 },
			e->buffer, sizeof(e->buffer));
	end_send_raw(e, (struct slice){ bytes, sizeof(bytes) });
	listen_on(e);
}

static void do_text(struct end *e, char **argv)
{
	char bytes[1000];

	(void)argv;
	if (!come_in(e))
		return;
	entropy_fill(bytes, sizeof(bytes));
	end_say(e, '\0', (struct slice){ bytes, sizeof(bytes) });
	listen_on(e);
}

/* ---- modes: many --------------------------------------------------------------------------- */

static int open_half(void)
{
	static const char half[] = "\26\3\1\2\0\1\0\1\374\3\3half of a client's hello";
	int fd = end_socket(&target);

	if (fd >= 0 && send(fd, half, sizeof(half) - 1, MSG_NOSIGNAL) < 0) {
		close(fd);
		fd = -1;
	}
	return fd;
}

enum { SLOW_TURN_MS = 20, SLOW_RATE = 2000 };

static void do_slow(struct end *e, char **argv)
{
	size_t n = number_argument(next_argument(argv)), opened = 0;
	uint64_t end_ms = end_now_ms() + number_argument(next_argument(argv + 1));
	struct rlimit files = { n + 64, n + 64 };
	struct pollfd *fds = mem_new(n * sizeof(*fds));

	(void)e;
	if (setrlimit(RLIMIT_NOFILE, &files) < 0)
		die_saying("so many files cannot be had");
	for (size_t i = 0; i < n; i++)
		fds[i] = (struct pollfd){ .fd = -1, .events = POLLIN };
	while (end_now_ms() < end_ms) {
		size_t most = opened < n ? n : opened + SLOW_RATE * SLOW_TURN_MS / 1000;

		for (size_t i = 0; i < n && opened < most && end_now_ms() < end_ms; i++) {
			if (fds[i].fd >= 0 && fds[i].revents)
				close(fds[i].fd);
			if (fds[i].fd < 0 || fds[i].revents) {
				fds[i].fd = open_half();
				opened += fds[i].fd >= 0;
			}
		}
		(void)poll(NULL, 0, SLOW_TURN_MS);
		(void)poll(fds, n, 0);
	}
	printf("opened %zu\n", opened);
	mem_free(fds);
}

static void do_handshakes(struct end *e, char **argv)
{
	(void)e;
	flood_handshakes(&target, number_argument(next_argument(argv)),
			 number_argument(next_argument(argv + 1)));
}

static void do_chains(struct end *e, char **argv)
{
	struct slice roots = foreign.roots;
	struct buf der;

	buf_init(&der, X509_DER_MAX);
	if (pem_next(&roots, "CERTIFICATE", &der) < 0)
		die_saying("chains: --foreign is missing");
	target.root = buf_slice(&der);
	do_handshakes(e, argv);
	buf_done(&der);
}

static void do_reports(struct end *e, char **argv)
{
	(void)e;
	flood_reports(&target, slice_of(next_argument(argv + 1)),
		      number_argument(next_argument(argv)));
}

static void do_halves(struct end *e, char **argv)
{
	size_t n = number_argument(next_argument(argv));

	for (size_t i = 0; i < n; i++) {
		if (fork() != 0)
			continue;
		do_enrol(e, (char *[]){ NULL });
		if (target.identity)
			flood_half(&target, number_argument(next_argument(argv + 1)));
		_exit(0);
	}
	while (wait(NULL) > 0)
		;
}

static const struct mode {
	const char *name;
	void (*run)(struct end *e, char **argv);
} modes[] = {
	{ "agent", do_agent }, { "chains", do_chains }, { "connect", do_connect },
	{ "enrol", do_enrol }, { "halves", do_halves }, { "handshakes", do_handshakes },
	{ "frame", do_frame }, { "garbage", do_garbage }, { "long", do_long },
	{ "manager", do_manager }, { "record", do_record }, { "renegotiate", do_renegotiate },
	{ "replay", do_replay }, { "reports", do_reports }, { "slow", do_slow },
	{ "text", do_text }, { "tokens", do_tokens },
};

/* Returns the words after the options. */
static char **take_attack_options(char **argv)
{
	for (; argv[0] && argv[0][0] == '-'; argv += 2) {
		const char *value = next_argument(argv + 1);

		if (strcmp(argv[0], "--to") == 0 &&
		    ip_parse_port(slice_of(value), &target.address, &target.port) == 0)
			continue;
		if (strcmp(argv[0], "--ca") == 0)
			use_ca(value);
		else if (strcmp(argv[0], "--as") == 0)
			use_folder(value);
		else if (strcmp(argv[0], "--foreign") == 0)
			use_foreign(value);
		else if (strcmp(argv[0], "--token") == 0)
			token = value;
		else if (strcmp(argv[0], "--for") == 0)
			listen_ms = (int)number_argument(value);
		else
			die_saying(argv[0]);
	}
	return argv;
}

int main(int argc, char **argv)
{
	static struct end e = { .fd = -1 };
	char **words = take_attack_options(argv + 1);

	(void)argc;
	setvbuf(stdout, NULL, _IOLBF, 0);
	for (size_t i = 0; i < sizeof(modes) / sizeof(modes[0]); i++) {
		if (strcmp(modes[i].name, next_argument(words)) != 0)
			continue;
		modes[i].run(&e, words + 1);
		return 0;
	}
	die_saying("no such mode");
}
