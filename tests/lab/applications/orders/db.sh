#!/bin/sh -e
PATH=$(echo /usr/lib/postgresql/*/bin):$PATH
data=/var/lib/postgresql/shop
if [ ! -e $data ]; then
	initdb --no-sync $data
	echo 'host all all all trust' >$data/pg_hba.conf
	echo 'create table orders (id int); create table invoices (id int);' | postgres --single -D $data postgres
fi
rm -f $data/postmaster.pid
exec postgres -D $data -h '*' -k /tmp
