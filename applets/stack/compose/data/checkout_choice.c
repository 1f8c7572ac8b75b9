/* Implements checkout_choice.h. */
#include "applets/stack/compose/data/checkout_choice.h"
#include "applets/stack/compose/data/left_edits.h"
#include "applets/stack/compose/data/moved_checkout.h"
#include "applets/stack/compose/data/release_files.h"
#include <string.h>

/* Returns the first file under the record's `key` that has changed since the last `up`, or NULL.
 * After a rollback to another folder, all files are treated as changed. */
static const char *find_changed_file(const struct bind_walk *w, const char *key, const char *local)
{
	const struct release_plan *r = w->release;
	const struct bind_root *root =
		project_path_of_key(key) ? release_plan_find_root(r, local) : NULL;
	const char *recorded = labels_get(&r->stored.folders, key);

	if (!root)
		return NULL;
	const struct labels files = release_files_within(w->project->cli->arena, &root->files,
							 project_path_of_key(key));

	if (files.count && recorded && !slice_is(slice_of(labels_get(&r->folders, key)), recorded))
		return files.items[0].key;
	return release_files_find_change(r, root, project_path_of_key(key));
}

/* The folder that the project's record has for a bound path, such as ./data. */
struct recorded_folder {
	const char *name; /* name of its volume, or NULL if the record has none */
	const struct volume_answer *volume; /* NULL if the swarm does not know it */
	bool is_here; /* on the host where the command runs */
};

/* Returns true if nothing is lost when this checkout's path takes the place of the recorded one,
 * which is on the same host. */
static bool has_nothing_to_lose(struct bind_walk *w, const struct bound_folder *f,
				const struct recorded_folder *old)
{
	const struct release_plan *r = w->release;
	const bool is_gone = bind_walk_look(w, persistent_path(old->name)) == PATH_MISSING;
	const bool has_files = bind_walk_look(w, persistent_path(f->name)) == PATH_FILLED;
	const char *path = project_path_of_key(f->key);

	/* The recorded path is a tie: tasks need it, but keep no data there. */
	if (persistent_is_tie(old->name))
		return is_gone || has_files;
	/* The recorded folder is gone and unused: the user has removed it after `down`. */
	if (is_gone && !bind_walk_is_lost(old->volume) && !old->volume->users.count)
		return true;
	/* Otherwise, only a single file that came from a release may be replaced by a new one. */
	if (!has_files || r->is_one_off)
		return false;
	if (!path || !release_is_file(labels_get(&r->stored.files, path)))
		return false;
	if (is_gone)
		return true;
	/* The file must have changed in this release, and no task may have changed it. */
	return find_changed_file(w, f->key, f->local) &&
	       release_files_are_pristine(r, old->name, path);
}

enum folder_choice {
	CHOICE_UNRECORDED, /* this checkout's folder, because the project's record has no other */
	CHOICE_SAME, /* the recorded folder, which is this checkout's */
	CHOICE_ASKED, /* this checkout's folder, because of --folders=checkout */
	CHOICE_NO_LOSS, /* this checkout's folder, because the recorded one has no data to lose */
	CHOICE_MOVED, /* this checkout's folder, because the user has moved the recorded one here */
	CHOICE_UNCLEAR, /* the user must say which of the two folders has the data */
	CHOICE_RECORDED, /* the recorded folder, in another checkout or on another host */
};

/* Chooses between the recorded folder and this checkout's, if both are on this host and --folders
 * was not given. */
static enum folder_choice choose_without_option(struct bind_walk *w, const struct bound_folder *f,
						const struct recorded_folder *old)
{
	const struct release_plan *r = w->release;
	const struct bind_root *root = release_plan_find_root(r, f->local);
	const enum path_content there = bind_walk_look(w, persistent_path(old->name));

	if (!root || *w->unseen.text)
		return CHOICE_RECORDED;
	const bool has_moved = moved_checkout_is_here(r, f->key, f->local);

	if (has_moved && there != PATH_FILLED)
		return CHOICE_MOVED;
	if (r->is_one_off)
		return CHOICE_RECORDED;
	/* The recorded path has files. If the folder has also been moved here, containers may have
	 * written to a new folder at the old path, so the user must choose. */
	if (there == PATH_FILLED)
		return has_moved ? CHOICE_UNCLEAR : CHOICE_RECORDED;
	/* No task starts on a folder whose data is lost, and an empty folder may always have been
	 * empty. In both cases the recorded folder is kept, unless this checkout has data. */
	if ((there == PATH_EMPTY || bind_walk_is_lost(old->volume)) &&
	    !release_files_find_data(r, root, 0))
		return CHOICE_RECORDED;
	return CHOICE_UNCLEAR;
}

