# The health checks. Each notes its time, and what it sees.
. /probes/probe.sh
echo $(id) "$PWD" $REPLACED $(tty) >> /tmp/check-context
echo "${CHOSEN_SHELL:-no}" >> /tmp/check-shell
age >> /tmp/checks
count=$(wc -l < /tmp/checks)

case $1 in
  late)
    [ "$count" -gt 2 ] || exit 1
    [ "$count" -gt 3 ] || tell peer passes its check ;;
  hanging)
    [ "$count" -gt 1 ] || { echo $$ > /tmp/hanging; exec sleep 3600; } ;;
  obedient)
    # It passes, then fails twice when told, and then hangs, so that the number of failures is exact.
    [ "$count" -gt 2 ] || exit 0
    [ "$count" -le 4 ] || exec sleep 3600
    await checks fail
    tell keyed fails its check
    exit 1 ;;
esac
