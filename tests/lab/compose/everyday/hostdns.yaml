# The host's resolver, at the address of the engine's bridge.
services:
  app:
    extends: {file: common.yaml, service: answer}
    environment: {ANSWER: 'nslookup -type=a nas.home.test. | grep -o 192.0.2.7'}
    ports: ["8122:80"]
    dns: [172.17.0.1]
