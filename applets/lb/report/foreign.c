/* Implements foreign.h. Both programs want their rules by port, the most specific first. So the
 * routes first become a sorted list of rules, each with one port, one host and one path. */
#include "applets/lb/report/foreign.h"
#include "applets/lib/routes/keyring.h"
#include "applets/lb/report/report.h"

struct foreign_rule {
	const struct lb_pool *pool;
	enum lb_kind kind;
	char address[REPORT_ADDRESS_MAX];
	const char *host, *path;	/* "": any; the path has no slash at its end */
	const char *chain, *key;	/* files, for LB_HTTPS */
	uint16_t redirect;		/* to this port, or 0 */
	struct foreign_rule *next;
};

/* Names the files; a swarm's secrets as a container gets them. */
static void name_rule_files(struct foreign_rule *rule, struct arena *a)
{
	const char *folder = rule->pool->members->service[0] ? "/run/secrets/" : "";
	struct slice key = slice_of(rule->pool->route->set.certificate.items[0]);
	struct slice chain = slice_cut(&key, ':');

	if (slice_is(chain, ROUTE_ACME))
		chain = slice_of(keyring_host_name(a, rule->pool->route, rule->host));
	rule->key = rule->chain = arena_printf(a, "%s%.*s", folder, SLICE_ARGS(chain));
	if (key.len)
		rule->key = arena_printf(a, "%s%s", folder, key.data);
}

static int has_path_sign(const struct lb_settings *s, const char *signs)
{
	for (uint32_t i = 0; i < s->path.count; i++)
		if (strpbrk(s->path.items[i], signs))
			return 1;
	return 0;
}

static int is_exportable(const struct lb_settings *s)
{
	return !s->exact_path.count && !s->when.count && !has_path_sign(s, "$'()");
}

int foreign_is_faithful(const struct lb_route *route)
{
	return is_exportable(&route->set) && !has_path_sign(&route->set, "*");
}

/* Returns the port to which redirect-scheme sends plain requests, or 0. */
static uint16_t port_of_redirect(const struct lb_route *route)
{
	if (!route->set.redirect_scheme || !route->rules.scheme.is_secure)
		return 0;
	return route->rules.scheme.port ? route->rules.scheme.port : 443;
}

/* of_twins: only for the IPv6 halves of the ports at "[::]". */
static void add_pool_rules(const struct lb_pool *p, int of_twins, struct arena *a,
			   struct map *rules)
{
	const struct lb_settings *s = &p->route->set;
	uint32_t hosts = s->host.count + !s->host.count, paths = s->path.count + !s->path.count;

	if (s->passthrough > 0 || !is_exportable(s))
		return;
	for (uint32_t i = 0; i < p->route->listen_count * hosts * paths; i++) {
		const struct lb_listen *at = &p->route->listens[i / paths / hosts];
		struct slice path = slice_of(s->path.count ? s->path.items[i % paths] : "/");
		struct foreign_rule *rule = arena_new(a, sizeof(*rule));

		if (of_twins && !at->wants_ipv6)
			continue;
		path.len -= path.data[path.len - 1] == '*';
		path.len -= path.data[path.len - 1] == '/';
		rule->pool = p;
		rule->kind = at->kind;
		rule->host = s->host.count ? s->host.items[i / paths % hosts] : "";
		rule->path = arena_str(a, path);
		if (at->kind == LB_HTTPS)
			name_rule_files(rule, a);
		else if (s->redirect != OPTION_NO)
			rule->redirect = route_port(p->route, LB_HTTPS);
		if (at->kind == LB_HTTP && !rule->redirect)
			rule->redirect = port_of_redirect(p->route);
		map_set(rules, slice_of(arena_printf(a, "%d %s %d%s %zu %u %s %d%s", at->kind,
			of_twins ? ip_format_port(IP_ANY_V6, at->port, rule->address) :
				   report_address(at->address, at->port, rule->address),
			!*rule->host ? 2 : *rule->host == '*', rule->host, 9999 - path.len,
			999 - s->header.count - !!s->method.count, rule->path, !p->guard,
			s->name)), rule);
	}
}

