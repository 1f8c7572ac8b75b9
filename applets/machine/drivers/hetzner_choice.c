/* Implements hetzner_choice.h. Hetzner's list of types shows each type's stock and price by
 * location, but the stock can be wrong either way. Only an order shows what is available, so the
 * listed stock is used only to break ties and to give advice. */
#include "applets/machine/drivers/hetzner_choice.h"

#include <string.h>

#include "applets/machine/rest.h"
#include "base/timefmt.h"

/* If the user gives no server type, the chosen type may cost at most this many times the price of
 * the cheapest suitable type, which may be sold out. */
enum { DEFAULT_PRICE_FACTOR = 4 };

/* A type in one of its locations. */
struct offer {
	const struct tree *type;
	const char *name, *location;
	int64_t cents; /* the monthly price, or 0 if it is not listed */
	bool is_refused; /* an order has failed */
	bool is_on_sale; /* listed as in stock, and no order was refused */
	bool is_deprecated, is_recommended;
};

/* What Hetzner offers, and what the machine needs. */
struct market {
	struct machine *machine;
	const struct hetzner_refusals *refusals;
	const struct tree *types;
	struct offer *offers; /* all offers except withdrawn ones */
	uint32_t count;
	const char *type; /* the type that the user gave, or "" */
	const char *location; /* the location that the user gave, else the swarm's, or "" */
	const struct tree *image; /* the image, if the user gave its id; else NULL */
};

/* ---- reading the market -------------------------------------------------------------------- */

static bool is_withdrawn(struct machine *m, const struct tree *place)
{
	int64_t end_ns;

	return time_parse(slice_of(tree_text(place, "deprecation.unavailable_after")), &end_ns) ==
		       0 &&
	       end_ns <= m->world->wall_ns(m->world);
}

static bool is_offer_refused(const struct hetzner_refusals *refusals, const struct offer *o)
{
	for (uint32_t i = 0; i < refusals->count; i++)
		if (strcmp(refusals->items[i].type, o->name) == 0 &&
		    strcmp(refusals->items[i].location, o->location) == 0)
			return true;
	return false;
}

static void add_market_offer(struct market *market, const struct tree *type,
			     const struct tree *place)
{
	const char *location = tree_text(place, "name");
	const struct tree *price = rest_find(tree_items(type, "prices"), "location", location);
	struct offer o = {
		.type = type,
		.name = tree_text(type, "name"),
		.location = location,
		.cents = rest_hundredths(price, "price_monthly.net"),
		.is_deprecated = *tree_text(place, "deprecation.announced") != '\0',
		.is_recommended = tree_is_true(place, "recommended"),
	};

	o.is_refused = is_offer_refused(market->refusals, &o);
	o.is_on_sale = tree_is_true(place, "available") && !o.is_refused;
	market->offers =
		arena_grow(market->machine->arena, market->offers, market->count, sizeof(o));
	market->offers[market->count++] = o;
}

/* The API accepts a location's id, too: then Location becomes the name. */
static int check_hetzner_location(struct machine *m, const struct tree *types, struct errmsg *msg)
{
	const char *names = " ";
	int64_t id = 0;

	(void)slice_to_i64(slice_of(driver_text(m, "Location")), &id); /* 0 for a name */
	for (const struct tree *t = types; t; t = t->next)
		for (const struct tree *p = tree_items(t, "locations"); p; p = p->next) {
			const char *word = arena_printf(m->arena, " %s ", tree_text(p, "name"));

			if (id > 0 && tree_number(p, "id") == id)
				driver_set_text(m, "Location", tree_text(p, "name"));
			if (strcmp(tree_text(p, "name"), driver_text(m, "Location")) == 0)
				return 0;
			if (!strstr(names, word) && strlen(names) < ERRMSG_MAX)
				names = arena_printf(m->arena, "%s%s", names, word + 1);
		}
	return driver_refuse(m, "Location", msg,
			     "Hetzner has no such location. Its locations are:%.*s",
			     (int)strlen(names) - 1, names);
}

