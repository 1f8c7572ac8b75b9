# A VPN server that masquerades its clients at eth0. The test makes the tunnel.
services:
  vpn:
    image: lab/apps
    command: [sh, -c, '/usr/sbin/nft "add table vpn; add chain vpn out { type nat hook postrouting priority 100; };
      add rule vpn out oifname \"${DEVICE:-eth0}\" masquerade" && exec sleep 1d']
    environment: [VERSION]
    cap_add: [NET_ADMIN]
    sysctls: [net.ipv4.ip_forward=1]
    ports: [{published: 51820, target: 51820, protocol: udp, mode: "${MODE:-ingress}"}]
  app:
    extends: {file: common.yaml, service: app}
    networks: {default: {ipv4_address: 10.94.0.80}}
networks: {default: {ipam: {config: [subnet: 10.94.0.0/24]}}}
