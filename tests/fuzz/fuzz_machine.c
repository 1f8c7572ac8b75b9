/*
 * Hostile answers of providers, of VBoxManage and QEMU's programs, and hostile config.json files.
 * The first byte chooses the driver, 's' a store, or 'p' a file of ~/.aws. The answers follow,
 * separated by form feeds; each begins with a digit for its status. Whatever they say, requests
 * stay well-formed, an address that reaches ssh is an address, and the terminal gets no control
 * character.
 */
#include <stdint.h>
#include <string.h>

#include "applets/machine/cloud.h"
#include "applets/machine/drivers/amazon_keys.h"
#include "fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { WAITS_MAX = 40, CONFIG_MAX = 1 << 20 };

struct outside {
	struct world world;	/* must be the first member */
	struct slice answers;
	struct buf config;	/* the file config.json */
	uint64_t now_ms;
	unsigned waits;
};

static struct outside *outside_of(struct world *w)
{
	return (struct outside *)(void *)w;
}

/* Returns the digit of the next answer; 9: there is no further answer. */
static unsigned next_answer(struct world *w, struct slice *body)
{
	struct outside *o = outside_of(w);
	unsigned digit = o->answers.len ? (uint8_t)(o->answers.data[0] - '0') % 10 : 9;

	*body = slice_cut(&o->answers, '\f');
	if (body->len)
		*body = slice_skip(*body, 1);
	return digit;
}

static int is_address(const char *text)
{
	return *text && *text != '-' && strspn(text, "0123456789abcdefghijklmnopqrstuvwxyz"
		"ABCDEFGHIJKLMNOPQRSTUVWXYZ.:-") == strlen(text);
}

static int answer_request(struct world *w, const struct remote_request *r, struct arena *a,
			  struct remote_answer *answer, struct errmsg *msg)
{
	static const int statuses[] = { 200, 201, 204, 400, 401, 404, 429, 500, ERR_TIMEOUT,
					ERR_IO };
	struct slice body;
	int status = statuses[next_answer(w, &body)];

	fuzz_require(strncmp(r->url, "https://", 8) == 0);
	for (const char *c = r->url; *c; c++)
		fuzz_require(*c > ' ' && *c <= '~');
	if (slice_has_prefix(r->body, "{"))
		fuzz_require(tree_parse(a, r->body, NULL) != NULL);
	if (status < 0)
		return errmsg_set(msg, status, "no answer");
	answer->status = status;
	answer->body = arena_copy(a, body);
	return 0;
}

static int answer_program(struct world *w, const struct world_program *p, int *status,
			  struct buf *out, struct errmsg *msg)
{
	const char *const *word = p->argv;
	struct slice output;
	unsigned digit = next_answer(w, &output);

	if (strcmp(*word++, "ssh") == 0) {
		while (strcmp(*word, "-o") == 0)
			word += 2;
		fuzz_require(is_address(*word));
	}
	if (digit > 7)
		return errmsg_set(msg, digit == 8 ? ERR_NOT_FOUND : ERR_TIMEOUT, "not run");
	*status = digit == 7 ? 255 : (int)digit;
	if (p->piece)
		p->piece(p->context, output);
	else if (out)
		buf_add_slice(out, output);
	return 0;
}

static int refuse_dial(struct world *w, const char *host, uint16_t port, uint64_t timeout_ms)
{
	(void)w;
	(void)host;
	(void)timeout_ms;
	return port % 2 ? 0 : ERR_UNAVAILABLE;
}

static int wait_some(struct world *w, uint64_t ms)
{
	outside_of(w)->now_ms += ms;
	return ++outside_of(w)->waits > WAITS_MAX;
}

static uint64_t tell_now_ms(struct world *w)
{
	return outside_of(w)->now_ms;
}

static int64_t tell_wall_ns(struct world *w)
{
	return (int64_t)outside_of(w)->now_ms * 1000000;
}

static void fill_with_count(struct world *w, void *out, size_t n)
{
	memset(out, (int)++outside_of(w)->waits, n);
}

static const char *find_no_variable(struct world *w, const char *name)
{
	(void)w;
	(void)name;
	return NULL;
}

static void check_printed(struct world *w, int to, struct slice text)
{
	(void)w;
	(void)to;
	for (size_t i = 0; i < text.len; i++)
		fuzz_require((unsigned char)text.data[i] >= ' ' || text.data[i] == '\n');
}

