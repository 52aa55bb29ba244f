/**
 * `hivemind join`: starts a new agent on this machine, and shows each step until it is a member of the cluster.
 *
 * With `--explain`, the agent only runs its join preflight, whose results become a list of checks for each peer.
 */
import type { Client, Joining, Status } from '@hivemind/api'
import type { JoinTokenText } from '@hivemind/api/internal'
import {
  areCompatible,
  type ErrorDetails,
  EXIT,
  type ExitCode,
  HivemindError,
  isOlder,
  isSignedToken,
  OLDEST_NEIGHBOUR,
  shellWord
} from '@hivemind/base'
import { type Context, defineCommand, errorOf, pause, throwIfInterrupted, usageError } from '@hivemind/command'
import { type Check, type CheckRow, capabilities, check, checksText, missingText } from '@hivemind/command/health'
import { readText } from '@hivemind/command/input'
import { removeSettings, runOffline, stopAgents } from '@hivemind/command/local-agent'
import { bar, errorFromProblem, formatCount, formatDuration, type Progress } from '@hivemind/command/output'
import { addressSettings, assertReachable, checkedAddresses, explainIpv6 } from '../../agent/address-options.ts'
import {
  checkedName,
  cleanUpAndThrow,
  defaultName,
  newAgentOptions,
  settingsFrom,
  startNewAgent,
  waitUntilAnswering
} from '../../agent/first-start.ts'
import { exitError, type StartedAgent } from '../../agent/start.ts'
import { waitForSetup } from '../../cluster/preparation.ts'
import { adviseRotation, waitForVoterChange } from '../../cluster/voters.ts'
import { VERSION } from '../../version.ts'

const POLL_MS = 60

export const join = defineCommand({
  name: 'join',
  about: 'Join a cluster.',
  details:
    'PEER can be any node of the cluster. With a token, the node joins immediately; without one, an admin must ' +
    'approve it with hivemind join-request approve. The command then waits until other nodes provide the ' +
    'capabilities that the roles of this node need to start (bootstrapRequires), and until the roles that prepare ' +
    'nodes have set it up. Exit code 8 means that --wait timed out. Ctrl-C stops the wait; the agent keeps running in the background.',
  examples: [
    'hivemind join 10.0.0.5:7400 --token hmj_...',
    'hivemind join 127.0.0.1:7400 --token-file t --name b --data-dir ./b --listen 127.0.0.1:7401 --voter',
    'hivemind join 10.0.0.5:7400 --token-file t --replace px-09',
    'hivemind join 10.0.0.5:7400 --cluster 3f2a9c51d07e4b68 --detach',
    'hivemind join 10.0.0.5:7400 --token-file t --explain'
  ],
  operands: [{ name: 'PEER', about: 'host[:port] of a node in the cluster. Several are tried in turn.', many: true }],
  isLocal: true,
  options: {
    ...newAgentOptions,
    token: {
      kind: 'text',
      value: 'T',
      about: 'Join token. Other users of this machine may see it in the process list; --token-file avoids that.'
    },
    'token-file': { kind: 'text', value: 'FILE', about: 'File with the join token, or - for stdin.' },
    cluster: {
      kind: 'text',
      value: 'ID',
      about: 'Without a token: join only the cluster with this ID, as shown by hivemind status in that cluster.'
    },
    voter: { kind: 'flag', about: 'Join as a voter.' },
    replace: {
      kind: 'text',
      value: 'NAME',
      about: 'Replace an unreachable node and take over its name. The old identity becomes invalid.'
    },
    wait: { kind: 'duration', value: 'TIME', default: '5m', about: 'Maximum time to wait until the node is ready.' },
    detach: { kind: 'flag', about: 'Return without waiting.' },
    explain: { kind: 'flag', about: 'Only check whether a join through each PEER would succeed, step by step.' }
  },
  async run({ options, operands }, context) {
    const peers = operands.flatMap(text => checkedAddresses(text, 'PEER'))
    await assertReachable(addressSettings(options), peers)
    const text = tokenText(options)
    const token = text === null ? null : await readToken(text)
    const named = { ...options, name: nameOf(options) }
    const replaces = options.replace !== undefined
    warnOfUnverifiedPeer(context, token, options.cluster)
    if (options.explain) return await checkJoin(context, peers, text, token, { ...named, replaces })
    const settings = settingsFrom(named, {
      type: 'join',
      peers,
      voter: options.voter,
      ...(replaces ? { replaces } : {}),
      ...(options.cluster === undefined ? {} : { cluster: options.cluster }),
      ...(text === null ? {} : { tokenFile: 'join-token' })
    })
    const { dataDir } = context.location
    const started = await startNewAgent(dataDir, settings, text)
    try {
      const client = await waitUntilAnswering(context, dataDir, started, options.wait)
      if (options.detach) return showDetached(context, started, await client.status())
      const beganMs = performance.now()
      const status = await followJoin(context, client, started, token, options.wait)
      tellOfNat(context, status, options.voter)
      if (options.voter) await waitForVoterChange(context, client, status, 'voter', options.wait)
      if (options.voter && replaces) adviseRotation(context, `the former ${status.name}, if it voted,`)
      await waitForSetup(context, client, status, { waitMs: options.wait, untilMs: beganMs + options.wait })
      context.progress.done(`ready in ${formatDuration(performance.now() - beganMs)}`)
      return showJoined(context, client, started, status)
    } catch (error) {
      const isUnreached = error instanceof HivemindError && error.code === 'HIVE_JOIN_UNREACHABLE'
      const explained = isUnreached ? new HivemindError(explainIpv6(error.details, peers)) : error
      return cleanUpAndThrow(dataDir, started, explained)
    }
  }
})

