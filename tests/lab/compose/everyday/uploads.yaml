# Two replicas with one volume, which only the first version writes to.
services:
  app:
    image: lab/box
    command: [sh, -c, '[ $VERSION != v1 ] || echo photo >/up/index.html; exec httpd -f -h /up']
    volumes: ["up:/up"]
    deploy: {replicas: 2}
  front:
    image: lab/box
    command: [nc, -ll, -p, "80", -e, nc, app, "80"]
    ports: ["8006:80"]
volumes: {up: {}}
