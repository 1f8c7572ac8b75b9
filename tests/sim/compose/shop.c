/* Implements shop.h. */
#include "shop.h"
#include <string.h>

enum { FILE_MAX = 2000, REPLICAS = 3 };

const char *shop_path(enum shop_part part)
{
	static const char *const paths[SHOP_PARTS] = { "", "/static/index.html", "/app.ini",
						       "/conf/settings", "/conf/plugin" };

	return paths[part];
}

struct shop_release shop_draw_first(struct rng *rng)
{
	struct shop_release r = { .number = 1, .site = "web", .db = "db", .replicas = 1 };

	r.starts_first = rng_chance(rng, 1, 2);
	r.has_check = rng_chance(rng, 1, 2);
	r.has_route = rng_chance(rng, 1, 2);
	r.needs_db = rng_chance(rng, 1, 2);
	r.restarts = rng_chance(rng, 2, 3);
	r.has_copy = rng_chance(rng, 1, 4);
	r.storage = (enum shop_storage)rng_below(rng, SHOP_STORAGES);
	for (int i = 0; i < PART_PLUGIN; i++)
		r.parts[i] = i == PART_VARIABLE || rng_chance(rng, 1, 2) ? "v1" : NULL;
	r.has_step = r.parts[PART_SETTINGS] && rng_chance(rng, 1, 3);
	return r;
}

static enum shop_part draw_present_part(struct rng *rng, const struct shop_release *r)
{
	enum shop_part part;

	do
		part = (enum shop_part)rng_below(rng, PART_PLUGIN);
	while (!r->parts[part]);
	return part;
}

struct shop_release shop_draw_next(struct arena *a, struct rng *rng, struct shop_release last,
				   int number)
{
	const char *text = arena_printf(a, "v%d", number);
	struct shop_release r = last;

	r.number = number;
	r.flaw = NULL;
	for (int i = 0; i < SHOP_PARTS; i++) {
		if (r.parts[i] && (strchr(r.parts[i], '-') || rng_chance(rng, 1, 4)))
			r.parts[i] = text;
	}
	if (rng_chance(rng, 1, 4))
		r.db_version = number;
	else
		r.parts[draw_present_part(rng, &r)] = text;
	if (r.parts[PART_SETTINGS] && rng_chance(rng, 1, 4))
		r.parts[PART_PLUGIN] = r.parts[PART_PLUGIN] ? NULL : text;
	if (rng_chance(rng, 1, 4))
		r.replicas = 1 + (int)rng_below(rng, REPLICAS);
	if (rng_chance(rng, 1, 10))
		r.site = strcmp(r.site, "web") == 0 ? "front" : "web";
	if (rng_chance(rng, 1, 10))
		r.db = strcmp(r.db, "db") == 0 ? "store" : "db";
	if (rng_chance(rng, 1, 12))
		r.volume = number;
	return r;
}

void shop_spoil(struct arena *a, struct rng *rng, struct shop_release *r)
{
	r->flaw = "CRASH";
	if (r->has_check && rng_chance(rng, 1, 3))
		r->flaw = "ILL";
	else if (r->has_route && rng_chance(rng, 1, 3))
		r->flaw = "DEAF";
	r->parts[draw_present_part(rng, r)] = arena_printf(a, "v%d-%s", r->number, r->flaw);
}

const char *shop_store(struct arena *a, const struct shop_release *r)
{
	return r->storage == STORAGE_ANONYMOUS ? r->db : arena_printf(a, "data%d", r->volume);
}

static void describe_site(const struct shop_release *r, struct buf *out)
{
	buf_printf(out, ">   %s:\n>     image: app0\n>     environment: {RELEASE: %s}\n", r->site,
		   r->parts[PART_VARIABLE]);
	buf_add_str(out, ">     volumes: [");
	buf_add_str(out, r->parts[PART_PAGE] ? "./static:/static:ro, " : "");
	buf_add_str(out, r->parts[PART_INI] ? "./app.ini:/app.ini, " : "");
	buf_add_str(out, r->parts[PART_SETTINGS] ? "./conf:/conf]\n" : "]\n");
	if (r->restarts)
		buf_add_str(out, ">     restart: unless-stopped\n");
	if (r->has_check)
		buf_add_str(out, ">     healthcheck: {test: [CMD, check]}\n");
	if (r->needs_db)
		buf_printf(out, ">     depends_on: [%s]\n", r->db);
	if (!r->has_route)
		buf_add_str(out, ">     ports: [\"8080:80\"]\n");
	buf_printf(out, ">     deploy:\n>       replicas: %d\n", r->replicas);
	if (r->starts_first)
		buf_add_str(out, ">       update_config: {order: start-first}\n");
	if (r->has_route)
		buf_add_str(out, ">       labels: {swarmbox.http.host: shop.example, "
				 "swarmbox.http.port: 80}\n");
}

static const char *describe_shop(struct arena *a, const struct shop_release *r)
{
	struct buf out;

	buf_init(&out, FILE_MAX);
	buf_add_str(&out, "> services:\n");
	describe_site(r, &out);
	if (r->has_step)
		buf_add_str(&out,
			    ">   step: {image: app0, command: [echo], volumes: [./conf:/conf]}\n");
	buf_printf(&out, ">   %s:\n>     image: app1\n>     environment: {RELEASE: d%d}\n", r->db,
		   r->db_version);
	if (r->has_copy)
		buf_add_str(
			&out,
			">     deploy: {labels: {swarmbox.copy: 10s, swarmbox.copy.wait: 10s}}\n");
	if (r->storage == STORAGE_VOLUME)
		buf_printf(&out, ">     volumes: [data%d:/data]\n> volumes: {data%d: {}}",
			   r->volume, r->volume);
	else if (r->storage == STORAGE_FOLDER)
		buf_printf(&out, ">     volumes: [./data%d:/data]", r->volume);
	else
		buf_add_str(&out, ">     volumes: [/data]");
	const char *text = arena_str(a, buf_slice(&out));

	buf_done(&out);
	return text;
}

void shop_commit(struct console *c, const struct shop_release *last, const struct shop_release *r)
{
	const char *file = describe_shop(c->arena, r);

	if (!last)
		console_demand(c, "cat > .gitignore\n> data\n> conf/uploads");
	if (!last || strcmp(file, describe_shop(c->arena, last)) != 0)
		console_demand(c, "cat > compose.yaml\n%s", file);
	for (enum shop_part i = PART_PAGE; i < SHOP_PARTS; i++) {
		if (r->parts[i] == (last ? last->parts[i] : NULL))
			continue;
		if (r->parts[i])
			console_demand(c, "echo %s > .%s", r->parts[i], shop_path(i));
		else
			console_demand(c, "rm .%s", shop_path(i));
	}
	console_demand(c, "git commit");
}
