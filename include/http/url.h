/* url.h - request targets, query parameters, paths, and the addresses of API hosts. Pure. */
#ifndef SB_HTTP_URL_H
#define SB_HTTP_URL_H
#include <stdint.h>
#include "base/arena.h"
#include "base/buf.h"
#include "base/err.h"
#include "base/slice.h"

/* The message of the status 400 for a target that cannot be split or normalised. */
#define HTTP_URL_MALFORMED \
	"the path or query is not correctly percent-encoded, or has a NUL: write a '%' as %25"

/* Both parts as sent, still percent-encoded; borrowed from the target. */
struct http_url {
	struct slice path;	/* starts with '/', or is "*" */
	struct slice query;	/* everything after the first '?'; may be empty */
};

/*
 * Splits a request target (RFC 9112 3.2): origin-form, asterisk-form, or absolute-form without its
 * scheme and authority. 0, or ERR_INVALID: another form, or an encoding that http_url_decode
 * refuses, anywhere in the path or the query. So each part of a split target can be decoded.
 */
int http_url_split(struct slice target, struct http_url *url);

/*
 * Decodes percent-encoding (RFC 3986 2.1) into a. *out is NUL-terminated beyond its len. 0, or
 * ERR_INVALID: a '%' without two hex digits, or a NUL, encoded or not.
 */
int http_url_decode(struct arena *a, struct slice text, struct slice *out);

/* Decodes like http_url_decode, and '+' into a space: for the names and values in a query. */
int http_query_decode(struct arena *a, struct slice text, struct slice *out);

/*
 * Normalises a path, percent-encoded (RFC 3986 6.2.2): characters are encoded only where they must
 * be, an encoded '/' counts as '/', and no segment is empty, "." or "..". Docker's engine finds its
 * routes in this form, so check this form and pass it on, not the path as sent. "*" stays as it is.
 * *out is followed by a NUL, or is `path` itself. 0, or ERR_INVALID: as http_url_decode, or a '#'.
 */
int http_path_normal(struct arena *a, struct slice path, struct slice *out);

/* Returns 0 .. 15, or -1 if c is not a hex digit. */
int http_hex_value(char c);

/* Appends text, encoded for a query value or a path segment: everything but RFC 3986's unreserved
 * characters becomes %XX. */
void http_url_encode(struct buf *out, struct slice text);

/*
 * Removes the next parameter from *rest (a query) and decodes its name and value into a. Skips
 * empty parameters ("&&"); a parameter without '=' has an empty value. 1 with a parameter, 0 at the
 * end, ERR_INVALID (bad encoding).
 */
int http_query_next(struct slice *rest, struct arena *a, struct slice *name, struct slice *value);

/* Decodes the first parameter with that name into a. 0, ERR_NOT_FOUND, ERR_INVALID. */
int http_query_find(struct slice query, const char *name, struct arena *a, struct slice *value);

/*
 * Reads a boolean parameter like Docker's daemon: 0 if missing, empty, "0", "no", "false" or "none"
 * (any case), else 1. A parameter that cannot be decoded counts as missing.
 */
int http_query_bool(struct slice query, const char *name);

/*
 * Removes a version such as "/v1.41" from the front of *path. Returns 141, or 0 if there is no
 * version. Version = major * 100 + minor, minor < 100.
 */
int http_path_version(struct slice *path);
/* Appends a request's target, with the version in its path limited to the range from lowest to
 * highest (numbered as by http_path_version). Leaves a target without a version unchanged. */
void http_version_limit(struct slice target, int lowest, int highest, struct buf *out);

/*
 * Returns 1 if path matches the pattern: in "/services/{}/update", {} is one segment that is not
 * empty; a pattern that ends in "/..." accepts any non-empty rest as its last part ("/images/...").
 * parts: the variable parts as sent (decode them with http_url_decode), written only on a match.
 * The path is not normalised: "//" and a trailing '/' do not match.
 */
int http_path_match(struct slice path, const char *pattern, struct slice *parts);

enum http_address_kind { HTTP_ADDRESS_UNIX, HTTP_ADDRESS_TCP };

struct http_address {
	enum http_address_kind kind;
	struct slice host;	/* TCP: name or address, IPv6 without [] */
	struct slice path;	/* UNIX: absolute */
	uint16_t port;		/* TCP: 1 .. 65535 */
};

/*
 * Parses "unix:///run/x.sock", "tcp://host:port", "tcp://[::1]:port". "tcp://host" has docker's
 * port 2375; http:// means tcp://. address borrows from text.
 * 0; ERR_UNSUPPORTED (npipe, ssh, fd, https ...) or ERR_INVALID, with msg.
 */
int http_address_parse(struct slice text, struct http_address *address, struct errmsg *msg);
#endif
