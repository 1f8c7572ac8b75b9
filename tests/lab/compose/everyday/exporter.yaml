# A measure of the host, as with node-exporter.
services:
  app:
    extends: {file: common.yaml, service: answer}
    environment: {ANSWER: 'cat /rootfs/srv/name'}
    ports: ["8115:80"]
    volumes: ["/:/rootfs:ro"]
