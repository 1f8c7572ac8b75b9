/* The swarm's certificate authority: certificates for nodes, join tokens, and the rotation of
 * both. */
#include <string.h>
#include "applets/manager/router/router.h"
#include "api_fake.h"
#include "manager_root.h"
#include "unit.h"

static struct api_fake fake;
static const struct manager_config config = { .secrets = { { 1, 2, 3 } } };

static void begin_enrol(void)
{
	struct json_writer w;
	struct cluster c;
	struct buf text;

	api_fake_init(&fake);
	c = *state_cluster(&fake.state);
	manager_root(&c, &config, &fake.rng, &fake.arena);
	buf_init(&text, 1 << 16);
	json_begin(&w, &text);
	model_encode(&w, &cluster_table, MODEL_STORE, &c);
	api_fake_put(&fake, OBJECT_CLUSTER, buf_str(&text));
	buf_done(&text);
}

static const char *request_pem(const char *name)
{
	return manager_root_request(2, name, &fake.arena);
}

static const char *ask_with_level(const char *csr, const char *token, uint64_t level)
{
	struct json_writer w;
	const char *text;
	struct buf body;

	buf_init(&body, 1 << 16);
	json_begin(&w, &body);
	json_open_object(&w);
	json_put_str(&w, "CSR", csr);
	json_put_str(&w, "Token", token);
	json_put_str(&w, "Hostname", "host7");
	if (level)
		json_put_u64(&w, "Level", level);
	json_close_object(&w);
	text = arena_str(&fake.arena, buf_slice(&body));
	buf_done(&body);
	return text;
}

static const char *ask_certificate(const char *csr, const char *token)
{
	return ask_with_level(csr, token, LEVEL_OWN);
}

/* Reads the first certificate of the answer. */
static void read_certificate(struct x509_cert *cert, struct buf *der)
{
	struct slice text = json_string(json_get(api_fake_json(&fake), "Certificate"));

	buf_init(der, X509_DER_MAX);
	CHECK_INT(pem_next(&text, "CERTIFICATE", der), 0);
	CHECK_INT(x509_read(buf_slice(der), cert, NULL), 0);
}

TEST(an_older_binary_cannot_join_and_learns_the_step)
{
	static const uint64_t levels[] = { 0, LEVEL_OLDEST - 1 };

	begin_enrol();
	const char *token = arena_str(&fake.arena,
				      slice_of(state_cluster(&fake.state)->worker_token));

	for (size_t i = 0; i < sizeof(levels) / sizeof(*levels); i++)
		CHECK(strstr(api_fake_error(&fake, "POST", "/swarm/enrol",
					    ask_with_level(request_pem(""), token, levels[i])),
			     "install the managers' version"));
	CHECK_INT(api_fake_call(&fake, "POST", "/swarm/enrol",
				ask_with_level(request_pem(""), token, LEVEL_OLDEST)), 200);
	api_fake_done(&fake);
}

TEST(a_manager_is_certified_by_its_token)
{
	const struct cluster *c;
	struct x509_cert cert;
	struct buf der, root;
	struct slice text;

	begin_enrol();
	c = state_cluster(&fake.state);
	CHECK_INT(api_fake_call(&fake, "POST", "/swarm/enrol", ask_certificate(request_pem(""),
				c->manager_token)), 200);
	read_certificate(&cert, &der);
	CHECK_STR(cert.subject.unit, "swarm-manager");
	CHECK_STR(cert.subject.organisation, "cluster1");
	CHECK_INT(strlen(cert.subject.common_name), ID_LEN);
	CHECK(slice_is(json_string(json_get(api_fake_json(&fake), "NodeID")),
		       cert.subject.common_name));
	CHECK_INT(cert.is_authority, 0);
	/* The swarm's time may be far ahead of other hosts' clocks. */
	CHECK_INT(cert.not_before_s, API_FAKE_CLOCK_S - 3600);
	CHECK_INT(cert.not_after_s - cert.not_before_s, INT64_C(90) * 86400 + 3600);
	buf_init(&root, X509_DER_MAX);
	text = slice_of(c->root_cert);
	CHECK_INT(pem_next(&text, "CERTIFICATE", &root), 0);
	CHECK(x509_is_signed_by(buf_slice(&der), buf_slice(&root)));
	/* The authority's key never leaves the managers. */
	CHECK(!strstr(fake.body, "PRIVATE"));
	CHECK_INT(api_fake_call(&fake, "GET", "/swarm", NULL), 200);
	/* CN=swarm-ca; the beginning of a P-256 key's SubjectPublicKeyInfo. */
	text = json_string(json_get(json_get(api_fake_json(&fake), "TLSInfo"),
				    "CertIssuerSubject"));
	CHECK(slice_is(text, "MBMxETAPBgNVBAMMCHN3YXJtLWNh"));
	text = json_string(json_get(json_get(api_fake_json(&fake), "TLSInfo"),
				    "CertIssuerPublicKey"));
	CHECK(slice_has_prefix(text, "MFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAE"));
	CHECK_INT(text.len, 124);
	CHECK(!strstr(fake.body, "PRIVATE"));
	CHECK(strstr(fake.body, c->manager_token) && strstr(fake.body, c->worker_token));
	CHECK_INT(api_fake_call(&fake, "GET", "/info", NULL), 200);
	CHECK(!strstr(fake.body, c->manager_token) && !strstr(fake.body, "PRIVATE"));
	buf_done(&der);
	buf_done(&root);
	api_fake_done(&fake);
}

