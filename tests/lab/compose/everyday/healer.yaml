# A sidecar that finds its application at the engine's socket.
services:
  app:
    extends: {file: common.yaml, service: answer}
    volumes: ["own:/own"]
    labels: [heal=true]
  healer:
    extends: {file: common.yaml, service: answer}
    environment: {ANSWER: 'curl -s --unix-socket /var/run/docker.sock http://engine/containers/json | grep -o "heal.:.true"'}
    ports: ["8119:80"]
    image: lab/apps
    volumes: ["/var/run/docker.sock:/var/run/docker.sock"]
volumes: {own: {}}