static int read_stored(struct world *w, const char *path, size_t max, struct buf *out,
		       struct errmsg *msg)
{
	const char *end = path + strlen(path);

	(void)max;
	if (strcmp(end - 4, ".pub") == 0)
		buf_add_str(out, "ssh-ed25519 AAAA m\n");
	else if (strcmp(end - 5, ".json") == 0)
		buf_add_slice(out, buf_slice(&outside_of(w)->config));
	else
		return errmsg_set(msg, ERR_NOT_FOUND, "no such file");
	return 0;
}

static int store_file(struct world *w, const char *path, struct slice content, mode_t mode,
		      struct errmsg *msg)
{
	struct buf *config = &outside_of(w)->config;

	(void)mode;
	(void)msg;
	if (strcmp(path + strlen(path) - 5, ".json") != 0)
		return 0;
	buf_reset(config);
	buf_add_slice(config, content);
	return 0;
}

static int list_nothing(struct world *w, const char *path, struct arena *a, struct strings *names,
			struct errmsg *msg)
{
	(void)w;
	(void)path;
	(void)a;
	(void)names;
	return errmsg_set(msg, ERR_NOT_FOUND, "no such folder");
}

static int remove_nothing(struct world *w, const char *path, struct errmsg *msg)
{
	(void)w;
	(void)path;
	(void)msg;
	return 0;
}

static void lock_no_folder(struct world *w, const char *folder)
{
	(void)w;
	(void)folder;
}

/* What was stored can be loaded, and storing it again changes nothing. */
static void check_stored(struct outside *o, struct arena *a)
{
	struct slice before = arena_copy(a, buf_slice(&o->config));
	struct machine m;

	fuzz_require(machine_load(&o->world, a, "/s", "m", &m, NULL) == 0);
	fuzz_require(machine_save(&m, NULL) == 0);
	fuzz_require(slice_equal(before, buf_slice(&o->config)));
}

static void use_driver(struct outside *o, struct arena *a, const struct driver *driver)
{
	static const char *const texts[] = { "Image", "AccessKey" };
	static const char *const secrets[] = { "AccessToken", "SecretKey" };
	enum machine_state state;
	struct errmsg msg;
	struct machine m;

	machine_new(&o->world, a, "/s", "m", driver, &m);
	for (int i = 0; i < 2; i++) {
		if (!*driver_text(&m, texts[i]) && (i || !driver->cloud))
			driver_set_text(&m, texts[i], "x");
		tree_set_text(a, m.secrets, secrets[i], "T");
	}
	if ((!driver->cloud || driver->cloud->choose(&m, &msg) == 0) &&
	    driver->check(&m, &msg) == 0 && driver->create(&m, &msg) == 0)
		fuzz_require(is_address(driver_text(&m, MACHINE_ADDRESS)));
	(void)driver->state(&m, &state, &msg);
	for (int act = DRIVER_START; act <= DRIVER_RESTART; act++)
		(void)driver->act(&m, (enum driver_act)act, &msg);
	(void)cloud_check_account(&m, &msg);
	(void)driver->remove(&m, &msg);
	if (machine_save(&m, &msg) == 0)
		check_stored(o, a);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const char *const names[] = { "digitalocean", "hetzner", "amazonec2", "virtualbox",
					     "qemu" };
	struct outside o = { .world = {
		.program = "swarmbox machine",
		.command_line = "", .exchange = answer_request, .run = answer_program,
		.dial = refuse_dial, .wait = wait_some, .now_ms = tell_now_ms,
		.wall_ns = tell_wall_ns, .random = fill_with_count, .env = find_no_variable,
		.write = check_printed, .read_file = read_stored, .write_file = store_file,
		.list = list_nothing, .remove = remove_nothing, .lock = lock_no_folder,
	} };
	struct machine m;
	struct arena a;

	if (size < 2)
		return 0;
	arena_init(&a);
	buf_init(&o.config, CONFIG_MAX);
	o.answers = (struct slice){ (const char *)data + 1, size - 1 };
	if (data[0] == 'p') {
		(void)amazon_keys_section(&a, o.answers, "profile a");
	} else if (data[0] != 's') {
		use_driver(&o, &a, driver_find(names[data[0] % 5]));
	} else {
		buf_add_slice(&o.config, o.answers);
		if (machine_load(&o.world, &a, "/s", "m", &m, NULL) == 0 &&
		    machine_save(&m, NULL) == 0)
			check_stored(&o, &a);
	}
	buf_done(&o.config);
	arena_done(&a);
	return 0;
}
