/* provider.h - DigitalOcean, Hetzner and Amazon as their documents describe them, from a seed, for
 * the machine commands. Time is simulated; a command's jobs are threads that take turns. I/O.
 *
 * The account has the secret "good" (at Amazon with the id "AKID"); "other" (id "OTHER") opens
 * another account. It begins with other people's servers and keys, such as the key 7, whose name is
 * "own" and whose fingerprint is "41:d9". Debian 12 is retired, and 13 is the newest.
 */
#ifndef SB_UNIT_PROVIDER_H
#define SB_UNIT_PROVIDER_H
#include "base/rng.h"
#include "machine_fake.h"

enum { PROVIDER_OBJECTS_MAX = 128, PROVIDER_RECENT_MAX = 5000, PROVIDER_ENV_MAX = 16 };
enum { PROVIDER_KEY_LISTS = 10 }; /* that DigitalOcean allows in a minute */

enum provider_kind { PROVIDER_SERVER, PROVIDER_KEY, PROVIDER_GROUP };

struct provider_object {
	enum provider_kind kind;
	int id;
	const char *name;
	const char *text; /* a public key, a size, a label, a client token, or a description */
	const char *place; /* a server's zone or location; a group's rules, as XML */
	uint64_t known_ms, listed_ms; /* before these times, it is not found by id, or in lists */
	uint64_t busy_ms; /* until then it starts, stops or is deleted */
	int is_foreign, is_off, is_deleted, has_started, is_doomed, has_ipv6;
	int lacks_capacity; /* that is why it is doomed */
	int has_lost_power; /* it has stopped without a shutdown */
	const char *type; /* of a server at Hetzner */
};

/* How Hetzner refuses a type that is sold out. */
enum provider_shortage {
	PROVIDER_PLACEMENT_FAILS, /* 412, resource_unavailable */
	PROVIDER_PLACE_UNSUPPORTED, /* 422, invalid_input */
	PROVIDER_ACTION_FAILS, /* the order is accepted, and its action fails */
	PROVIDER_SHORTAGES,
};

/* What goes wrong. Zero: nothing. */
struct provider_weather {
	uint32_t lag_ms; /* at most, until a new object is known */
	uint32_t boot_ms; /* at most, until a new server runs */
	uint32_t trouble_percent; /* of all requests: lost, refused, or answered with an error */
	uint32_t doomed_percent; /* of servers: they never start */
	uint32_t page_size;
	uint32_t lost_creations; /* this many servers are created behind a 504 */
	int newest_debian; /* 0: 13 */
	const char *sold_out; /* "cx23": everywhere; "cx23@fsn1 cx23@nbg1": in those places */
	int is_stock_hidden; /* 1: only the order shows what is sold out */
	int is_list_stale; /* 1: what is listed as sold out can be ordered */
	int stock; /* `sold_out` begins when we have this many servers */
	enum provider_shortage shortage;
	int fsn1_refusals; /* Hetzner's fsn1 is disabled for this many orders */
	uint32_t lost_keys; /* this many SSH keys are created behind a 504 */
	int is_read_only; /* 1: the token "good" may only ask DigitalOcean and Hetzner */
	int has_narrow_policy; /* 1: Amazon's key may not ask for types and images */
	int lacks_dual_stack; /* 1: Amazon's region has only the endpoint for IPv4 */
	const char *other_endpoint; /* one more host name of Amazon that exists; or NULL */
	uint32_t role_ms; /* the keys of the instance's role expire after this time */
};

/* A fault in what the commands rely on, to prove that the checks can fail. */
enum provider_fault { PROVIDER_SOUND, PROVIDER_LOSES_INTENT, PROVIDER_HASTY_CLOCK };

struct provider_bucket {
	uint64_t whole_ms; /* the time at which it is full again */
};

struct provider_job;

