# rclone mounts a remote on its bind, and a player reads through that mount.
services:
  cloud:
    image: lab/apps
    command: [/usr/local/bin/rclone, mount, --config=, /remote, /data, --allow-non-empty, --allow-other,
      --attr-timeout=0, --dir-cache-time=0]
    environment: {PATH: "/usr/bin:/bin"}
    labels: {swarmbox.backup.include: /data, swarmbox.backup.exclude: image}
    stop_signal: SIGTERM
    restart: unless-stopped
    cap_add: [SYS_ADMIN]
    devices: [/dev/fuse]
    security_opt: ["apparmor:unconfined"]
    healthcheck: {test: test -e /data/film, interval: 1s, retries: 60}
    volumes: ["/srv/remote:/data:rshared", "config:/config"]
  player:
    extends: {file: common.yaml, service: answer}
    environment: {ANSWER: 'echo $$QUERY_STRING >/state/seen; cat /media/film'}
    labels: {swarmbox.backup: "off"}
    ports: ["8140:80"]
    depends_on: {cloud: {condition: service_healthy}}
    volumes: ["/srv/remote:/media:ro,rslave", "state:/state"]
    deploy: {labels: {swarmbox.copy: 2s}}
volumes: {config: {}, state: {}}
