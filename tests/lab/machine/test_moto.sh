#!/bin/bash
# The driver amazonec2 against moto, an imitation of EC2 that others have written. Its subnet is the
# lab's wire, and host 1 is its first instance. moto checks no signature here; test_clouds.sh does.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
pinned_find MOTO moto_server
export LAB_INIT=systemd
lab_begin 1
cd "$LAB_TMP" || exit 1
net=${LAB_NET:-10.77.0} key=$(dirname "$("$LAB" dir 1)")/key
instance=$net.4 # Amazon keeps the first four addresses
export MACHINE_STORAGE_PATH=$LAB_TMP/store AWS_EC2_METADATA_DISABLED=true AWS_ENDPOINT=http://127.0.0.1:5000
export AWS_ACCESS_KEY_ID=lab AWS_SECRET_ACCESS_KEY=lab AWS_DEFAULT_REGION=us-east-1

machine() { x 0 "$SWARMBOX" machine "$@"; }
# ec2 PYTHON: runs the code with boto3's client in `ec2`, and all instances in `instances`.
ec2() {
	x 0 "${MOTO%/*}/python" -c "import boto3
ec2 = boto3.client('ec2', endpoint_url='$AWS_ENDPOINT')
instances = [i for r in ec2.describe_instances()['Reservations'] for i in r['Instances']]
$1"
}
states() { ec2 "print(*[i['State']['Name'] for i in instances])"; }
make_subnet() {
	ec2 "vpc = ec2.create_vpc(CidrBlock='$net.0/24')['Vpc']['VpcId']
ec2.create_subnet(VpcId=vpc, CidrBlock='$net.0/24', AvailabilityZone='us-east-1a')
print(vpc)" >vpc
}
open_ports() {
	ec2 "attached = instances[0]['NetworkInterfaces'][0]['Groups'][0]['GroupId']
group, = ec2.describe_security_groups(GroupIds=[attached])['SecurityGroups']
print(*sorted(rule['FromPort'] for rule in group['IpPermissions'] if rule['IpRanges']))"
}

cat >images.json <<'END'
[{"ami_id": "ami-0d13", "name": "debian-13-amd64-20260101-1", "owner_id": "136693071363", "public": true,
  "state": "available", "architecture": "x86_64", "root_device_name": "/dev/xvda"}]
END
(host_enter 0 env MOTO_AMIS_PATH=images.json setpriv --pdeathsig KILL "$MOTO" -p 5000) >moto.log 2>&1 &
disown
check "moto" eventually 20 has ":5000 " x 0 ss -Hltn || lab_end
check "a subnet" make_subnet || lab_end
check "the instance's address" x 1 ip address add "$instance/24" dev eth0

create=(create -d amazonec2 --amazonec2-vpc-id "$(cat vpc)" --amazonec2-private-address-only
	--amazonec2-ssh-user root --amazonec2-ssh-keypath "$key" --amazonec2-root-size 30)
check "an unknown image is named" has "amazonec2-ami ami-0bad" machine "${create[@]}" --amazonec2-ami ami-0bad shop
check "create" machine "${create[@]}" --amazonec2-open-port 80 --amazonec2-tags team,web shop || lab_end
check "  has found Debian, and set the tags" is "ami-0d13 Name=shop team=web" ec2 \
	"print(instances[0]['ImageId'], *sorted(t['Key'] + '=' + t['Value'] for t in instances[0]['Tags']))"
check "  and opened the ports" is "22 80 2376 3376" open_ports
check "ls reaches the engine" has "^shop .* amazonec2 +Running +tcp://$instance:2376 .* v[0-9]" machine ls
check "stop" machine stop shop
check "  as moto sees it" is stopped states
check "  and as status does" is Stopped machine status shop
check "start" machine start shop
check "  as moto sees it" is running states
check "rm" machine rm -y shop
check "  ends the instance" is terminated states
check "  and leaves neither a key nor a disk" is "[] []" ec2 \
	"print(ec2.describe_key_pairs()['KeyPairs'], ec2.describe_volumes()['Volumes'])"
lab_end
