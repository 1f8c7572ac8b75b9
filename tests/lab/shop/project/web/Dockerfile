ARG REGISTRY=registry.test
FROM ${REGISTRY}/base:1
COPY vendor /
COPY app /www
ENV MOUNT=/data
EXPOSE 80
CMD ["/www/serve"]