static struct foreign_rule *list_foreign_rules(const struct lb_router *r, struct arena *a)
{
	struct foreign_rule *first = NULL, **last = &first;
	struct map rules;

	map_init(&rules);
	for (struct map_entry *e = map_first(&r->pools); e; e = map_next(e)) {
		add_pool_rules(e->value, 0, a, &rules);
		add_pool_rules(e->value, 1, a, &rules);
	}
	for (struct map_entry *e = map_first(&rules); e; e = map_next(e)) {
		*last = e->value;
		last = &(*last)->next;
	}
	map_done(&rules);
	return first;
}

static int is_same_front(const struct foreign_rule *a, const struct foreign_rule *b)
{
	return a && b && a->kind == b->kind && strcmp(a->address, b->address) == 0;
}

/* Writes a comment for each given setting that neither `exported` nor the common list names. */
static void note_left_out(const struct lb_route *route, const char *exported, struct buf *out)
{
	const struct lb_settings *s = &route->set;

	if (!is_exportable(s))
		buf_printf(out, "\t# %s: its conditions are not exported, so it gets no requests\n",
			   s->name);
	for (const struct option *o = route_options + ROUTE_PROCESS_OPTIONS; o->name; o++) {
		if ((o->kind != OPTION_FLAG || o->offset > offsetof(struct lb_settings, allow)) &&
		    route_is_given(s, o) &&
		    !http_list_has(slice_of(exported), o->name) &&
		    !(o->offset == offsetof(struct lb_settings, redirect_scheme) &&
		      port_of_redirect(route)) &&
		    !http_list_has(SLICE("name,mode,listen,listen-tls,backend,port,host,path,"
					 "certificate,balance,weight,backend-limit"), o->name))
			buf_printf(out, "\t# %s: \"%s\" is not exported\n", s->name, o->name);
	}
}

/* ---- HAProxy ---- */

static void write_haproxy_rule(const struct foreign_rule *rule, struct buf *out)
{
	const struct lb_settings *s = &rule->pool->route->set;

	buf_printf(out, "\tuse_backend %s%s", s->name,
		   *rule->host || *rule->path || s->method.count || s->header.count ? " if" : "");
	if (*rule->host)
		buf_printf(out, " { hdr(host),field(1,:) -i -m %s %s }",
			   *rule->host == '*' ? "end" : "str", rule->host + (*rule->host == '*'));
	if (*rule->path)
		buf_printf(out, " { path,concat(/) -m beg %s/ }", rule->path);
	for (uint32_t i = 0; i < s->method.count; i++)
		buf_printf(out, "%s %s%s", i ? "" : " { method", s->method.items[i],
			   i + 1 == s->method.count ? " }" : "");
	for (uint32_t i = 0; i < s->header.count; i++) {
		struct slice value = slice_of(s->header.items[i]), name = slice_cut(&value, ':');

		buf_printf(out, " { req.fhdr(%.*s) -m str '%s' }", SLICE_ARGS(name),
			   slice_trim(value).data);
	}
	buf_add_char(out, '\n');
}