/** Warn if a stranger at a mistyped address could take over this node, or reuse its token. */
function warnOfUnverifiedPeer(context: Context, token: JoinTokenText | null, cluster: string | undefined): void {
  if (token !== null && cluster !== undefined && cluster !== token.cluster)
    throw usageError(`--cluster ${cluster} conflicts with the token, which is for cluster ${token.cluster}`)
  if (token === null && cluster === undefined)
    context.progress.hint(
      'this node joins whichever cluster answers at PEER; specify the expected cluster with --cluster ID'
    )
  if (token !== null && !isSignedToken(token.id))
    context.progress.hint('this join token was made for release 0.1.0, so any server at PEER could reuse it')
}

function tellOfNat({ progress }: Context, { name, observedAddress }: Status, isVoter: boolean): void {
  if (observedAddress === undefined) return
  progress.done(`behind NAT, seen as ${observedAddress}; this node dials the voters, and needs no open port`)
  if (isVoter)
    progress.hint(`a node behind NAT should not vote, since other voters cannot dial it: hivemind cp remove ${name}`)
}

/** Check a join without starting the agent, writing anything or using the token. */
async function checkJoin(
  context: Context,
  peers: readonly string[],
  text: string | null,
  token: JoinTokenText | null,
  {
    name,
    listen,
    advertise,
    voter,
    replaces
  }: {
    name: string | undefined
    listen: string | undefined
    advertise: string | undefined
    voter: boolean
    replaces: boolean
  }
): Promise<ExitCode> {
  const claim = { name: checkedName(name ?? defaultName()), ...addressSettings({ listen, advertise }) }
  const request = { type: 'look', peers, ...claim, voter, replaces, token: text }
  const probes = await runOffline<readonly PeerProbe[]>(context, request)
  const groups = probes.map(probe => peerChecks(probe, { token, voter }))
  context.output.show({
    kind: 'CheckList',
    items: groups.flat(),
    text: style => groups.map(checks => checksText(checks, style)).join('\n\n')
  })
  return preflightExitCode(probes)
}

/** With `--replace`, the node takes over that name. */
function nameOf({ name, replace }: { name: string | undefined; replace: string | undefined }): string | undefined {
  if (replace === undefined || name === undefined || name === replace) return replace ?? name
  throw usageError(
    `--replace "${replace}" conflicts with --name "${name}"`,
    'Remove --name: the node takes over the old name.'
  )
}

function tokenText(options: { token: string | undefined; 'token-file': string | undefined }): string | null {
  const { token, 'token-file': path } = options
  if (token !== undefined && path !== undefined) throw usageError('--token and --token-file cannot be used together')
  return path === undefined ? (token?.trim() ?? null) : readText(path).trim()
}

async function readToken(text: string): Promise<JoinTokenText> {
  const { decodeJoinToken } = await import('@hivemind/api/token') // The rest is loaded while the agent starts.
  return decodeJoinToken(text)
}

