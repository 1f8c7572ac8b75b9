# A service in the host's network reaches a broker at a fixed address.
services:
  broker:
    extends: {file: common.yaml, service: answer}
    environment: {ANSWER: 'echo broker'}
    networks: {default: {ipv4_address: 10.95.0.9}}
  home:
    extends: {file: common.yaml, service: answer}
    environment: {AT: 8116, ANSWER: 'wget -qO- 10.95.0.9/cgi-bin/a'}
    network_mode: host
networks: {default: {ipam: {config: [subnet: 10.95.0.0/24]}}}
