#!/bin/sh
# Serves its release and its own address, and says goodbye to the mirror while it stops.
mkdir -p /www && echo "$RELEASE" >/www/index.html && hostname -i >/www/address
busybox httpd -h /www
# Records the datagrams that come to port 5000.
socat -u UDP4-RECV:5000,reuseaddr OPEN:/datagrams,creat,append &
trap 'sleep 1; echo "bye from $RELEASE" | socat -T3 - TCP4:mirror:7002,connect-timeout=3; exit' TERM
sleep infinity &
wait $!
