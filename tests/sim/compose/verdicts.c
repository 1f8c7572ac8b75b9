/* Implements verdicts.h. */
#include "verdicts.h"
#include <string.h>

enum { ANSWERS_MAX = 8, SHORT_ID = 12 };

/* What `curl -v` has got from the containers that work. */
struct answers {
	struct answer {
		char replica; /* its digit */
		const char *id, *text;
	} items[ANSWERS_MAX];
	int count;
	int errors; /* further answers, with a gateway's error */
};

/* Asks each container of the service with `curl -v`, and parses the answers. Each line has the form
 * "shop_web.1 on host1 in ID: TEXT". */
static struct answers ask_service(struct console *c, const char *service, const char *path)
{
	struct slice rest = slice_of(console_type(c, "curl -v shop_%s%s", service, path));
	struct answers all = { .count = 0 };

	while (rest.len && all.count < ANSWERS_MAX) {
		const char *line = console_line(c, &rest), *id = strstr(line, " in ");

		if (!id || strstr(line, ": 50")) {
			all.errors++;
			continue;
		}
		id += strlen(" in ");
		all.items[all.count++] =
			(struct answer){ line[strlen("shop_.") + strlen(service)],
					 arena_str(c->arena, (struct slice){ id, SHORT_ID }),
					 id + SHORT_ID + strlen(": ") };
	}
	return all;
}

static bool is_all_answered(struct answers all, int replicas, const char *text)
{
	for (int i = 0; i < all.count; i++) {
		if (strcmp(all.items[i].text, text) != 0)
			return false;
	}
	return all.count == replicas && !all.errors;
}

/* Returns what is wrong if the release does not serve, else NULL. */
static const char *find_difference(struct console *c, const struct shop_release *r)
{
	for (enum shop_part i = PART_VARIABLE; i < SHOP_PARTS; i++) {
		const char *text = r->parts[i] ? r->parts[i] : "404 Not Found";

		if (!r->parts[i == PART_PLUGIN ? PART_SETTINGS : i] ||
		    is_all_answered(ask_service(c, r->site, shop_path(i)), r->replicas, text))
			continue;
		return arena_printf(c->arena, "%d replicas of %s%s must answer %s", r->replicas,
				    r->site, shop_path(i), text);
	}
	const char *text = arena_printf(c->arena, "d%d", r->db_version);

	if (is_all_answered(ask_service(c, r->db, ""), 1, text))
		return NULL;
	return arena_printf(c->arena, "%s must answer %s", r->db, text);
}

void verdicts_serves(struct console *c, const struct shop_release *r)
{
	const char *wrong = find_difference(c, r);

	if (wrong)
		console_object(c, "release %d does not serve: %s", r->number, wrong);
}

static bool is_called_well(struct console *c)
{
	return strstr(console_type(c, "swarmbox health"), "\tAll is well") && !c->has_stopped;
}

void verdicts_is_whole(struct console *c, const struct shop_release *a,
		       const struct shop_release *b)
{
	if (is_called_well(c) && find_difference(c, a) && find_difference(c, b))
		console_object(c, "all is well, but neither release %d nor %d serves whole",
			       a->number, b->number);
}

void verdicts_serves_on(struct console *c, const struct shop_release *r)
{
	const struct answers all = ask_service(c, r->site, "");

	if (!all.count || strcmp(all.items[0].text, r->parts[PART_VARIABLE]) != 0)
		console_object(c, "in spite of start-first, release %d has ended", r->number);
}

void verdicts_is_down(struct console *c, const struct shop_release *r)
{
	if (ask_service(c, r->site, "").count)
		console_object(c, "%s still answers", r->site);
}

static bool has_writes(const struct ledger *l, const char *store)
{
	for (int i = 0; i < l->count; i++) {
		if (strcmp(l->stores[i], store) == 0)
			return true;
	}
	return false;
}

static void find_writes(struct console *c, const struct ledger *l, const char *store,
			const char *output)
{
	for (int i = 0; i < l->count; i++) {
		if (strcmp(l->stores[i], store) == 0 &&
		    !strstr(output, arena_printf(c->arena, "\t%d\n", i)))
			console_object(c, "write %d to %s is lost", i, store);
	}
}

void verdicts_has_data(struct console *c, const struct shop_release *r, const struct ledger *l)
{
	const char *store = shop_store(c->arena, r);

	if (has_writes(l, store))
		find_writes(c, l, store,
			    console_type(c, "swarmbox compose -p shop exec %s cat /data/orders",
					 r->db));
	for (int i = 1; i <= r->replicas && has_writes(l, LEDGER_UPLOADS); i++)
		find_writes(c, l, LEDGER_UPLOADS,
			    console_type(
				    c,
				    "swarmbox compose -p shop exec --index %d %s cat /conf/uploads",
				    i, r->site));
}

