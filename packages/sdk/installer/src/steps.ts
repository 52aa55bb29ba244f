/**
 * The installer, as shell functions that can each be run again. The boot script of a pool's machines and the commands
 * that work over ssh both begin with this text.
 *
 * The caller enters an empty directory, sets `retries`, and defines `report TEXT`, which tells somebody of a step that
 * fails or takes long.
 */
export const INSTALL_STEPS: string = String.raw`set -eu
umask 077
export DEBIAN_FRONTEND=noninteractive LC_ALL=C.UTF-8
# After apt, needrestart would restart services that have nothing to do with the installation.
export NEEDRESTART_SUSPEND=1

last_line() { tr '\r' '\n' < output | grep . | tail -n 1; }

# When dpkg fails, apt ends with a line that does not say why.
failure_line() { grep -m 1 -E '^dpkg.*(error|unable)' output || last_line; }

# step NAME ATTEMPTS COMMAND...
step() {
  name=$1 attempts=$2
  shift 2
  rm -f reported
  for attempt in $(seq "$attempts"); do
    while sleep 20 > /dev/null 2>&1 3>&1; do report "$name: takes long: $(last_line)"; done &
    watcher=$! status=0
    "$@" < /dev/null > output 2>&1 || status=$?
    kill "$watcher" || :
    cat output
    if [ "$status" = 0 ]; then
      [ ! -e reported ] || report "$name: done"
      return
    fi
    report "$name: attempt $attempt of $attempts has failed: $(failure_line)"
    [ "$attempt" = "$attempts" ] || sleep 5
  done
  return 1
}

# A new machine updates itself, and holds the locks of apt meanwhile. Its package lists may be empty or old, and a loss
# of power may have interrupted dpkg.
apt_install() (
  umask 022
  [ "$attempt" = 1 ] || { dpkg --force-confold --configure --pending; apt-get update; }
  apt-get -o DPkg::Lock::Timeout=60 install --yes --no-remove "$@"
)

# install_role_packages ATTEMPTS PACKAGE...
install_role_packages() {
  limit=$1 had_nginx=$(command -v nginx || :) outcome=0
  shift
  step 'install the packages of the roles' "$limit" apt_install --no-install-recommends --no-upgrade "$@" || outcome=1
  # Debian starts an nginx of its own, which takes the port of the role.
  [ "$had_nginx" = "$(command -v nginx || :)" ] ||
    step 'stop the nginx of Debian' 3 systemctl disable --now nginx || exit
  return "$outcome"
}

install_hivemind() { step 'install hivemind' "$retries" apt_install "$@" ./hivemind.deb; }

open_port() { step "open port $*" "$retries" ufw allow "$@"; }

# The names of the devices of guests' networks begin with hn.
admit_guests_to_ufw() {
  for rule in 'allow in' 'route allow in' 'route allow out'; do
    step 'let guests through' "$retries" ufw $rule on hn+
  done
}

# Docker makes the machine drop what it would forward. Our rules come last, so that those of Docker and of the admin
# still decide first, and Docker's service adds them again after a reboot.
admit_guests_beside_docker() {
  rules=
  for way in -i -o; do
    rules="$rules iptables -w -C FORWARD $way hn+ -j ACCEPT 2> /dev/null || iptables -w -A FORWARD $way hn+ -j ACCEPT;"
  done
  printf '[Service]\nExecStartPost=-/bin/sh -c "%s"\n' "$rules" > docker.conf
  install -D -m 644 docker.conf /etc/systemd/system/docker.service.d/hivemind.conf
  step 'let guests pass Docker' 3 sh -ec "systemctl daemon-reload; $rules"
}

# Rules of the firewall, links of services and what the scripts of packages write must survive a power cut.
sync_system() { sync --file-system /etc /var/lib; }

# Without --data, the sync of uutils flushes all disks instead of these files, and reports no error.
sync_files() { sync --data "$@"; }

join_cluster() { sync_system; step 'join the cluster' 1 hivemind join "$@"; }
`
