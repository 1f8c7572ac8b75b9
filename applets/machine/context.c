/* Implements context.h. */
#include "applets/machine/context.h"
#include "applets/lib/cli/docker_context.h"
#include "applets/machine/swarm.h"

/* Returns CONTEXTS/kind/ID. */
static const char *context_folder(struct machine *m, const char *kind)
{
	const char *config = m->world->env(m->world, "DOCKER_CONFIG");
	const char *home = m->world->env(m->world, "HOME");

	return docker_context_folder(m->arena, docker_context_config(m->arena, config, home), kind,
				     m->name);
}

static int write_context_file(struct machine *m, const char *folder, const char *name,
			      const char *text, struct errmsg *msg)
{
	return m->world->write_file(m->world, arena_printf(m->arena, "%s/%s", folder, name),
		slice_of(text), 0600, msg);
}

int context_claim(struct machine *m, struct errmsg *msg)
{
	struct strings files = { NULL, 0 };

	if (!tree_is_true(m->config, CONTEXT_MEMBER) &&
	    m->world->list(m->world, context_folder(m, "meta"), m->arena, &files, NULL) == 0 &&
	    files.count)
		return errmsg_set(msg, ERR_EXISTS, "docker already has a context with this name");
	tree_set_bool(m->arena, m->config, CONTEXT_MEMBER, 1);
	return 0;
}

int context_write(struct machine *m, const struct certificates *c, struct errmsg *msg)
{
	const char *tls = arena_printf(m->arena, "%s/docker", context_folder(m, "tls"));
	struct tree *meta = tree_new(m->arena);
	struct buf text;
	int err;

	if (!tree_is_true(m->config, CONTEXT_MEMBER))
		return 0;
	tree_set_text(m->arena, meta, "Name", m->name);
	tree_set(m->arena, meta, "Metadata", tree_new(m->arena));
	if (swarm_is_manager(m))
		tree_set_text(m->arena, meta, "Metadata." DOCKER_CONTEXT_SWARM, swarm_url(m));
	tree_set_text(m->arena, meta, "Endpoints.docker.Host", machine_url(m));
	tree_set_bool(m->arena, meta, "Endpoints.docker.SkipTLSVerify", 0);
	buf_init(&text, MACHINE_CONFIG_MAX);
	tree_write(meta, 0, &text);
	err = write_context_file(m, context_folder(m, "meta"), "meta.json", buf_str(&text), msg);
	buf_done(&text);
	if (err == 0 && *c->cert)
		err = write_context_file(m, tls, "ca.pem", c->authority, msg);
	if (err == 0 && *c->cert)
		err = write_context_file(m, tls, "cert.pem", c->cert, msg);
	return err < 0 || !*c->cert ? err : write_context_file(m, tls, "key.pem", c->key, msg);
}

int context_remove(struct machine *m, struct errmsg *msg)
{
	int err = tree_is_true(m->config, CONTEXT_MEMBER) ?
		m->world->remove(m->world, context_folder(m, "meta"), msg) : 0;

	return err < 0 || !tree_is_true(m->config, CONTEXT_MEMBER) ? err :
		m->world->remove(m->world, context_folder(m, "tls"), msg);
}
