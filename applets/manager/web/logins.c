/* /swarm/logins, see private.h. The logins are replicated, so that a link works once in the whole
 * swarm, and a session outlives its manager's restart. */
#include "applets/manager/web/private.h"
#include "applets/manager/api/audit.h"
#include "applets/manager/api/warnings.h"
#include "applets/manager/state/revisions.h"
#include "base/ascii.h"

#define DAY_NS (86400 * SECOND_NS)

static const struct list *logins_of(const struct call *c)
{
	return &state_cluster(c->turn->state)->logins;
}

static int is_current(const struct call *c, const struct web_login *l)
{
	return !web_login_has_expired(l, c->turn->leader_clock);
}

static int is_hash(const char *text)
{
	return text && strspn(text, "0123456789abcdef") == WEB_HASH_LEN && !text[WEB_HASH_LEN];
}

/* Lets the login end after this time. */
static void set_expiry(const struct call *c, struct web_login *l, int64_t span_ns)
{
	const struct leader_clock clock = c->turn->leader_clock;

	l->expires_at = clock.now_ns + span_ns;
	l->ahead_ns = clock.ahead_ns;
}

/* Returns 1 for a login that the request removes. */
typedef int login_test(const struct call *c, const struct web_login *l);

static int is_named(const struct call *c, const struct web_login *l)
{
	return c->ref && (strcmp(c->ref, l->name) == 0 ||
			  (strlen(c->ref) >= WEB_ID_LEN &&
			   slice_has_prefix(slice_of(l->hash), c->ref)));
}

/* Makes "ann_lee" of "ann.lee": a login's name has fewer signs than an account's. */
static const char *spell_as_login(struct arena *a, struct slice account)
{
	char *name = arena_str(a, account);

	for (char *letter = name; *letter; letter++) {
		if (!ascii_is_alnum(*letter) && *letter != '-')
			*letter = '_';
	}
	return name;
}

/* Returns 1 if the request means this person, in either spelling. name may be NULL. */
static int is_meant_person(const struct call *c, const char *name)
{
	struct slice rest = slice_of(name), account = slice_cut(&rest, '@');
	struct arena *a = c->turn->arena;

	return name && (author_is_person(name, c->ref) ||
			strcmp(spell_as_login(a, account), c->ref) == 0 ||
			slice_is(account, spell_as_login(a, slice_of(c->ref))));
}

static int is_of_person(const struct call *c, const struct web_login *l)
{
	return is_meant_person(c, l->name) || is_meant_person(c, l->maker) ||
	       is_meant_person(c, l->maker_claimed);
}

/* A token may have expired only because the leader's clock is ahead, and then works again when that
 * clock is right. So an expired token stays until a new login needs its name or its place. */
static int is_obsolete(const struct call *c, const struct web_login *l,
		       const struct web_login *added)
{
	if (is_current(c, l))
		return 0;
	if (!web_login_is_token(l) || logins_of(c)->count >= WEB_LOGINS_MAX)
		return 1;
	return added && strcmp(added->name, l->name) == 0;
}

/* Removes the logins that are obsolete or pass the test, and adds one unless it is NULL. Returns 0,
 * or -1 after replying with an error. */
static int change_logins(struct call *c, login_test *goes, const struct web_login *added)
{
	struct cluster cluster = *state_cluster(c->turn->state);
	struct web_login *kept = arena_array(c->turn->arena, cluster.logins.count + 1,
					     sizeof(*kept));
	uint32_t count = 0;

	for (uint32_t i = 0; i < cluster.logins.count; i++) {
		const struct web_login *l = LIST_AT(&cluster.logins, struct web_login, i);

		if (added && strcmp(l->hash, added->hash) == 0) {
			kept[count++] = *added;
			added = NULL;
		} else if (!is_obsolete(c, l, added) && !(goes && goes(c, l))) {
			kept[count++] = *l;
		}
	}
	if (added)
		kept[count++] = *added;
	if (count > WEB_LOGINS_MAX) {
		fail(c, 409, "the swarm has %d logins: see 'swarmbox web ls' and 'rm'",
		     WEB_LOGINS_MAX);
		return -1;
	}
	cluster.logins = (struct list){ kept, count };
	txn_put(c->turn->txn, OBJECT_CLUSTER, &cluster);
	return 0;
}

/* Returns "" for a login with several stacks, or with all. */
static const char *only_stack_of(const struct web_login *l)
{
	return l->stacks.count == 1 ? l->stacks.items[0] : l->stack ? l->stack : "";
}

/* Makes the login the object of the audit log's entry. */
static void name_login_deed(struct call *c, const struct web_login *l)
{
	const char *rights = web_role_names[l->role];

	c->deed.object = l->name;
	c->deed.stack = only_stack_of(l);
	for (uint32_t i = 0; i < l->stacks.count; i++)
		rights = arena_printf(c->turn->arena, "%s%s%s", rights, i ? ", " : " of ",
				      l->stacks.items[i]);
	c->deed.detail = rights;
}

enum api_outcome logins_list(struct call *c)
{
	struct body b;

