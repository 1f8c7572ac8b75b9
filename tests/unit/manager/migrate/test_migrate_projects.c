/* Projects of 0.3 to 0.6 get their records and their host-dependent settings, without affecting any
 * task. */
#include <string.h>
#include "applets/manager/history/history.h"
#include "applets/manager/migrate/old_projects.h"
#include "applets/manager/orchestrate/loops.h"
#include "codec/base64.h"
#include "migrated.h"
#include "applets/lib/model/affinity_label.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/project.h"
#include "applets/lib/model/settings.h"
#include "quotes.h"
#include "unit.h"

static const char *const releases[] = { "47c62312", "04788534", "5f01a2f4", "6b0127b3" };
enum { RELEASE_COUNT = sizeof(releases) / sizeof(*releases) };

static struct arena arena;
static struct state state;

static void load_release(const char *release)
{
	arena_init(&arena);
	migrated_load(&state, arena_printf(&arena, "%s/manager.state", release));
}

static void unload_release(void)
{
	state_done(&state);
	arena_done(&arena);
}

static const struct service *service_named(const char *name)
{
	return state_find_name(&state, OBJECT_SERVICE, name);
}

static const char *label_of(const char *service, const char *key)
{
	const char *value = labels_get(&service_named(service)->spec.labels, key);

	return value ? value : "";
}

static const char *constraint_of(const struct service_spec *spec)
{
	const struct placement *p = spec->task_template.placement;

	return p && p->constraints.count ? p->constraints.items[0] : "";
}

static const char *manager_id(void)
{
	return state_node_named(&state, "h1")->meta.id;
}

/* ---- the golden states ---- */

static void check_tasks_stay(const struct service *s)
{
	struct pass pass = { .state = &state, .arena = &arena };
	const struct service_pass sc = { .turn = &pass, .service = s };
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(&state, s->meta.id, &it); t;
	     t = state_tasks_next(&it))
		CHECK(!task_is_active(t) || !task_is_dirty(&sc, t));
}

static void check_service_is_converted(const struct service *old)
{
	const struct service *s = state_service(&state, old->meta.id);

	CHECK(affinity_label_is_set(&s->spec));
	CHECK(!s->previous_spec || affinity_label_is_set(s->previous_spec));
	CHECK(!s->good_spec || affinity_label_is_set(s->good_spec));
	CHECK_INT(s->spec_version, old->spec_version);
	CHECK(model_equal(&task_spec_table, &s->spec.task_template, &old->spec.task_template));
	CHECK(!difference_is_release(&old->spec, &s->spec));
	CHECK(state_project(&state, old_projects_of_spec(&s->spec)));
	check_tasks_stay(s);
}

TEST(each_old_project_gets_needs_and_a_record_and_keeps_its_tasks)
{
	for (size_t i = 0; i < RELEASE_COUNT; i++) {
		uint32_t count = 0;
		struct state before;

		load_release(releases[i]);
		migrated_load(&before, arena_printf(&arena, "%s/manager.state", releases[i]));
		migrated_run(&state);
		for (struct map_entry *e = state_first(&before, OBJECT_SERVICE); e;
		     e = map_next(e)) {
			const struct service *old = state_entry(e);

			if (old_projects_of_spec(&old->spec)) {
				check_service_is_converted(old);
				count++;
			} else {
				CHECK(!affinity_label_is_set(
					&state_service(&state, old->meta.id)->spec));
			}
		}
		CHECK(count >= 3);
		state_done(&before);
		unload_release();
	}
}

TEST(a_service_of_0_3_stays_tied_to_its_folder)
{
	load_release("47c62312");
	migrated_run(&state);
	CHECK_STR(constraint_of(&service_named("project_app")->spec),
		  arena_printf(&arena, "node.id==%s", manager_id()));
	CHECK(strstr(label_of("project_app", NEEDS_LABEL), "host\t\tvolumes: /root/project/up"));
	CHECK_STR(label_of("project_app", ORIGIN_LABEL), manager_id());
	CHECK(strstr(label_of("project_sidecar", NEEDS_LABEL),
		     "host\t\tvolumes: /root/project/up"));
	CHECK_STR(label_of("project_migrate", NEEDS_LABEL), "nothing");
	unload_release();
}

TEST(the_record_of_a_project_of_0_4_has_its_checkout_images_and_folders)
{
	load_release("04788534");
	migrated_run(&state);
	const struct project_record *r = state_project(&state, "notes");

	CHECK_STR(r->checkout, "/root/notes");
	CHECK_INT(r->images.count, 1);
	CHECK_STR(r->images.items[0], "lab/box");
	CHECK_INT(r->folders.count, 1);
	CHECK_STR(labels_get(&r->folders, "notes:./data"), "/root/notes/data");
	CHECK_INT(state.objects[OBJECT_PROJECT].count, 2);
	CHECK_STR(label_of("notes_app", NEEDS_LABEL),
		  "neighbours\t/root/notes/data\tvolumes: ./data:/folder");
	unload_release();
}

