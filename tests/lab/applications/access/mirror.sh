#!/bin/sh
# Port 7000 tells a client its address, 7001 echoes, and 7002 records.
# shellcheck disable=SC2016 # socat sets the variable
address='SYSTEM:read -r line; echo $SOCAT_PEERADDR'
socat TCP4-LISTEN:7000,fork,reuseaddr "$address" &
socat TCP6-LISTEN:7000,fork,reuseaddr,ipv6only "$address" &
socat UDP4-RECVFROM:7000,fork "$address" &
socat TCP4-LISTEN:7001,fork,reuseaddr EXEC:cat &
exec socat -u TCP4-LISTEN:7002,fork,reuseaddr OPEN:/recorded,creat,append
