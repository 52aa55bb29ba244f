/**
 * How the bytes of a connection are measured: the kernel counts them for each TCP socket (`tcp_info`, tcp(7)).
 *
 * `ss` reads the counters of open connections. The last ones are read by a shell that waits for sshd and has the same
 * socket: the kernel keeps the counters until the last process closes it, also when the client has reset the
 * connection. So they are complete whichever of our own processes was restarted, and no privileges are needed.
 */
import { resolve } from 'node:path'
import { run } from '@hivemind/system'

export const SHELL = '/bin/sh'
export const PERL = '/usr/bin/perl'
export const SS = '/usr/bin/ss'

/** `tcpi_bytes_acked` and `tcpi_bytes_received` of linux/tcp.h, by getsockopt(IPPROTO_TCP, TCP_INFO). */
const REPORT = `my ($sent, $received) = unpack 'x120 Q2', getsockopt STDIN, 6, 11;
print '{"bytes":', $sent + $received, "}\\n"`

/**
 * $1 is the file for the report, $2 its program, the rest the command. The shell outlives the signal that ends it.
 *
 * It ends the rest of its process group when sshd has exited. At `LoginGraceTime`, sshd ends the child that holds the
 * connection only if it leads the group itself (`grace_alarm_handler` in OpenSSH).
 */
const SCRIPT = `trap : TERM
file=$1 report=$2
shift 2
"$@"
trap '' TERM
kill -TERM -$$
exec ${PERL} -e "$report" >> "$file"`

/**
 * Arguments of a shell that runs sshd for the socket on stdin, and then appends its bytes to a file.
 *
 * @param prefix - the command that starts sshd, if any
 */
export const sessionArguments = (prefix: readonly string[], sshd: string, config: string, file: string): string[] => [
  '-c',
  SCRIPT,
  'ssh-session',
  resolve(file),
  REPORT,
  ...prefix,
  resolve(sshd),
  '-i',
  '-e',
  '-f',
  resolve(config)
]

/** One end of a connection, in the same form whether Node or `ss` tells it. */
export const endpointOf = (address: string, port: number | string): string =>
  `${address.replace(/[[\]]|%.*$/g, '').replace(/^::ffff:(?=\d+\.)/, '')} ${port}`

/** Names a connection by its two ends. */
export const connectionName = (local: string, remote: string): string => `${local} > ${remote}`

/** @returns the lines of `ss`, by the name of their connection */
function socketLines(output: string): ReadonlyMap<string, string> {
  return new Map(
    output.split('\n').flatMap((line): Array<[string, string]> => {
      const [, , , local, remote] = line.split(/\s+/)
      if (local === undefined || remote === undefined) return []
      const [one, other] = [local, remote].map(text => {
        const colon = text.lastIndexOf(':')
        return endpointOf(text.slice(0, colon), text.slice(colon + 1))
      }) as [string, string]
      return [[connectionName(one, other), line]]
    })
  )
}

async function runSs(ports: ReadonlySet<number>): Promise<string> {
  if (ports.size === 0) return ''
  const filter = [...ports].flatMap((port, index) => [...(index === 0 ? [] : ['or']), 'sport', '=', `:${port}`])
  return (await run(SS, ['-tnioHO', ...filter])).stdout
}

/** Describe the open connections to local ports. */
export const listSockets = async (ports: ReadonlySet<number>): Promise<ReadonlyMap<string, string>> =>
  socketLines(await runSs(ports))

const bytesOf = (line: string): number =>
  ['bytes_acked', 'bytes_received'].reduce(
    (sum, name) => sum + Number(new RegExp(` ${name}:(\\d+)`).exec(line)?.[1] ?? 0),
    0
  )

/** @returns bytes in both directions, by the name of the connection */
export const parseSockets = (output: string): ReadonlyMap<string, number> =>
  new Map([...socketLines(output)].map(([name, line]) => [name, bytesOf(line)]))

/** Measure the open connections to local ports. */
export const measureSockets = async (ports: ReadonlySet<number>): Promise<ReadonlyMap<string, number>> =>
  parseSockets(await runSs(ports))
