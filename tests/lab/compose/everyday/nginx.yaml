# nginx with a file of the project, before an application in an internal network.
services:
  proxy:
    image: lab/apps
    command: [/usr/sbin/nginx, -e, stderr, -c, /etc/nginx.conf]
    ports: ["8002:80"]
    volumes: ["./nginx.conf:/etc/nginx.conf:ro"]
    networks: [front, back]
    depends_on: [app]
  app:
    extends: {file: common.yaml, service: app}
    networks: [back]
networks: {front: {}, back: {internal: true}}