static int repair_with(const struct cluster *issuer, const char *node_id, const char *token)
{
	const struct ca_request what = { slice_of(request_pem("")), node_id, "swarm-worker", 0, 1 };
	struct json_writer w;
	struct buf pem, body;
	int status;

	buf_init(&pem, 1 << 16);
	buf_init(&body, 1 << 16);
	(void)authority_certify(issuer, &what, &fake.rng, &pem, NULL);	/* else: 403 */
	json_begin(&w, &body);
	json_printf(&w, "{'CSR':%s,'Certificate':%s,'RepairToken':%s}", request_pem(""),
		    buf_str(&pem), token);
	status = api_fake_call(&fake, "POST", "/swarm/enrol", buf_str(&body));
	buf_done(&pem);
	buf_done(&body);
	return status;
}

TEST(a_repair_takes_only_a_certificate_of_this_swarm_however_old)
{
	struct cluster other;
	const char *id;

	begin_enrol();
	other = *state_cluster(&fake.state);
	CHECK_INT(api_fake_call(&fake, "POST", "/swarm/enrol", ask_certificate(request_pem(""),
				other.worker_token)), 200);
	id = json_text(&fake.arena, api_fake_json(&fake), "NodeID");
	CHECK_INT(repair_with(&other, id, other.worker_token), 200);
	CHECK_INT(fake.returning.count, 0);
	CHECK_STR(json_text(&fake.arena, api_fake_json(&fake), "NodeID"), id);
	CHECK_INT(authority_rotate(&other, &config, &fake.rng, 1, &fake.arena), 0);
	CHECK_INT(repair_with(&other, id, state_cluster(&fake.state)->worker_token), 403);
	api_fake_done(&fake);
}

TEST(a_manager_that_returns_as_a_worker_is_kept_out_of_raft)
{
	const struct cluster *cluster;
	const char *id;

	begin_enrol();
	cluster = state_cluster(&fake.state);
	CHECK_INT(api_fake_call(&fake, "POST", "/swarm/enrol", ask_certificate(request_pem(""),
				cluster->manager_token)), 200);
	id = json_text(&fake.arena, api_fake_json(&fake), "NodeID");
	CHECK_INT(repair_with(cluster, id, cluster->manager_token), 200);
	CHECK(map_find(&fake.returning, slice_of(id)));
	api_fake_done(&fake);
}

