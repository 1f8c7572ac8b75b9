/* Implements image_version.h. */
#include "applets/lib/engine/images/image_version.h"
#include <string.h>
#include "docker/reference.h"
#include "applets/lib/model/settings.h"
#include "applets/lib/model/task.h"

enum { VERSION_DIGITS = 12 }; /* as in `docker images` */

struct slice image_version_short(const struct container_spec *c)
{
	const char *id = task_image_id_of(c);
	struct slice digits = slice_of(id || !c || !c->image ? id : strchr(c->image, '@'));

	(void)slice_cut(&digits, ':'); /* the algorithm */
	if (digits.len > VERSION_DIGITS)
		digits.len = VERSION_DIGITS;
	return digits.len ? digits : SLICE("");
}

int image_version_keep(struct arena *a, const struct task_spec *stored, struct task_spec *task)
{
	struct container_spec *c = task->container_spec;
	const char *pinned = stored->container_spec ? stored->container_spec->image : NULL;
	struct slice digest = slice_of(pinned);
	const char *tag = arena_str(a, slice_cut(&digest, '@'));

	if (!digest.len || !c || !c->image || task_image_id_of(c) ||
	    !strchr(strrchr(tag, '/') ? strrchr(tag, '/') : tag, ':') ||
	    strcmp(reference_familiar(a, tag), reference_familiar(a, c->image)) != 0)
		return 0;
	c->image = pinned;
	if (stored->placement && stored->placement->platforms.count) {
		struct placement *placement = arena_new(a, sizeof(*placement));

		if (task->placement)
			*placement = *task->placement;
		placement->platforms = stored->placement->platforms;
		task->placement = placement;
	}
	return 1;
}

void image_version_carry(struct arena *a, const struct service_spec *from, struct service_spec *to)
{
	const char *engines = labels_get(&from->labels, IMAGE_ENGINES_LABEL);

	if (engines)
		to->labels = labels_with(a, &to->labels, IMAGE_ENGINES_LABEL, engines);
}

void image_version_note_hashed(struct arena *a, struct service_spec *spec)
{
	const struct container_spec *c = spec->task_template.container_spec;
	const char *pushed = labels_get(&c->labels, PUSHED_LABEL);

	spec->labels = labels_with(a, &spec->labels, IMAGE_HASHED_LABEL,
				   pushed ? arena_printf(a, "%s,%s", c->image, pushed) : c->image);
}

void image_version_use_hashed(struct arena *a, const struct labels *labels,
			      struct container_spec *c)
{
	struct slice rest = slice_of(labels_get(labels, IMAGE_HASHED_LABEL));

	if (!rest.len)
		return;
	c->image = arena_str(a, slice_cut(&rest, ','));
	if (rest.len)
		c->labels = labels_with(a, &c->labels, PUSHED_LABEL, arena_str(a, rest));
}

void image_version_correct(struct arena *a, struct container_spec *c, const char *digest)
{
	const char *former = arena_printf(a, "%s@%s", digest, task_image_id_of(c));

	c->labels = labels_without(a, &c->labels, PUSHED_LABEL);
	c->labels = labels_with(a, &c->labels, IMAGE_FORMER_LABEL, former);
	c->image = arena_printf(a, "%s@%s", c->image, digest);
}

struct task_spec image_version_uncorrected(struct arena *a, const struct task_spec *task)
{
	const struct container_spec *now = task->container_spec;
	struct slice id = slice_of(now ? labels_get(&now->labels, IMAGE_FORMER_LABEL) : NULL);
	struct task_spec uncorrected = *task;

	if (!now || !id.len)
		return uncorrected;
	struct slice digest = slice_of(now->image);
	const struct slice name = slice_cut(&digest, '@');

	/* Ignore a label for another digest: it remains after `service update --image`. */
	if (!digest.len || !slice_equal(slice_cut(&id, '@'), digest))
		return uncorrected;
	struct container_spec *c = uncorrected.container_spec = arena_new(a, sizeof(*c));

	*c = *now;
	c->image = arena_str(a, name);
	c->labels = labels_without(a, &c->labels, IMAGE_FORMER_LABEL);
	c->labels = labels_with(a, &c->labels, PUSHED_LABEL,
				arena_printf(a, "%s@%.*s", c->image, SLICE_ARGS(id)));
	return uncorrected;
}
