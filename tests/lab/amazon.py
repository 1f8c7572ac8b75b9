"""EC2 for clouds.py. Amazon's own library checks each signature, and its description of the API the name and
the type of each parameter."""
import base64
import fnmatch
import threading
from urllib.parse import parse_qsl
from xml.etree import ElementTree

import botocore.session
from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials

MODEL = botocore.session.get_session().get_service_model("ec2")
SUBNETS = [{"subnet-id": "subnet-1", "vpc-id": "vpc-1", "availability-zone": "us-east-1a", "default-for-az": "true"},
           {"subnet-id": "subnet-2", "vpc-id": "vpc-2", "availability-zone": "us-east-1b", "default-for-az": "false"},
           {"subnet-id": "subnet-6", "vpc-id": "vpc-6", "availability-zone": "us-east-1a", "default-for-az": "false"}]
IPV6_ONLY = "subnet-6"


class Refusal(Exception):
    """An error code of EC2."""


def check_signature(headers, body):
    fields = dict(part.strip(",").split("=") for part in headers["Authorization"].split()[1:])
    request = AWSRequest("POST", "https://%s/" % headers["Host"], data=body,
                         headers={name: headers[name] for name in fields["SignedHeaders"].split(";")})
    request.context["timestamp"] = headers["X-Amz-Date"]
    signer = SigV4Auth(Credentials("AKID", "good"), "ec2", "us-east-1")
    if fields["Signature"] != signer.signature(signer.string_to_sign(request, signer.canonical_request(request)), request):
        raise Refusal("AuthFailure")


def query_name(name, shape):
    name = shape.serialization.get("queryName", shape.serialization.get("name", name))
    return name[0].upper() + name[1:]


def check_parameters(action, form):
    if action == "StopInstances" and form.get("SkipOsShutdown") == "true":  # newer than Debian's botocore
        form = {key: value for key, value in form.items() if key != "SkipOsShutdown"}
    whole = MODEL.operation_model(action).input_shape
    for name in whole.required_members:
        if query_name(name, whole.members[name]) not in [key.split(".")[0] for key in form]:
            raise Refusal("MissingParameter " + name)
    for key, value in form.items():
        shape = whole
        for word in key.split("."):
            shape = shape.member if word.isdigit() else {query_name(*m): m[1] for m in shape.members.items()}.get(word)
            if not shape:
                raise Refusal("UnknownParameter " + key)
        if not {"string": value, "blob": value, "integer": value.isdigit(), "boolean": value in ("true", "false")}.get(
                shape.type_name):
            raise Refusal("InvalidParameterValue " + key)
        # The list of instance types is older than some types.
        if getattr(shape, "enum", None) and shape.name != "InstanceType" and value not in shape.enum:
            raise Refusal("InvalidParameterValue " + key)


def check_answer(shape, element):
    """Each element of our answer must be one of Amazon's, at that place."""
    for inner in element:
        if shape.type_name == "list":
            known = {shape.member.serialization["name"]: shape.member}
        else:
            known = {member.serialization["name"]: member for member in shape.members.values()}
        check_answer(known[inner.tag], inner)


def listed(name, items):
    return "<{0}>{1}</{0}>".format(name, "".join("<item>%s</item>" % item for item in items))


def filtered(form, items):
    filters = [(name, form[key.replace("Name", "Value.1")]) for key, name in form.items()
               if fnmatch.fnmatch(key, "Filter.*.Name")]
    return [item for item in items if all(fnmatch.fnmatch(item[name], pattern) for name, pattern in filters)]


def families(subnet):
    if subnet["subnet-id"] != IPV6_ONLY:
        return "<mapPublicIpOnLaunch>true</mapPublicIpOnLaunch><ipv6Native>false</ipv6Native>"
    return "<mapPublicIpOnLaunch>false</mapPublicIpOnLaunch><ipv6Native>true</ipv6Native>" + listed(
        "ipv6CidrBlockAssociationSet", ["<ipv6CidrBlockState><state>associated</state></ipv6CidrBlockState>"])