TEST(only_members_can_renew)
{
	static const char refused[] = "rpc error: code = InvalidArgument desc = A valid join token "
		"is necessary to join this cluster";
	const char *manager, *csr, *target = "/swarm/enrol";
	char other[TOKEN_TEXT_LEN + 1];

	begin_enrol();
	manager = state_cluster(&fake.state)->manager_token;
	csr = request_pem("");
	CHECK_STR(api_fake_error(&fake, "POST", target, ask_certificate(csr, "")), refused);
	CHECK_INT(fake.status, 400);
	/* A token of another swarm; a token with a wrong secret. */
	memcpy(other, manager, sizeof(other));
	other[12] = other[12] == 'a' ? 'b' : 'a';
	CHECK_STR(api_fake_error(&fake, "POST", target, ask_certificate(csr, other)), refused);
	memcpy(other, manager, sizeof(other));
	other[TOKEN_TEXT_LEN - 1] = other[TOKEN_TEXT_LEN - 1] == '0' ? '1' : '0';
	CHECK_STR(api_fake_error(&fake, "POST", target, ask_certificate(csr, other)), refused);
	/* A request with a subject; texts that are not requests. */
	CHECK(strstr(api_fake_error(&fake, "POST", target,
				    ask_certificate(request_pem("node1"), manager)),
		     "must not contain a subject"));
	CHECK_INT(fake.status, 400);
	CHECK(strstr(api_fake_error(&fake, "POST", target, ask_certificate("", manager)),
		     "request is missing"));
	CHECK(strstr(api_fake_error(&fake, "POST", target,
		     ask_certificate(state_cluster(&fake.state)->root_cert, manager)),
			     "request is missing"));
	CHECK_INT(fake.status, 400);
	api_fake_done(&fake);
}

static const struct node *answered_node(void)
{
	struct slice id = json_string(json_get(api_fake_json(&fake), "NodeID"));

	return state_node(&fake.state, arena_str(&fake.arena, id));
}

/* The state contains the node at once, before it has reported. */
TEST(a_workers_token_makes_a_worker)
{
	struct x509_cert cert;
	const struct node *node;
	const char *body, *worker;
	struct buf der;

	begin_enrol();
	worker = state_cluster(&fake.state)->worker_token;
	body = ask_certificate(request_pem(""), worker);
	CHECK_INT(api_fake_call(&fake, "POST", "/swarm/enrol", body), 200);
	read_certificate(&cert, &der);
	CHECK_STR(cert.subject.unit, "swarm-worker");
	buf_done(&der);
	node = answered_node();
	CHECK(node && node->spec.role == ROLE_WORKER);
	CHECK_INT(node->spec.availability, AVAILABILITY_ACTIVE);
	CHECK_INT(node->status.state, NODE_UNKNOWN);
	CHECK_STR(node->description.hostname, "host7");
	CHECK_INT(api_fake_call(&fake, "GET", "/nodes", NULL), 200);
	CHECK(!strstr(fake.body, "JoinKey") && !strstr(fake.body, node->join_key));
	api_fake_done(&fake);
}

/* If the connection failed before the answer arrived, the node repeats its request and keeps its
 * id. After the node has reported, the same request is refused. */
TEST(a_request_makes_one_node)
{
	const struct cluster *c;
	struct node seen;
	struct json_writer w;
	struct buf text;
	const char *body, *id;
	size_t count;

	begin_enrol();
	c = state_cluster(&fake.state);
	body = ask_certificate(request_pem(""), c->worker_token);
	CHECK_INT(api_fake_call(&fake, "POST", "/swarm/enrol", body), 200);
	id = arena_str(&fake.arena, slice_of(answered_node()->meta.id));
	count = fake.state.objects[OBJECT_NODE].count;
	CHECK_INT(api_fake_call(&fake, "POST", "/swarm/enrol", body), 200);
	CHECK_STR(answered_node()->meta.id, id);
	CHECK_INT(fake.state.objects[OBJECT_NODE].count, count);
	CHECK(strstr(api_fake_error(&fake, "POST", "/swarm/enrol",
				    ask_certificate(request_pem(""), c->manager_token)),
					    "already joined with this request"));
	CHECK_INT(fake.status, 403);
	seen = *state_node(&fake.state, id);
	seen.status.state = NODE_READY;
	buf_init(&text, 1 << 16);
	json_begin(&w, &text);
	model_encode(&w, &node_table, MODEL_STORE, &seen);
	api_fake_put(&fake, OBJECT_NODE, buf_str(&text));
	buf_done(&text);
	CHECK(strstr(api_fake_error(&fake, "POST", "/swarm/enrol", body),
		     "already joined with this request"));
	CHECK_INT(fake.status, 403);
	CHECK_INT(fake.state.objects[OBJECT_NODE].count, count);
	api_fake_done(&fake);
}

