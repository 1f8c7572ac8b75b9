/* Implements restic.h. */
#include "applets/lib/model/restic.h"
#include "codec/base64.h"
#include "model_private.h"

#define NO_BREAK_SPACE "\xc2\xa0"

static const char *const restic_verbs[] = { "init",    "save", "list",	"fetch", "prune", "check",
					    "capture", "load", "probe", "copy",	 "tail",  NULL };
const char *const restic_kind_names[] = { "volume", "dump", "image", "state", NULL };

static const struct field restic_part_fields[] = {
	ROW_ENUM(restic_part, kind, "Kind", restic_kind_names, 0),
	ROW(restic_part, name, "Name", FIELD_STRING, 0),
	ROW(restic_part, target, "Target", FIELD_STRING, OMIT),
	ROW(restic_part, is_live, "Live", FIELD_BOOL, OMIT),
	ROW(restic_part, task_id, "TaskID", FIELD_STRING, OMIT),
	ROW(restic_part, command, "Command", FIELD_STRING, OMIT),
	ROW(restic_part, probe, "Probe", FIELD_STRING, OMIT),
	ROW(restic_part, alias, "Alias", FIELD_STRING, OMIT),
	ROW(restic_part, is_only_checked, "OnlyChecked", FIELD_BOOL, OMIT),
	ROW(restic_part, is_dry_run, "DryRun", FIELD_BOOL, OMIT),
	ROW(restic_part, options, "Options", FIELD_LABELS, OMIT),
	ROW(restic_part, vacant, "Vacant", FIELD_STRINGS, SINCE(RESTIC_VACANT_LEVEL)),
	ROW(restic_part, bare, "Bare", FIELD_STRINGS, SINCE(RESTIC_VACANT_LEVEL)),
	ROW(restic_part, may_be_live, "MayBeLive", FIELD_BOOL, OMIT),
	{ 0 },
};
const struct table restic_part_table = { "ResticPart", sizeof(struct restic_part), TABLE_NO_EXTRA,
					 restic_part_fields };

static const struct field restic_order_fields[] = {
	{ "Verb", FIELD_ENUM, .offset = offsetof(struct restic_order, verb),
	  .names = restic_verbs },
	ROW(restic_order, image, "Image", FIELD_STRING, OMIT),
	ROW(restic_order, destination, "Destination", FIELD_STRING, 0),
	ROW(restic_order, repository, "Repository", FIELD_STRING, 0),
	ROW(restic_order, password, "Password", FIELD_STRING, 0),
	ROW(restic_order, credentials, "Data", FIELD_STRING, OMIT),
	ROW(restic_order, deadline_ms, "Deadline", FIELD_U64, OMIT),
	ROW_TABLE(restic_order, parts, "Parts", FIELD_LIST, OMIT, &restic_part_table),
	ROW(restic_order, snapshots, "Snapshots", FIELD_STRINGS, OMIT),
	ROW(restic_order, share, "Share", FIELD_STRING, OMIT),
	ROW(restic_order, run_at, "RunAt", FIELD_TIME, OMIT),
	ROW(restic_order, tags, "Tags", FIELD_STRINGS, OMIT),
	ROW(restic_order, is_captured, "Captured", FIELD_BOOL, OMIT),
	ROW(restic_order, upload_rate, "UploadRate", FIELD_U64, OMIT),
	ROW(restic_order, inside, "Inside", FIELD_STRING, OMIT),
	{ 0 },
};
const struct table restic_order_table = { "ResticOrder", sizeof(struct restic_order),
					  TABLE_NO_EXTRA, restic_order_fields };

static const struct field restic_origin_fields[] = {
	ROW(restic_origin, writer, "Writer", FIELD_STRING, OMIT),
	ROW(restic_origin, run_at, "RunAt", FIELD_TIME, OMIT),
	ROW(restic_origin, accepted, "Accepted", FIELD_LABELS, OMIT),
	ROW(restic_origin, saved_at, "SavedAt", FIELD_TIME, OMIT),
	{ 0 },
};
static const struct table restic_origin_table = { "ResticOrigin", sizeof(struct restic_origin),
						  TABLE_NO_EXTRA, restic_origin_fields };

