# A server that listens at its host name, as Next.js does.
services:
  app:
    extends: {file: common.yaml, service: app}
    command: [sh, -c, 'echo $VERSION >/www/index.html; exec httpd -f -p $$(hostname -i):80 -h /www']
    ports: ["8012:80"]
