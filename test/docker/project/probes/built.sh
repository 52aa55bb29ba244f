# What the Dockerfile has made.
. /probes/probe.sh
start built
httpd -p 8000

if [ "$run" = 1 ]; then
  echo "@ image: ENTRYPOINT, and CMD with SHELL = $(printf '[%s]' "$0" "$@")"
  see 'image: FROM with a target' 'echo ${STAGE-chosen}'
  see 'image: RUN' 'readlink /bin/ls; owner /tmp'
  see 'image: ONBUILD' 'echo $TRIGGERED'
  see 'image: ARG' 'echo $OF_ARG ${GIVEN-unset}'
  see 'image: ENV' 'echo $SPACED'
  see 'image: COPY with an owner' 'owner /probes/built.sh'
  see 'image: ADD of an archive' 'cat /etc/config.txt'
  see 'image: WORKDIR' 'pwd; owner .'
  see 'image: USER' id
  see 'image: VOLUME' 'owner /kept; cat /kept/seed'
  whether 'image: LABEL or MAINTAINER shows in a variable' 'env | grep -qE "conformance|nobody"'
  whether 'image: HEALTHCHECK runs' 'eventually "[ -s /tmp/checks ]"'
  see 'image: HEALTHCHECK uses SHELL' 'head -n 1 /tmp/check-shell'
  whether 'health: the first check waits for interval, with EXPOSE' '[ $(head -n 1 /tmp/checks) -ge 9900 ]'
  touch /kept/mark
  answered built
else
  whether 'update: keeps the VOLUME of any image' '[ -e /kept/mark ]'
  answered updated built
fi
exit_when_told 0
