# A VPN server that masquerades its clients at eth0. The test makes the tunnel.
services:
  vpn:
    image: lab/apps
    command: [sh, -c, '/usr/sbin/nft "add table vpn; add chain vpn out { type nat hook postrouting priority 100; };
      add rule vpn out oifname eth0 masquerade" && exec sleep 1d']
    environment: [VERSION]
    cap_add: [NET_ADMIN]
    sysctls: [net.ipv4.ip_forward=1]
    ports: ["51820:51820/udp"]
  app:
    extends: {file: common.yaml, service: app}
    networks: {default: {ipv4_address: 10.94.0.80}}
networks: {default: {ipam: {config: [subnet: 10.94.0.0/24]}}}
