"""lb with other programs: Pebble (ACME), keepalived (VRRP), HAProxy, nginx and wrk."""
import json
import os
import time

from stage import SWARMBOX, Stage, backend, certificate, eventually, get, is_open, sh, slow, write


@slow
class Peers(Stage):
    def pebble(self, flags="", **settings):
        """Starts Pebble, and lb with a route that orders there."""
        certificate("pebble", "IP:127.0.0.1")
        write("pebble.json", json.dumps({"pebble": {
            "listenAddress": ":14000", "managementListenAddress": ":15000", "httpPort": 80,
            "certificate": "pebble.crt", "privateKey": "pebble.key", **settings}}))
        self.start("pebble-challtestsrv -http01= -https01= -tlsalpn01= -defaultIPv6=")
        self.start("env PEBBLE_VA_NOSLEEP=1 PEBBLE_WFE_NONCEREJECT=20 PEBBLE_CHAIN_LENGTH=6 pebble -strict "
                   "-config pebble.json -dnsserver 127.0.0.1:8053")
        eventually(lambda: is_open(14000) and is_open(15000))
        sh("rm -rf certs; curl -s --cacert pebble.crt -o root https://127.0.0.1:15000/roots/0")
        self.lb("@1 --host shop.test --certificate acme --acme-dir certs --acme-url https://127.0.0.1:14000/dir" +
                flags, before="env SSL_CERT_FILE=pebble.crt")

    def test_pebble_binds_an_external_account(self):
        key = "-_" * 21 + "A"
        self.pebble(" --acme-eab eab", externalAccountBindingRequired=True, externalAccountMACKeys={"id-1": key})
        for text, said in ((f"id-1:{key}!", "needs an external account"), ("id-1:" + "A" * 43, "not KEY_ID:HMAC_KEY"),
                           (f"id-1:{key}\n", "/sign-me-up: status 4")):
            eventually(lambda: said in sh("cat certs/acme_order-shop.test"))
            write("eab", text)
            os.remove("certs/acme_order-shop.test")
        eventually(lambda: "GET /" in sh("curl -s --cacert root --connect-to ::127.0.0.1: https://shop.test"))

    def test_pebble_issues_and_renews_a_certificate(self):
        self.pebble(certificateValidityPeriod=15)
        self.addCleanup(lambda: print(sh("grep acme: log")))
        for pause in 16, 0:  # then the first certificate has expired
            eventually(lambda: "GET /" in sh("curl -s --cacert root --connect-to ::127.0.0.1: https://shop.test"))
            time.sleep(pause)
        self.assertEqual(os.stat("certs/acme-shop.test").st_mode & 0o777, 0o600)

    def test_exported_routes_work_in_haproxy_and_nginx(self):
        certificate("ec", "DNS:s.test")
        config = self.routes("""
            web: { backend: ["@1,weight=999", "@2,backup"], check: /health, sticky: s, client-rate: 9 }
            api: { backend: "@2", host: "*.test", path: /api, strip-path: true, balance: source }
            beta: { backend: "@3", header: "Beta: yes", method: GET, balance: two-choices }
            safe: { backend: "@3", host: s.test, certificate: ec.pem }
            pair: { backend: "@3", host: p.test, certificate: ec.pem, priority: 1 }
            plain: { backend: "@1", host: p.test, redirect-scheme: https, priority: 2 }
            away: { backend: "@1", host: w.test, redirect-scheme: "https:8443" }
            empty: { host: e.test }
            both: { backend: "@2", listen: "[::]:79" }
            six: { backend: "@3", listen: "[::1]:78" }
            tcp: { backend: "@3", mode: tcp, listen: 81 }
            udp: { backend: "@3", mode: udp, listen: 81 }""")
        for name, line, first in (("haproxy", "haproxy -db -f ", ""), (
                "nginx", "nginx -e stderr -c ", f"daemon off; master_process off; pid {os.getcwd()}/pid;")):
            write(name, first + sh(f"{SWARMBOX} lb export {name} {config}").replace("http {", "http { access_log off;"))
            self.assertIn('"client-rate" is not exported', sh("cat " + name))
            peer = self.start(line + os.path.abspath(name))
            eventually(lambda: peer.poll() or is_open(81))
            self.assertIsNone(peer.poll(), sh("cat log " + name))
            self.assertEqual(get().name + get("/api", Host="x.test").name + get(port=81).name, "abc")
            for at, answer in ("[::1]:79", "B"), ("127.0.0.1:79", "B"), ("[::1]:78", "C"):
                self.assertIn("X-Name: " + answer, sh(f"curl -sgi http://{at}").title())
            self.assertIn(b"GET /1 ", get("/api/1", Host="x.test").body)
            self.assertEqual([get(Host=host).getheader("Location") for host in ("p.test", "w.test")],
                             ["https://p.test:443/", "https://w.test:8443/"])
            self.assertIn("X-Name: C", sh("curl -siL --cacert ec.crt --connect-to ::127.0.0.1: s.test").title())
            peer.kill()
            peer.wait()

    def test_wrk_sees_no_error_through_kill_change_and_restart(self):
        victim = backend(self.addCleanup, 4, "d")
        config = self.routes('web: { backend: ["@1", "@4"] }')
        self.lb(config)
        wrk = self.start("wrk -t 1 -c 64 -d 8 --timeout 8 http://127.0.0.1/")
        for change in (victim.kill, lambda: self.routes('web: { backend: ["@1,weight=0", "@2"] }'),
                       lambda: self.lb(config + " --replace")):
            time.sleep(2)
            change()
        self.assertEqual(wrk.wait(), 0)
        self.assertRegex(sh("cat log"), r"[1-9]\d* requests in")
        self.assertNotRegex(sh("cat log"), "Socket errors|Non-2xx")

    def host(self, n):
        """Makes a host at the bridge. Returns the words that run a command there."""
        pid = self.start("unshare -n sleep 999").pid
        eventually(lambda: os.readlink(f"/proc/{pid}/ns/net") != os.readlink("/proc/self/ns/net"))
        on = f"nsenter -n -t {pid} "
        sh(f"ip link add v{n} up master lan0 type veth peer eth0 netns {pid}; {on} ip link set lo up;"
           f"{on} ip link set eth0 up; {on} ip addr add 192.0.2.{n}/24 dev eth0")
        return on

    def test_the_floating_address_follows_the_working_host(self):
        sh("ip link add lan0 up type bridge; ip addr add 192.0.2.9/24 dev lan0")
        hosts = [self.host(n) for n in (1, 2, 3)]
        serve = lambda i: self.start(f"{hosts[i]} {SWARMBOX} lb --backend 192.0.2.9:{i + 1}")
        lbs = [serve(i) for i in range(3)]
        write("vrrp.conf", "vrrp_instance v {\nversion 3\ninterface eth0\nvirtual_router_id 50\npriority 120\n"
              "advert_int 0.25\nvirtual_ipaddress {\n192.0.2.50\n}\n}\n")

        def expect(i, after):
            begin = time.monotonic()
            eventually(lambda: "X-Name: " + "abc"[i] in sh("curl -si -m 0.2 192.0.2.50"))
            print(f"{after}: {time.monotonic() - begin:.1f} s")
            eventually(lambda: ["2.50/" in sh(h + "ip addr") for h in hosts] == [k == i for k in range(3)])

        floats = [self.start(f"{hosts[i]} {SWARMBOX} lb float 192.0.2.50 --priority {150 - 50 * i}") for i in (0, 1)]
        expect(0, "start")
        lbs[0].kill()
        expect(1, "lb killed")
        keepalived = self.start(f"{hosts[2]} keepalived -nlP -f {os.getcwd()}/vrrp.conf -p {os.getcwd()}/1 -r {os.getcwd()}/2")
        expect(2, "keepalived has a higher priority")
        serve(0)
        expect(0, "lb back")
        keepalived.terminate()
        keepalived.wait()
        floats[0].kill()
        expect(1, "float killed")