struct provider {
	struct machine_fake fake; /* must be the first member */
	struct world plain; /* the fake's own functions */
	const char *driver;
	struct rng rng;
	struct provider_weather weather;
	enum provider_fault fault;
	const char *secret; /* the account's valid one */
	struct provider_object objects[PROVIDER_OBJECTS_MAX];
	int object_count;
	const char *env[PROVIDER_ENV_MAX];
	uint64_t now_ms, haste_ms;
	/* A step is a write, a program, or the sending or the answer of a new request. */
	uint32_t steps, kill_at, interrupt_at; /* 0: never */
	int is_dead, is_interrupted;
	uint32_t requests, changes; /* all requests, and those that create something */
	uint32_t throttled; /* requests beyond the rate limit */
	uint32_t metadata_requests; /* at Amazon's metadata service, "http://metadata" */
	const char *order; /* the body of the last request for a server */
	const char *last_request; /* method and URL */
	const char *complaint; /* about a request that no client should send; or NULL */
	const char *program_output; /* of `sh` and `aws`; NULL: they are not installed */
	const char *ssh_output; /* of each script on a host; or NULL */
	uint64_t key_lists_ms[PROVIDER_KEY_LISTS]; /* when DigitalOcean has last listed its keys */
	uint32_t key_lists;
	uint64_t recent_ms[PROVIDER_RECENT_MAX];
	uint32_t accepted;
	struct provider_bucket buckets[3];
	struct provider_job *jobs; /* while a command's jobs run */
	uint32_t job_count, job;
};

/* One request, as a provider's file sees it. */
struct provider_call {
	struct arena *arena;
	const struct remote_request *request;
	struct slice path, query;
	int is_other_account;
	struct remote_answer *answer;
};

/* Returns a new provider, with the account's secret in the environment. */
struct provider *provider_new(const char *driver, uint64_t seed, struct provider_weather weather);
void provider_free(struct provider *p);
/* Sets "NAME=value", or unsets "NAME". */
void provider_set(struct provider *p, const char *assignment);
/* Puts this secret, with its id, into the environment; NULL: unsets it. */
void provider_use_secret(struct provider *p, const char *secret);
/* Runs a command in a new process, and returns its status. printf rules. */
int provider_run(struct provider *p, const char *format, ...) __attribute__((format(printf, 2, 3)));
const char *provider_out(struct provider *p);
const char *provider_err(struct provider *p);
/* Returns a machine's "Driver" in the store, or NULL. */
const struct tree *provider_config(struct provider *p, const char *name);
/* Counts the objects that our commands have created and not deleted. */
int provider_count(const struct provider *p, enum provider_kind kind);

/* ---- for the three providers' files ---- */

struct provider_object *provider_add(struct provider *p, enum provider_kind kind, const char *name,
				     const char *text);
/* Returns the object if the caller's account knows it by now, also a deleted one; or NULL. */
struct provider_object *provider_find(struct provider *p, const struct provider_call *c,
				      enum provider_kind kind, int64_t id);
int provider_is_listed(const struct provider *p, const struct provider_call *c,
		       const struct provider_object *o);
/* Returns the live object with this name, known yet or not; or NULL. */
struct provider_object *provider_named(struct provider *p, enum provider_kind kind,
				       const char *name);
int provider_is_sold_out(const struct provider *p, const char *type, const char *place);
/* Takes a token from a bucket; 0 and one more `throttled` if it is empty. */
int provider_take(struct provider *p, struct provider_bucket *b, uint32_t size, uint32_t gap_ms);
void provider_answer(struct provider_call *c, int status, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
/* Returns a parameter of the query, or "". */
const char *provider_parameter(const struct provider_call *c, const char *name);
/* Returns 1 if the request is "GET /v2/droplets/{}", and that part as *word. */
int provider_is(const struct provider_call *c, const char *method, const char *pattern,
		const char **word);
int64_t provider_number(const char *text);
/* Appends an item to a list, in the call's arena. */
void provider_append(struct provider_call *c, struct strings *list, const char *item);
/* Returns the items of one page, joined; *has_more: another page follows. size: the client's. */
const char *provider_page(struct provider *p, struct provider_call *c, struct strings list,
			  int64_t page, const char *separator, int *has_more);

/* Each answers one request. trouble: only refuse it, as too fast (429) or by an error (500). */
void provider_digitalocean(struct provider *p, struct provider_call *c, int trouble);
void provider_hetzner(struct provider *p, struct provider_call *c, int trouble);
void provider_amazon(struct provider *p, struct provider_call *c, int trouble);
void provider_amazon_metadata(struct provider *p, struct provider_call *c);
/* Gives the role "arn:ci" for the web identity "jwt". */
void provider_amazon_sts(struct provider *p, struct provider_call *c);
#endif
