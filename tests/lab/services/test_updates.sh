#!/bin/bash
# Updates that fail are rolled back or paused as docker's; the ingress network is replaced by docker's
# own recipe; jobs complete; a driver that no node has is named.
. "$(dirname "$0")/../lib.sh"
lab_begin 1

# updated SERVICE: where its update stands, and the image that it has.
updated() {
	api 1 service inspect -f '{{.UpdateStatus.State}} {{.Spec.TaskTemplate.ContainerSpec.Image}}' "$1"
}
replicas() { api 1 service ls --filter "name=$1" --format '{{.Replicas}}'; }

check "init" sb 1 init
d 1 tag lab/box lab/next
for action in rollback pause; do
	check "five replicas, of which some may fail" api 1 service create --detach --name $action \
		--replicas 5 --update-failure-action $action --update-max-failure-ratio 0.25 \
		--update-monitor 1s --restart-delay 200ms lab/box
done
for action in rollback pause; do check "they run" eventually 10 is "5/5" replicas $action; done
check "an update to an image that is nowhere" \
	api 1 service update --detach --image lab/badtag rollback
check "the same with the action pause" api 1 service update --detach --image lab/badtag pause
check "is rolled back" eventually 15 is "rollback_completed lab/box:latest" updated rollback
check "pauses" eventually 15 is "paused lab/badtag:latest" updated pause
check "all five run the old image" eventually 5 is "5/5" replicas rollback
check "a good update" api 1 service update --detach --image lab/next pause
check "ends well" eventually 30 is "completed lab/next:latest" updated pause
check "with all replicas" eventually 5 is "5/5" replicas pause
check "remove them" api 1 service rm rollback pause
check "their containers end" eventually 10 is 0 running 1

subnet() { api 1 network inspect -f '{{range .IPAM.Config}}{{.Subnet}}{{end}}' "$1"; }
old=$(subnet ingress)
check "the ingress network is removed" sh -c "echo y | '$LAB' api 1 network rm ingress"
check "and stays away" always 2 not has ingress api 1 network ls
check "no port can be published" fails "no ingress network" api 1 service create --detach -p 80:80 lab/box
check "another one is made" api 1 network create --driver overlay --ingress --subnet 10.11.0.0/16 mine
check "which is not as $old" is 10.11.0.0/16 subnet mine
check "a port is published" api 1 service create --detach --name web -p 8080:80 lab/box
check "and answered" eventually 10 has . x 1 curl -sf -m 1 localhost:8080/cgi-bin/who

check "a job ends when all of its tasks have completed" sb 1 service create --quiet --name count \
	--mode replicated-job --replicas 3 --max-concurrent 2 lab/box true
check "docker's client shows that" has '0/2 \(3/3 completed\)' api 1 service ls --filter name=count
check "it runs once more" api 1 service update --detach --force count
check "and completes" eventually 10 has '0/2 \(3/3 completed\)' api 1 service ls --filter name=count
check "its history has both runs" is 6 sh -c "'$LAB' api 1 service ps -q count | wc -l"

check "a volume driver that no node has" api 1 service create --detach --name lost \
	--mount type=volume,source=v,target=/v,volume-driver=nope lab/box
check "is named" eventually 5 has 'no suitable node \(missing plugin on 1 node' \
	api 1 service ps --no-trunc lost
check "nothing is tried" is 1 running 1
lab_end
