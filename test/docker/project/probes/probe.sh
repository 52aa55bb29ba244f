# What all probes share. Commands are given as text, so that they can have pipes.

# see QUESTION COMMAND: the answer is what the command prints, in one line.
see () { answer=$(eval "$2" 2>&1); set -f; echo "@ $1 =" $answer; set +f; }
# whether QUESTION COMMAND: the answer is yes or no. The command has the streams of the service.
whether () { if eval "$2"; then echo "@ $1 = yes"; else echo "@ $1 = no"; fi; }
# try QUESTION COMMAND: the answer is "works", or the error of the system.
try () { if answer=$(eval "$2" 2>&1); then echo "@ $1 = works"; else echo "@ $1 = ${answer##*: }"; fi; }

# See witness.ts.
tell () { echo "tell $*" | nc 198.18.0.1 7000; }
await () { echo "await $*" | nc 198.18.0.1 7000; }

start () {
  service=$1
  for signal in HUP INT QUIT USR1 TERM; do trap "tell $service gets $signal; stop" $signal; done
  run=$(tell "$service starts")
}
stop () { tell "$service stops"; exit 0; }
answered () { echo "$* has answered"; [ -z "$service" ] || tell "$* has answered"; }
exit_when_told () { await "run $run of $service exits" & wait $!; exit "$1"; }
idle () { while :; do sleep 3600 & wait $!; done; }
trap 'exit 0' TERM

# For what is bound to happen, however busy the host is.
eventually () { for _ in $(seq 150); do eval "$1" > /dev/null 2>&1 && return; sleep 1; done; return 1; }

status () { ${2:-cat} /proc/self/status | sed -n "s/^$1:\s*//p"; }
# cgroup FILE_OF_V2 FILE_OF_V1
cgroup () { cat "/sys/fs/cgroup/$1" 2> /dev/null || cat "/sys/fs/cgroup/$2"; }
memory_limit () { cgroup memory.max memory/memory.limit_in_bytes | sed -E 's/^[0-9]{19}$/max/'; }
cpu_quota () { cgroup cpu.max cpu/cpu.cfs_quota_us | sed 's/ .*//; s/^-1$/max/'; }
pids_limit () { cgroup pids.max pids/pids.max; }
mounted () { grep " $1 " /proc/mounts | tail -n 1 | cut -d ' ' -f 3,4 | grep -oE '^\w+|\b(r[ow]|no(suid|dev|exec))\b'; }
size_kib () { echo $(($(stat -f -c '%b * %S' "$1") / 1024)); }
owner () { stat -L -c '%u:%g %a' "$@"; }
addresses () { nslookup -type=a "$1." $2 2> /dev/null | sed -n '/^Name/,$s/^Address: //p' | sort -u; }
page () { wget -q -O - "http://$1/"; }
devices () { ip -o link show up | sed -E 's/^[0-9]+: (\w+).*/\1/' | sort; }
# In hundredths of a second.
age () { echo $(($(sed 's/ .*//; s/\.//' /proc/uptime) - $(cut -d ' ' -f 22 /proc/1/stat))); }
# system_call NUMBER_ON_X86_64 NUMBER_ON_ARM64: with zeros as arguments, only the filter answers EPERM or ENOSYS.
system_call () {
  [ "$(uname -m)" = x86_64 ] || shift
  perl -e 'print syscall(0 + shift, 0, 0, 0, 0, 0, 0) < 0 && ($! == 1 || $! == 38) ? "refused" : "allowed"' "$1"
}
