/* Implements own_checkout.h.
 *
 * Easy to get wrong: a client of 0.8, and any client in a swarm of level 7, stores only where the
 * last `up` came from. So that checkout belongs to the project, too, although the list lacks it. */
#include "applets/stack/compose/data/own_checkout.h"
#include <string.h>

static const char *read_computer_name(struct cli *cli)
{
	struct errmsg ignored = { "" }; /* after an error, the name is unknown */
	const char *text = nullptr;
	struct buf name;

	buf_init(&name, ERRMSG_MAX);
	if (cli->read_file(cli, "/proc/sys/kernel/hostname", ERRMSG_MAX, &name, &ignored) == 0)
		text = arena_str(cli->arena, slice_trim(buf_slice(&name)));
	buf_done(&name);
	return text;
}

struct project_checkout own_checkout_describe(const struct project *p, struct checkout *git)
{
	struct cli *cli = p->cli;
	const char *real = p->edge->resolve(cli->arena, p->folder);
	const char *subfolder = checkout_find_subfolder(cli, real);

	*git = (struct checkout){};
	/* run git only in a repository: it takes a fifth of an unchanged `up`'s time */
	if (subfolder)
		checkout_read(cli, p->folder, git);
	return (struct project_checkout){ .computer = read_computer_name(cli),
					  .folder = p->folder,
					  .remote = git->remote,
					  .subfolder = git->remote ? subfolder : nullptr };
}

/* Returns true for the same folder on the same computer. An old record may lack the computer. */
static bool is_same_folder(const struct project_checkout *listed,
			   const struct project_checkout *here)
{
	if (listed->computer && !slice_is(slice_of(here->computer), listed->computer))
		return false;
	return listed->folder && slice_is(slice_of(here->folder), listed->folder);
}

/* Returns the next part of an origin, or the empty slice. It skips what some hosting services have
 * in only one of a repository's addresses, as in ssh.dev.azure.com/v3/team/shop/shop and
 * dev.azure.com/team/shop/_git/shop. */
static struct slice cut_remote_part(struct slice *rest)
{
	struct slice part = slice_cut(rest, '/');

	if (slice_is(part, "_git"))
		part = slice_cut(rest, '/');
	if (slice_is(part, "ssh.dev.azure.com") && slice_has_prefix(*rest, "v3/"))
		*rest = slice_skip(*rest, strlen("v3/"));
	if (slice_is(part, "ssh.dev.azure.com") || slice_is(part, "ssh.github.com"))
		part = slice_skip(part, strlen("ssh."));
	return part;
}

/* Compares two git origins, ignoring case, as git's hosting services do. */
static bool has_same_remote(const struct project_checkout *listed,
			    const struct project_checkout *here)
{
	struct slice theirs = slice_of(listed->remote), ours = slice_of(here->remote);

	if (!theirs.len)
		return false;
	while (theirs.len || ours.len) {
		const struct slice a = cut_remote_part(&theirs), b = cut_remote_part(&ours);

		if (a.len != b.len || !slice_same_nocase(a.data, b.data, a.len))
			return false;
	}
	return true;
}

/* Returns true for the same subfolder of the same repository, since one repository may have several
 * applications. An old record lacks the subfolder. */
static bool is_clone_of(const struct project_checkout *listed, const struct project_checkout *here)
{
	if (listed->subfolder && !slice_is(slice_of(here->subfolder), listed->subfolder))
		return false;
	return has_same_remote(listed, here);
}

static void append_checkout(struct arena *a, struct list *all, const struct project_checkout *one)
{
	all->items = arena_grow(a, all->items, all->count, sizeof(*one));
	*LIST_AT(all, struct project_checkout, all->count++) = *one;
}

/* Returns a copy of the record's list, with the checkout of the last `up`. */
static struct list list_checkouts(struct arena *a, const struct project_record *record)
{
	struct project_checkout last = { .computer = record->computer,
					 .folder = record->checkout,
					 .remote = record->remote };
	bool has_last = !last.folder && !last.remote;
	struct list all = {};

	OBJECTS_EACH(project_checkout, listed, &record->checkouts) {
		append_checkout(a, &all, listed);
		has_last |= is_same_folder(listed, &last);
		if (has_same_remote(listed, &last))
			last.subfolder = listed->subfolder;
	}
	if (!has_last)
		append_checkout(a, &all, &last);
	return all;
}

enum checkout_standing own_checkout_judge(struct arena *a, const struct project_record *record,
					  const struct project_checkout *here)
{
	const struct list all = list_checkouts(a, record);
	bool has_origin = false, shares_origin = false;

	if (!all.count)
		return CHECKOUT_BELONGS;
	OBJECTS_EACH(project_checkout, listed, &all) {
		if (is_same_folder(listed, here) || is_clone_of(listed, here))
			return CHECKOUT_BELONGS;
		has_origin |= listed->remote != nullptr;
		shares_origin |= has_same_remote(listed, here);
	}
	return here->remote && has_origin && !shares_origin ? CHECKOUT_OF_OTHER_ORIGIN :
							      CHECKOUT_UNLISTED;
}

