/* Implements checkout_choice.h. */
#include "applets/stack/compose/data/checkout_choice.h"
#include "applets/stack/compose/data/moved_checkout.h"
#include "applets/stack/compose/data/release_files.h"
#include <string.h>
#include "base/timefmt.h"

/* Returns the first file for that key that has changed since the last `up`, or NULL. After a
 * rollback to another folder, all count. */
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

enum left_file { LEFT_UNKNOWN, LEFT_UNCHANGED, LEFT_EDITED };

/* Says what has become of this host's single file since its content has gone to another host. */
static enum left_file look_at_left_file(const struct bind_walk *w, const struct volume_answer *v,
					const char *name, const char *key)
{
	const struct project *p = w->project;
	const struct holder_answer *own = volume_answer_holder(v, w->host->node_id);
	struct tar_entry e;

	if (!w->host->is_here || !own || !own->replaceable_at ||
	    strcmp(v->stored.name, name) != 0 ||
	    p->edge->look(p->cli->arena, name, 1, &e, NULL) < 0)
		return LEFT_UNKNOWN;
	if (e.mtime_s == own->replaceable_at / SECOND_NS)
		return LEFT_UNCHANGED;
	/* Each new checkout writes a release's file again, so only its content tells. */
	return project_path_of_key(key) &&
			       labels_get(&w->release->stored.files, project_path_of_key(key)) ?
		       LEFT_UNKNOWN :
		       LEFT_EDITED;
}

/* The folder that the record has for the key. */
struct recorded_folder {
	const char *name; /* of its volume; NULL: the record has none */
	const struct volume_answer *volume; /* NULL: the swarm does not know it */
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

	/* A tie has no data. */
	if (persistent_is_tie(old->name))
		return is_gone || has_files;
	/* The user has removed the folder after `down`. */
	if (is_gone && !bind_walk_is_lost(old->volume) && !old->volume->users.count)
		return true;
	/* Apart from that, only a single file that a release has brought gives way to a new one. */
	if (!has_files || r->is_one_off)
		return false;
	if (!path || !release_is_file(labels_get(&r->stored.files, path)))
		return false;
	if (is_gone)
		return true;
	/* The release must have changed that file, and no task may have. */
	return find_changed_file(w, f->key, f->local) &&
	       release_files_are_pristine(r, old->name, path);
}

enum folder_choice {
	CHOICE_UNRECORDED, /* this checkout's folder: the record has no other */
	CHOICE_SAME, /* the recorded one, which is this checkout's */
	CHOICE_ASKED, /* this checkout's, by --folders=checkout */
	CHOICE_NO_LOSS, /* this checkout's: the recorded one has no data */
	CHOICE_MOVED, /* this checkout's: the user has moved the recorded one here */
	CHOICE_RECORDED, /* the recorded one, in another checkout or on another host */
};

static enum folder_choice choose_folder(struct bind_walk *w, const struct bound_folder *f,
					const struct recorded_folder *old)
{
	const struct option_number *option = &w->release->options->folders;

	if (!old->volume || !persistent_path(f->name))
		return CHOICE_UNRECORDED;
	/* A path that tasks have only read so far has no data to follow. */
	if (persistent_is_tie(old->name) && !persistent_is_tie(f->name))
		return CHOICE_UNRECORDED;
	if (old->is_here && strcmp(bind_walk_resolve(w, persistent_path(old->name)),
				   bind_walk_resolve(w, persistent_path(f->name))) == 0)
		return CHOICE_SAME;
	/* A path has one home, so this host's cannot take the place of the same path elsewhere. */
	if (option->value == FOLDERS_CHECKOUT && strcmp(old->name, f->name) != 0)
		return CHOICE_ASKED;
	/* The command cannot look at another host's folder. */
	if (!old->is_here)
		return CHOICE_RECORDED;
	if (has_nothing_to_lose(w, f, old))
		return CHOICE_NO_LOSS;
	/* An earlier bind has found the move. */
	if (strings_have(&w->release->moved, old->name))
		return CHOICE_MOVED;
	/* With any --folders, the user has decided, so no move is looked for. */
	if (option->given || *w->unseen.text)
		return CHOICE_RECORDED;
	return moved_checkout_is_here(w->release, f->key) ? CHOICE_MOVED : CHOICE_RECORDED;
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

/* Says so only once for each folder. */
static void note_moved_folder(struct bind_walk *w, const struct bound_folder *f,
			      const struct recorded_folder *old)
{
	struct release_plan *r = w->release;
	struct cli *cli = w->project->cli;

	if (strings_have(&r->moved, old->name))
		return;
	r->moved = strings_with(cli->arena, &r->moved, old->name);
	const char *path = project_path_of_key(f->key);
	const struct bind_root *root =
		release_plan_find_root(r, project_path_local(w->project, path));

	if (release_files_has_own_data(r, root, path))
		cli_printf(cli, CLI_ERR, "%s has moved to %s\n", old->name, f->name);
	else
		cli_printf(cli, CLI_ERR,
			   "warning: %s is gone, so the project uses %s, which has no data\n",
			   old->name, f->name);
}

/* Refuses to go on with a recorded folder of this host if its data may be in this checkout now. */
static int check_recorded_data(struct bind_walk *w, const struct bound_folder *f,
			       const struct recorded_folder *old)
{
	const struct release_plan *r = w->release;
	const struct bind_root *root = release_plan_find_root(r, f->local);
	const enum path_content there = bind_walk_look(w, persistent_path(old->name));

	if (there == PATH_FILLED || !root)
		return 0;
	if (r->options->folders.given || r->is_one_off)
		return 0;
	/* No task starts on a folder that the managers wait for, and an empty one may always have
	 * been empty. Both are in order unless this checkout has data. */
	if ((there == PATH_EMPTY || bind_walk_is_lost(old->volume)) &&
	    !release_files_find_data(r, root, 0))
		return 0;
	return errmsg_set(w->msg, ERR_EXISTS,
			  "the project has %.100s in %.150s, which is %s: if the data is in this "
			  "checkout now, add --folders=checkout; or else --folders=keep",
			  root->path, persistent_path(old->name),
			  there == PATH_EMPTY ? "empty" : "missing");
}

/* Refuses if this checkout has a change that the recorded folder would not get. */
static int check_unsent_changes(const struct bind_walk *w, const struct bound_folder *f,
				const struct recorded_folder *old)
{
	const char *host = old->volume->host;

	if (w->release->options->keeps_host_files > 0 || w->release->is_one_off)
		return 0;
	const enum left_file left = look_at_left_file(w, old->volume, f->name, f->key);

	if (left == LEFT_UNCHANGED)
		return 0;
	const char *change = find_changed_file(w, f->key, f->local);

	if (change)
		return errmsg_set(
			w->msg, ERR_EXISTS,
			"%.150s has changed, but the project has it in %.150s on %s, which 'up' "
			"does not write to: add --folders=swarm to give the project a folder of "
			"its own, with its data; or --keep-host-files",
			change, persistent_path(old->name), host);
	if (left == LEFT_EDITED)
		return errmsg_set(w->msg, ERR_EXISTS,
				  "%.150s has changed here since its move to %s, where 'up' does "
				  "not write: make that change there, and add --keep-host-files",
				  f->name, host);
	return 0;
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
		(void)bind_walk_look(w,
				     persistent_path(old.name)); /* only to refuse an unseen path */
		*v = old.volume;
		break;
	case CHOICE_RECORDED:
		*v = old.volume;
		if (old.is_here && check_recorded_data(w, f, &old) < 0)
			return ERR_EXISTS;
		return check_unsent_changes(w, f, &old);
	}
	return 0;
}
