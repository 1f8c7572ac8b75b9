#!/bin/sh
# The bookkeeping has a database and a role of its own.
psql -v ON_ERROR_STOP=1 -v password="$CLERK_PASSWORD" -U "$POSTGRES_USER" <<'END'
create role clerk login password :'password';
create database ledger owner clerk;
END
