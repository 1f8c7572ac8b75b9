# The demo's image: Debian's static busybox and one line of text. tools/quickstart adds busybox to this folder.
FROM scratch
# By this label, `make quickstart-down` finds every version of the image.
LABEL swarmbox-demo=true
COPY busybox /bin/
COPY page.txt /www/