/** Show the progress until the node is ready. */
async function followJoin(
  context: Context,
  client: Client,
  started: StartedAgent,
  token: JoinTokenText | null,
  waitMs: number
): Promise<Status> {
  const {
    progress,
    location: { dataDir },
    io: { stop }
  } = context
  const steps = new JoinSteps(progress, token)
  const hint = `The agent is still running, pid ${started.pid}. Check it with: hivemind status --data-dir ${shellWord(dataDir)}`
  const until = performance.now() + waitMs
  for (;;) {
    if (started.ended() !== null) {
      const death = exitError(dataDir, started)
      progress.failed(`${steps.current}: ${death.message}`)
      throw new HivemindError(death)
    }
    const status = await readStatus(client)
    if (status !== null && (await isReady(context, started, steps, status))) return status
    if (performance.now() > until) throw new HivemindError(timeoutError(steps, formatDuration(waitMs), hint))
    await Promise.race([pause(POLL_MS, stop), started.whenEnded])
    throwIfInterrupted(stop, hint)
  }
}

/** Explain why the node is not ready yet. */
function timeoutError({ current, lacks }: JoinSteps, waited: string, next: string): ErrorDetails {
  if (lacks.length === 0)
    return errorOf('HIVE_CLI_WAIT_OVER', `not ready after ${waited}, at step ${current}`, { hint: next })
  const message = `this node has joined, but after ${waited} no reachable node provides ${missingText(lacks)}`
  const hint =
    'Enable a role with that capability on another node: hivemind role enable ROLE --on NAME; or start ' +
    `the node that has one: hivemind role list. ${next}`
  return errorOf('HIVE_CLI_LACKS', message, { hint })
}

/** Show the step in a status. @throws {HivemindError} when the cluster rejected the join */
async function isReady(context: Context, started: StartedAgent, steps: JoinSteps, status: Status): Promise<boolean> {
  const { joining, phase, cluster, appliedIndex } = status
  if (joining !== null) steps.update(joining, status.id)
  if (joining?.refusal != null) await failRejected(context, started, errorFromProblem(joining.refusal))
  if (phase !== 'member' || (joining !== null && joining.step !== 'ready')) return false
  // The node was ready at the first poll.
  const places = { appliedIndex, targetIndex: appliedIndex, lacks: [] }
  const peer = status.source.from ?? 'a peer'
  const clusterName = cluster?.name ?? ''
  if (joining === null)
    steps.update({ step: 'ready', peer, clusterName, request: '', ...places, refusal: null }, status.id)
  return true
}

/** Null while the agent does not answer; the caller checks whether it has exited. */
async function readStatus(client: Client): Promise<Status | null> {
  try {
    return await client.status()
  } catch (error) {
    if (error instanceof HivemindError && (error.details.exit === EXIT.unreachable || error.details.retry === 'yes'))
      return null
    throw error
  }
}

/** The agent exits after a rejection. Make sure of it, and clean up the directory for another try. */
async function failRejected(
  context: Context,
  started: StartedAgent,
  error: ReturnType<typeof errorFromProblem>
): Promise<never> {
  await Promise.race([started.whenEnded, pause(3_000, context.io.stop)])
  if (started.ended() === null)
    await stopAgents(context, [{ dataDir: context.location.dataDir, pid: started.pid }], 5_000, 'fail')
  removeSettings(context.location.dataDir)
  throw new HivemindError(error)
}

function showDetached(context: Context, started: StartedAgent, { name, id }: Status): ExitCode {
  const { dataDir } = context.location
  context.output.show({
    kind: 'Joining',
    item: { name, id, pid: started.pid, dataDir },
    text: () => `${name} is joining, pid ${started.pid}, node ID ${id}`
  })
  context.progress.hint(`check its progress with: hivemind status --data-dir ${shellWord(dataDir)}`)
  return EXIT.ok
}

function showJoined(context: Context, client: Client, started: StartedAgent, status: Status): ExitCode {
  const { dataDir } = context.location
  const item = {
    name: status.name,
    id: status.id,
    cluster: status.cluster,
    epoch: status.epoch,
    index: status.appliedIndex,
    listen: status.agent.listen,
    advertise: status.agent.advertise,
    dataDir,
    addr: client.addr,
    pid: started.pid
  }
  context.output.show({
    kind: 'Joined',
    item,
    text: () => `${status.name} joined ${status.cluster?.name}, epoch ${status.epoch}, pid ${started.pid}, ${dataDir}`
  })
  return EXIT.ok
}

const STEPS = ['reach', 'cluster', 'approval', 'catch-up', 'requires', 'ready'] as const
type Step = (typeof STEPS)[number]

