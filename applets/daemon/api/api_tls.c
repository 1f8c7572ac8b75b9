/* The API's TCP port with TLS, for clients with a certificate, like `dockerd --tlsverify`.
 * Implements the api_tls part of private.h. */
#include <fcntl.h>
#include <unistd.h>
#include "applets/daemon/private.h"
#include "io/sock.h"

enum { PEM_MAX = 1 << 20 };

#define LISTENER_NAME "SWARMBOX_API_TLS_FD"

const char *const api_tls_options[TLS_FILES] = { "--tlscacert", "--tlscert", "--tlskey" };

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
				 "--tlscacert: no authority's certificate in PEM");
	if (err == 0 && site_cert_new(buf_slice(&pem[TLS_FILE_CERT]), buf_slice(&pem[TLS_FILE_KEY]),
				      &site->cert, msg) < 0)
		err = errmsg_prefix(msg, ERR_INVALID, "--tlscert and --tlskey");
	for (int i = 0; i < TLS_FILES; i++)
		buf_wipe(&pem[i]);
	return err;
}

int api_tls_start(struct daemon *d, struct errmsg *msg)
{
	int err = read_tls_files(d->config->tls_files, &d->api_tls.site, msg);
	int fd = daemon_inherit(LISTENER_NAME);
	struct ip address;
	uint16_t port = 0;

	if (err < 0)
		return err;
	if (fcntl(fd, F_SETFD, FD_CLOEXEC) < 0 &&
	    ip_parse_port(slice_of(d->config->api_tcp), &address, &port) == 0)
		fd = sock_listen_tcp(address, port, msg);
	d->api_tls.accepted = on_tls_client;
	d->api_tls.context = &d->server;
	err = fd < 0 ? fd : tls_port_start(&d->api_tls, &d->loop, fd);
	families_open_ports(d);
	return err < 0 ? errmsg_prefix(msg, err, "tcp://%s", d->config->api_tcp) : 0;
}

void api_tls_stop(struct daemon *d)
{
	int fd = tls_port_stop(&d->api_tls);

	site_cert_free(d->api_tls.site.cert);
	if (fd >= 0 && d->restart && fcntl(fd, F_SETFD, 0) == 0)
		daemon_bequeath(LISTENER_NAME, fd);
	else if (fd >= 0)
		close(fd);
}