static const struct field restic_report_fields[] = {
	ROW(restic_report, id, "ID", FIELD_STRING, 0),
	ROW(restic_report, is_over, "Over", FIELD_BOOL, OMIT),
	ROW(restic_report, err, "Err", FIELD_STRING, OMIT),
	ROW(restic_report, is_absent, "Absent", FIELD_BOOL, OMIT),
	ROW(restic_report, progress, "Progress", FIELD_STRING, OMIT),
	ROW(restic_report, snapshots, "Snapshots", FIELD_STRINGS, OMIT),
	ROW_TABLE(restic_report, origins, "Origins", FIELD_LIST, OMIT, &restic_origin_table),
	ROW(restic_report, bytes, "Bytes", FIELD_U64, OMIT),
	ROW(restic_report, added_bytes, "Added", FIELD_U64, OMIT),
	ROW(restic_report, doubts, "Doubts", FIELD_LABELS, OMIT),
	ROW(restic_report, path, "Path", FIELD_STRING, OMIT),
	ROW(restic_report, lines, "Lines", FIELD_STRINGS, OMIT),
	ROW(restic_report, empty, "Empty", FIELD_STRINGS, OMIT),
	ROW(restic_report, upload_ms, "Upload", FIELD_U64, OMIT),
	ROW(restic_report, image_volumes, "ImageVolumes", FIELD_STRINGS, OMIT),
	ROW(restic_report, unmounted, "Unmounted", FIELD_STRINGS, OMIT),
	ROW(restic_report, uncaptured, "Uncaptured", FIELD_STRINGS, OMIT),
	ROW(restic_report, occupied, "Occupied", FIELD_STRINGS, SINCE(RESTIC_VACANT_LEVEL)),
	{ 0 },
};
const struct table restic_report_table = { "ResticReport", sizeof(struct restic_report),
					   TABLE_NO_EXTRA, restic_report_fields };

bool restic_is_restore(int verb)
{
	return verb == RESTIC_FETCH || verb == RESTIC_COPY;
}

const char *restic_path(struct arena *a, const struct restic_part *part)
{
	static const char *const folders[] = { "volumes", "dumps", "images", "state" };

	if (part->kind == RESTIC_VOLUME && *part->name == '/')
		return arena_printf(a, "/folders%s", part->name);
	return arena_printf(a, "/%s/%s", folders[part->kind], part->name);
}

/* Returns the value without its quotes, and without a comment after a blank. */
static struct slice bare_restic_value(const char *text)
{
	const char *begin = slice_trim_pasted(slice_of(text)).data;
	const char *quote = *begin == '"' || *begin == '\'' ? strchr(begin + 1, *begin) : NULL;
	const char *end = quote ? quote : text;

	while (*end && !(strchr(" \t", *end) && end[1] == '#') &&
	       !slice_has_prefix(slice_of(end), NO_BREAK_SPACE "#"))
		end++;
	const struct slice value = slice_trim_pasted((struct slice){ text, (size_t)(end - text) });

	return quote && value.data[value.len - 1] == *quote ?
		       (struct slice){ value.data + 1, value.len - 2 } :
		       value;
}

/* Parses NAME=VALUE, also in the forms of a shell or an env file. Returns 0 for any other line. */
static int read_restic_variable(struct arena *a, const char *line, struct labels *variables)
{
	if (slice_has_prefix(slice_of(line), "export"))
		line = slice_trim_pasted(slice_after(slice_of(line), "export")).data;
	const struct slice name = { line, strspn(line, "ABCDEFGHIJKLMNOPQRSTUVWXYZ_0123456789") };
	const char *sign = slice_trim_pasted(slice_of(line + name.len)).data;

	if (!name.len || *line < 'A' || *sign != '=')
		return 0;
	*variables = labels_with(a, variables, arena_str(a, name),
				 arena_str(a, bare_restic_value(sign + 1)));
	return 1;
}

int restic_read_lines(struct arena *a, struct slice rest, struct restic_credentials *c,
		      struct errmsg *msg)
{
	const char **block = NULL;

	*c = (struct restic_credentials){ .ssh_key = "", .known_hosts = "", .authorities = "" };
	if (slice_find(rest, '\0') < rest.len)
		return errmsg_set(msg, ERR_INVALID,
				  "the credentials have a NUL byte: save the file as UTF-8");
	for (int number = 1; rest.len; number++) {
		const char end = slice_find(rest, '\r') + 1 < slice_find(rest, '\n') ? '\r' : '\n';
		const struct slice whole = slice_trim_pasted(slice_cut(&rest, end));
		const char *line = arena_str(a, whole);

		if (slice_has_prefix(whole, "-----BEGIN "))
			block = strstr(line, "PRIVATE KEY") ? &c->ssh_key : &c->authorities;
		if (*line != '#' &&
		    (strstr(line, "RESTIC_PASSWORD") || strstr(line, "RESTIC_REPOSITORY")))
			return errmsg_set(msg, ERR_INVALID,
					  "line %d of the credentials: swarmbox sets restic's "
					  "repository and password: remove that line",
					  number);
		if (!block &&
		    (!*line || *line == '#' || read_restic_variable(a, line, &c->variables)))
			continue;
		if (!block && !strstr(line, " AAAA"))
			return errmsg_set(msg, ERR_INVALID,
					  "line %d of the credentials: must be NAME=VALUE with "
					  "NAME in capitals, a private key, a certificate, or for "
					  "SFTP a line of ssh-keyscan",
					  number);
		const char **to = block ? block : &c->known_hosts;

		*to = arena_printf(a, "%s%s\n", *to, line);
		block = slice_has_prefix(whole, "-----END ") ? NULL : block;
	}
	return 0;
}

