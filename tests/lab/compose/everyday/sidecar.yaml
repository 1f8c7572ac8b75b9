# An application in the network of a VPN client, as with Gluetun.
services:
  tunnel:
    image: lab/box
    command: [sleep, 1d]
    ports: ["8011:80"]
  app:
    extends: {file: common.yaml, service: app}
    network_mode: service:tunnel
