/**
 * Asks a floating address every 10 ms, and watches which hosts have it. Runs as a process of its own on the host of a
 * client, and writes one line for each answer and each change.
 *
 * Arguments: the address, then the name of each host and the id of a process in its network namespace, as `a=123`.
 */
import { readFileSync } from 'node:fs'
import { request } from 'node:http'

const ASK_MS = 10
const TIMEOUT_MS = 500
const LOOK_MS = 2

const [ip = '', ...given] = process.argv.slice(2)
const hosts = given.map(word => word.split('=')).map(([name = '', pid = '']) => ({ name, pid }))

const nowMs = (): number => Math.round(performance.timeOrigin + performance.now())
const write = (type: string, value: string): void => {
  process.stdout.write(`${nowMs()} ${type} ${value}\n`)
}

function ask(): void {
  const options = { host: ip, agent: false, signal: AbortSignal.timeout(TIMEOUT_MS) } as const
  request(options, answer => {
    let text = ''
    answer
      .setEncoding('utf8')
      .on('data', part => {
        text += part
      })
      .on('error', () => {})
      .on('end', () => write('answer', text.trim()))
  })
    .on('error', () => {})
    .end()
}

/** Where Linux lists the addresses of a host, and how it writes this one there. */
const [list, pattern] = ip.includes(':')
  ? (['if_inet6', new RegExp(`^${ipv6Digits()} `, 'm')] as const)
  : (['fib_trie', new RegExp(`\\|-- ${ip.replaceAll('.', '\\.')}\\n\\s+/32 host LOCAL`)] as const)

function ipv6Digits(): string {
  const [head = '', tail = ''] = ip.split('::').map(part =>
    part
      .split(':')
      .map(group => group.padStart(4, '0'))
      .join('')
  )
  return head.padEnd(32 - tail.length, '0') + tail
}

const hasAddress = (pid: string): boolean => pattern.test(readFileSync(`/proc/${pid}/net/${list}`, 'utf8'))

let before: string | null = null
/** A host that has the address both before and after another one was seen with it had it at the same time. */
function look(): void {
  const first = hosts.filter(({ pid }) => hasAddress(pid))
  const names = first.map(({ name }) => name).join()
  if (first.length > 1 && first.every(({ pid }) => hasAddress(pid))) write('overlap', names)
  if (names !== before) write('owners', names)
  before = names
}

setInterval(ask, ASK_MS)
setInterval(look, LOOK_MS)
process.stdin.on('end', () => process.exit()).resume()
