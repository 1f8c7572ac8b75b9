"""EC2 for clouds.py. Amazon's own library checks each signature, and its description of the API the name and
the type of each parameter."""
import base64
import fnmatch
import threading
from urllib.parse import parse_qsl

import botocore.session
from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials

MODEL = botocore.session.get_session().get_service_model("ec2")
SUBNETS = [{"subnet-id": "subnet-1", "vpc-id": "vpc-1", "availability-zone": "us-east-1a", "default-for-az": "true"},
           {"subnet-id": "subnet-2", "vpc-id": "vpc-2", "availability-zone": "us-east-1b", "default-for-az": "false"}]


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


def filtered(form, items):
    filters = [(name, form[key.replace("Name", "Value.1")]) for key, name in form.items()
               if fnmatch.fnmatch(key, "Filter.*.Name")]
    return [item for item in items if all(fnmatch.fnmatch(item[name], pattern) for name, pattern in filters)]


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
                return 200, "<{0}Response>{1}</{0}Response>".format(action, getattr(self, action)(form) or "")
        except Refusal as why:
            return 400, "<Response><Errors><Error><Code>%s</Code><Message>no</Message></Error></Errors></Response>" % why

    def key(self, name):
        for key in self.cloud.keys.values():
            if key["name"] == name:
                return key["id"]
        raise Refusal("InvalidKeyPair.NotFound")

    def DescribeKeyPairs(self, form):
        return "<keyPairId>%d</keyPairId>" % self.key(form["KeyName.1"])

    def ImportKeyPair(self, form):
        self.cloud.add_key({"name": form["KeyName"], "public_key": base64.b64decode(form["PublicKeyMaterial"]).decode()})

    def DeleteKeyPair(self, form):
        del self.cloud.keys[self.key(form["KeyName"])]

    def DescribeImages(self, _):
        return "<item><imageId>ami-1</imageId><name>debian-13-amd64-20260101</name></item>"

    def DescribeSubnets(self, form):
        return "".join("<item><subnetId>%(subnet-id)s</subnetId><vpcId>%(vpc-id)s</vpcId></item>" % subnet
                       for subnet in filtered(form, SUBNETS))

    def DescribeSecurityGroups(self, form):
        return "".join("<item><groupId>sg-%(vpc-id)s</groupId></item>" % group for group in filtered(form, self.groups))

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
        name = form["TagSpecification.1.Tag.1.Value"]
        if form["ClientToken"] not in self.tokens:
            self.tokens[form["ClientToken"]] = name
            self.cloud.add_server({"name": name, "ssh_keys": [self.key(form["KeyName"])]})
        return "<instanceId>%d</instanceId>" % next(s["id"] for s in self.cloud.servers.values() if s["name"] == name)

    def DescribeInstances(self, form):
        server = self.cloud.ask(form["InstanceId.1"])
        return "<instanceState><name>%s</name></instanceState><ipAddress>%s</ipAddress>" % (
            {"new": "pending", "on": "running", "off": "stopped"}[server["state"]], server["address"])

    def StartInstances(self, form):
        self.cloud.server(form["InstanceId.1"])["state"] = "on"

    def StopInstances(self, form):
        self.cloud.server(form["InstanceId.1"])["state"] = "off"

    def TerminateInstances(self, form):
        self.cloud.delete_server(form["InstanceId.1"])