class Amazon:
    """Each action is a method that gets the parameters and returns XML. cloud: a Provider of clouds.py."""

    def __init__(self, cloud):
        self.cloud, self.groups, self.tokens, self.lock = cloud, [], {}, threading.Lock()

    def serve(self, headers, body):
        form = dict(parse_qsl(body.decode(), strict_parsing=True))
        try:
            check_signature(headers, body)
            action = form.pop("Action")
            if form.pop("Version") != MODEL.api_version:
                raise Refusal("NoSuchVersion")
            check_parameters(action, form)
            with self.lock:
                text = "<{0}Response>{1}</{0}Response>".format(action, getattr(self, action)(form) or "")
            check_answer(MODEL.operation_model(action).output_shape, ElementTree.fromstring(text))
            return 200, text
        except Refusal as why:
            return 400, "<Response><Errors><Error><Code>%s</Code><Message>no</Message></Error></Errors></Response>" % why

    def key(self, name):
        for key in self.cloud.keys.values():
            if key["name"] == name:
                return key["id"]
        raise Refusal("InvalidKeyPair.NotFound")

    def DescribeKeyPairs(self, form):
        return listed("keySet", ["<keyPairId>{id}</keyPairId><publicKey>{public_key}</publicKey>".format(
            **self.cloud.keys[self.key(form["KeyName.1"])])])

    def ImportKeyPair(self, form):
        self.cloud.add_key({"name": form["KeyName"], "public_key": base64.b64decode(form["PublicKeyMaterial"]).decode()})

    def DeleteKeyPair(self, form):
        del self.cloud.keys[self.key(form["KeyName"])]

    def DescribeInstanceTypeOfferings(self, form):
        return listed("instanceTypeOfferingSet", [
            "<instanceType>t3.micro</instanceType><location>%(availability-zone)s</location>" % subnet
            for subnet in SUBNETS if filtered(form, [{"instance-type": "t3.micro"}])])

    def DescribeInstanceTypes(self, _):
        return listed("instanceTypeSet", [
            "<processorInfo>%s</processorInfo>" % listed("supportedArchitectures", ["x86_64"])])

    def DescribeImages(self, _):
        return listed("imagesSet", [
            "<imageId>ami-1</imageId><name>debian-13-amd64-20260101-1</name><architecture>x86_64</architecture>"
            "<rootDeviceName>/dev/xvda</rootDeviceName>" + listed("blockDeviceMapping", [
                "<deviceName>/dev/xvda</deviceName>"
                "<ebs><volumeSize>8</volumeSize><deleteOnTermination>true</deleteOnTermination></ebs>"])])

    def DescribeSubnets(self, form):
        return listed("subnetSet", [
            "<subnetId>%(subnet-id)s</subnetId><vpcId>%(vpc-id)s</vpcId><availabilityZone>%(availability-zone)s"
            "</availabilityZone><defaultForAz>%(default-for-az)s</defaultForAz>" % subnet + families(subnet)
            for subnet in filtered(form, SUBNETS)])

    def DescribeSecurityGroups(self, form):
        rules = listed("ipPermissions", [
            "<ipProtocol>tcp</ipProtocol><fromPort>22</fromPort><toPort>22</toPort><groups/><prefixListIds/>" +
            listed("ipRanges", ["<cidrIp>0.0.0.0/0</cidrIp>"])])
        return listed("securityGroupInfo", [
            "<groupId>sg-%s</groupId><groupDescription>x</groupDescription>%s" % (group["vpc-id"], rules)
            for group in filtered(form, self.groups)])

    def CreateSecurityGroup(self, form):
        group = {"group-name": form["GroupName"], "vpc-id": form["VpcId"]}
        if group in self.groups:
            raise Refusal("InvalidGroup.Duplicate")
        self.groups.append(group)
        return "<groupId>sg-%(vpc-id)s</groupId>" % group

    def AuthorizeSecurityGroupIngress(self, _):
        return "<return>true</return>"

    def RunInstances(self, form):
        """The same client token gives the same instance."""
        subnet = next(s for s in SUBNETS if s["subnet-id"] == form["NetworkInterface.1.SubnetId"])
        if form["NetworkInterface.1.SecurityGroupId.1"] != "sg-" + subnet["vpc-id"]:
            raise Refusal("InvalidParameter: the group belongs to another VPC")
        if subnet["subnet-id"] == IPV6_ONLY and form["NetworkInterface.1.AssociatePublicIpAddress"] == "true":
            raise Refusal("InvalidParameterValue: the subnet has no IPv4")
        name = next(form[key.replace(".Key", ".Value")] for key in form if key.endswith(".Key") and form[key] == "Name")
        if form["ClientToken"] not in self.tokens:
            self.tokens[form["ClientToken"]] = name
            self.cloud.add_server({"name": name, "ssh_keys": [self.key(form["KeyName"])]})
        return listed("instancesSet", ["<instanceId>%d</instanceId><subnetId>%s</subnetId>" % (s["id"], subnet["subnet-id"])
                                       for s in self.cloud.servers.values() if s["name"] == name])

    def DescribeInstances(self, form):
        server = self.cloud.ask(form["InstanceId.1"])
        return listed("reservationSet", [listed("instancesSet", [
            "<instanceState><name>%s</name></instanceState><stateReason><message/></stateReason><clientToken/>"
            % {"new": "pending", "on": "running", "off": "stopped"}[server["state"]] +
            "<{0}>{1}</{0}>".format("ipv6Address" if ":" in server["address"] else "ipAddress", server["address"])])])

    def StartInstances(self, form):
        self.cloud.server(form["InstanceId.1"])["state"] = "on"

    def StopInstances(self, form):
        self.cloud.server(form["InstanceId.1"])["state"] = "off"

    def TerminateInstances(self, form):
        self.cloud.delete_server(form["InstanceId.1"])
