/* Implements volume_query.h. */
#include "applets/lib/cli/volume_query.h"
#include <string.h>
#include "applets/lib/cli/objects.h"
#include "applets/lib/cli/volume_ref.h"
#include "applets/lib/cli/waiting.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/project.h"

int volume_query_get(struct cli *cli, struct arena *a, const char *path, struct volume_answer *out,
		     struct errmsg *msg)
{
	const struct json *object = nullptr;
	const int err = cli_get(cli, a, path, &object, msg);

	volume_answer_decode(a, object, out);
	return err;
}

int volume_query_list(struct cli *cli, struct arena *a, const char *path, struct list *out,
		      struct errmsg *msg)
{
	const struct json *array = nullptr;
	const int err = cli_get(cli, a, path, &array, msg);

	*out = volume_answer_decode_list(a, array);
	return err;
}

int volume_query_named(struct cli *cli, struct arena *a, const char *name,
		       struct volume_answer *out, struct errmsg *msg)
{
	const struct cli_request r = { .path = volume_ref_path(cli, a, name) };
	const struct json *object = nullptr;
	const int err = cli_call_shown(cli, &r, a, &object, msg);

	volume_answer_decode(a, object, out);
	return err;
}

const char *volume_query_title(struct cli *cli, const char *name)
{
	struct errmsg ignored = { "" };
	struct volume_answer v;

	if (!persistent_looks_anonymous(name) && !projects_is_own(name))
		return name;
	if (volume_query_named(cli, cli->arena, name, &v, &ignored) < 0)
		return name;
	return volume_answer_title(&v);
}

const char *volume_query_resolve(struct cli *cli, const char *typed)
{
	struct errmsg ignored = { "" }; /* the request that follows reports the error */
	struct volume_answer v;

	if (*typed == '.' || typed[strcspn(typed, "/:")] != ':')
		return typed;
	const char *path = volume_ref_path(cli, cli->arena, typed);

	return volume_query_get(cli, cli->arena, path, &v, &ignored) < 0 ? typed : v.stored.name;
}

struct measurement {
	struct cli *cli;
	const char *path, *query; /* only the first request has a query */
};

/* Returns true if a node is still measuring the size of a volume. answer: a volume, or an array of
 * volumes. */
static bool is_any_measuring(struct arena *a, const struct json *answer)
{
	if (json_type(answer) != JSON_ARRAY) {
		struct volume_answer v;

		volume_answer_decode(a, answer, &v);
		return v.is_measuring;
	}
	const struct list all = volume_answer_decode_list(a, answer);

	OBJECTS_EACH(volume_answer, v, &all)
		if (v->is_measuring)
			return true;
	return false;
}

static int look_at_measurement(void *context, struct arena *a, struct errmsg *msg)
{
	struct measurement *m = context;
	const struct json *answer = nullptr;
	const int err =
		cli_get(m->cli, a, arena_printf(a, "%s%s", m->path, m->query), &answer, msg);

	m->query = "";
	return err < 0 ? err : !is_any_measuring(a, answer);
}

int volume_query_measure(struct cli *cli, const char *path, uint64_t limit_ms, struct errmsg *msg)
{
	struct measurement m = { cli, path, "?measure=1" };
	const struct waiting_loop loop = { cli, look_at_measurement, &m, .limit_ms = limit_ms };
	const int result = waiting_run(&loop, msg ? msg : &(struct errmsg){ "" });

	return result < 0 ? result : 0;
}

struct deletion {
	struct cli *cli;
	const char *name, *node_id, *path;
};

static int look_at_deletion(void *context, struct arena *a, struct errmsg *msg)
{
	const struct deletion *d = context;
	struct volume_answer v;
	const int err = volume_query_named(d->cli, a, d->name, &v, msg);

	if (err < 0)
		return err;
	OBJECTS_EACH(old_data_answer, old, &v.old_data) {
		const bool is_deleted = d->path ? strcmp(old->path, d->path) == 0 : *old->path != 0;

		if (is_deleted && strcmp(old->node_id, d->node_id) == 0)
			return 0;
	}
	return 1;
}

void volume_query_await_deletion(struct cli *cli, const char *name, const char *node_id,
				 const char *path, uint64_t limit_ms)
{
	struct deletion deletion = { cli, name, node_id, path };
	const struct waiting_loop loop = { cli, look_at_deletion, &deletion, .limit_ms = limit_ms };

	/* the data is gone, whatever the result */
	(void)waiting_run(&loop, &(struct errmsg){ "" });
}