	body_begin(&b);
	json_open_array(&b.w);
	for (uint32_t i = 0; i < logins_of(c)->count; i++) {
		const struct web_login *l = LIST_AT(logins_of(c), struct web_login, i);
		struct web_login shown = web_login_by_clock(l, c->turn->leader_clock);

		shown.ahead_ns = 0;
		if (is_current(c, l))
			model_encode(&b.w, &web_login_table, MODEL_API, &shown);
	}
	json_close_array(&b.w);
	return body_send(c, 200, &b);
}

static int has_stack(const struct state *state, const char *stack)
{
	for (struct map_entry *e = state_first(state, OBJECT_SERVICE); e; e = map_next(e)) {
		if (slice_is(slice_of(revisions_stack_of(state_entry(e))), stack))
			return 1;
	}
	return 0;
}

void logins_warn_of_tokens(struct call *c, const struct state *after)
{
	for (uint32_t i = 0; i < logins_of(c)->count; i++) {
		const struct web_login *l = LIST_AT(logins_of(c), struct web_login, i);

		if (l->stack && is_current(c, l) &&
		    has_stack(c->turn->state, l->stack) != has_stack(after, l->stack))
			warnings_add(c, "the deploy token %s stays valid for any stack named %s: "
				     "'swarmbox web rm %s' revokes it", l->name, l->stack, l->name);
	}
}

/* Each of these returns 0, or -1 after replying with an error. */
static int check_stack(struct call *c, const char *stack)
{
	if (name_is_valid(slice_of(stack)) && has_stack(c->turn->state, stack))
		return 0;
	fail(c, 404, "project or stack %.*s not found: deploy it "
		     "first", SLICE_SHOWN(slice_of(stack)));
	return -1;
}

/* A revision names its token, so that name must be unique. */
static int check_deploy_token(struct call *c, const struct web_login *l)
{
	if (check_stack(c, l->stack) < 0)
		return -1;
	if (!l->life_ns && l->expires_at <= c->turn->leader_clock.now_ns) {
		fail(c, 400, "a deploy token needs an expiry in the future");
		return -1;
	}
	for (uint32_t i = 0; i < logins_of(c)->count; i++) {
		const struct web_login *other = LIST_AT(logins_of(c), struct web_login, i);

		if (is_current(c, other) && strcmp(other->name, l->name) == 0) {
			fail(c, 409, "the name %s is in use: choose another, or run "
			     "'swarmbox web rm %s'", l->name, l->name);
			return -1;
		}
	}
	return 0;
}

static int check_new_login(struct call *c, const struct web_login *l)
{
	const char *why = NULL;

	if (!name_is_valid(slice_of(l->name)))
		why = "the name must have 1 to 63 letters, digits, '-' and '_'";
	else if (l->stack && l->role != WEB_DEPLOYER)
		why = "only the role deploy is limited to a Stack";
	else if (l->stacks.count && web_login_is_token(l))
		why = "only the roles operator and read-only are limited to Stacks";
	else if (l->stacks.count > WEB_STACKS_MAX)
		why = arena_printf(c->turn->arena, "a login has at most %d stacks", WEB_STACKS_MAX);
	else if (l->life_ns < 0 || l->life_ns > WEB_LIFE_DAYS_MAX * DAY_NS)
		why = arena_printf(c->turn->arena, "a login lasts at most %d days",
				   WEB_LIFE_DAYS_MAX);
	if (why) {
		fail(c, 400, "%s", why);
		return -1;
	}
	for (uint32_t i = 0; i < l->stacks.count; i++) {
		if (check_stack(c, l->stacks.items[i]) < 0)
			return -1;
	}
	return l->role == WEB_DEPLOYER ? check_deploy_token(c, l) : 0;
}

/* Makes "ann_lee" of "ann.lee@h1". Scripts know root's links as "admin". */
static const char *name_of_author(struct call *c)
{
	struct slice rest = slice_of(c->author.claimed ? c->author.claimed : c->author.name);
	const char *name = spell_as_login(c->turn->arena, slice_cut(&rest, '@'));

	if ((c->author.via != AUTHOR_USER && c->author.via != AUTHOR_CERTIFICATE) ||
	    strcmp(name, "root") == 0 || !name_is_valid(slice_of(name)))
		return "admin";
	return name;
}

enum api_outcome logins_create(struct call *c)
{
	struct web_login l;

	if (model_parse(c->turn->arena, &web_login_table, MODEL_API, c->request->body, &l,
			NULL) < 0 || !is_hash(l.hash))
		return fail(c, 400, "a login needs a Role and a Hash of SHA-256");
	if (!l.name && !web_login_is_token(&l))
		l.name = name_of_author(c);
	if (check_new_login(c, &l) < 0)
		return API_REPLIED;
	l.is_link = !web_login_is_token(&l);
	l.ahead_ns = 0;
	if (l.is_link)
		set_expiry(c, &l, WEB_LINK_S * SECOND_NS);
	else if (l.life_ns)
		set_expiry(c, &l, l.life_ns);
	else if (l.role == WEB_PROGRAM)
		l.expires_at = 0;
	l.maker = c->author.name;
	l.maker_claimed = c->author.claimed;
	l.used_at = 0;
	name_login_deed(c, &l);
	if (!l.is_link)
		c->deed.action = "token create";
	return change_logins(c, NULL, &l) < 0 ? API_REPLIED : reply_later(c, 200, NULL);
}

