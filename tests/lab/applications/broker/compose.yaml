# Without `hostname`, RabbitMQ stores its data under the container's default host name.
services:
  rabbit:
    image: lab/rabbitmq
    restart: unless-stopped
    env_file: rabbitmq.env
    stop_grace_period: 2m
    ports:
      - "15674:15672"
    volumes:
      - data:/var/lib/rabbitmq

volumes:
  data:
