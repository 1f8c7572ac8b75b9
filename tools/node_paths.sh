# shellcheck shell=bash disable=SC2034 # tools/isolate and tools/lab read these
# What a node and its engine keep on a machine, besides /run. Tests and their hosts must not see it.

NODE_FOLDERS=(/var/lib/swarmbox /var/lib/swarmbox-projects /var/lib/containerd /var/lib/containers /etc/docker)
NODE_SETTINGS=(/etc/default/swarmbox /etc/init.d/swarmbox {/etc,/usr/local/lib,/usr/lib,/lib}/systemd/system/swarmbox.service)
# Patterns for the rest of an installation.
NODE_INSTALLED=({/usr/local,/usr}/{bin/swarmbox,'bin/swarmbox-*',lib/docker/cli-plugins/docker-swarmbox,share/doc/swarmbox}
	'/etc/systemd/system/swarmbox*' '/etc/runlevels/*/swarmbox')