static void write_haproxy_backend(const struct lb_pool *p, struct buf *out)
{
	static const char *const methods[] = { "leastconn", "roundrobin", "random(2)",
					       "source\n\thash-type consistent" };
	const struct lb_settings *s = &p->route->set;
	char address[REPORT_ADDRESS_MAX];
	int scale = 1;		/* HAProxy's weights end at 256 */
	uint16_t redirect = s->certificate.count && s->redirect != OPTION_NO ?
		route_port(p->route, LB_HTTPS) : port_of_redirect(p->route);

	buf_printf(out,
		   "\nbackend %s\n\t%s\n\tbalance %s\n\ttimeout connect %d\n\ttimeout server %d\n",
		   s->name, s->mode.value ? "mode tcp" : "option forwardfor",
		   methods[pool_balance(p)], (int)s->connect_timeout.value,
		   (int)s->response_timeout.value);
	note_left_out(p->route, "header,method,sticky,check,check-interval,slow-start,send-proxy,"
		      "connect-timeout,response-timeout", out);
	if (p->guard)
		buf_add_str(out, "\thttp-request deny # until you add its protection\n");
	if (redirect)
		buf_printf(out, "\thttp-request redirect code 308 prefix https://%%[hdr(host),"
			   "field(1,:)]:%u unless { ssl_fc }\n", redirect);
	for (uint32_t i = 0; s->strip_path > 0 && is_exportable(s) && i < s->path.count; i++)
		buf_printf(out, "\thttp-request replace-path ^%.*s/?(.*) /\\1\n",
			   (int)strcspn(s->path.items[i], "*"), s->path.items[i]);
	if (s->sticky)
		buf_printf(out, "\tcookie %s insert indirect httponly\n", s->sticky);
	if (s->check && *s->check == '/')
		buf_printf(out, "\toption httpchk GET %s\n", s->check);
	buf_printf(out, "\tdefault-server %scheck inter %d maxconn %d slowstart %d%s%s\n",
		   s->check ? "" : "no-", (int)s->check_interval.value, (int)s->backend_limit.value,
		   (int)s->slow_start.value, s->send_proxy.value ? " send-proxy" : "",
		   s->send_proxy.value == 2 ? "-v2" : "");
	for (uint32_t i = 0; i < p->backend_count; i++)
		scale = p->backends[i]->weight > 256 ? 4 : scale;
	for (uint32_t i = 0; i < p->backend_count; i++) {
		const struct lb_backend *b = p->backends[i];

		buf_printf(out, "\tserver s%u %s weight %d%s", i + 1,
			   report_address(b->address, b->port, address),
			   (b->weight + scale - 1) / scale, b->backup ? " backup" : "");
		buf_printf(out, s->sticky ? " cookie %llu\n" : "\n", (unsigned long long)b->id);
	}
}

void foreign_haproxy(const struct lb_router *r, struct arena *a, struct buf *out)
{
	const struct foreign_rule *rule = list_foreign_rules(r, a), *first;

	buf_add_str(out, "defaults\n\tmode http\n\ttimeout client 1m\n\toption redispatch\n");
	while ((first = rule) != NULL) {
		if (rule->kind == LB_UDP) {
			buf_printf(out, "\n# %s: HAProxy has no UDP\n",
				   rule->pool->route->set.name);
			rule = rule->next;
			continue;
		}
		buf_add_str(out, "\nfrontend ");
		for (const char *c = rule->address; *c; c++)	/* a name has no brackets */
			buf_add(out, c, *c != '[' && *c != ']');
		buf_printf(out, "\n\tbind %s%s%s", rule->address,
			   *rule->address == '[' ? " v6only" : "",
			   rule->kind == LB_TCP ? "\n\tmode tcp" : rule->chain ? " ssl" : "");
		for (; first->chain && is_same_front(rule, first); rule = rule->next)
			buf_printf(out, " crt %s", rule->chain);
		buf_add_str(out, first->chain
					 ? "\n\thttp-request set-header X-Forwarded-Proto https\n"
					 : "\n");
		for (rule = first; is_same_front(rule, first); rule = rule->next)
			write_haproxy_rule(rule, out);
	}
	for (struct map_entry *e = map_first(&r->pools); e; e = map_next(e))
		if (((struct lb_pool *)e->value)->route->set.mode.value != LB_UDP)
			write_haproxy_backend(e->value, out);
}

/* ---- nginx ---- */