enum api_outcome logins_redeem(struct call *c)
{
	const struct leader_clock clock = c->turn->leader_clock;
	const struct web_login *link = web_login_find(logins_of(c), c->ref, clock);
	const char *hash = query_text(c, "session");

	if (!link || !link->is_link || !is_hash(hash))
		return fail(c, 401, "this link was already used, or has expired");
	struct web_login session = *link;

	session.hash = hash;
	session.is_link = 0;
	set_expiry(c, &session, link->life_ns ? link->life_ns : WEB_SESSION_S * SECOND_NS);
	session.used_at = clock.now_ns;
	name_login_deed(c, link);
	return change_logins(c, is_named, &session) < 0 ? API_REPLIED : reply_later(c, 200, NULL);
}

enum api_outcome logins_note_use(struct call *c)
{
	const struct leader_clock clock = c->turn->leader_clock;
	const struct web_login *stored = web_login_find(logins_of(c), c->ref, clock);

	if (!stored || !web_login_is_use_due(stored, clock.now_ns)) {
		api_applied(c->turn->fx, c->from, &(struct outcome){ .status = 204 });
		return API_REPLIED;
	}
	struct web_login used = *stored;

	used.used_at = clock.now_ns;
	return change_logins(c, NULL, &used) < 0 ? API_REPLIED : reply_later(c, 204, NULL);
}

/* Returns the logins that pass the test, also the expired ones: const struct web_login *. */
static struct list find_logins(struct call *c, login_test *test)
{
	const struct web_login **found = arena_array(c->turn->arena, logins_of(c)->count + 1,
						     sizeof(*found));
	uint32_t count = 0;

	for (uint32_t i = 0; i < logins_of(c)->count; i++) {
		if (test(c, LIST_AT(logins_of(c), struct web_login, i)))
			found[count++] = LIST_AT(logins_of(c), struct web_login, i);
	}
	return (struct list){ found, count };
}

enum api_outcome logins_remove(struct call *c)
{
	const struct list named = find_logins(c, is_named);

	if (!named.count)
		return fail(c, 404, "login %s not found", c->ref);
	name_login_deed(c, *LIST_AT(&named, const struct web_login *, 0));
	if (named.count > 1)
		c->deed = (struct deed){ c->deed.action, .object = c->deed.object };
	return change_logins(c, is_named, NULL) < 0 ? API_REPLIED : reply_later(c, 200, NULL);
}

enum api_outcome logins_revoke(struct call *c)
{
	const struct list found = find_logins(c, is_of_person);
	struct body b;

	if (!found.count)
		return fail(c, 404, "%.80s has no login or token, and has made none: see "
			    "'swarmbox web ls'", c->ref);
	if (change_logins(c, is_of_person, NULL) < 0)
		return API_REPLIED;
	c->deed.object = c->ref;
	body_begin(&b);
	json_open_array(&b.w);
	for (uint32_t i = 0; i < found.count; i++) {
		const struct web_login *l = *LIST_AT(&found, const struct web_login *, i);

		json_write_str(&b.w, arena_printf(c->turn->arena, "%.*s", WEB_ID_LEN, l->hash));
		audit_add_detail(c, l->name);
		if (i == 0)
			c->deed.stack = only_stack_of(l);
		else if (strcmp(c->deed.stack, only_stack_of(l)) != 0)
			c->deed.stack = "";
	}
	json_close_array(&b.w);
	return body_later(c, 200, &b);
}

void logins_follow_clock(const struct api_context *turn)
{
	const struct cluster *stored = state_cluster(turn->state);
	struct web_login *logins;
	int has_changed = 0;

	if (!stored)
		return;
	if (txn_touches(turn->txn, OBJECT_CLUSTER, stored->meta.id) || !txn_has_room(turn->txn, 1))
		return;		/* another pass follows that transaction */
	for (uint32_t i = 0; i < stored->logins.count; i++)
		has_changed |= web_login_is_postdated(LIST_AT(&stored->logins, struct web_login, i),
						      turn->leader_clock);
	if (!has_changed)
		return;
	struct cluster cluster = *stored;

	logins = arena_array(turn->arena, cluster.logins.count, sizeof(*logins));
	for (uint32_t i = 0; i < cluster.logins.count; i++) {
		logins[i] = *LIST_AT(&cluster.logins, struct web_login, i);
		if (web_login_is_postdated(&logins[i], turn->leader_clock))
			logins[i] = web_login_by_clock(&logins[i], turn->leader_clock);
	}
	cluster.logins.items = logins;
	txn_put(turn->txn, OBJECT_CLUSTER, &cluster);
}
