# For other projects: mounts a tmpfs at AT, with the file `guest`, and unmounts it at its end.
services:
  mounter:
    image: lab/box
    command: [sh, -c, 'mkdir -p "$$AT" && mount -t tmpfs none "$$AT" && echo guest >"$$AT/guest" || exit;
      trap "umount \"$$AT\"; exit" TERM; sleep 9999 & wait']
    labels: {swarmbox.backup.include: /data, swarmbox.backup.exclude: image}
    stop_signal: SIGTERM
    restart: unless-stopped
    cap_add: [SYS_ADMIN]
    security_opt: ["apparmor:unconfined"]
    healthcheck: {test: 'test -e "$$AT/guest"', interval: 1s, retries: 60}
