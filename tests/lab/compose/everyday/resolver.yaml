# A resolver for the LAN at port 53, with a fixed address, as Pi-hole has.
services:
  dns:
    image: lab/apps
    command: [/usr/sbin/dnsmasq, --no-daemon, --no-resolv, --address=/nas.home.test/192.0.2.7]
    environment: [VERSION]
    ports: ["53:53/tcp", "53:53/udp"]
    networks: {default: {ipv4_address: 10.93.0.53}}
networks: {default: {ipam: {config: [subnet: 10.93.0.0/24]}}}
