# A port only for a proxy on the host.
services:
  app:
    extends: {file: common.yaml, service: app}
    ports: ["127.0.0.1:8008:80"]
