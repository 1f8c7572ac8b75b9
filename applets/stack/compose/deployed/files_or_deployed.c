/* Decides between the folder's files and the deployed project. Implements a part of deployed.h.
 *
 * Easy to get wrong: `-p NAME` beside a compose file has two meanings. The files may be this
 * project's, as for a staging copy, and then their new release must count. Or they are another
 * project's, and would replace this one's services. So a change needs evidence for either. */
#include <string.h>
#include "applets/stack/compose/deployed/deployed.h"
#include "codec/yaml.h"
#include "docker/reference.h"

enum kinship { FILES_ARE_OWN, FILES_IN_DOUBT, FILES_ARE_FOREIGN };

/* The files are only merged, so an image with a variable may be any. */
static bool is_service_in_files(const struct project *p, const struct service *s)
{
	const char *key = project_key_of(p, s);
	const struct yaml *service = yaml_get(yaml_get(p->stack.tree, "services"), key);
	const struct yaml *image = yaml_get(service, "image");

	if (!service)
		return strings_have(&p->stack.inactive, key);
	if (yaml_is_null(image) || strchr(image->text.data, '$'))
		return true;
	return reference_is_same_repository(p->cli->arena, image->text.data,
					    s->spec.task_template.container_spec->image);
}

/* Gives an empty record if the swarm has none. */
static struct project_record find_record(struct cli *cli, const char *name)
{
	struct project_record record;

	if (objects_get(cli, cli->arena, cli_path(cli->arena, "/swarm/projects/%s", name),
			&project_record_table, &record, nullptr) < 0)
		return (struct project_record){};
	return record;
}

static bool has_deployed_from(const struct project *p, const struct project_record *record)
{
	if (slice_is(slice_of(record->checkout), p->folder))
		return true;
	for (const struct service *s = p->services; s < p->services + p->service_count; s++) {
		if (slice_is(slice_of(labels_get(&s->spec.labels, PROJECT_FOLDER_LABEL)),
			     p->folder))
			return true;
	}
	return false;
}

static bool has_same_last_name(const char *path, const char *other)
{
	return path && slice_is(slice_of(strrchr(path, '/')), strrchr(other, '/'));
}

/* is_merged: p->stack has the files' services. */
static enum kinship judge_files(const struct project *p, bool is_merged)
{
	const struct project_record record = find_record(p->cli, p->name);
	struct checkout git;
	uint32_t known = 0;

	if (has_deployed_from(p, &record))
		return FILES_ARE_OWN;
	if (!is_merged)
		return FILES_IN_DOUBT;
	for (const struct service *s = p->services; s < p->services + p->service_count; s++)
		known += is_service_in_files(p, s);
	checkout_read(p->cli, p->folder, &git);
	const bool has_origins = git.remote && record.remote;
	const bool has_same_origin = has_origins && strcmp(git.remote, record.remote) == 0;
	const bool has_other_origin = has_origins && !has_same_origin;

	if (!known)
		return FILES_ARE_FOREIGN;
	if (known < p->service_count)
		return has_other_origin ? FILES_ARE_FOREIGN : FILES_IN_DOUBT;
	if (has_same_last_name(record.checkout, p->folder))
		return has_other_origin ? FILES_IN_DOUBT : FILES_ARE_OWN;
	if (!has_same_origin)
		return FILES_IN_DOUBT;
	/* One repository may have several projects of the same shape. */
	return find_record(p->cli, p->own_name).meta.id ? FILES_IN_DOUBT : FILES_ARE_OWN;
}

/* p: of PROJECT_TEXT_IF_ANY, with files that have another name by themselves. */
static int choose_beside_files(struct project *p, bool is_merged, enum deployed_use use,
			       struct errmsg *msg)
{
	struct errmsg unread = { "" };

	if (project_read_swarm(p, &unread) < 0) /* `config` of files needs no swarm */
		return use == DEPLOYED_FOR_READING ? 0 : errmsg_set(msg, ERR_IO, "%s", unread.text);
	const enum kinship kinship = p->service_count ? judge_files(p, is_merged) : FILES_ARE_OWN;

	if (kinship == FILES_ARE_FOREIGN && !p->is_quiet)
		cli_printf(p->cli, CLI_ERR,
			   "%s has the files of another project: using %s as it is deployed\n",
			   p->folder, p->name);
	if (kinship != FILES_IN_DOUBT)
		return kinship == FILES_ARE_FOREIGN;
	if (use == DEPLOYED_FOR_CHANGES)
		return errmsg_set(msg, ERR_AMBIGUOUS,
				  "project %s did not come from %s, whose files may be another "
				  "project's: add --deployed after the command to ignore them, or "
				  "-f FILE before it to use them",
				  p->name, p->folder);
	cli_printf(p->cli, CLI_ERR,
		   "warning: project %s did not come from the files in %s: --deployed prints what "
		   "it runs\n",
		   p->name, p->folder);
	return 0;
}

int deployed_is_meant(struct cli *cli, bool is_asked, enum deployed_use use, struct errmsg *msg)
{
	const struct compose_globals *globals = &((struct compose_edge *)cli->edge)->globals;
	struct errmsg ignored = { "" }; /* the load of the files repeats it */
	struct project p;

	if (is_asked)
		return 1;
	if (globals->files.count || slice_of(cli->env(cli, "COMPOSE_FILE")).len)
		return 0;
	if (!globals->name && !slice_of(cli->env(cli, PROJECT_NAME_VARIABLE)).len)
		return 0;
	const int err = project_load(cli, PROJECT_TEXT_IF_ANY, &(struct strings){}, &p, &ignored);

	if (!p.has_files)
		return err == 0; /* an error before the merge ends the load of the files, too */
	if (globals->folder || strcmp(p.own_name, p.name) == 0)
		return 0;
	/* That first load fails at a variable in the path of `include` or `extends`, but the load
	 * of the files does not. */
	if (err < 0)
		p.stack = (struct stack){};
	return choose_beside_files(&p, err == 0, use, msg);
}