/* Returns why the backup destination or its credentials cannot be used, or NULL. */
static const char *refuse_destination(const char *destination, const struct restic_credentials *c)
{
	struct slice rest = slice_of(destination);
	const struct slice kind = slice_cut(&rest, ':');
	const char *url = strstr(destination, "://");
	const char *host = url ? url + strlen("://") : destination + strlen(destination) - rest.len;
	const char *path = host + strcspn(host, "/");

	if (*destination == '/')
		return NULL;
	/* Look for ":" and then "@" in the whole rest, because a password may contain a slash, and
	 * a user's name an @. */
	if (strchr(host, ':') && strchr(strchr(host, ':'), '@') && (url || !slice_is(kind, "sftp")))
		return "it would show its password: give the login in the credentials instead";
	if (slice_is(kind, "s3") && (!*path || !path[1]))
		return "S3 needs a host and a bucket, as in s3:s3.amazonaws.com/BUCKET";
	if (slice_is(kind, "s3"))
		return slice_of(labels_get(&c->variables, "AWS_ACCESS_KEY_ID")).len &&
				       slice_of(labels_get(&c->variables, "AWS_SECRET_ACCESS_KEY"))
					       .len ?
			       NULL :
			       "S3 needs credentials with the lines AWS_ACCESS_KEY_ID=... and "
			       "AWS_SECRET_ACCESS_KEY=...";
	if (slice_is(kind, "sftp") && rest.len)
		return *c->ssh_key && *c->known_hosts ?
			       NULL :
			       "SFTP needs credentials with a private key, and the output of "
			       "'ssh-keyscan HOST'";
	return slice_is(kind, "rest") && url ?
		       NULL :
		       "must be s3:HOST/BUCKET, sftp:USER@HOST:FOLDER, rest:URL or /FOLDER";
}

/* Parses the options, each of which may follow a "-o" as in restic's manual. Refuses options that
 * would replace swarmbox's arguments for ssh, because those check the server's key. */
static int read_restic_options(struct arena *a, struct restic_credentials *c, struct errmsg *msg)
{
	struct slice rest = slice_of(labels_get(&c->variables, RESTIC_OPTIONS_LINE));

	for (struct slice value = slice_word(&rest); value.len; value = slice_word(&rest)) {
		if (slice_is(value, "-o"))
			continue;
		const char *key = arena_str(a, slice_cut(&value, '='));

		if (!value.len || *key < 'a' || !strchr(key, '.') ||
		    key[strspn(key, "abcdefghijklmnopqrstuvwxyz0123456789.-")])
			return errmsg_set(msg, ERR_INVALID,
					  RESTIC_OPTIONS_LINE
					  ": must have words such as "
					  "s3.bucket-lookup=dns: see 'restic options'");
		if (strcmp(key, "sftp.args") == 0 || strcmp(key, "sftp.command") == 0)
			return errmsg_set(msg, ERR_INVALID,
					  RESTIC_OPTIONS_LINE ": swarmbox runs ssh: remove %s",
					  key);
		c->options = labels_with(a, &c->options, key, arena_str(a, value));
	}
	return 0;
}

int restic_read_credentials(struct arena *a, const char *destination, const char *base64,
			    struct restic_credentials *out, struct errmsg *msg)
{
	struct restic_credentials c = { 0 };
	struct buf text;

	buf_init(&text, RESTIC_CREDENTIALS_MAX);
	if (base64_decode(slice_of(base64), &text) < 0) {
		buf_wipe(&text);
		return errmsg_set(msg, ERR_INVALID,
				  "the credentials must be a text of at most %d KB",
				  RESTIC_CREDENTIALS_MAX >> 10);
	}
	const int err = restic_read_lines(a, buf_slice(&text), &c, msg);

	buf_wipe(&text);
	if (err < 0 || read_restic_options(a, &c, msg) < 0)
		return ERR_INVALID;
	const char *why = refuse_destination(destination, &c);

	if (why)
		return errmsg_set(msg, ERR_INVALID, "the destination: %s", why);
	*out = c;
	return 0;
}