/* Chooses the checkout to drop from a full list: the oldest clone of the newest checkout, or else
 * the oldest checkout. A CI server with a new folder for each job thus displaces only its own
 * folders. */
static uint32_t choose_forgotten(const struct list *all)
{
	const struct project_checkout *items = all->items;

	for (uint32_t i = 0; i + 1 < all->count; i++) {
		if (is_clone_of(&items[i], &items[all->count - 1]))
			return i;
	}
	return 0;
}

struct list own_checkout_add(struct arena *a, const struct project_record *record,
			     const struct project_checkout *here)
{
	struct list all = list_checkouts(a, record);

	for (uint32_t i = 0; i < all.count; i++) {
		struct project_checkout *listed = LIST_AT(&all, struct project_checkout, i);

		if (!is_same_folder(listed, here))
			continue;
		if (!listed->remote || is_clone_of(listed, here))
			*listed = *here;
		if (!here->remote || is_clone_of(listed, here))
			return all;
	}
	append_checkout(a, &all, here);
	while (all.count > PROJECTS_CHECKOUTS_MAX) {
		struct project_checkout *items = all.items;
		const uint32_t i = choose_forgotten(&all);

		all.count--;
		memmove(&items[i], &items[i + 1], (all.count - i) * sizeof(*items));
	}
	return all;
}

int own_checkout_read(const struct project *p, struct checkout_verdict *out, struct errmsg *msg)
{
	struct arena *a = p->cli->arena;
	struct errmsg why = { "" };
	struct checkout git;
	const int err = objects_get(p->cli, a, cli_path(a, "/swarm/projects/%s", p->name),
				    &project_record_table, &out->record, &why);

	if (err == ERR_NOT_FOUND)
		out->record = (struct project_record){};
	else if (err < 0)
		return errmsg_set(msg, err, "%s", why.text);
	out->here = own_checkout_describe(p, &git);
	out->standing = own_checkout_judge(a, &out->record, &out->here);
	return 0;
}

static const char *describe_checkout(struct arena *a, const struct project_checkout *c)
{
	return arena_printf(a, "%.200s%s%.64s (%s%.200s)", c->folder ? c->folder : "a folder",
			    c->computer ? " on " : "", c->computer ? c->computer : "",
			    c->remote ? "git origin " : "no git origin",
			    c->remote ? c->remote : "");
}

int own_checkout_ask(const struct project *p, const struct project_record *record,
		     const struct project_checkout *here, struct checkout_question q,
		     struct errmsg *msg)
{
	struct arena *a = p->cli->arena;
	const enum checkout_standing standing = own_checkout_judge(a, record, here);

	if (standing == CHECKOUT_BELONGS)
		return 0;
	if (standing == CHECKOUT_UNLISTED && !p->is_named_by_folder)
		return 0;
	const struct list all = list_checkouts(a, record);

	cli_printf(p->cli, CLI_ERR,
		   "warning: project %s came from %s, but this is %s: if this is another "
		   "application, choose another name with -p\n",
		   p->name,
		   describe_checkout(a, LIST_AT(&all, struct project_checkout, all.count - 1)),
		   describe_checkout(a, here));
	if (p->is_dry)
		return 0;
	const char *step = arena_printf(a, "%s from this checkout", q.step);

	return cli_require_consent(p->cli, step, q.has_yes, msg) < 0 ? ERR_DENIED : 1;
}

/* Finds the folder of the compose files that the command has not read because of -p. Returns false
 * if there are none. */
static bool find_unread_files(struct project *p)
{
	struct errmsg ignored = { "" }; /* the files need not be valid */
	struct project found;

	(void)project_load(p->cli, PROJECT_TEXT_IF_ANY, &(struct strings){}, &found, &ignored);
	p->folder = found.folder;
	return found.has_files;
}

int own_checkout_confirm(const struct project *p, struct checkout_question q, struct errmsg *msg)
{
	struct arena *a = p->cli->arena;
	struct project located = *p;
	struct checkout_verdict v;

	if (!p->has_files && !find_unread_files(&located))
		return 0;
	if (own_checkout_read(&located, &v, msg) < 0)
		return ERR_IO;
	const int answer = own_checkout_ask(p, &v.record, &v.here, q, msg);

	/* If the command has not read the compose files (-p alone), the user has confirmed only the
	 * project, so do not store this folder as its checkout. */
	if (answer <= 0 || !p->has_files)
		return answer < 0 ? answer : 0;
	v.record.checkouts = own_checkout_add(a, &v.record, &v.here);
	return cli_send(p->cli, "POST",
			arena_printf(a, "%s?version=%ju",
				     cli_path(a, "/swarm/projects/%s", p->name),
				     v.record.meta.version),
			plan_encode(a, &project_record_table, &v.record), msg);
}
