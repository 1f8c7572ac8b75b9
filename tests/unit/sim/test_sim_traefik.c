/* A site behind the user's Traefik stays closed at lb, whatever happens to the two projects. */
#include <string.h>
#include "tests/sim/scenario.h"
#include "unit.h"

enum { VERBS = 3, COMMANDS = 2 * VERBS, TRIPLES = COMMANDS * COMMANDS * COMMANDS };

static void type_on_laptop(struct scenario *s, const char *line)
{
	const char *said = scenario_do(s, arena_printf(&s->arena, "laptop$ %s", line));

	CHECK_STR(strstr(said, "exit status") ? said : "", "");
}

static struct scenario *begin_two_projects(const char *port)
{
	struct scenario *s = scenario_new(0);

	(void)scenario_do(s, "a swarm of 1 manager and 1 worker");
	(void)scenario_do(s, "events are not shown");
	type_on_laptop(s, "cd /home/me/sites");
	type_on_laptop(s, arena_printf(&s->arena,
				       "cat > proxy.yaml\n"
				       "> services:\n"
				       ">   traefik:\n"
				       ">     image: app0\n"
				       ">     command: [--providers.docker]\n"
				       ">     ports: ['%s']",
				       port));
	type_on_laptop(s, "cat > wiki.yaml\n"
			  "> services:\n"
			  ">   web:\n"
			  ">     image: app1\n"
			  ">     labels:\n"
			  ">       traefik.enable: 'true'\n"
			  ">       traefik.http.routers.wiki.rule: Host(`wiki.test`)\n"
			  ">       traefik.http.routers.wiki.entrypoints: web");
	return s;
}

static void run_project_command(struct scenario *s, int command)
{
	static const char *const verbs[VERBS] = { "up -d", "stop", "down" };
	const char *project = command < VERBS ? "proxy" : "wiki";

	type_on_laptop(s, arena_printf(&s->arena, "swarmbox compose -p %s -f %s.yaml %s", project,
				       project, verbs[command % VERBS]));
	(void)scenario_do(s, "after 1 s");
}

static int count_serving_hosts(const struct scenario *s)
{
	int count = 0;

	for (int i = 0; i < 2; i++)
		for (struct map_entry *e = map_first(&s->sim->hosts[i].netmap); e; e = map_next(e))
			count += strstr(e->value, "host=wiki.test") != NULL;
	return count;
}

/* One walk has every sequence of three commands: it takes the highest command that makes a new
 * triple (Martin's construction of a de Bruijn sequence). */
static void walk_all_triples(const char *port)
{
	struct scenario *s = begin_two_projects(port);
	bool is_seen[TRIPLES] = { false };
	int triple = 0;

	run_project_command(s, 0);
	run_project_command(s, 0);
	for (int step = 0; step < TRIPLES; step++) {
		const int pair = triple * COMMANDS % TRIPLES;
		int command = COMMANDS - 1;

		while (command > 0 && is_seen[pair + command])
			command--;
		triple = pair + command;
		CHECK(!is_seen[triple]);
		is_seen[triple] = true;
		run_project_command(s, command);
		CHECK_INT(count_serving_hosts(s), 0);
	}
	run_project_command(s, VERBS - 1);
	run_project_command(s, VERBS);
	type_on_laptop(s, "swarmbox swarm update --traefik-labels follow");
	(void)scenario_do(s, "after 1 s");
	CHECK_INT(count_serving_hosts(s), 2);
	CHECK(!s->sim->failed);
	scenario_free(s);
}

TEST(no_sequence_of_up_stop_and_down_gives_lb_the_router_of_a_traefik_at_port_80)
{
	walk_all_triples("80:80");
}

TEST(no_sequence_of_up_stop_and_down_gives_lb_the_router_of_a_traefik_at_loopback)
{
	walk_all_triples("127.0.0.1:8000:80");
}