/* Finds the location of m->neighbour, the swarm's machine beside which m is placed. A config of 0.7
 * or docker-machine may lack the location; then Hetzner is asked. */
static int locate_neighbour(struct machine *m, const char **location, struct errmsg *msg)
{
	const struct machine *other = m->neighbour;
	struct tree *answer = nullptr;

	*location = driver_text(other, HETZNER_CHOSEN_LOCATION);
	if (**location)
		return 0;
	const int err = rest_get(m,
				 arena_printf(m->arena, "/servers/%lld",
					      (long long)driver_number(other, "ServerID")),
				 &answer, msg);

	if (err == ERR_NOT_FOUND) { /* the server may be in another Hetzner project */
		*location = driver_text(other, "Location");
		return 0;
	}
	*location = tree_text(answer, "server.location.name");
	return err;
}

static int find_market_location(struct market *market, struct errmsg *msg)
{
	struct machine *m = market->machine;

	market->location = "";
	if (!*driver_text(m, "Location"))
		return m->neighbour ? locate_neighbour(m, &market->location, msg) : 0;
	const int err = check_hetzner_location(m, market->types, msg);

	market->location = driver_text(m, "Location");
	return err;
}

/* An id that does not exist is refused later, like an unknown name. */
static int find_numbered_image(struct market *market, struct errmsg *msg)
{
	struct machine *m = market->machine;
	struct tree *answer = nullptr;
	int64_t id;

	if (slice_to_i64(slice_of(driver_text(m, "Image")), &id) < 0)
		return 0;
	const int err =
		rest_get(m, arena_printf(m->arena, "/images/%lld", (long long)id), &answer, msg);

	market->image = tree_find(answer, "image");
	return err == ERR_NOT_FOUND ? 0 : err;
}

static int read_market(struct machine *m, const struct hetzner_refusals *refusals,
		       struct market *market, struct errmsg *msg)
{
	*market = (struct market){ .machine = m,
				   .refusals = refusals,
				   .type = driver_text(m, "Type") };
	int err = rest_list(m, "/server_types", "server_types", &market->types, msg);

	if (err == 0)
		err = find_market_location(market, msg);
	if (err == 0)
		err = find_numbered_image(market, msg);
	if (err < 0)
		return err;
	for (const struct tree *t = market->types; t; t = t->next)
		for (const struct tree *p = tree_items(t, "locations"); p; p = p->next)
			if (!is_withdrawn(m, p))
				add_market_offer(market, t, p);
	return 0;
}

/* ---- choosing ------------------------------------------------------------------------------ */

/* Returns true if the offer has the user's type or, if the user gave none, a type that may be the
 * default. */
static bool is_suitable_type(const struct market *market, const struct offer *o)
{
	const char *processor = market->image ? tree_text(market->image, "architecture") : "x86";

	if (*market->type)
		return strcmp(o->name, market->type) == 0;
	if (o->is_deprecated || !o->cents)
		return false;
	return strcmp(tree_text(o->type, "architecture"), processor) == 0 &&
	       rest_hundredths(o->type, "disk") >= rest_hundredths(market->image, "disk_size");
}

/* Returns the cheapest offer of a suitable type anywhere, in stock or not; or NULL. */
static const struct offer *find_cheapest_offer(const struct market *market)
{
	const struct offer *cheapest = nullptr;

	for (const struct offer *o = market->offers; o < market->offers + market->count; o++) {
		if (!is_suitable_type(market, o))
			continue;
		if (!cheapest || o->cents < cheapest->cents)
			cheapest = o;
	}
	return cheapest;
}

/* Returns true if the offer is in the user's or the swarm's location. If neither is set, returns
 * true where the cheapest suitable type has its lowest price. The other locations are on other
 * continents. */
