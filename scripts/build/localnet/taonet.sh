#!/bin/bash
# The command `taonet` of the image. It finds the chain, for the entry point and for `docker exec` alike.

# The original keeps its chain below /tmp. The image of taonet 0.2.0 kept it in /data, so a volume there is used too.
home=/tmp/taonet
if [ -d /data/localnet ] || { [ ! -d $home/localnet ] && [ -w /data ] && grep -qs ' /data ' /proc/self/mounts; }; then
    home=/data
fi
export TAONET_HOME="${TAONET_HOME:-$home}"

# taonet opens only the networks of its own user, and that image did not run as root.
chain=$TAONET_HOME/localnet
if [ -d "$chain" ] && [ ! -O "$chain" ] && [ "$(id -u)" = 0 ]; then
    exec setpriv --reuid "$(stat -c %u "$chain")" --regid "$(stat -c %g "$chain")" --clear-groups /bin/taonet "$@"
fi
exec /bin/taonet "$@"