/** Prints each step once, even if several were completed between two polls. */
export class JoinSteps {
  readonly #progress: Progress
  readonly #token: JoinTokenText | null
  #printedSteps = 0
  #request = ''
  #showedId = false
  #lacks: Joining['lacks'] = []

  constructor(progress: Progress, token: JoinTokenText | null) {
    this.#progress = progress
    this.#token = token
  }

  /** The current step, for an error message. */
  get current(): Step {
    return STEPS[this.#printedSteps] ?? 'ready'
  }

  /** Capabilities that the roles of this node are waiting for. */
  get lacks(): Joining['lacks'] {
    return this.#lacks
  }

  /** @param id the node ID of this node, for the admin who approves it */
  update(joining: Joining, id: string): void {
    if (joining.request !== '') this.#request = joining.request
    const lacked = this.#lacks
    this.#lacks = joining.lacks
    if (lacked.length > 0 && joining.lacks.length === 0) this.#progress.done(`${capabilities(lacked)} available`)
    if (joining.step === 'refused') {
      this.#progress.failed(`${this.current}: ${joining.refusal?.detail ?? 'refused'}`)
      return
    }
    const now = STEPS.indexOf(joining.step)
    while (this.#printedSteps < now) this.#printDone(STEPS[this.#printedSteps++] ?? 'ready', joining)
    if (joining.step === 'approval' && this.#token === null && this.#request !== '') this.#showId(id)
    if (joining.step === 'catch-up') this.#progress.advance(this.#stepText(joining.step, joining))
    else if (joining.step !== 'ready') this.#progress.step(this.#stepText(joining.step, joining))
  }

  /** Only the ID is proved to the cluster, so the admin compares it before approving the request. */
  #showId(id: string): void {
    if (this.#showedId) return
    this.#showedId = true
    this.#progress.print(`node ID ${id}`)
    this.#progress.hint(
      `compare it on a node of the cluster: hivemind join-request show ${this.#request}; then approve it: ` +
        `hivemind join-request approve ${this.#request}`
    )
  }

  #printDone(step: Step, joining: Joining): void {
    if (step === 'reach') this.#progress.done(`reached ${joining.peer}`)
    if (step === 'cluster') {
      this.#progress.done(`found cluster ${joining.clusterName}`)
      if (this.#token !== null) this.#progress.done(showToken(this.#token))
    }
    if (step === 'approval') this.#progress.done(`approved${this.#request === '' ? '' : `, request ${this.#request}`}`)
    if (step === 'catch-up') this.#progress.done(`caught up to index ${joining.targetIndex}`)
  }

  #stepText(step: Step, joining: Joining): string {
    if (step === 'reach') return `reaching ${joining.peer}`
    if (step === 'cluster') return `asking ${joining.peer} for its cluster`
    if (step === 'approval') return `waiting for approval${this.#request === '' ? '' : ` of request ${this.#request}`}`
    if (step === 'requires') return `joined; waiting for ${missingText(joining.lacks)}`
    const { appliedIndex, targetIndex, received: { statePercent = 100, index = 0 } = {} } = joining
    const { style } = this.#progress
    if (statePercent < 100) return `${bar(style, statePercent / 100)} receiving the state, ${statePercent}%`
    const done = Math.min(targetIndex, Math.max(appliedIndex, index))
    return `${bar(style, targetIndex === 0 ? 0 : done / targetIndex)} catching up ${formatCount(done)}/${formatCount(targetIndex)}`
  }
}

/** The control plane decides whether a token has expired, because the clock of this node may be wrong. */
function showToken({ id, expiresAt }: JoinTokenText): string {
  const left = expiresAt - Date.now()
  const shown = formatDuration(Math.abs(left))
  return `token ${id}, ${left > 0 ? `expires in ${shown}` : `expired ${shown} ago according to the local clock`}`
}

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
    readonly address?: { readonly result: 'reached' | 'unreached' | 'unchecked'; readonly reason: string }
  } | null
  readonly listenError: ErrorDetails | null
  readonly trouble: ErrorDetails | null
}

interface JoinRequestOptions {
  readonly token: JoinTokenText | null
  readonly voter: boolean
}

/** The checks of one peer in the order of the join, up to the first one that prevents the next. */
export function peerChecks(probe: PeerProbe, asked: JoinRequestOptions): Check[] {
  return probeRows(probe, asked).map(row => ({ ...check('peer', row), peer: probe.address }))
}

