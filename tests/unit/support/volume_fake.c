/* Implements volume_fake.h. */
#include "volume_fake.h"
#include <string.h>
#include "quotes.h"
#include "unit.h"

static void store_fake_object(struct api_fake *f, enum object_kind kind, void *object)
{
	struct meta *meta = object;
	const struct meta *old = state_find(&f->state, kind, meta->id);
	struct slice entry;
	struct txn txn;

	meta->version = old ? old->version : 0;
	txn_init(&txn, 1);
	txn_put(&txn, kind, object);
	CHECK_INT(txn_finish(&txn, &entry), 0);
	CHECK_INT(
		state_apply(&f->state, f->state.applied + 1, entry, api_fake_no_watch, NULL, NULL),
		0);
	txn_done(&txn);
}

void volume_fake_put(struct api_fake *f, enum object_kind kind, const char *json)
{
	void *object = arena_new(&f->arena, object_table(kind)->size);
	struct errmsg msg = { "" };

	(void)model_parse(&f->arena, object_table(kind), MODEL_STORE,
			  slice_of(quotes(&f->arena, json)), object, &msg);
	CHECK_STR(msg.text, "");
	store_fake_object(f, kind, object);
}

void volume_fake_node(struct api_fake *f, int n, const char *state, const char *availability)
{
	struct node node = { .meta.id = arena_printf(&f->arena, "node%d", n),
			     .description = { .hostname = arena_printf(&f->arena, "host%d", n),
					      .swarmbox_version = "test",
					      .level = LEVEL_OWN } };

	node.spec.role = n == 1 ? ROLE_MANAGER : ROLE_WORKER;
	node.status.state = strcmp(state, "ready") == 0 ? NODE_READY : NODE_DOWN;
	CHECK_INT(availability_parse(slice_of(availability), &node.spec.availability), 0);
	store_fake_object(f, OBJECT_NODE, &node);
}

void volume_fake_init(struct api_fake *f)
{
	struct cluster *c;

	api_fake_init(f);
	c = model_copy(&f->arena, object_table(OBJECT_CLUSTER), state_cluster(&f->state));
	f->managers[0].level = LEVEL_OWN;
	c->level = LEVEL_OWN;
	store_fake_object(f, OBJECT_CLUSTER, c);
	for (int n = 1; n <= 4; n++)
		volume_fake_node(f, n, n < 4 ? "ready" : "down", n < 4 ? "active" : "drain");
}

void volume_fake_volume(struct api_fake *f, const char *name, const char *holders, const char *more)
{
	char id[ID_LEN + 1];

	volume_id(name, id);
	volume_fake_put(f, OBJECT_VOLUME,
			arena_printf(&f->arena, "{'ID':'%s','Name':'%s','Holders':[%s]%s}", id,
				     name, holders, more));
}

void volume_fake_service(struct api_fake *f, const char *name, int replicas, const char *task,
			 const char *more)
{
	volume_fake_put(
		f, OBJECT_SERVICE,
		arena_printf(&f->arena,
			     "{'ID':'%s','Spec':{'Name':'%s','Mode':{'Replicated':{'Replicas':%d}},"
			     "'TaskTemplate':{%s}%s}}",
			     name, name, replicas, task, more));
}

void volume_fake_task(struct api_fake *f, const char *service, int node)
{
	struct task t = { .meta.id = arena_printf(&f->arena, "%s1", service),
			  .spec = state_service(&f->state, service)->spec.task_template,
			  .service_id = service,
			  .service_name = service,
			  .slot = 1,
			  .desired_state = TASK_RUNNING };

	if (node) {
		t.node_id = arena_printf(&f->arena, "node%d", node);
		t.status.state = TASK_RUNNING;
		t.running_at = 1;
	} else {
		t.status = (struct task_status){ .state = TASK_PENDING,
						 .err = "its volume is on host4: ways out",
						 .causes = CAUSE_HOME_AWAITED };
	}
	store_fake_object(f, OBJECT_TASK, &t);
}
