# Sources that no host has yet: among the system's paths, and one that is only read.
services:
  app:
    extends: {file: common.yaml, service: answer}
    environment: {ANSWER: 'echo line >>/log/app; stat -c "%F %u %a" /log /plugins'}
    labels: {swarmbox.backup: "off"}
    ports: ["8143:80"]
    volumes: ["/var/log/shop:/log", "/srv/plugins:/plugins:ro"]
