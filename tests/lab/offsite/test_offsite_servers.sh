#!/bin/bash
# Backups off site at real servers: rest-server, which only appends, and moto with buckets' policies.
# restic gets its image, its proxy and its authorities as applets/lib/runner/tool_policy.h says.
#
# SERVERS: some of "rest bucket".
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
. "$LAB_TREE/tests/lab/archives.sh"
. "$LAB_TREE/tests/lab/images.sh"
. "$LAB_TREE/tests/lab/restic.sh"
restic_find
pinned_find REST_SERVER restic-rest-server
pinned_find MOTO moto_server
lab_begin 1 --insecure-registry 0.0.0.0/0
cd "$LAB_TMP" || exit 1
wire=$("$LAB" ip 0) registry=$("$LAB" ip 1):5000

certificate() {
	openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj "/CN=$1" \
		-addext "subjectAltName=DNS:$1" -keyout "$1.key" -out "$1" 2>/dev/null
}
login() { echo s3same | x 1 docker --config "$LAB_TMP/$1" login -u me --password-stdin "$registry"; }
publish_restic() {
	login publisher && d 1 tag "$RESTIC_IMAGE" "$registry/restic" &&
		x 1 docker --config "$LAB_TMP/publisher" push "$registry/restic" && d 1 rmi "$registry/restic"
}
round_trip() {
	check "  the first backup" eventually 30 offsite_is_idle
	check "  the next one is read back" offsite run --read-all
	check "  a mistake" inside db 'echo lost >payload'
	check "  is undone" offsite restore data
	check "  and the content is back" eventually 30 is kept inside db 'cat payload'
}

rest_checks() {
	check "a registry with a password" registry_start 1
	check "  has restic's image" publish_restic
	check "a proxy" destination_serve proxy 0 3128 python3 "$LAB_TREE/tests/lab/offsite/tunnel_proxy.py" 3128
	printf 'RESTIC_REST_USERNAME=me\nRESTIC_REST_PASSWORD=s3same\n' >rest.credentials
	check "rest-server" destination_serve rest 0 8000 "$REST_SERVER" --path "$LAB_TMP/offsite/rest" \
		--append-only --private-repos --htpasswd-file users --tls --tls-cert nas.test --tls-key nas.test.key
	DESTINATION=rest:https://nas.test:8000/me

	check "a private image needs a login" fails "cannot be pulled: .*'docker login'" \
		offsite_enable --image "$registry/restic"
	check "  which the host gets" login host
	check "then the server's authority is unknown" fails "unknown authority; add its CA certificate" \
		offsite_enable --image "$registry/restic"
	check "  and restic has come through the daemon's proxy" has '^nas.test:8000$' cat proxy.log
	cat nas.test >>trusted
	DESTINATION=$DESTINATION/swarm check "with the host's trust, a third level of folders is named" \
		fails "404.*two levels of folders" offsite_enable
	DESTINATION=${DESTINATION%/*}/you check "another user's folder is refused" fails 401 offsite_enable
	cat rest.credentials other.test >narrow
	CREDENTIALS=narrow check "an authority in the credentials replaces the host's" \
		fails "unknown authority" offsite_enable
	check "backups are on" offsite_enable --append-only --keep last=1 || return
	round_trip
	check "  no lock stays" is "" find offsite/rest -path '*/locks/*'
}

# s3 PYTHON: runs the code with boto3's client in `s3`.
s3() {
	x 0 "${MOTO%/*}/python" -c "import boto3, json
s3 = boto3.client('s3', 'us-east-1', endpoint_url='http://127.0.0.1:9000', aws_access_key_id='lab',
	aws_secret_access_key='lab')
$1"
}
# bucket NAME PATH...: creates a bucket whose policy denies deleting these paths.
bucket() {
	s3 "s3.create_bucket(Bucket='$1')
s3.put_bucket_policy(Bucket='$1', Policy=json.dumps({'Version': '2012-10-17', 'Statement': [{
	'Effect': 'Deny', 'Principal': '*', 'Action': 's3:DeleteObject',
	'Resource': ['arn:aws:s3:::$1/' + path for path in '${*:2}'.split()]}]}))"
}
options() { printf '%s\n' AWS_ACCESS_KEY_ID=lab AWS_SECRET_ACCESS_KEY=lab "RESTIC_EXTENDED_OPTIONS=$*" >moto.credentials; }

bucket_checks() {
	options
	check "moto" destination_serve moto 0 9000 "$MOTO" -H 0.0.0.0 -p 9000
	check "a bucket that deletes nothing" bucket never '*'
	DESTINATION=s3:http://$wire:9000/never
	check "  is refused" fails '\*/locks/\* must be deletable' offsite_enable --append-only
	check "  also now that it has a repository" fails '\*/locks/\* must be deletable' offsite_enable --append-only

	check "a bucket that deletes only locks" bucket keep '*/config' '*/'{data,index,keys,snapshots}'/*'
	x 1 sh -c "echo $wire keep.s3.test >>/etc/hosts"
	DESTINATION=s3:http://s3.test:9000/keep
	options s3.bucket-lockup=dns
	check "  restic names an unknown option" fails "s3.bucket-lockup is not known" offsite_enable
	options -o s3.bucket-lookup=dns -o s3.connections=3
	check "  it is reached only by its own name" offsite_enable --append-only --keep last=1 || return
	round_trip
	check "  no lock stays" not has /locks/ s3 "print(s3.list_objects_v2(Bucket='keep')['Contents'])"
}

certificate nas.test && certificate other.test && cp other.test trusted
check "restic's image" restic_image 1
check "init" x 1 env SSL_CERT_FILE="$LAB_TMP/trusted" https_proxy="http://$wire:3128" \
	DOCKER_CONFIG="$LAB_TMP/host" "$SWARMBOX" init
check "a service" sb 1 service create -q --name db --restart-delay 0s --stop-grace-period 0s \
	--label swarmbox.backup.exclude=image --mount source=data,target=/data lab/box
check "its content" inside db 'echo kept >payload'
for kind in ${SERVERS:-rest bucket}; do "${kind}_checks"; done
lab_end
