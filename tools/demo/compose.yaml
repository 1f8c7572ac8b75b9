# The project that `make quickstart` deploys: a web page on three containers. It is an ordinary compose
# file. Only the labels are for swarmbox: they give the service a route in the load balancer.
name: swarmbox-demo
services:
  web:
    build: .
    command:
      - busybox
      - sh
      - -c
      - echo "$$(busybox cat page.txt), from $$HOSTNAME" >index.html && exec busybox httpd -f
    working_dir: /www
    # As a container's first process, busybox ignores SIGTERM.
    stop_signal: SIGKILL
    restart: always
    deploy:
      replicas: 3
      # The new containers start before the old ones stop, so the page stays available.
      update_config: &gently
        order: start-first
        parallelism: 3
        monitor: 1s
      rollback_config: *gently
      labels:
        swarmbox.http.host: localhost
        swarmbox.http.listen: 127.0.0.1:${DEMO_PORT:-8080}
        swarmbox.http.port: "80"