void verdicts_names_left_data(struct console *c, const struct shop_release *last,
			      const struct shop_release *next, const struct ledger *l,
			      const char *output)
{
	const char *store = shop_store(c->arena, last);

	if (!has_writes(l, store) || strcmp(store, shop_store(c->arena, next)) == 0)
		return;
	for (struct slice rest = slice_of(output); rest.len;) {
		const char *line = console_line(c, &rest);

		if (strstr(line, "warning: ") && strstr(line, store) && strstr(line, "remains"))
			return;
	}
	console_object(c, "no message names the data in %s, which release %d leaves", store,
		       next->number);
}

static void find_listed(struct console *c, const char *service, const struct answers *all)
{
	const char *list = console_demand(
		c, "swarmbox compose -p shop ps --format '{{.Name}} {{.ID}}' %s", service);

	for (const struct answer *x = all->items; x < all->items + all->count; x++) {
		const char *name = arena_printf(c->arena, "shop-%s-%c ", service, x->replica);
		const char *row = strstr(list, name);

		if (!row || strncmp(row + strlen(name), x->id, SHORT_ID) != 0 ||
		    strstr(row + 1, name))
			console_object(c, "`ps` does not list %sas %s", name, x->id);
	}
}

void verdicts_same_containers(struct console *c, const char *service)
{
	const struct answers all = ask_service(c, service, "");

	if (!all.count)
		return;
	find_listed(c, service, &all);
	const char *top = console_type(c, "swarmbox compose -p shop top %s", service);

	for (const struct answer *x = all.items; x < all.items + all.count; x++) {
		if (!strstr(top, x->id))
			console_object(c, "`top` does not show %s", x->id);
		if (!strstr(console_type(c, "swarmbox compose -p shop exec --index %c %s hostname",
					 x->replica, service),
			    x->id))
			console_object(c, "`exec` does not enter %s", x->id);
	}
}

static void find_again(struct console *c, const char *service, const struct answers *before,
		       const char *command)
{
	const struct answers now = ask_service(c, service, "");

	for (int i = 0; i < before->count; i++) {
		if (now.count != before->count || strcmp(now.items[i].id, before->items[i].id) != 0)
			console_object(c, "after %s, %s does not answer as before", command,
				       before->items[i].id);
	}
}

void verdicts_pause(struct console *c, const char *service)
{
	const struct answers all = ask_service(c, service, "");

	if (!all.count)
		return;
	console_type(c, "swarmbox compose -p shop pause %s", service);
	/* An unhealthy replacement task may still answer, so compare the containers' ids. */
	const struct answers rest = ask_service(c, service, "");

	for (int i = 0; i < all.count * rest.count; i++) {
		if (strcmp(all.items[i % all.count].id, rest.items[i / all.count].id) == 0)
			console_object(c, "%s answers after `pause`", service);
	}
	console_step(c, "after 5 s");
	find_listed(c, service, &all);
	verdicts_health(c);
	console_type(c, "swarmbox compose -p shop unpause %s", service);
	console_step(c, "after 1 s");
	find_again(c, service, &all, "`unpause`");
}

void verdicts_health(struct console *c)
{
	if (!is_called_well(c))
		return;
	struct slice rest = slice_of(
		console_demand(c, "swarmbox service ls --format '{{.Name}} {{.Replicas}}'"));

	while (rest.len) {
		struct slice line = slice_of(console_line(c, &rest));
		const char *name = arena_str(c->arena, slice_word(&line));

		if (!slice_has_prefix(slice_of(name), "shop_") || strstr(name, "-run-") ||
		    strcmp(name, "shop_step") == 0)
			continue;
		const struct answers all = ask_service(c, name + strlen("shop_"), "");

		(void)slice_cut(&line, '/');
		if (!line.len || all.count < *line.data - '0' || all.errors)
			console_object(c, "all is well, but a replica of %s is not", name);
	}
}

void verdicts_second_up(struct console *c, const struct shop_release *r)
{
	const struct answers site = ask_service(c, r->site, ""), db = ask_service(c, r->db, "");
	const char *revisions = console_demand(c, "swarmbox compose history -q");

	console_demand(c, "swarmbox compose up --wait");
	find_again(c, r->site, &site, "a second `up`");
	find_again(c, r->db, &db, "a second `up`");
	if (strcmp(revisions, console_demand(c, "swarmbox compose history -q")) != 0)
		console_object(c, "a second `up` makes a revision");
}
