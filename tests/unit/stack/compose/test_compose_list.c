/* The requests of `compose ls`. */
#include "applets/stack/compose/project/project.h"
#include "cli_fake.h"
#include "quotes.h"
#include "unit.h"

/* Returns the services, or their tasks, of so many projects. */
static const char *list_projects(struct arena *a, int count, int as_tasks)
{
	const char *text = "";

	for (int i = 0; i < count; i++) {
		const char *one =
			as_tasks ? arena_printf(
					   a,
					   "{'ID':'t%d','ServiceID':'s%d','Slot':1,'NodeID':'n',"
					   "'DesiredState':'running','Status':{'State':'running'},"
					   "'Spec':{'ContainerSpec':{}}}",
					   i, i) :
				   arena_printf(
					   a,
					   "{'ID':'s%d','SwarmboxPlacement':{'Home':'h%d'},'Spec':"
					   "{'Name':'p%d_web','TaskTemplate':{'ContainerSpec':{}},"
					   "'Labels':{'" STACK_LABEL "':'p%d','" STACK_PROJECT_LABEL
					   "':'p%d'}}}",
					   i, i, i, i, i);

		text = arena_printf(a, "%s%s%s", text, i ? "," : "", one);
	}
	return quotes(a, arena_printf(a, "[%s]", text));
}

/* Checks the output and the requests of `compose ls`. Only the lists of services and tasks are
 * answered, as without a leader. */
static void check_list(int projects, const char *expected)
{
	struct cli_fake f;
	int count = 0;

	cli_fake_init(&f, NULL);
	f.answers = (struct fake_answer[]){
		{ "GET /services", 200, .body = list_projects(&f.arena, projects, 0) },
		{ "GET /tasks", 200, .body = list_projects(&f.arena, projects, 1) },
		{ "GET /", 503, .body = "{}" },
		{ .request = NULL },
	};
	cli_fake_run(&f, compose_commands, "ls --format {{.Name}}@{{.Home}}");
	CHECK_INT(f.status, 0);
	CHECK_STR(buf_str(&f.out), expected);
	for (struct slice rest = buf_slice(&f.log); rest.len; count++)
		(void)slice_cut(&rest, '\n'); /* only the number of lines matters */
	cli_fake_done(&f);
	CHECK_INT(count, 6);
}

TEST(the_list_of_projects_needs_six_requests_for_any_number_of_them)
{
	check_list(1, "p0@h0\n");
	check_list(3, "p0@h0\np1@h1\np2@h2\n");
}
