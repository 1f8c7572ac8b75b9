/* Which services a problem names, and what a login for one of two stacks sees of the problem. */
#include <string.h>
#include "applets/manager/health/monitor.h"
#include "applets/manager/private.h"
#include "trio.h"
#include "unit.h"

#define AS_SHOP "via=login&author=bob&only-stacks=shop"
#define DEPLOY(name, host, port, more) \
	"host1$ swarmbox stack deploy -q --resolve-image never -c '{services: {" \
	"web: {image: app1, ports: [\"" port ":80\"], deploy: {labels: [swarmbox.http.port=80, " \
	"swarmbox.http.host=" name ".example.org, swarmbox.http.certificate=acme], " \
	"placement: {constraints: [node.hostname==" host "]}}}, " \
	"db: {image: app0, deploy: {" more "placement: {constraints: [node.hostname==host3]}}}" \
	"}}' " name

static struct scenario *s;

static void begin_shop_and_payroll(void)
{
	s = trio_new();
	scenario_do(s, DEPLOY("payroll", "host2", "8082", ""));
	scenario_do(s, DEPLOY("shop", "host1", "8081", "resources: {limits: {memory: 64M}}, "));
	scenario_do(s, "after 10 s");
}

static const char *ask_leader(const char *method, const char *path)
{
	int status;

	return scenario_ask(s, trio_leader(s), method, path, "", &status);
}

/* Returns the id of the node with this name, or else the name. Nodes report each other by id. */
static const char *as_reported(const char *name)
{
	const struct node *n = state_node_named(manager_state(trio_leader(s)->manager), name);

	return n ? n->meta.id : name;
}

static void report_from(const char *host, struct problem *problems, uint32_t count)
{
	node_problems_take(&trio_leader(s)->manager->api.monitor->problems, as_reported(host),
			   &(struct session_problems){ .items = { problems, count } });
}

/* Returns the services of the rule's problem, each followed by a blank, or "-" if there is no such
 * problem. */
static const char *services_in(const char *health, const char *rule)
{
	const struct json *root = NULL, *p;
	const char *names = "";

	(void)json_parse(&s->arena, slice_of(health), &root, NULL);
	p = json_first(json_get(root, "problems"));
	while (p && !slice_is(json_string(json_get(p, "rule")), rule))
		p = json_next(p);
	for (const struct json *e = json_first(json_get(p, "services")); e; e = json_next(e))
		names = arena_printf(&s->arena, "%s%.*s ", names, SLICE_ARGS(json_string(e)));
	return p ? names : "-";
}

#define WEBS "payroll_web shop_web "
#define DBS  "payroll_db shop_db "

/* What host3 reports. */
static const struct {
	struct problem problem;
	const char *services;
} reports[] = {
	{ { "oom", "shop_db", "" }, "shop_db " },
	{ { "oom", "payroll_db", "" }, "payroll_db " },
	{ { "not_listening", "shop_web", "80" }, "shop_web " },
	{ { "of_a_later_version", "shop_web", "like payroll_web.1.abc" }, "shop_web " },
	{ { "alerts", "", "refused" }, "" },
	{ { "unfit_disk", "/var", "is full" }, DBS },
	{ { "memory_limit", "", "" }, "shop_db " },
	{ { "dns-servers", "/etc/resolv.conf", "" }, DBS },
	{ { "tun", "", "" }, DBS },
	{ { "udp", "host1", "" }, DBS "shop_web " },
	{ { "dns_unreached", "host1", "payroll_default" }, "shop_web " },
	{ { "network_unreached", "host2", "payroll_default" }, "payroll_db payroll_web " },
	{ { "network_mtu", "shop_default", "it is 9000" }, "shop_db " },
	{ { "hangs", "lb", "" }, WEBS },
	{ { "helper", "dns", "status 1" }, DBS },
	{ { "pull", "app0:latest", "timeout" }, DBS },
	{ { "image", "app0:latest", "denied" }, "" },
	{ { "spare", "app1:latest", "timeout" }, WEBS },
	{ { "listen", "8081/tcp", "in use" }, "shop_web " },
	{ { "listen", "8081/udp", "in use" }, "" },
	{ { "closed-port", "ufw closes port 443/tcp, which lb serves", "ufw allow" }, WEBS },
	{ { "route_unreached", "host1", "80" }, WEBS },
	{ { "port_unreached", "host1", "port 8082 of service payroll_web: no" }, "payroll_web " },
	{ { "certificate_expired", "acme-shop.example.org", "2020" }, "shop_web " },
	{ { "certificate_host", "common", "payroll.example.org" }, "payroll_web " },
	{ { "certificate_host", "payroll_cert", "shop.example.org" }, "shop_web " },
	{ { "renewal", "shop.example.org", "as for \"payroll.example.org\"" }, "shop_web " },
	{ { "protection", "shop_web", "basic-auth: payroll_users is wrong" }, "shop_web " },
};

