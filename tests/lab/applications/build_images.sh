#!/bin/bash
# Builds the applications' images once, so that labs which start together need not each build them.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
. "$LAB_TREE/tests/lab/applications/lib.sh"
lab_begin 1
check "images from Debian's packages" applications_images 1
lab_end