static void put_folder(const char *name, const char *key, int is_released)
{
	struct volume_holder home = { manager_id(), "h1", .standing = HOLDER_HOME };
	char id[ID_LEN + 1];

	volume_id(name, id);
	migrated_put(&state, OBJECT_VOLUME,
		     &(struct volume){ .meta.id = id,
				       .name = name,
				       .key = key,
				       .holders = { &home, 1 },
				       .generation = 1,
				       .is_released = is_released });
}

TEST(after_down_the_newest_folder_tells_where_the_data_is)
{
	load_release("04788534");
	put_folder("/srv/z/data", "gone:./data", 1);
	put_folder("/srv/a/data", "gone:./data", 1);
	migrated_run(&state);
	CHECK_STR(labels_get(&state_project(&state, "gone")->folders, "gone:./data"),
		  "/srv/a/data");
	unload_release();
}

TEST(the_folder_of_a_service_wins_over_a_newer_one)
{
	load_release("04788534");
	put_folder("/srv/notes/data", "notes:./data", 0);
	migrated_run(&state);
	CHECK_STR(labels_get(&state_project(&state, "notes")->folders, "notes:./data"),
		  "/root/notes/data");
	unload_release();
}

TEST(replicas_of_0_5_stay_with_their_volume)
{
	load_release("5f01a2f4");
	migrated_run(&state);
	CHECK_STR(label_of("blog_db", TOGETHER_LABEL), "blog_db");
	CHECK_STR(label_of("project_app", TOGETHER_LABEL), "project_state");
	CHECK_STR(label_of("notes_app", TOGETHER_LABEL), "");
	unload_release();
}

TEST(replicas_with_data_on_two_hosts_are_not_gathered)
{
	load_release("5f01a2f4");
	struct volume v = *state_volume(&state, "blog_db");
	struct volume_holder both[] = {
		{ manager_id(), "h1", .standing = HOLDER_OWN },
		{ state_node_named(&state, "h2")->meta.id, "h2", .standing = HOLDER_OWN },
	};

	v.holders = (struct list){ both, 2 };
	migrated_put(&state, OBJECT_VOLUME, &v);
	migrated_run(&state);
	CHECK_STR(label_of("blog_db", TOGETHER_LABEL), "");
	unload_release();
}

TEST(the_newest_revision_gives_a_rollback_the_migrated_specs)
{
	load_release("6b0127b3");
	migrated_run(&state);
	const struct revision *r = revisions_newest(&state, "wiki");

	CHECK_INT(r->services.count, 2);
	for (uint32_t i = 0; i < r->services.count; i++) {
		struct service_spec spec = LIST_AT(&r->services, struct service, i)->spec;

		CHECK(old_projects_convert(&arena, &state, r, &spec));
		CHECK(model_equal(&service_spec_table, &spec, &service_named(spec.name)->spec));
	}
	unload_release();
}

TEST(an_older_revision_is_still_another_release)
{
	load_release("6b0127b3");
	migrated_run(&state);
	const struct service *old =
		revisions_service(revisions_next(&state, "notes", 0), "notes_app");

	CHECK(difference_is_release(&old->spec, &service_named("notes_app")->spec));
	unload_release();
}

/* ---- ties, which no golden state has for a need ---- */

#define SERVICE	     "'Replicated':{'Replicas':1}"
#define JOB	     "'ReplicatedJob':{'MaxConcurrent':1}"
#define HOST_NETWORK "'Networks':[{'Target':'host'}],'ContainerSpec':{'Image':'i'}"
#define GATEWAY	     "'ContainerSpec':{'Image':'i','Hosts':['host-gateway h']}"
#define UNKEPT_BIND \
	"'Networks':[{'Target':'host'}],'ContainerSpec':{'Image':'i','Mounts':" \
	"[{'Type':'bind','Source':'/srv/d','Target':'/d'}]}"

struct tie_case {
	const char *mode, *task;
	const char *file; /* the file in the record, or NULL if it has no file */
	const char *needs; /* the stored host-dependent settings, or NULL */
	bool keeps_tie;
};

static const char *encode_base64(const char *text)
{
	struct buf out;

	buf_init(&out, PROJECTS_SOURCES_MAX);
	base64_encode(slice_of(text), &out);
	const char *encoded = arena_str(&arena, buf_slice(&out));

	buf_done(&out);
	return encoded;
}

static void put_record(const char *file)
{
	char id[ID_LEN + 1];
	struct project_record r = { .meta.id = id, .name = "p" };

	volume_id(r.name, id);
	r.sources = encode_base64(arena_printf(&arena, "{\"c.yaml\":\"%s\"}", encode_base64(file)));
	migrated_put(&state, OBJECT_PROJECT, &r);
}