TEST(a_nodes_problem_names_its_services_and_a_login_gets_only_its_own)
{
	begin_shop_and_payroll();
	for (size_t i = 0; i < sizeof(reports) / sizeof(*reports); i++) {
		struct problem p = reports[i].problem;
		const char *own = strstr(reports[i].services, "shop");

		p.subject = as_reported(p.subject);
		report_from("host3", &p, 1);
		const char *all = ask_leader("GET", "/swarm/health");
		const char *limited = ask_leader("GET", "/swarm/health?" AS_SHOP);

		CHECK_STR(services_in(all, p.kind), reports[i].services);
		CHECK_STR(services_in(limited, p.kind), own ? own : "-");
		CHECK(!strstr(limited, "payroll") && !strstr(all, "(hidden)"));
	}
	scenario_free(s);
}

TEST(the_fault_of_another_stacks_port_hides_no_unreached_port)
{
	begin_shop_and_payroll();
	report_from("host3",
		    &(struct problem){ "port_unreached", as_reported("host1"), "port 8081" }, 1);
	report_from("host1", &(struct problem){ "listen", "8082/tcp", "in use" }, 1);
	CHECK_STR(services_in(ask_leader("GET", "/swarm/health"), "port_unreached"), "shop_web ");
	report_from("host1", &(struct problem){ "listen", "8081/tcp", "in use" }, 1);
	CHECK_STR(services_in(ask_leader("GET", "/swarm/health"), "port_unreached"), "-");
	scenario_free(s);
}

TEST(a_login_does_not_learn_which_stack_has_its_port_or_host)
{
	begin_shop_and_payroll();
	scenario_do(s, "host1$ swarmbox service update -q -y --publish-add 80:80 --publish-add "
		       "mode=host,published=443,target=443 payroll_db");
	scenario_do(s, "host1$ swarmbox service update -q --label-add swarmbox.http.port=80 "
		       "--label-add swarmbox.http.host=payroll.example.org shop_db");
	const char *health = ask_leader("GET", "/swarm/health?" AS_SHOP);
	const char *answer = ask_leader("POST", "/swarm/act/shop_web?do=restart&" AS_SHOP);

	CHECK(strstr(health, "does not work: service (hidden) publishes port 80"));
	CHECK(strstr(health, "payroll.example.org, which stack (hidden) had first"));
	CHECK(!strstr(health, "payroll_") && !strstr(health, "=payroll"));
	CHECK(strstr(services_in(health, "route_port"), "shop_web"));
	CHECK(strstr(answer, "service (hidden) publishes port 80") && !strstr(answer, "payroll"));
	scenario_free(s);
}

TEST(a_word_that_is_also_a_foreign_name_stays_in_a_problem)
{
	begin_shop_and_payroll();
	scenario_do(s, "host1$ swarmbox service create -q --name memory app0");
	report_from("host3", &(struct problem){ "oom", "shop_db", "" }, 1);
	CHECK(strstr(ask_leader("GET", "/swarm/health?" AS_SHOP), "shop_db for lack of memory. "));
	scenario_free(s);
}

TEST(a_failed_backup_names_the_services_of_all_its_parts)
{
	begin_shop_and_payroll();
	scenario_do(s, "host1$ swarmbox service update -q --mount-add src=a,dst=/a shop_db");
	scenario_do(s, "host1$ swarmbox service update -q --mount-add src=b,dst=/b payroll_db");
	scenario_do(s, "host1$ swarmbox offsite enable -q --schedule @yearly /mnt/disk");
	scenario_do(s, "after 20 s");
	scenario_do(s, "the bucket is full");
	scenario_do(s, "host1$ swarmbox offsite run");
	const char *all = services_in(ask_leader("GET", "/swarm/health"), "backup");
	const char *own = services_in(ask_leader("GET", "/swarm/health?" AS_SHOP), "backup");

	CHECK(strstr(all, "payroll_db") && strstr(all, "shop_db"));
	CHECK(!strstr(own, "payroll") && strstr(own, "shop_db"));
	scenario_free(s);
}