function probeRows(probe: PeerProbe, asked: JoinRequestOptions): CheckRow[] {
  const { address, resolved, connectMs, id, roundTripMs, shown } = probe
  const trouble = probe.trouble && explainIpv6(probe.trouble, [address])
  const ends = (name: string): CheckRow => [
    name,
    'failing',
    trouble === null ? 'no response' : `${trouble.code}: ${trouble.message}`,
    trouble?.hint ?? ''
  ]
  const rows: CheckRow[] = []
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
    admissionRow(shown, asked)
  ]
}

function clusterRows({ clusterName, cluster, epoch, degraded, version }: NonNullable<PeerProbe['shown']>): CheckRow[] {
  const named = `"${clusterName}" (${cluster}), epoch ${epoch}`
  return [
    degraded === ''
      ? ['cluster', 'ok', named]
      : [
          'cluster',
          'failing',
          `${named}, degraded: ${degraded}`,
          'A join needs a quorum: start the voters that are down.'
        ],
    [
      'version',
      areCompatible(version, VERSION) && !isOlder(version, OLDEST_NEIGHBOUR) ? 'ok' : 'failing',
      `${VERSION} on this node, ${version} on the peer`,
      'Install the same version as the cluster on this node.'
    ]
  ]
}

function clockRow({ clockAheadMs, roundTripMs }: PeerProbe): CheckRow {
  const ahead = clockAheadMs ?? 0
  const within = `± ${millis((roundTripMs ?? 0) / 2)}`
  const side = ahead < 0 ? 'behind' : 'ahead of'
  return [
    'clock',
    Math.abs(ahead) <= SKEW_MOST_MS + (roundTripMs ?? 0) / 2 ? 'ok' : 'warning',
    `the peer is ${formatDuration(Math.abs(ahead))} ${side} this node, ${within}`,
    'Synchronize the clocks with NTP; otherwise, times in logs and token expiry times are misleading.'
  ]
}

/** Whether others will reach this node. A peer of an early release does not say. */
function addressRows({ shown, listenError }: PeerProbe): CheckRow[] {
  if (listenError !== null) return [['address', 'warning', listenError.message, listenError.hint]]
  if (shown?.address === undefined) return []
  const { result, reason } = shown.address
  if (result === 'reached') return [['address', 'ok', 'the peer reaches this node at its advertised address']]
  if (result === 'unchecked') {
    return [
      [
        'address',
        'warning',
        `not checked: ${reason}`,
        'Behind NAT this is expected, and only a voter needs an open port. Otherwise choose the address with --advertise.'
      ]
    ]
  }
  return [
    [
      'address',
      'warning',
      `the peer cannot reach this node at its advertised address: ${reason}`,
      'Open the port in the firewall of this node, or choose the address with --advertise.'
    ]
  ]
}

function tokenRows({ cluster }: NonNullable<PeerProbe['shown']>, { token }: JoinRequestOptions): CheckRow[] {
  if (token === null) return []
  return [
    [
      'token',
      token.cluster === cluster ? 'ok' : 'failing',
      `${token.id}, for cluster ${token.cluster}`,
      'Use a peer of that cluster, or create a token on a node of this one: hivemind join-token create.'
    ]
  ]
}

function admissionRow({ error }: NonNullable<PeerProbe['shown']>, { token, voter }: JoinRequestOptions): CheckRow {
  if (error !== null) return ['join', 'failing', `${error.code}: ${error.message}`, error.hint]
  const as = voter ? 'as a voter' : 'as a member'
  if (token !== null) return ['join', 'ok', `would be accepted immediately, ${as}`]
  return [
    'join',
    'warning',
    `would wait for approval, ${as}`,
    'Use a token (hivemind join-token create), or approve the request on a node of the cluster: hivemind ' +
      'join-request approve.'
  ]
}

/** The exit code of a join through the best of the peers. */
export function preflightExitCode(probes: readonly PeerProbe[]): ExitCode {
  const codes = probes.map(({ shown, trouble }) => {
    if (shown === null) return trouble?.exit ?? EXIT.unreachable
    if (shown.error !== null) return shown.error.exit
    return shown.degraded === '' ? EXIT.ok : EXIT.degraded
  })
  return codes.find(code => code === EXIT.ok) ?? codes.find(code => code !== EXIT.unreachable) ?? EXIT.unreachable
}

const millis = (ms: number): string => (ms < 10 ? `${ms.toFixed(1)} ms` : formatDuration(ms))