static void put_tied_service(const struct tie_case *c, const char *node_id)
{
	const char *text = arena_printf(
		&arena,
		"{'Name':'p_a','Labels':{'" PERSISTENT_COMPOSE_LABEL "':'1','" VOLUME_STACK_LABEL
		"':'p'},"
		"'Mode':{%s},'TaskTemplate':{%s,'Placement':{'Constraints':['node.id==%s']}}}",
		c->mode, c->task, node_id);
	struct service s = { .meta.id = "tiedservice00000000000000" };

	CHECK_INT(model_parse(&arena, &service_spec_table, MODEL_STORE,
			      slice_of(quotes(&arena, text)), &s.spec, NULL),
		  0);
	if (c->needs)
		s.spec.labels = labels_with(&arena, &s.spec.labels, NEEDS_LABEL, c->needs);
	s.previous_spec = &s.spec;
	migrated_put(&state, OBJECT_SERVICE, &s);
	if (c->file)
		put_record(c->file);
}

static void check_tie(const struct tie_case *c)
{
	load_release("6b0127b3");
	const char *node_id = arena_printf(&arena, "%s", state_node_named(&state, "h2")->meta.id);

	put_tied_service(c, node_id);
	const struct service *old = model_copy(&arena, &service_table, service_named("p_a"));

	migrated_run(&state);
	const struct service *s = service_named("p_a");

	CHECK_STR(constraint_of(&s->spec), c->keeps_tie ? constraint_of(&old->spec) : "");
	CHECK(model_equal(&service_spec_table, s->previous_spec, &s->spec));
	CHECK_INT(s->spec_version, old->spec_version);
	if (!c->keeps_tie)
		CHECK_STR(s->needed_host, node_id);
	if (!c->keeps_tie && !c->needs) {
		CHECK_STR(label_of("p_a", ORIGIN_LABEL), node_id);
		CHECK(!difference_is_release(&old->spec, &s->spec));
	}
	unload_release();
}

TEST(a_need_takes_the_place_of_a_tie_by_up)
{
	check_tie(&(struct tie_case){ SERVICE, HOST_NETWORK, .file = "network_mode: host" });
	check_tie(&(struct tie_case){ SERVICE, GATEWAY, .file = "extra_hosts: [h:host-gateway]" });
}

TEST(a_job_loses_its_tie_so_that_the_next_up_does_not_run_it)
{
	check_tie(&(struct tie_case){ JOB, HOST_NETWORK, .file = NULL });
	check_tie(&(struct tie_case){ JOB, GATEWAY, "x", .needs = "host\t\textra_hosts: h" });
}

TEST(a_constraint_stays_if_it_may_be_the_users)
{
	check_tie(&(struct tie_case){ SERVICE, HOST_NETWORK, "[node.id==$N]", .keeps_tie = true });
	check_tie(&(struct tie_case){ JOB, HOST_NETWORK, "[node.id==$N]", .keeps_tie = true });
	check_tie(&(struct tie_case){ SERVICE, HOST_NETWORK, .keeps_tie = true });
	check_tie(&(struct tie_case){ JOB, GATEWAY, .needs = "host\t\tx", .keeps_tie = true });
	check_tie(&(struct tie_case){ SERVICE, "'ContainerSpec':{'Image':'i'}", "x",
				      .keeps_tie = true });
}

TEST(a_tie_stays_if_it_keeps_a_service_with_its_data)
{
	check_tie(&(struct tie_case){ SERVICE, UNKEPT_BIND, "x", .keeps_tie = true });
	check_tie(&(struct tie_case){ JOB, UNKEPT_BIND, .keeps_tie = true });
}

/* Returns true if a service keeps its need to share a host with other services, when it also has a
 * constraint and a setting that depends on the host. */
static bool keeps_neighbours(const char *second_host)
{
	const char *const hosts[] = { "h1", second_host };

	load_release("6b0127b3");
	put_tied_service(
		&(struct tie_case){ SERVICE,
				    "'ContainerSpec':{'Image':'i','Hosts':['host-gateway h'],"
				    "'Labels':{'swarmbox.run.ipc':'host'}}",
				    .keeps_tie = true },
		arena_printf(&arena, "%s", manager_id()));
	for (uint32_t i = 0; i < 2; i++)
		migrated_put(&state, OBJECT_TASK,
			     &(struct task){ .meta.id = i ? "second" : "first",
					     .service_id = service_named("p_a")->meta.id,
					     .node_id = state_node_named(&state, hosts[i])->meta.id,
					     .slot = i + 1,
					     .desired_state = TASK_RUNNING,
					     .status.state = TASK_RUNNING });
	migrated_run(&state);
	const struct list needs = affinity_label_read(&arena, &service_named("p_a")->spec);
	const bool has_neighbours = affinity_label_find(&needs, AFFINITY_NEIGHBOURS) != NULL;

	unload_release();
	return has_neighbours;
}

TEST(a_service_gets_its_neighbours_also_in_a_spread_project)
{
	CHECK(keeps_neighbours("h1"));
	CHECK(keeps_neighbours("h2"));
}
