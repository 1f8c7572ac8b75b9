/* provider.h - simulates DigitalOcean, Hetzner and Amazon for the machine commands. I/O.
 *
 * The providers behave as their documents describe, with random choices from a seed. Time is
 * simulated; a command's jobs are threads that take turns.
 *
 * The account has the secret "good" (at Amazon with the id "AKID"); "other" (id "OTHER") opens
 * another account. The account begins with other people's servers and keys, such as the key 7,
 * whose name is "own" and whose fingerprint is "41:d9". Debian 12 is retired, and 13 is the
 * newest.
 */
#ifndef SB_UNIT_PROVIDER_H
#define SB_UNIT_PROVIDER_H
#include "base/rng.h"
#include "machine_fake.h"

enum { PROVIDER_OBJECTS_MAX = 128, PROVIDER_RECENT_MAX = 5000, PROVIDER_ENV_MAX = 16 };
enum { PROVIDER_KEY_LISTS = 10 }; /* listings of keys that DigitalOcean allows in a minute */

enum provider_kind { PROVIDER_SERVER, PROVIDER_KEY, PROVIDER_GROUP };

struct provider_object {
	enum provider_kind kind;
	int id;
	const char *name;
	const char *text; /* a public key, a size, a label, a client token, or a description */
	const char *place; /* a server's zone or location; a group's rules, as XML */
	uint64_t known_ms, listed_ms; /* the times from which it is found by id, and in lists */
	uint64_t busy_ms; /* the end of its start, stop or deletion */
	int is_foreign, is_off, is_deleted, has_started, is_doomed, has_ipv6;
	int lacks_capacity; /* it never starts because the provider lacks capacity */
	int has_lost_power; /* it has stopped without a shutdown */
	const char *type; /* the server's type, at Hetzner */
};

/* How Hetzner refuses a type that is sold out. */
enum provider_shortage {
	PROVIDER_PLACEMENT_FAILS, /* 412, resource_unavailable */
	PROVIDER_PLACE_UNSUPPORTED, /* 422, invalid_input */
	PROVIDER_ACTION_FAILS, /* the order is accepted, and its action fails */
	PROVIDER_SHORTAGES,
};

/* The problems that the provider simulates. A zeroed struct means no problems. */
struct provider_weather {
	uint32_t lag_ms; /* the longest time until a new object can be found */
	uint32_t boot_ms; /* the longest time until a new server runs */
	/* the share of requests that are lost, refused, or answered with an error */
	uint32_t trouble_percent;
	uint32_t doomed_percent; /* the share of servers that never start */
	uint32_t page_size;
	/* the number of servers that are created although the answer is 504 */
	uint32_t lost_creations;
	int newest_debian; /* the newest Debian release, or 0 for 13 */
	const char *sold_out; /* "cx23": everywhere; "cx23@fsn1 cx23@nbg1": in those places */
	int is_stock_hidden; /* 1 if only an order reveals what is sold out */
	int is_list_stale; /* 1 if a type that is listed as sold out can be ordered */
	int stock; /* `sold_out` applies once we have this many servers */
	enum provider_shortage shortage;
	int fsn1_refusals; /* Hetzner's fsn1 is disabled for this many orders */
	uint32_t lost_keys; /* the number of SSH keys that are created although the answer is 504 */
	int is_read_only; /* 1 if the token "good" may only read, at DigitalOcean and Hetzner */
	int has_narrow_policy; /* 1 if Amazon's key may not list types and images */
	int lacks_dual_stack; /* 1 if Amazon's region has only the endpoint for IPv4 */
	const char *other_endpoint; /* one more host name of Amazon that exists; or NULL */
	uint32_t role_ms; /* the keys of the instance's role expire after this time */
};

/* A bug that is planted in what the commands rely on, to prove that the checks can fail. */
enum provider_fault { PROVIDER_SOUND, PROVIDER_LOSES_INTENT, PROVIDER_HASTY_CLOCK };

struct provider_bucket {
	uint64_t whole_ms; /* the time at which the token bucket is full again */
};