/* The swarm's settings decide the lifetime; a manager renews its certificate under its own id. */
TEST(managers_renew)
{
	struct x509_cert cert;
	const char *csr, *text;
	struct buf der;

	begin_enrol();
	csr = ask_certificate(request_pem(""), "");
	text = arena_printf(&fake.arena, "/swarm/update?version=%llu",
			    (unsigned long long)state_cluster(&fake.state)->meta.version);
	CHECK_INT(api_fake_call(&fake, "POST", text,
		  "{\"Name\":\"default\",\"CAConfig\":{\"NodeCertExpiry\":60000000000}}"), 200);
	CHECK_INT(api_fake_call(&fake, "POST", "/swarm/enrol/node1", csr), 200);
	read_certificate(&cert, &der);
	CHECK_STR(cert.subject.common_name, "node1");
	CHECK_STR(cert.subject.unit, "swarm-manager");
	CHECK_INT(cert.not_before_s, API_FAKE_CLOCK_S - 3600);
	CHECK_INT(cert.not_after_s, API_FAKE_CLOCK_S + 60);
	buf_done(&der);
	/* Only members can renew, and users cannot use this route. */
	text = "rpc error: code = PermissionDenied desc = the node no longer belongs to this swarm";
	CHECK_STR(api_fake_error(&fake, "POST", "/swarm/enrol/node2", csr), text);
	CHECK_INT(fake.status, 403);
	CHECK(api_serves(SLICE("POST"), SLICE("/swarm/enrol")));
	CHECK_INT(api_serves(SLICE("POST"), SLICE("/swarm/enrol/node1")), ERR_NOT_FOUND);
	api_fake_done(&fake);
}

TEST(renewal_is_due_in_time)
{
	struct x509_cert cert = { .not_before_s = 1000 - 3600, .not_after_s = 2000 };

	CHECK_INT(authority_renew_at(&cert), 1500);
	cert.point[1] = 300 % 256;
	cert.point[2] = 300 / 256;
	CHECK_INT(authority_renew_at(&cert), 1800);
	cert.point[1] = 301 % 256;
	CHECK_INT(authority_renew_at(&cert), 1500);
	/* Ninety days; whole years; a certificate that was already expired when it began. */
	cert.point[2] = 0;
	cert.point[1] = 100;
	cert.not_after_s = 1000 + CA_NODE_S;
	CHECK_INT(authority_renew_at(&cert), 1000 + 54 * 86400);
	cert.not_after_s = cert.not_before_s;
	CHECK(authority_renew_at(&cert) <= 1000);
}

TEST(an_old_token_is_refused)
{
	const char *old, *worker;
	struct buf target;

	begin_enrol();
	old = arena_str(&fake.arena, slice_of(state_cluster(&fake.state)->manager_token));
	worker = arena_str(&fake.arena, slice_of(state_cluster(&fake.state)->worker_token));
	buf_init(&target, 256);
	buf_printf(&target, "/swarm/update?version=%llu&rotateManagerToken=true",
		   (unsigned long long)state_cluster(&fake.state)->meta.version);
	CHECK_INT(api_fake_call(&fake, "POST", buf_str(&target), "{\"Name\":\"default\"}"), 200);
	CHECK(strcmp(old, state_cluster(&fake.state)->manager_token) != 0);
	/* Both tokens have the same digest, as the root is the same. */
	CHECK(strncmp(old, state_cluster(&fake.state)->manager_token, 60) == 0);
	CHECK_STR(worker, state_cluster(&fake.state)->worker_token);
	CHECK_INT(api_fake_call(&fake, "POST", "/swarm/enrol",
				ask_certificate(request_pem(""), old)), 400);
	CHECK_INT(api_fake_call(&fake, "POST", "/swarm/enrol", ask_certificate(request_pem(""),
				state_cluster(&fake.state)->manager_token)), 200);
	buf_done(&target);
	api_fake_done(&fake);
}

/* ---- rotation of the root -------------------------------------------------------------- */

static const struct cluster *fake_cluster(void)
{
	return state_cluster(&fake.state);
}

static int force_rotate(uint64_t times)
{
	const char *target = arena_printf(&fake.arena, "/swarm/update?version=%llu",
					  (unsigned long long)fake_cluster()->meta.version);

	return api_fake_call(&fake, "POST", target, arena_printf(&fake.arena,
		"{\"Name\":\"default\",\"CAConfig\":{\"ForceRotate\":%llu}}",
		(unsigned long long)times));
}

static const char *tls_info(const char *key)
{
	return arena_str(&fake.arena, json_string(json_get(json_get(api_fake_json(&fake),
								    "TLSInfo"), key)));
}

