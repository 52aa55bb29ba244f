# Two replicas of an image whose tag moves. The first ones ignore their stop signal, and have to be killed.
. /probes/probe.sh
stop () { [ "$EDITION" = first ] || exit 0; }
start scaled

if [ "$run" -le 2 ]; then
  see 'variables: extends' 'echo $INHERITED'
  answered scaled
else
  see 'update: image with pull_policy always' 'echo $EDITION'
  answered updated scaled
fi
idle
