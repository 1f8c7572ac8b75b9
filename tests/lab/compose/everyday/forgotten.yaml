# Files that the user has forgotten at the first `up`.
services:
  writer:
    extends: {file: common.yaml, service: answer}
    environment: {ANSWER: 'cat /app.conf 2>/dev/null || stat -c %F /app.conf'}
    labels: {swarmbox.backup: "off"}
    ports: ["8144:80"]
    volumes: ["./app.conf:/app.conf"]
  reader:
    extends: {service: writer}
    ports: !override ["8145:80"]
    volumes: ["./read.conf:/app.conf:ro"]
  absolute:
    extends: {service: writer}
    ports: !override ["8146:80"]
    volumes: ["/srv/host.conf:/app.conf:ro"]
