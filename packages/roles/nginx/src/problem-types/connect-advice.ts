/** What can explain a failed connection to an instance, by the error of connect(2) and where the instance is. Pure. */
import { type Step, step } from '@hivemind/role'

export const HANG_ADVICE = step(
  'If the application hangs, restart it. A replica with a healthcheck is restarted automatically.'
)
const TUNNEL_ADVICE = step('Both ends must allow UDP port 7457, and forward packets on the hn* interfaces.')
const THERE = 'On the balancers that report this,'

/** With these errors no packet has left the balancer, so they say nothing about the instance or the network. */
const SHORTAGES = [
  {
    error: /\bEADDRNOTAVAIL\b/,
    lacks: 'a free local port or a source address',
    advice: step(
      `${THERE} see what uses the ports (`,
      ['ss', '-tanp'],
      '), widen net.ipv4.ip_local_port_range, or restore the address.'
    )
  },
  {
    error: /\bEMFILE\b/,
    lacks: 'file descriptors',
    advice: step(`${THERE} raise the agent's LimitNOFILE, and restart the agent.`)
  },
  {
    error: /\bENFILE\b/,
    lacks: 'file descriptors',
    advice: step(`${THERE} stop the process that has so many files open, or raise fs.file-max.`)
  },
  {
    error: /\b(ENOBUFS|ENOMEM)\b/,
    lacks: 'kernel memory',
    advice: step(`${THERE} see which memory or table is full (`, ['dmesg'], ').')
  }
] as const

export const shortageOf = (failure: string): { readonly lacks: string; readonly advice: Step } | undefined =>
  SHORTAGES.find(({ error }) => error.test(failure))

export const isRefusal = (failure: string): boolean => failure.includes('ECONNREFUSED')

interface Attempt {
  readonly failure: string
  readonly host: string
  readonly node: string
  /** Whether the instance is on the node of the balancer. */
  readonly isLocal: boolean
  readonly isReplica: boolean
}

/** The remedy for a connection that was neither accepted nor refused. */
export function pathAdvice({ failure, host, node, isLocal, isReplica }: Attempt): readonly Step[] {
  // A missing route gives the first error, and routes of the types prohibit and blackhole give the next two.
  if (/\b(ENETUNREACH|EACCES|EINVAL|EPERM)\b/.test(failure))
    return [step(`${THERE} check the route (`, ['ip', 'route', 'get', host], ') and the firewall.')]
  const path = isLocal
    ? [
        step(`Even the balancer on ${node} itself cannot connect.`),
        step('There, check the route (', ['ip', 'route', 'get', host], '),'),
        step('the neighbour entry (', ['ip', 'neigh', 'show', host], ')'),
        step('and the firewall (', ['nft', 'list', 'ruleset'], ').')
      ]
    : [step(`Check the network and the firewalls between ${node} and the balancers that report this.`)]
  const mayHang = !failure.includes('EHOSTUNREACH')
  return [...path, ...(isReplica && !isLocal ? [TUNNEL_ADVICE] : []), ...(mayHang ? [HANG_ADVICE] : [])]
}