static bool is_suitable_place(const struct market *market, const struct offer *o)
{
	if (*market->location)
		return strcmp(o->location, market->location) == 0;
	const struct offer *cheapest = find_cheapest_offer(market);

	if (!cheapest)
		return true;
	for (const struct offer *x = market->offers; x < market->offers + market->count; x++)
		if (x->type == cheapest->type && strcmp(x->location, o->location) == 0)
			return x->cents == cheapest->cents;
	return false;
}

static bool is_better_offer(const struct offer *a, const struct offer *b)
{
	if (a->cents != b->cents)
		return a->cents < b->cents;
	if (a->is_on_sale != b->is_on_sale)
		return a->is_on_sale;
	return a->is_recommended && !b->is_recommended;
}

enum offer_use { FOR_ORDER, FOR_ADVICE };

/* Returns the best type and location, either to order or to suggest to the user; or NULL. */
static const struct offer *find_best_offer(const struct market *market, enum offer_use use)
{
	const struct offer *best = nullptr;
	int64_t lowest_cents = INT64_MAX; /* including sold-out offers */

	for (const struct offer *o = market->offers; o < market->offers + market->count; o++) {
		if (!is_suitable_type(market, o) || !is_suitable_place(market, o))
			continue;
		if (o->cents < lowest_cents)
			lowest_cents = o->cents;
		const bool is_usable = use == FOR_ADVICE ? o->is_on_sale : !o->is_refused;

		if (is_usable && (!best || is_better_offer(o, best)))
			best = o;
	}
	if (!best || *market->type)
		return best;
	return best->cents / DEFAULT_PRICE_FACTOR < lowest_cents ? best : nullptr;
}

/* ---- advice -------------------------------------------------------------------------------- */

static bool has_place_refused(const struct market *market, const char *location)
{
	for (uint32_t i = 0; i < market->refusals->count; i++)
		if (strcmp(market->refusals->items[i].location, location) == 0)
			return true;
	return false;
}

/* Lists the other types that are on sale, unless they have less than half the memory. */
static struct rest_offers list_other_types(const struct market *market)
{
	const struct tree *wanted = rest_find(market->types, "name", market->type);
	const struct tree *listed = nullptr;
	struct rest_offers others = {};

	for (const struct offer *o = market->offers; o < market->offers + market->count; o++) {
		if (o->type == wanted || o->type == listed || o->is_deprecated)
			continue;
		if (rest_hundredths(o->type, "memory") < rest_hundredths(wanted, "memory") / 2)
			continue;
		if (o->is_on_sale && is_suitable_place(market, o)) {
			rest_offer(&others, o->name, o->cents);
			listed = o->type;
		}
	}
	return others;
}

/* Lists the locations where the same command would succeed, but none that has refused an order. */
static struct rest_offers list_other_places(const struct market *market)
{
	struct rest_offers places = {};
	struct strings seen = {};

	for (const struct offer *o = market->offers; o < market->offers + market->count; o++) {
		struct market elsewhere = *market;

		if (strings_have(&seen, o->location) || has_place_refused(market, o->location))
			continue;
		seen = strings_with(market->machine->arena, &seen, o->location);
		elsewhere.location = o->location;
		const struct offer *best = find_best_offer(&elsewhere, FOR_ADVICE);

		if (best)
			rest_offer(&places, best->location, best->cents);
	}
	return places;
}

/* Returns "refused in fsn1, nbg1: " and each of Hetzner's reasons once. */
static const char *describe_refusals(struct arena *a, const struct hetzner_refusals *refusals)
{
	const char *places = refusals->items[0].location, *reasons = refusals->items[0].reason;

	for (uint32_t i = 1; i < refusals->count; i++) {
		const struct hetzner_refusal *r = &refusals->items[i];

		if (!strstr(places, r->location))
			places = arena_printf(a, "%s, %s", places, r->location);
		if (!strstr(reasons, r->reason))
			reasons = arena_printf(a, "%s; %s", reasons, r->reason);
	}
	return arena_printf(a, "refused in %s: %.180s", places, reasons);
}