struct provider_job;

struct provider {
	struct machine_fake fake; /* must be the first member */
	struct world plain; /* the fake's own functions */
	const char *driver;
	struct rng rng;
	struct provider_weather weather;
	enum provider_fault fault;
	const char *secret; /* the account's valid secret */
	struct provider_object objects[PROVIDER_OBJECTS_MAX];
	int object_count;
	const char *env[PROVIDER_ENV_MAX];
	uint64_t now_ms, haste_ms;
	/* A step is a write, a program, or the sending or the answer of a new request. */
	/* the steps so far, and the steps for a kill and an interrupt (0 for never) */
	uint32_t steps, kill_at, interrupt_at;
	int is_dead, is_interrupted;
	uint32_t requests, changes; /* all requests, and those that create something */
	uint32_t throttled; /* requests beyond the rate limit */
	uint32_t metadata_requests; /* requests to Amazon's metadata service, "http://metadata" */
	const char *order; /* the body of the last request for a server */
	const char *last_request; /* method and URL */
	const char *complaint; /* describes a request that no client should send; or NULL */
	/* the output of `sh` and `aws`, or NULL if they are not installed */
	const char *program_output;
	const char *ssh_output; /* the output of each script on a host; or NULL */
	uint64_t key_lists_ms[PROVIDER_KEY_LISTS]; /* when DigitalOcean has last listed its keys */
	uint32_t key_lists;
	uint64_t recent_ms[PROVIDER_RECENT_MAX];
	uint32_t accepted;
	struct provider_bucket buckets[3];
	struct provider_job *jobs; /* a command's jobs, while they run */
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
/* Puts this secret, with its id, into the environment. NULL unsets it. */
void provider_use_secret(struct provider *p, const char *secret);
/* Runs a command as if in a new process, and returns its status. The command is formatted as by
 * printf. */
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
/* Returns the object if it is visible to the caller's account by now, even if it is deleted; or
 * NULL. */
struct provider_object *provider_find(struct provider *p, const struct provider_call *c,
				      enum provider_kind kind, int64_t id);
bool provider_is_listed(const struct provider *p, const struct provider_call *c,
			const struct provider_object *o);
/* Returns the live object with this name, even if it is not visible yet; or NULL. */
struct provider_object *provider_named(struct provider *p, enum provider_kind kind,
				       const char *name);
bool provider_is_sold_out(const struct provider *p, const char *type, const char *place);
/* Takes a token from a bucket. If the bucket is empty, increments `throttled` and returns 0. */
int provider_take(struct provider *p, struct provider_bucket *b, uint32_t size, uint32_t gap_ms);
void provider_answer(struct provider_call *c, int status, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
/* Returns a parameter of the query, or "". */
const char *provider_parameter(const struct provider_call *c, const char *name);
/* Returns true if the request has this method, and its path matches a pattern such as
 * "/v2/droplets/{}". *word receives the part that matches "{}". */
bool provider_is(const struct provider_call *c, const char *method, const char *pattern,
		 const char **word);
int64_t provider_number(const char *text);
/* Appends an item to a list, in the call's arena. */
void provider_append(struct provider_call *c, struct strings *list, const char *item);
/* Returns the items of one page, joined by the separator. Sets *has_more if another page
 * follows. */
const char *provider_page(struct provider *p, struct provider_call *c, struct strings list,
			  int64_t page, const char *separator, int *has_more);

/* Each answers one request. If `trouble` is set, it only refuses the request, as too fast (429) or
 * with an error (500). */
void provider_digitalocean(struct provider *p, struct provider_call *c, int trouble);
void provider_hetzner(struct provider *p, struct provider_call *c, int trouble);
void provider_amazon(struct provider *p, struct provider_call *c, int trouble);
void provider_amazon_metadata(struct provider *p, struct provider_call *c);
/* Gives the role "arn:ci" for the web identity "jwt". */
void provider_amazon_sts(struct provider *p, struct provider_call *c);
#endif