static void write_nginx_upstreams(const struct lb_router *r, int is_http, struct buf *out)
{
	static const char *const methods[] = { "least_conn;", "# round robin", "random two;",
					       "hash $remote_addr consistent;" };
	char address[REPORT_ADDRESS_MAX];

	for (struct map_entry *e = map_first(&r->pools); e; e = map_next(e)) {
		const struct lb_pool *p = e->value;
		const struct lb_settings *s = &p->route->set;
		int has_primary = 0;

		if ((s->mode.value == LB_HTTP) != is_http)
			continue;
		note_left_out(p->route, "", out);
		buf_printf(out, "\tupstream %s {\n", s->name);
		for (uint32_t i = 0; i < p->backend_count; i++) {
			const struct lb_backend *b = p->backends[i];

			has_primary |= !b->backup;
			buf_printf(out, "\t\tserver %s weight=%d max_conns=%d%s%s;\n",
				   report_address(b->address, b->port, address),
				   b->weight + !b->weight, (int)s->backend_limit.value,
				   b->weight ? "" : " down", b->backup ? " backup" : "");
		}
		buf_printf(out, "\t\t%s\n%s\t}\n", has_primary ? methods[pool_balance(p)] :
			   "server 127.0.0.1:1 down;", is_http ? "\t\tkeepalive 64;\n" : "");
	}
}

/* nginx refuses a second location for a path. *taken: the server's last location's, or NULL. */
static void write_nginx_locations(const struct foreign_rule *rule, const char **taken,
				  struct buf *out)
{
	const struct lb_settings *s = &rule->pool->route->set;
	int is_off = s->header.count || s->method.count || (*taken && !strcmp(*taken, rule->path));

	for (int exact = *rule->path != '\0'; exact >= 0; exact--) {
		buf_printf(out, exact ? "\t\t%slocation = %s" : "\t\t%slocation %s/",
			   is_off ? "# " : "", rule->path);
		if (rule->redirect)
			buf_printf(out, " { return 308 https://$host:%u$request_uri; }\n",
				   rule->redirect);
		else if (rule->pool->guard)
			buf_add_str(out, " { return 403; } # until you add its protection\n");
		else
			buf_printf(out, " { proxy_pass http://%s%s; }\n", s->name,
				   s->strip_path > 0 ? "/" : "");
	}
	*taken = is_off ? *taken : rule->path;
}

void foreign_nginx(const struct lb_router *r, struct arena *a, struct buf *out)
{
	const struct foreign_rule *all = list_foreign_rules(r, a), *rule = all, *first;
	int has_stream = 0;

	buf_add_str(out, "include /etc/nginx/modules-enabled/*.conf;\nevents {}\nhttp {\n"
		    "\troot /nonexistent;\n\tmap $http_upgrade $hop { '' ''; default upgrade; }\n"
		    "\tproxy_http_version 1.1;\n");
	for (struct slice rest = SLICE("Host $http_host,Upgrade $http_upgrade,Connection $hop,"
				       "X-Forwarded-For $remote_addr,X-Forwarded-Proto $scheme");
	     rest.len;)
		buf_printf(out, "\tproxy_set_header %s;\n", arena_str(a, slice_cut(&rest, ',')));
	write_nginx_upstreams(r, 1, out);
	while ((first = rule) != NULL) {
		if (rule->kind == LB_TCP || rule->kind == LB_UDP) {
			has_stream = 1;
			rule = rule->next;
			continue;
		}
		buf_printf(out, "\tserver {\n\t\tlisten %s%s%s%s;\n", rule->address,
			   rule->chain ? " ssl" : "",
			   *rule->host ? ";\n\t\tserver_name " : " default_server", rule->host);
		if (rule->chain)
			buf_printf(out, "\t\tssl_certificate %s;\n\t\tssl_certificate_key %s;\n",
				   rule->chain, rule->key);
		for (const char *taken = NULL;
		     is_same_front(rule, first) && !strcmp(rule->host, first->host);
		     rule = rule->next)
			write_nginx_locations(rule, &taken, out);
		buf_add_str(out, "\t}\n");
	}
	buf_add_str(out, has_stream ? "}\nstream {\n" : "");
	write_nginx_upstreams(r, 0, out);
	for (rule = all; rule; rule = rule->next)
		if (rule->kind == LB_TCP || rule->kind == LB_UDP)
			buf_printf(out, "\tserver { listen %s%s; proxy_pass %s; }\n", rule->address,
				   rule->kind == LB_UDP ? " udp" : "", rule->pool->route->set.name);
	buf_add_str(out, "}\n");
}
