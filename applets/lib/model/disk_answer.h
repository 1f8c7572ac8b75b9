/* disk_answer.h - what a project has on the hosts' disks, as GET /swarm/projects/NAME/disks shows
 * it. Pure.
 *
 * answer.h has the rules for absent strings and open enums. A `host` is a node's hostname.
 */
#ifndef SB_MODEL_DISK_ANSWER_H
#define SB_MODEL_DISK_ANSWER_H
#include "applets/lib/model/table.h"

/* The kinds of a project's data. A name that this version does not know is decoded as
 * DATA_KIND_OTHER. */
enum data_kind {
	DATA_KIND_OTHER,
	DATA_KIND_VOLUME, /* a named volume that the project has declared */
	DATA_KIND_ANONYMOUS,
	DATA_KIND_OWN_FOLDER, /* a writable folder below PROJECTS_FOLDER (project.h) */
	/* the read-only files of the project's releases, also below PROJECTS_FOLDER */
	DATA_KIND_RELEASES,
	DATA_KIND_CHECKOUT, /* a folder or file in the folder where `compose up` runs */
	DATA_KIND_HOST_PATH, /* a folder or file elsewhere on a host */
	DATA_KIND_EXTERNAL, /* a volume that the project has only mounted */
};

/* What the data on a host is used for. A name that this version does not know is decoded as
 * DISK_USE_OTHER. */
enum disk_use {
	DISK_USE_OTHER,
	DISK_USE_DATA, /* tasks use this data, or would */
	DISK_USE_COPY, /* a copy for a failover or a move */
	DISK_USE_OLD, /* no task will use this data again */
};

/* What one host has of one volume. */
struct disk_place {
	const char *node_id, *host; /* the node may have been removed */
	struct slice use_text;
	int use; /* enum disk_use */
	uint64_t *bytes; /* the last measured size, or NULL if unknown */
	int has_outdated; /* with DISK_USE_OLD: the old data includes the volume's own content */
};

/* A volume or folder. */
struct disk_item {
	const char *name; /* the name under which the swarm stores it */
	const char *title; /* its alias, or else its name; `volume` commands take both */
	struct slice kind_text;
	int kind; /* enum data_kind */
	/* "SERVICE:/path" of the current mounts, or else of the last known ones */
	struct strings mounts;
	int is_mounted; /* a service of the project mounts it */
	/* Names of the services outside the project that mount it or a part of it, and of the other
	 * projects that have mounted it and are down. */
	struct strings other_users;
	struct list places; /* struct disk_place */
	const char *device; /* the host's folder or device that a volume only mounts, or absent */
};

/* An image of a service or of a revision. */
struct disk_image {
	const char *name; /* as the user has written it */
	struct strings marks; /* ids, digests or tags that identify the image in an engine */
	int is_built; /* the image was built for this project */
	/* for a built image: its other users, from project_images_list_sharers */
	struct strings other_users;
};

/* A node of the swarm. */
struct disk_host {
	const char *node_id, *host;
	int is_ready;
	int is_measuring; /* it has not yet reported the sizes that ?measure asks for */
	/* the size of the project's container logs, or NULL if none was reported */
	uint64_t *log_bytes;
};

struct disk_answer {
	struct list items; /* struct disk_item, sorted by name */
	struct list images; /* struct disk_image */
	struct list hosts; /* struct disk_host */
};

/* An object that the managers store for a project. */
struct project_object {
	const char *type; /* such as "secret", "history" or "token" */
	const char *name;
	const char *kept_for; /* why `compose destroy` keeps it; absent if it is removed */
	uint64_t *bytes; /* may be NULL */
};

/* GET /swarm/projects/NAME/destroy. */
struct destroy_answer {
	struct list objects; /* struct project_object */
	int is_deleting_images; /* a host that is ready has yet to delete some images */
	/* hosts that are not ready, and must still delete an image's name */
	struct strings awaited_hosts;
};

extern const struct table disk_answer_table, destroy_answer_table;

/* Returns true if the data belongs to the project alone, and `volume rm` deletes its files. */
bool disk_answer_is_deletable(const struct disk_item *item);
#endif