static enum folder_choice choose_folder(struct bind_walk *w, const struct bound_folder *f,
					const struct recorded_folder *old)
{
	const struct option_number *option = &w->release->options->folders;

	if (!old->volume || !persistent_path(f->name))
		return CHOICE_UNRECORDED;
	/* Tasks have only read the recorded path so far, and now write to it. It has no data, so
	 * this checkout's folder is used. */
	if (persistent_is_tie(old->name) && !persistent_is_tie(f->name))
		return CHOICE_UNRECORDED;
	if (old->is_here && strcmp(bind_walk_resolve(w, persistent_path(old->name)),
				   bind_walk_resolve(w, persistent_path(f->name))) == 0)
		return CHOICE_SAME;
	/* --folders=checkout applies only if the two paths differ. The swarm tracks each path on
	 * one host only, so this host's folder cannot replace the same path on another host. */
	if (option->value == FOLDERS_CHECKOUT && strcmp(old->name, f->name) != 0)
		return CHOICE_ASKED;
	/* The command cannot look at another host's folder. */
	if (!old->is_here)
		return CHOICE_RECORDED;
	if (has_nothing_to_lose(w, f, old))
		return CHOICE_NO_LOSS;
	/* While handling an earlier bind, this command has already found that the recorded folder
	 * has moved. */
	if (strings_have(&w->release->moved, old->name))
		return CHOICE_NO_LOSS;
	return option->given ? CHOICE_RECORDED : choose_without_option(w, f, old);
}

static void warn_of_left_folder(const struct bind_walk *w, const struct bound_folder *f,
				const struct recorded_folder *old)
{
	struct cli *cli = w->project->cli;

	if (!persistent_is_tie(old->name))
		cli_printf(cli, CLI_ERR,
			   "warning: %s takes the place of %s on %s, whose data stays there\n",
			   f->name, old->name, old->volume->host);
}

static void note_moved_folder(struct bind_walk *w, const struct bound_folder *f,
			      const struct recorded_folder *old)
{
	struct release_plan *r = w->release;
	struct cli *cli = w->project->cli;

	r->moved = strings_with(cli->arena, &r->moved, old->name);
	cli_printf(cli, CLI_ERR, "%s has moved to %s\n", old->name, f->name);
	moved_checkout_await_report(r, old->name);
}

/* Asks on a terminal whether this checkout's folder takes the place of the recorded one. */
static int ask_for_this_folder(struct bind_walk *w, const struct bound_folder *f,
			       const struct recorded_folder *old)
{
	static const char *const states[] = { [PATH_MISSING] = "missing",
					      [PATH_EMPTY] = "empty",
					      [PATH_FILLED] = "another folder now" };
	struct cli *cli = w->project->cli;
	const char *path = persistent_path(old->name);
	const char *fact =
		arena_printf(cli->arena, "the project has %.100s in %.150s, which is %s",
			     project_path_of_key(f->key), path, states[bind_walk_look(w, path)]);
	const char *question =
		arena_printf(cli->arena, "T%s. Use %s as its data instead?", fact + 1, f->local);

	if (w->project->is_dry || !cli->ask(cli, question, CLI_TERMINAL_ONLY))
		return errmsg_set(w->msg, ERR_EXISTS,
				  "%s: if the data is in this checkout now, add "
				  "--folders=checkout; otherwise add --folders=keep",
				  fact);
	if (bind_walk_look(w, path) == PATH_FILLED)
		warn_of_left_folder(w, f, old);
	w->release->moved = strings_with(cli->arena, &w->release->moved, old->name);
	return 0;
}

/* Refuses if this checkout has a change that the recorded folder would not get. */
static int check_unsent_changes(const struct bind_walk *w, const struct bound_folder *f,
				const struct recorded_folder *old)
{
	struct release_plan *r = w->release;
	const char *path = persistent_path(old->name);

	if (left_edits_check(r, f->key, old->volume, w->msg) < 0)
		return ERR_EXISTS;
	if (r->options->keeps_host_files > 0 || r->is_one_off)
		return 0;
	/* If this is the very folder that the volume has moved away from, left_edits_check has
	 * covered all edits. Earlier changes have moved with the data. */
	if (left_edits_can_tell(r, old->volume) &&
	    strcmp(bind_walk_resolve(w, path), bind_walk_resolve(w, f->local)) == 0)
		return 0;
	const char *change = find_changed_file(w, f->key, f->local);

	if (!change)
		return 0;
	return errmsg_set(w->msg, ERR_EXISTS,
			  "%.150s has changed, but the project has it in %.150s on %s, which 'up' "
			  "does not write to: add --folders=swarm to give the project a folder of "
			  "its own, with its data; or --keep-host-files",
			  change, path, old->volume->host);
}

int checkout_choice_find(struct bind_walk *w, const struct bound_folder *f,
			 const struct volume_answer **v)
{
	struct recorded_folder old = { .name = labels_get(&w->release->folders, f->key) };

	if (old.name)
		old.volume = project_volume_find(w->project, old.name);
	if (old.volume)
		old.is_here = bind_walk_is_here(w, old.volume->node_id);
	*v = project_volume_find(w->project, f->name);
	switch (choose_folder(w, f, &old)) {
	case CHOICE_UNRECORDED:
	case CHOICE_NO_LOSS:
		break;
	case CHOICE_ASKED:
		warn_of_left_folder(w, f, &old);
		break;
	case CHOICE_MOVED:
		note_moved_folder(w, f, &old);
		break;
	case CHOICE_SAME:
		/* The result is unused. The call makes the command fail if it runs in a container
		 * that cannot see the path. */
		(void)bind_walk_look(w, persistent_path(old.name));
		*v = old.volume;
		break;
	case CHOICE_UNCLEAR:
		return ask_for_this_folder(w, f, &old);
	case CHOICE_RECORDED:
		*v = old.volume;
		return check_unsent_changes(w, f, &old);
	}
	return 0;
}