TEST(a_new_root_is_shown_as_docker_shows_it)
{
	struct tls_info old, wanted;

	begin_enrol();
	CHECK_INT(authority_wanted(fake_cluster(), &fake.arena, &old), 0);
	CHECK_INT(force_rotate(1), 200);
	CHECK(fake_cluster()->rotation != NULL);
	CHECK_INT(fake_cluster()->spec.ca.force_rotate, 1);
	CHECK_INT(authority_wanted(fake_cluster(), &fake.arena, &wanted), 0);
	CHECK_INT(api_fake_call(&fake, "GET", "/swarm", NULL), 200);
	CHECK(json_is_true(json_get(api_fake_json(&fake), "RootRotationInProgress")));
	CHECK_STR(tls_info("TrustRoot"), fake_cluster()->root_cert);
	CHECK_STR(tls_info("CertIssuerPublicKey"), wanted.cert_issuer_public_key);
	CHECK(strcmp(wanted.cert_issuer_public_key, old.cert_issuer_public_key) != 0);
	CHECK(strstr(fake.body, "\"ForceRotate\":1"));
	CHECK(strstr(fake.body, fake_cluster()->worker_token));
	CHECK(!strstr(fake.body, "PRIVATE") && !strstr(fake.body, "NextCert") &&
	      !strstr(fake.body, "RootRotation\""));
	CHECK_INT(api_fake_call(&fake, "GET", "/info", NULL), 200);
	CHECK(strstr(fake.body, "\"RootRotationInProgress\":true"));
	CHECK(!strstr(fake.body, "PRIVATE") && !strstr(fake.body, "NextCert"));
	api_fake_done(&fake);
}

TEST(a_root_is_replaced_only_when_its_number_grows)
{
	const char *first, *old;

	begin_enrol();
	old = arena_str(&fake.arena, slice_of(fake_cluster()->root_cert));
	CHECK_INT(force_rotate(0), 200);
	CHECK(!fake_cluster()->rotation);
	CHECK_INT(force_rotate(3), 200);
	first = arena_str(&fake.arena, slice_of(fake_cluster()->rotation->next_cert));
	/* The same number, a smaller one, none: no rotation starts, and the stored number stays. */
	for (int i = 0; i < 3; i++) {
		CHECK_INT(i < 2 ? force_rotate(3 - (uint64_t)i) : api_fake_call(&fake, "POST",
			  arena_printf(&fake.arena, "/swarm/update?version=%llu",
				       (unsigned long long)fake_cluster()->meta.version),
			  "{\"Name\":\"default\"}"), 200);
		CHECK_STR(fake_cluster()->rotation->next_cert, first);
		CHECK_INT(fake_cluster()->spec.ca.force_rotate, 3);
	}
	CHECK_INT(force_rotate(4), 200);
	CHECK(strcmp(fake_cluster()->rotation->next_cert, first) != 0);
	CHECK_STR(fake_cluster()->root_cert, old);
	api_fake_done(&fake);
}

TEST(a_node_certified_during_a_rotation_trusts_both_roots)
{
	struct x509_cert cert;
	struct slice trust;
	struct buf der;

	begin_enrol();
	CHECK_INT(force_rotate(1), 200);
	CHECK_INT(api_fake_call(&fake, "POST", "/swarm/enrol", ask_certificate(request_pem(""),
				fake_cluster()->manager_token)), 200);
	read_certificate(&cert, &der);
	buf_done(&der);
	trust = json_string(json_get(api_fake_json(&fake), "Trust"));
	CHECK(slice_is(trust, authority_trust(fake_cluster(), &fake.arena)));
	CHECK(strstr(authority_trust(fake_cluster(), &fake.arena),
		     fake_cluster()->rotation->next_cert));
	api_fake_done(&fake);
}

TEST(a_swarm_without_an_authority_issues_no_certificates)
{
	api_fake_init(&fake);
	CHECK_INT(api_fake_call(&fake, "POST", "/swarm/enrol",
				ask_certificate(request_pem(""), "")), 400);
	CHECK_INT(api_fake_call(&fake, "POST", "/swarm/update?version=1&rotateWorkerToken=1",
				"{\"Name\":\"default\"}"), 500);
	CHECK_INT(force_rotate(1), 500);
	CHECK(!fake_cluster()->rotation);
	api_fake_done(&fake);
}
