# A program of the host, at the address of the engine's bridge.
services:
  app:
    extends: {file: common.yaml, service: answer}
    environment: {ANSWER: 'wget -qO- dockerhost:11434'}
    ports: ["8113:80"]
    extra_hosts: ["dockerhost:172.17.0.1"]
