#!/bin/bash
# A host name belongs to the stack that used it first. Also tests the swarm's defaults for routes, a
# header from a secret, and the ports that routes leave to others.
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=tests/lab/lib.sh
. "$here/../lib.sh"
lab_begin 2
# shellcheck source=tests/lab/owners.sh
. "$here/../owners.sh"

check "init" sb 1 init --traefik-labels follow --advertise-addr "$(address 1)"
check "production" deploy prod || lab_end
check "  answers" eventually 40 is prod takers 1 shop.test || lab_end
check "the deploy of its copy says why that gets no requests" has 'staging_web gets no requests for shop.test, which stack prod had first' up staging
check "  as does health" has '^warning .*staging_web gets no requests for router.test' health
for host in shop.test router.test; do check "  production keeps $host" is prod takers 1 $host; done

check "a worker joins" join 2 --token "$(token 1 worker)" "$(address 1)"
check "production goes" sb 1 stack rm prod
check "  and its copy waits" has 'staging_web gets no requests.*deploy it again' health
check "  for its next deploy" not has 'gets no requests' up staging
check "  and then has the host" eventually 40 is staging takers 2 shop.test
check "a canary" has 'which stack staging had first' deploy canary
check "  with the label" label canary_web swarmbox.routes.share=staging
check "  shares the host" eventually 40 is "canary staging" takers 2 shop.test
pairs() { ask 2 'http://shop.test/[1-20]' | tr -d '\r' | sed -n 's/^X-\(Name\|Key\): //p' | paste - - | sort -u | xargs; }
check "  but no header" is "canary of-canary staging of-staging" pairs
check "  and all is well" eventually 30 has 'All is well' health
check "  until it goes" sb 1 stack rm canary
check "  again" eventually 20 is staging takers 1 router.test

check "buffering adds a length" has '^Content-Length: 5.$' ask 1 router.test -H 'Transfer-Encoding: chunked' -d hello
check "defaults" sb 1 swarm update --route-defaults trust=0.0.0.0/0,::/0,response-timeout=5s,access-log=json
check "  which info shows" has 'Route Defaults: trust=.*,access-log=json$' sb 1 info
check "  let a router trust a proxy" eventually 10 has 'X-Real-IP: 203.0.113.9' ask 2 router.test -H 'X-Forwarded-For: 203.0.113.9'
check "  limit its time" has backend_timeout ask 2 'router.test/sleep?50'
check "  and log" eventually 10 has backend_timeout sb 1 service logs --requests staging_web
check "other defaults" sb 1 swarm update --route-defaults accept-proxy=0.0.0.0/0,::/0
check "  read a PROXY header" eventually 10 has X-Name ask 2 router.test --haproxy-protocol
check "no defaults" sb 1 swarm update --route-defaults ""

check "a router's header from a secret" label staging_web 'swarmbox.http.request-header-secret=X-Token: token'
check "  closes it while that is missing" eventually 10 has no_protection ask 1 router.test
check "  which health says" has 'no header: secret token does not exist' health
for verb in create rotate; do
	printf '\xef\xbb\xbf\xc2\xa0%s\r\n' "by-$verb" >"$LAB_TMP/token"
	check "  secret $verb" sb 1 secret $verb token "$LAB_TMP/token"
	check "  sets it" eventually 20 has "^X-Token: by-$verb" ask 1 router.test
done
check "  the secret stays" fails staging_web sb 1 secret rm token
check "  health names the worker that lacks it" eventually 30 has 'h2.*request-header-secret.*swarmbox.tls' health

check "port 80 of the worker" has 'on the nodes of its tasks' create_other --yes --constraint node.hostname==h2 -p mode=host,published=80,target=80
check "  goes to the service" eventually 40 has '^other' ask 2 router.test
check "  and the manager's stays" has X-Name ask 1 router.test
check "  as health says" has 'other publishes port 80 on h2' health
check "the service goes" sb 1 service rm other
check "  and the routes return" eventually 30 has X-Name ask 2 shop.test
openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=router.test -keyout - 2>/dev/null >"$LAB_TMP/site"
check "a certificate" sb 1 secret create site "$LAB_TMP/site"
check "  for routers" sb 1 swarm update --traefik-cert site
check "port 80 of all nodes needs a yes" exits 1 create_other -p 80:80
check "  which --yes gives" has 'other publishes port 80/tcp' create_other --yes -p 80:80
check "  goes to the service" eventually 40 has '^other' ask 1 router.test
check "  and HTTPS stays" has "x-name: staging" ask 1 https://router.test
lab_end