static const char *describe_shortage(const struct market *market)
{
	struct arena *a = market->machine->arena;

	if (*market->type && !rest_find(market->types, "name", market->type))
		return "Hetzner has no such type";
	if (market->refusals->count)
		return describe_refusals(a, market->refusals);
	return *market->location ? arena_printf(a, "sold out in %s", market->location) : "sold out";
}

static int refuse_with_advice(const struct market *market, struct errmsg *msg)
{
	struct machine *m = market->machine;
	const struct rest_offers others = list_other_types(market);
	const struct rest_offers places = list_other_places(market);
	const char *text = describe_shortage(market);

	if (*market->location && !*driver_text(m, "Location"))
		text = arena_printf(m->arena, "%s. The swarm stays in %s, with %s", text,
				    market->location, m->neighbour->name);
	text = arena_printf(m->arena, "%s. On sale%s, without tax: %s", text,
			    *market->type ? "" : " by --hetzner-server-type",
			    rest_offers_text(m, &others));
	if (places.count)
		text = arena_printf(m->arena, "%s. --hetzner-server-location finds %s in %s", text,
				    *market->type ? "it" : "one", rest_offers_text(m, &places));
	if (*market->type)
		return driver_refuse(m, "Type", msg, "%s", text);
	return errmsg_set(msg, ERR_INVALID, "the small server types are %s", text);
}

/* ---- the image ----------------------------------------------------------------------------- */

/* Checks the image for this processor, or chooses the newest Debian. */
static int choose_hetzner_image(const struct market *market, const char *processor,
				struct errmsg *msg)
{
	struct machine *m = market->machine;
	const char *image = driver_text(m, "Image"), *debian = "";
	const struct tree *images;

	if (market->image && strcmp(tree_text(market->image, "architecture"), processor) == 0)
		return 0;
	const char *target = arena_printf(
		m->arena, "/images?type=system&type=app&architecture=%s&include_deprecated=true",
		call_encode(m, processor));
	const int err = rest_list(m, target, "images", &images, msg);

	if (err < 0 || (*image && rest_find(images, "name", image)))
		return err;
	for (const struct tree *t = images; t; t = t->next)
		if (!*tree_text(t, "deprecated") && !*tree_text(t, "deprecation.announced") &&
		    rest_debian_version(tree_text(t, "name"), "") > rest_debian_version(debian, ""))
			debian = tree_text(t, "name");
	if (*image)
		return driver_refuse(m, "Image", msg, "Hetzner has no such image for %s%s%s",
				     processor, *debian ? ". Its newest Debian is " : "", debian);
	if (!*debian)
		return errmsg_set(msg, ERR_INVALID,
				  "Hetzner lists no Debian: name an image with --hetzner-image");
	driver_set_text(m, "Image", debian);
	return 0;
}

int hetzner_choice_check(struct machine *m, struct errmsg *msg)
{
	const struct hetzner_refusals none = {};
	struct market market;
	const int err = read_market(m, &none, &market, msg);

	if (err < 0)
		return err;
	const struct offer *best = find_best_offer(&market, FOR_ORDER);

	if (!best)
		return refuse_with_advice(&market, msg);
	return choose_hetzner_image(&market, tree_text(best->type, "architecture"), msg);
}

int hetzner_choice_next(struct machine *m, const struct hetzner_refusals *refusals,
			struct errmsg *msg)
{
	struct market market;
	const int err = read_market(m, refusals, &market, msg);

	if (err < 0)
		return err;
	const struct offer *best = find_best_offer(&market, FOR_ORDER);

	if (!best || refusals->count == HETZNER_REFUSALS_MAX)
		return refuse_with_advice(&market, msg);
	driver_set_text(m, HETZNER_CHOSEN_TYPE, best->name);
	driver_set_text(m, HETZNER_CHOSEN_LOCATION, best->location);
	machine_say(m, "Ordering %s in %s for %lld.%02d a month, without tax and IPv4 address...",
		    best->name, best->location, (long long)(best->cents / 100),
		    (int)(best->cents % 100));
	return 0;
}
