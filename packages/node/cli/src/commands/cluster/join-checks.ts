/** `hivemind join --explain`: turns the join preflight of the agent into checks for each peer. */
import type { JoinTokenText } from '@hivemind/api'
import { areCompatible, type ErrorDetails, EXIT, type ExitCode } from '@hivemind/base'
import { type Check, check, type Row } from '@hivemind/command/health'
import { formatDuration } from '@hivemind/command/output'
import { VERSION } from '../../version.ts'

/** A wrong clock does not prevent a join, because the leader checks the token. It does make logs misleading. */
const SKEW_MOST_MS = 1_000

/** Result of the preflight for one peer. */
export interface PeerProbe {
  readonly address: string
  readonly resolved: readonly string[] | null
  readonly connectMs: number | null
  readonly id: string | null
  readonly roundTripMs: number | null
  readonly clockAheadMs: number | null
  readonly shown: {
    readonly cluster: string
    readonly clusterName: string
    readonly epoch: number
    readonly leader: string | null
    readonly degraded: string
    readonly version: string
    readonly error: ErrorDetails | null
    readonly address?: { readonly result: 'reached' | 'unreached' | 'unchecked', readonly reason: string }
  } | null
  readonly listenError: ErrorDetails | null
  readonly trouble: ErrorDetails | null
}

export interface JoinRequestOptions {
  readonly token: JoinTokenText | null
  readonly voter: boolean
}

/** The checks of one peer in the order of the join, up to the first one that prevents the next. */
export function peerChecks (probe: PeerProbe, asked: JoinRequestOptions): Check[] {
  return steps(probe, asked).map(row => ({ ...check('peer', row), peer: probe.address }))
}

function steps (probe: PeerProbe, asked: JoinRequestOptions): Row[] {
  const { address, resolved, connectMs, id, roundTripMs, shown, trouble } = probe
  const ends = (name: string): Row =>
    [name, 'failing', trouble === null ? 'no response' : `${trouble.code}: ${trouble.message}`, trouble?.hint ?? '']
  const rows: Row[] = []
  if (resolved === null) return [ends('name')]
  rows.push(['name', 'ok', `${address} resolves to ${resolved.join(', ')}`])
  if (connectMs === null) return [...rows, ends('connection')]
  rows.push(['connection', 'ok', `TCP connected in ${millis(connectMs)}`])
  if (shown === null || id === null || roundTripMs === null) return [...rows, ends('agent')]
  rows.push(['agent', 'ok', `${id}, answered in ${millis(roundTripMs)}`])
  return [
    ...rows,
    ...clusterRows(shown),
    clockRow(probe),
    ...addressRows(probe),
    ...tokenRows(shown, asked),
    verdict(shown, asked)
  ]
}

function clusterRows ({ clusterName, cluster, epoch, degraded, version }: NonNullable<PeerProbe['shown']>): Row[] {
  const named = `"${clusterName}" (${cluster}), epoch ${epoch}`
  return [
    degraded === ''
      ? ['cluster', 'ok', named]
      : [
          'cluster', 'failing', `${named}, degraded: ${degraded}`,
          'A join needs a quorum: start the voters that are down.'
        ],
    [
      'version', areCompatible(version, VERSION) ? 'ok' : 'failing', `${VERSION} on this node, ${version} on the peer`,
      'Install the same version as the cluster on this node.'
    ]
  ]
}

function clockRow ({ clockAheadMs, roundTripMs }: PeerProbe): Row {
  const ahead = clockAheadMs ?? 0
  const within = `± ${millis((roundTripMs ?? 0) / 2)}`
  const side = ahead < 0 ? 'behind' : 'ahead of'
  return [
    'clock', Math.abs(ahead) <= SKEW_MOST_MS + (roundTripMs ?? 0) / 2 ? 'ok' : 'warning',
    `the peer is ${formatDuration(Math.abs(ahead))} ${side} this node, ${within}`,
    'Synchronize the clocks with NTP; otherwise, times in logs and the expiry of tokens are misleading.'
  ]
}

/** Whether others will reach this node. A peer of an early release does not say. */
function addressRows ({ shown, listenError }: PeerProbe): Row[] {
  if (listenError !== null) return [['address', 'warning', listenError.message, listenError.hint]]
  if (shown?.address === undefined) return []
  const { result, reason } = shown.address
  if (result === 'reached') return [['address', 'ok', 'the peer reaches this node at its advertised address']]
  const found = result === 'unreached' ? 'the peer cannot reach this node at its advertised address' : 'not checked'
  return [['address', 'warning', `${found}: ${reason}`,
    'Open the port in the firewall of this node, or choose the address with --advertise.']]
}

function tokenRows ({ cluster }: NonNullable<PeerProbe['shown']>, { token }: JoinRequestOptions): Row[] {
  if (token === null) return []
  return [[
    'token', token.cluster === cluster ? 'ok' : 'failing', `${token.id}, for cluster ${token.cluster}`,
    'Use a peer of that cluster, or create a token on a node of this one: hivemind join-token create.'
  ]]
}

function verdict ({ error }: NonNullable<PeerProbe['shown']>, { token, voter }: JoinRequestOptions): Row {
  if (error !== null) return ['join', 'failing', `${error.code}: ${error.message}`, error.hint]
  const as = voter ? 'as a voter' : 'as a member'
  if (token !== null) return ['join', 'ok', `would be accepted immediately, ${as}`]
  return [
    'join', 'warning', `would wait for approval, ${as}`,
    'Use a token (hivemind join-token create), or approve the request on a node of the cluster: hivemind ' +
      'join-request approve.'
  ]
}

/** The exit code of a join through the best of the peers. */
export function exitOf (probes: readonly PeerProbe[]): ExitCode {
  const codes = probes.map(({ shown, trouble }) => {
    if (shown === null) return trouble?.exit ?? EXIT.unreachable
    if (shown.error !== null) return shown.error.exit
    return shown.degraded === '' ? EXIT.ok : EXIT.degraded
  })
  return codes.find(code => code === EXIT.ok) ?? codes.find(code => code !== EXIT.unreachable) ?? EXIT.unreachable
}

const millis = (ms: number): string => ms < 10 ? `${ms.toFixed(1)} ms` : formatDuration(ms)
