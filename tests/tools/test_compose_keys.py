"""tools/compose-keys names the keys that only a schema or only the loader has."""

import json
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

TOOL = Path(__file__).resolve().parents[2] / "tools/compose-keys"


def mapping(**keys: object) -> dict[str, object]:
    return {"properties": keys, "patternProperties": {"^x-": {}}}


def schema(**service_keys: object) -> str:
    services = {"patternProperties": {".+": {"$ref": "#/$defs/service"}}}
    return json.dumps({"$defs": {"service": {"allOf": [mapping(**service_keys)]}},
                       **mapping(services=services)})


class ComposeKeys(unittest.TestCase):
    def compare(self, text: str) -> tuple[int, str]:
        path = Path(self.enterContext(tempfile.TemporaryDirectory())) / "schema.json"
        path.write_text(text)
        done = subprocess.run([sys.executable, TOOL, path], check=False, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        return done.returncode, done.stdout

    def test_each_difference_is_named_and_nothing_else(self) -> None:
        status, output = self.compare(schema(
            image={}, colour={}, user=mapping(shell={}), develop=mapping(unread={}),
            ports={"items": {"oneOf": [{}, mapping(target={}, speed={})]}},
            pre_start={"items": mapping(per_replica={}, ports={"items": mapping(target={})})}))
        self.assertEqual(status, 1)
        self.assertEqual([line.partition(":")[0] for line in output.splitlines()
                          if "only the schema" in line],
                         ["services.*.colour", "services.*.ports.speed", "services.*.user.shell"])
        self.assertIn("port_keys: only the loader has the key published", output)
        self.assertNotIn("port_keys: only the loader has the key target", output)
        self.assertNotIn("cgroupns_mode", output)

    def test_a_file_that_is_no_such_schema_is_refused(self) -> None:
        for text, cause in [
            ("services: {}", "Expecting value"),
            ("[]", "describes no services"),
            ("{}", "describes no services"),
            (schema(build={"$ref": "#/$defs/gone"}), "#/$defs/gone leads nowhere"),
            (json.dumps(mapping(services={"additionalProperties": {
                "$ref": "#/properties/services"}})), "contains itself"),
        ]:
            status, output = self.compare(text)
            self.assertEqual(status, 2, output)
            self.assertIn(cause, output)
