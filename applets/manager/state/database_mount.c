/* Implements database_mount.h. */
#include "applets/manager/state/database_mount.h"
#include <string.h>
#include "applets/lib/model/host_path.h"
#include "applets/lib/model/settings.h"

/* Where the usual images keep data that two servers would damage. */
static const char *const server_folders[] = {
	"/bitnami/cassandra",
	"/bitnami/clickhouse",
	"/bitnami/couchdb",
	"/bitnami/elasticsearch",
	"/bitnami/influxdb",
	"/bitnami/mariadb",
	"/bitnami/mongodb",
	"/bitnami/mysql",
	"/bitnami/opensearch",
	"/bitnami/postgresql",
	"/bitnami/rabbitmq",
	"/data/db",
	"/home/postgres/pgdata",
	"/opt/bitnami/prometheus/data",
	"/opt/couchdb/data",
	"/prometheus",
	"/usr/share/elasticsearch/data",
	"/usr/share/opensearch/data",
	"/var/lib/cassandra",
	"/var/lib/clickhouse",
	"/var/lib/influxdb",
	"/var/lib/influxdb2",
	"/var/lib/influxdb3",
	"/var/lib/mysql",
	"/var/lib/pgsql",
	"/var/lib/postgresql",
	"/var/lib/rabbitmq",
	"/var/opt/mssql",
};

static bool is_server_folder(const struct container_spec *c, const char *target)
{
	for (size_t i = 0; i < sizeof(server_folders) / sizeof(*server_folders); i++) {
		if (host_path_is_within(target, server_folders[i]))
			return true;
	}
	for (uint32_t i = 0; i < c->env.count; i++) {
		if (slice_has_prefix(slice_of(c->env.items[i]), "PGDATA=/") &&
		    host_path_is_within(c->env.items[i] + strlen("PGDATA="), target))
			return true;
	}
	return false;
}

const struct mount *database_mount_find(const struct service_spec *spec)
{
	const struct container_spec *c = spec->task_template.container_spec;
	const struct mount *first = nullptr;

	for (uint32_t i = 0; c && i < c->mounts.count; i++) {
		const struct mount *m = LIST_AT(&c->mounts, struct mount, i);

		if (m->read_only || !slice_of(m->source).len)
			continue;
		if (*m->source == '/' && host_path_is_of_system(m->source))
			continue;
		if (is_server_folder(c, m->target))
			return m;
		first = first ? first : m;
	}
	if (!first)
		return nullptr;
	const bool has_dump =
		settings_of_service(spec).backup_dump || settings_of_container(c).backup_dump;

	return has_dump ? first : nullptr;
}
