/**
 * The guard of a session: the parent of its sshd, which asks the listener before sshd opens a TCP connection.
 *
 * The kernel stops sshd in each connect(2) until the guard answers (seccomp_unotify(2), Linux 5.6). So the address that
 * is decided is the one that is used, whatever name or spelling the client gave. A firewall could not do that: it needs
 * root, and cannot tell users apart who share an account. If the guard or the listener is gone, connect(2) fails.
 *
 * It is written in Perl, because Node cannot make these system calls, and would need 30 MB for each session.
 */
import { run } from '@hivemind/system'
import { PERL } from '../accounting/socket-counters.ts'
import { FILES } from '../sessions.ts'

/** AUDIT_ARCH of linux/audit.h, and the numbers of connect, prctl and seccomp. */
const SYSTEM_CALLS: Partial<Record<NodeJS.Architecture, readonly number[]>> = {
  x64: [0xc000_003e, 42, 157, 317],
  arm64: [0xc000_00b7, 203, 167, 277]
}

const GUARD = String.raw`use strict; use Socket qw(:DEFAULT inet_ntop);
my ($arch, $connect, $prctl, $seccomp) = (${SYSTEM_CALLS[process.arch]?.join() ?? 'die "unknown processor\\n"'});
my ($pidfd_open, $pidfd_getfd, $RECEIVE, $SEND, $EACCES) = (434, 438, 0xc0502100, 0xc0182101, 13);
my ($LOAD, $IF_EQUAL, $RETURN, $NOTIFY, $ALLOW, $KILL) = (0x20, 0x15, 0x06, 0x7fc00000, 0x7fff0000, 0x80000000);
my $listener = pack_sockaddr_un('${FILES.socket}');

# The filter also holds for the guard, so addresses as long as that of the listener pass. No IP address is so long.
my $filter = pack '(S C C L)*',
  $LOAD, 0, 0, 4,   $IF_EQUAL, 0, 6, $arch,
  $LOAD, 0, 0, 0,   $IF_EQUAL, 0, 3, $connect,
  $LOAD, 0, 0, 32,  $IF_EQUAL, 1, 0, length $listener,
  $RETURN, 0, 0, $NOTIFY,  $RETURN, 0, 0, $ALLOW,  $RETURN, 0, 0, $KILL;
my $program = pack 'S x6 P', length($filter) / 8, $filter;
syscall($prctl, 38, 1, 0, 0, 0); # PR_SET_NO_NEW_PRIVS
my $calls = handle(syscall($seccomp, 1, 8, $program)) or die "seccomp: $!\n"; # SET_MODE_FILTER, FLAG_NEW_LISTENER
my $child = fork // die "fork: $!\n";
if ($child == 0) { exec @ARGV; die "$ARGV[0]: $!\n" }
my $exit = handle(syscall($pidfd_open, $child, 0)) or die "pidfd_open: $!\n";
while (1) {
  my ($ready, $call) = ('', "\0" x 80);
  vec($ready, fileno $_, 1) = 1 for $calls, $exit;
  select($ready, undef, undef, undef) > 0 or next;
  last if vec($ready, fileno $exit, 1);
  ioctl($calls, $RECEIVE, $call) or next;
  my ($id, @what) = unpack 'Q L x20 Q3', $call;
  my $answer = pack 'Q q l L', $id, 0, permitted(@what) ? (0, 1) : (-$EACCES, 0); # 1: FLAG_CONTINUE
  ioctl($calls, $SEND, $answer);
}
wait;
exit($? == 0 ? 0 : 1);

sub handle { my $file; $_[0] >= 0 && open($file, '<&=', $_[0]) ? $file : undef }

sub permitted {
  my ($pid, $fd, $pointer, $length) = @_;
  my $process = handle(syscall($pidfd_open, $pid, 0)) or return 0;
  my $socket = handle(syscall($pidfd_getfd, fileno $process, $fd, 0)) or return 0;
  open(my $memory, '<', "/proc/$pid/mem") or return 0;
  sysseek($memory, $pointer, 0) or return 0;
  sysread($memory, my $address, $length & 0xff) or return 0;
  my $family = sockaddr_family($address);
  # Only the resolver uses UDP.
  return 1 if $family == AF_UNIX || unpack('i', getsockopt($socket, SOL_SOCKET, SO_TYPE)) == SOCK_DGRAM;
  my ($port, $ip) = unpack $family == AF_INET ? 'x2 n a4' : 'x2 n x4 a16', $address;
  socket(my $asking, AF_UNIX, SOCK_STREAM, 0) or return 0;
  connect($asking, $listener) or return 0;
  send($asking, join(' ', 'connect', getpgrp, inet_ntop($family, $ip), "$port\n"), MSG_NOSIGNAL);
  return <$asking> eq "yes\n";
}`

/** The words before a command that is to be guarded. */
export const GUARD_COMMAND: readonly string[] = [PERL, '-e', GUARD, '--']

/** Gives up root as sshd does, and makes a call that the guard must examine and let pass. It names no address. */
const PROBE = String.raw`use Socket; use POSIX; setuid(65534) if $> == 0;
socket(my $socket, AF_INET, SOCK_DGRAM, 0); connect($socket, "\0" x 16) or die "cannot examine a process: $!\n"`

/** @returns why no guard works on this machine; empty if it does */
export const probeGuard = async (): Promise<string> =>
  await run(PERL, [...GUARD_COMMAND.slice(1), PERL, '-e', PROBE], { timeoutMs: 30_000 }).then(
    () => '',
    (error: Error) => error.message
  )
