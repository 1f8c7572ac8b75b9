#!/bin/bash
# docs/guides/database-password.md, read from its page, with a real PostgreSQL and under load. The
# project is that of docs/start.md. Its web server stores a row for each request, over a new connection.
# shellcheck source=tests/lab/lib.sh disable=SC2317,SC2016
. "$(dirname "$0")/../lib.sh"
. "$LAB_TREE/tests/lab/dumps.sh"
[ -x "$PG_BIN/postgres" ] || { unavailable "the guide" "PostgreSQL is missing"; lab_end; }
lab_begin 1
. "$LAB_TREE/tests/lab/manual/steps.sh"
cd "$LAB_TMP" || exit 1

filled() { sed 1d "$1"; }
# The pages' commands find this binary and the project in a home of the lab's own.
run_on() {
	x "$1" env HOME="$LAB_TMP" PATH="$LAB_TMP/bin:$PATH" bash -e -o pipefail -c 'cd ~/shop; eval "$0"' "$2"
}
sql() { run_on 1 "swarmbox compose exec -T db psql -U shop -At -c \"$1\""; }
logs_in() { run_on 1 "swarmbox compose exec -T -e PGUSER=$1 -e PGPASSWORD=$2 web psql -c ''"; }
database() { d 1 inspect -f '{{.Id}} {{.State.StartedAt}}' "$(d 1 ps -qf name=shop.db)"; }
answered() { [ "$(grep -c "^$1" answers)" -ge "$2" ]; }

# Until the file `stop` exists, appends each answer to the file `answers`.
order() {
	x 1 bash -c 'until [ -e stop ]; do
		curl -sS -m 60 -H "Host: shop.example.org" http://127.0.0.1/cgi-bin/order 2>&1 | head -n 1
		sleep 0.1
	done' >>answers
}

write_shop() {
	python3 "$LAB_TREE/tests/lab/manual/pages.py" "$LAB_TREE/docs/start.md" start &&
		mkdir bin shop && ln -s "$SWARMBOX" bin/swarmbox || return
	sed '1d; s/^    deploy:$/&\n      replicas: 2/' "$(grep -lx compose.yml start/*.file)" >shop/compose.yml
	echo DB_PASSWORD=first >shop/.env
	install -m 755 /dev/stdin shop/order <<-'END'
		#!/bin/sh
		role=$(psql -Atq -c "insert into orders values ('tea') returning session_user" 2>&1) ||
			echo 'Status: 500 Internal Server Error'
		printf 'Content-Type: text/plain\n\n%s\n' "$role"
	END
	cat >shop/Dockerfile <<-'END'
		FROM postgres:16
		ENV PGHOST=db PGUSER=shop PGPASSWORD=first
		COPY order /www/cgi-bin/
		RUN touch /www/index.html
		CMD ["httpd", "-f", "-h", "/www"]
	END
}

check "PostgreSQL's image" dumps_postgres_image 1 || lab_end
d 1 tag lab/postgres postgres:16
check "init" sb 1 init --advertise-addr "$(address 1)"
check "the shop's files" write_shop
check "the shop runs" run_on 1 'swarmbox compose up --wait' || lab_end
check "  with its table" sql "create table orders (item text)"
before=$(database)
order & first=$!
order & second=$!
check "clients order" eventually 10 answered 'shop$' 20

take_page docs/guides/database-password.md
check "the last role takes orders" eventually 10 answered shop_b 20
touch stop
wait $first $second
echo "      $(wc -l <answers) requests, $(grep -cvxE 'shop(_[ab])?' answers) failed"
check "no request has failed" not grep -vxE 'shop(_[ab])?' answers
check "  and each role has served" answered shop_a 1
check "  and each order is stored" is "$(wc -l <answers)" sql "select count(*) from orders"
check "the database has not restarted" is "$before" database
check "the first password is refused" fails 'password authentication failed' logs_in shop first
check "  and only the last role has one" is shop_b sql "select rolname from pg_authid where rolpassword is not null"
check "the application creates a table" run_on 1 'swarmbox compose exec -T web psql -c "create table carts ()"'
check "  which belongs to the shared role" is shop sql "select tableowner from pg_tables where tablename = 'carts'"
check "all is well" eventually 10 has '^All is well' sb 1 health

rm stop
order & first=$!
check "a password changes the plain way" sql "alter role shop_b password 'other'"
check "  and the clients notice that" eventually 10 answered 'psql: error' 1
touch stop
wait $first
lab_end
