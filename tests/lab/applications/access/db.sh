#!/bin/sh -e
# The database `postgres` admits clients by the service's name, and `template1` by the name that
# Compose gives the service's container.
PATH=$(echo /usr/lib/postgresql/*/bin):$PATH
[ -e /tmp/data ] || initdb --no-sync /tmp/data
printf 'host %s trust\n' 'postgres all app' 'template1 all p-app-1.p_back' >/tmp/data/pg_hba.conf
exec postgres -D /tmp/data -h '*' -k /tmp
