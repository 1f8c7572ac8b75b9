# The host's network, as for Home Assistant.
services:
  app:
    extends: {file: common.yaml, service: app}
    environment: [AT=8009]
    network_mode: host
