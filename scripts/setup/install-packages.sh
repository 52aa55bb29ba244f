#!/usr/bin/env bash
# Installs the named packages of Debian for the tests, as root. This may be a developer's own computer, so it removes
# no package, and leaves no new service running. Tests start their servers themselves.
set -euo pipefail
export DEBIAN_FRONTEND=noninteractive LC_ALL=C PATH=$PATH:/usr/sbin:/sbin

programs=() kernel=
for name; do
  if [[ $name = linux-image-* ]]; then kernel=$name; else programs+=("$name"); fi
done

has_service() { [ -e "/lib/systemd/system/$1.service" ]; }

# Debian starts these when it installs them. One that is there already is the developer's, and stays as it is.
absent=()
for service in docker-registry haproxy knot nginx pgbouncer postgresql prometheus ssh unbound; do
  has_service "$service" || absent+=("$service")
done

turn_off_new_services() {
  for service in "${absent[@]}"; do
    has_service "$service" || continue
    if [ -d /run/systemd/system ]; then
      # Ubuntu starts sshd from a socket.
      [ ! -e "/lib/systemd/system/$service.socket" ] || systemctl disable --now "$service.socket"
      systemctl disable --now "$service"
    else
      invoke-rc.d --quiet "$service" stop
      update-rc.d "$service" disable
    fi || echo "The service $service could not be turned off, and may listen on the network." >&2
  done
}

refuse_removals() {
  removed=$(apt-get install --simulate --no-install-recommends "${programs[@]}" 2>&1 | awk '/^Remv /{printf " %s", $2}')
  [ -n "$removed" ] || return 0
  echo "Nothing was installed, because the packages for the tests would remove:$removed" >&2
  if [ "$removed" = ' busybox' ]; then
    echo 'The tests need the same program, linked statically. To replace it: apt-get install busybox-static' >&2
  else
    echo 'Remove them yourself, or run the tests in a virtual machine.' >&2
  fi
  exit 1
}

# Installing the kernel would take half a minute and change how the machine boots; its files are enough.
unpack_kernel() (
  directory=$(mktemp -d) && trap 'rm --recursive "$directory"' EXIT && cd "$directory" &&
    apt-get download --quiet "$(apt-cache depends "$kernel" | sed -n 's/.*Depends: //p')" &&
    dpkg-deb --fsys-tarfile ./*.deb |
    tar --extract --directory=/ --keep-directory-symlink --wildcards ./boot '*/lib/modules'
)

install_all() {
  refuse_removals
  apt-get install --yes --quiet --no-remove --no-install-recommends -o DPkg::Lock::Timeout=600 "${programs[@]}" || return
  [ -z "$kernel" ] || unpack_kernel
}

# An installation that fails or is interrupted may have started some of them too.
trap turn_off_new_services EXIT
# A new machine has no lists of packages, or old ones.
install_all || { apt-get update --quiet && install_all; } || exit
