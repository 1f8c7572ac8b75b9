/* Implements flag_checks.h. */
#include "applets/swarm/service/flag_checks.h"
#include "applets/lib/flags/driver_opts.h"
#include "applets/lib/flags/engine_limits.h"
#include "applets/lib/flags/key_class.h"
#include "applets/lib/flags/networks.h"

static int check_isolation(const char *isolation, struct errmsg *msg)
{
	static const struct key_class class = CLASS_OF_ISOLATION;

	if (!slice_of(isolation).len || !key_class_restricts(&class, slice_of(isolation)))
		return 0;
	return errmsg_set(msg, ERR_UNSUPPORTED,
			  "--isolation is a restriction that only Windows supports: use --runtime, "
			  "or remove it");
}

static int check_swap(const struct service_flags *f, const struct resources *r, struct errmsg *msg)
{
	if (!f->memory_swap || !r->swap_bytes || *r->swap_bytes < 0)
		return 0;
	if (r->limits && r->limits->memory_bytes)
		return 0;
	return errmsg_set(msg, ERR_UNSUPPORTED,
			  "--memory-swap has no effect without a memory limit: add --limit-memory");
}

/* Checks a network's driver options. A local network accepts all, because they are passed to its
 * engine. */
static int check_network_flag(struct cli *cli, const char *flag, struct errmsg *msg)
{
	struct network_target target;
	struct errmsg why = { "" };
	const struct json *network = NULL;

	if (networks_parse_flag(cli->arena, flag, &target, msg) < 0)
		return ERR_INVALID;
	if (driver_opts_check_all(OPTS_OF_INTERFACE, &target.driver_opts, &why) == 0)
		return 0;
	const int err = cli_get(cli, cli->arena,
				cli_path(cli->arena, "/networks/%s?scope=swarm", target.target),
				&network, msg);

	if (err < 0)
		return err == ERR_NOT_FOUND ? 0 : err;
	return errmsg_set(msg, ERR_UNSUPPORTED, "--network: %s", why.text);
}

int flag_checks_run(struct cli *cli, const struct service_flags *f, const struct task_spec *spec,
		    const struct task_spec *before, struct errmsg *msg)
{
	int err = check_isolation(f->isolation, msg);

	if (err == 0)
		err = check_swap(f, spec->resources, msg);
	for (uint32_t i = 0; i < f->network.count && err == 0; i++)
		err = check_network_flag(cli, f->network.items[i], msg);
	return err == 0 ? engine_limits_check(cli, spec, before, msg) : err;
}
