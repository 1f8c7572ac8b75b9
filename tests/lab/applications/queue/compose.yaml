x-rabbit: &rabbit
  image: lab/rabbitmq
  restart: unless-stopped
  env_file: rabbitmq.env
  stop_grace_period: 2m
  healthcheck:
    # A node opens this port only after it has reached its peers by their names.
    test: [CMD, bash, -c, ": </dev/tcp/127.0.0.1/5672"]
    interval: 5s
    start_period: 10m

services:
  rabbit1:
    <<: *rabbit
    hostname: rabbit1
    ports:
      - "15671:15672"
    volumes:
      - rabbit1:/var/lib/rabbitmq
      - ./rabbitmq.conf:/etc/rabbitmq/rabbitmq.conf:ro

  rabbit2:
    <<: *rabbit
    hostname: rabbit2
    ports:
      - "15672:15672"
    volumes:
      - rabbit2:/var/lib/rabbitmq
      - ./rabbitmq.conf:/etc/rabbitmq/rabbitmq.conf:ro

  rabbit3:
    <<: *rabbit
    hostname: rabbit3
    ports:
      - "15673:15672"
    volumes:
      - rabbit3:/var/lib/rabbitmq
      - ./rabbitmq.conf:/etc/rabbitmq/rabbitmq.conf:ro

volumes:
  rabbit1:
  rabbit2:
  rabbit3:
