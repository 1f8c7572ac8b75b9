/* The API's TCP port with TLS, for clients with a certificate, like `dockerd --tlsverify`.
 * Implements the api_tls part of api.h. */
#include <fcntl.h>
#include <unistd.h>
#include "applets/daemon/api/api.h"
#include "applets/daemon/events/events.h"
#include "applets/daemon/ports/ports.h"
#include "applets/daemon/processes/program.h"
#include "crypt/web.h"
#include "io/sock.h"

enum { PEM_MAX = 1 << 20 };

#define LISTENER_NAME "SWARMBOX_API_TLS_FD"

static void on_tls_client(void *context, int fd)
{
	api_server_take(context, fd);
}

static int read_tls_files(const char *const *paths, struct site_config *site, struct errmsg *msg)
{
	static struct web_trust trust;
	static struct arena arena;
	struct buf pem[TLS_FILES];
	int err = 0;

	arena_init(&arena);
	web_trust_init(&trust, &arena);
	site->clients = &trust;
	for (int i = 0; i < TLS_FILES; i++) {
		buf_init(&pem[i], PEM_MAX);
		if (err == 0 && file_read(paths[i], PEM_MAX, &pem[i], msg) < 0)
			err = errmsg_prefix(msg, ERR_IO, "%s", api_tls_options[i]);
	}
	if (err == 0 && web_trust_add(&trust, buf_slice(&pem[TLS_FILE_CA])) == 0)
		err = errmsg_set(msg, ERR_INVALID,
				 "--tlscacert: the file contains no CA certificate in PEM format");
	if (err == 0 && site_cert_new(buf_slice(&pem[TLS_FILE_CERT]), buf_slice(&pem[TLS_FILE_KEY]),
				      &site->cert, msg) < 0)
		err = errmsg_prefix(msg, ERR_INVALID, "--tlscert and --tlskey");
	for (int i = 0; i < TLS_FILES; i++)
		buf_wipe(&pem[i]);
	return err;
}

int api_tls_start(struct api_clients *c, struct errmsg *msg)
{
	int err = read_tls_files(c->config->tls_files, &c->ports->api.site, msg);
	int fd = daemon_inherit(LISTENER_NAME);
	struct ip address;
	uint16_t port = 0;

	if (err < 0)
		return err;
	if (fcntl(fd, F_SETFD, FD_CLOEXEC) < 0 &&
	    ip_parse_port(slice_of(c->config->api_tcp), &address, &port) == 0)
		fd = sock_listen_tcp(address, port, msg);
	c->ports->api.accepted = on_tls_client;
	c->ports->api.context = c->server;
	err = fd < 0 ? fd : tls_port_start(&c->ports->api, c->loop, fd);
	ports_open_dual_stack(c->ports);
	return err < 0 ? errmsg_prefix(msg, err, "tcp://%s", c->config->api_tcp) : 0;
}

void api_tls_stop(struct api_clients *c)
{
	int fd = tls_port_stop(&c->ports->api);

	site_cert_free(c->ports->api.site.cert);
	if (fd >= 0 && c->process->restart && fcntl(fd, F_SETFD, 0) == 0)
		daemon_bequeath(LISTENER_NAME, fd);
	else if (fd >= 0)
		close(fd);
}
