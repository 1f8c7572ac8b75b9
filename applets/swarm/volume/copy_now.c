/* Implements copy_now.h. */
#include "applets/swarm/volume/copy_now.h"
#include "applets/lib/cli/volume_query.h"
#include "applets/lib/cli/volume_ref.h"
#include "applets/lib/cli/waiting.h"

struct awaited_copy {
	struct cli *cli;
	const char *name;
	uint64_t end_ms;
};

static int look_at_copy(void *context, struct arena *a, struct errmsg *msg)
{
	const struct awaited_copy *c = context;
	struct volume_answer v;
	const int err = volume_query_named(c->cli, a, c->name, &v, msg);

	if (err < 0)
		return err;
	if (v.stored.copy && v.stored.copy->err)
		return errmsg_set(msg, ERR_IO, "%s", v.stored.copy->err);
	if (v.stored.copy_wanted_at && c->cli->now_ms(c->cli) >= c->end_ms)
		return errmsg_set(msg, ERR_TIMEOUT, "it takes more than a minute");
	return !v.stored.copy_wanted_at;
}

int copy_now_await(struct cli *cli, const char *name, struct errmsg *msg)
{
	struct awaited_copy c = { cli, name, cli->now_ms(cli) + COPY_NOW_MS };
	const struct waiting_loop loop = { cli, look_at_copy, &c, .outlasts_elections = 1 };
	const char *path = cli_path(cli->arena, "/swarm/volumes/%s/copy",
				    volume_ref_of(cli, cli->arena, name));
	int result = cli_send(cli, "POST", path, SLICE(""), msg);

	if (result == 0)
		result = waiting_run(&loop, msg);
	if (result == 0)
		return errmsg_set(msg, ERR_UNAVAILABLE, "interrupted");
	return result < 0 ? result : 0;
}
