# Replicas that only read a volume, which its owner has filled. Compose needs a port for each.
services:
  web:
    extends: {file: common.yaml, service: answer}
    environment: {ANSWER: 'cat /site/page'}
    ports: ["${PORTS:-8130}:80"]
    volumes: ["site:/site:ro"]
    deploy: {replicas: 2}
volumes: {site: {external: true}}
