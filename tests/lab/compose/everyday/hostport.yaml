# A port in host mode, which clients expect at the same host.
services:
  app:
    extends: {file: common.yaml, service: app}
    ports: [{published: 8010, target: 80, mode: host}]
