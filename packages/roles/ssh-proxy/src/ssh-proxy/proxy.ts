/**
 * The reconcile loop of the role `ssh-proxy`. It turns users and settings into the files of sshd, has the listener
 * reload them, and publishes what this node has applied. Access is always withdrawn before new access is granted.
 */
import { createHash } from 'node:crypto'
import { rm } from 'node:fs/promises'
import { setTimeout as delay } from 'node:timers/promises'
import { type Context, type Metric, type Problem, type Self, steadyNow } from '@hivemind/role'
import {
  type Endpoint as Address,
  firstAnswer,
  isOutOfSpace,
  LagGuard,
  readIfAny,
  replaceFileSync,
  SelfCheck
} from '@hivemind/system'
import { type Access, decideAccess, nextChange } from '../shared/access.ts'
import { decideAdmission } from '../shared/admission.ts'
import { USERS, type User } from '../shared/user.ts'
import { Withdrawals } from '../shared/withdrawals.ts'
import { addressOf, allTargets, type Config, groupsWithTargets } from './config.ts'
import { type Endpoint, isHidden, isOpenToAll, onlyAddressOf } from './discovery/endpoints.ts'
import { grantOf } from './gate/key-lines.ts'
import { type NodeState, saysCurrent } from './gate/node-state.ts'
import { partlyClosed } from './gate/targets.ts'
import { proxyMetrics } from './metrics.ts'
import { proxyProblems } from './problems.ts'
import { digestOf, endSession, FILES, LISTENER_VERSION, type ListenerSettings, readState } from './sessions.ts'
import { authorizedKeys, linesOfPresentKeys, refusedKeys, splitLines, withoutPatterns } from './sshd/files.ts'
import { hasSpaceForLogins, ProxyProbe } from './sshd/probe.ts'
import { revokeInPlace } from './sshd/revocation.ts'
import { prepareAccounts, removeAccounts, SshdSetup } from './sshd/setup.ts'
import { PROGRAM, Statistics } from './statistics.ts'
import { removePamService } from './system-accounts/pam.ts'
import type { SyncFacts, View } from './view.ts'

const APPLY_MS = 5_000
const POLL_MS = 10
/** When accounts that could not be created are tried again. */
const ACCOUNTS_RETRY_MS = 60_000

type ProxyContext = Context<Config, View>

const digests = new WeakMap<Access, string>()

export function digestOfAccess(access: readonly Access[]): string {
  const all = createHash('sha256')
  for (const one of access) {
    const digest = digests.get(one) ?? createHash('sha256').update(JSON.stringify(one)).digest('base64')
    digests.set(one, digest)
    all.update(digest)
  }
  return all.digest('hex').slice(0, 16)
}

/** authorized_keys, as a whole and by user. */
interface KeysFile {
  readonly text: string
  readonly lines: readonly string[]
}

export class SshProxy {
  /** Whether a quorum has confirmed the users since this process started. */
  #isConfirmed = false
  #facts: SyncFacts = { index: 0, digest: '', users: 0, allowed: 0, problem: '' }
  /** As it was written last. */
  #written: KeysFile = { text: '', lines: [] }
  #joined: KeysFile = { text: '', lines: [] }
  #isServing = false
  /** Whether the last change of users or settings did not fit on the disk. */
  #hasUnwrittenChange = false
  readonly #sshd = new SshdSetup()
  readonly #probe = new ProxyProbe()
  readonly #check = new SelfCheck()
  readonly #statistics = new Statistics()
  readonly #withdrawals = new Withdrawals()
  readonly #lagGuard = new LagGuard<Address>()

  /**
   * Users that were read from this node's disk may be out of date: somebody may have been disabled since then. Until a
   * quorum confirms them, a running sshd keeps those that it has, and none is started.
   */
  async reconcile({ degraded }: View, context: ProxyContext): Promise<void> {
    if (!this.#isConfirmed && !degraded) {
      await context.refresh()
      this.#isConfirmed = true
    }
    // Traffic is booked by this clock. By another one, a suspension could end before the period does.
    const now = steadyNow()
    const { view } = context
    const users = this.#withdrawals.apply(
      view.users,
      view.rows,
      { degraded: view.degraded, behind: context.behind },
      now
    )
    const next = nextChange(users, now)
    if (next < Infinity) context.again(Date.now() + next - now)
    if (!this.#isConfirmed && !context.config.admitUnconfirmed) return await this.#awaitQuorum(users, now, context)
    const access = decideAccess(users, context.config, now)
    const digest = digestOfAccess(access)
    try {
      await replaceOldListener(context)
      await this.#applyWithdrawals(this.#keyLinesFor(access), context)
      const accounts = await prepareAccounts(
        users.map(({ name }) => name),
        context.config
      )
      context.progress()
      if (accounts.problem !== '') context.again(Date.now() + ACCOUNTS_RETRY_MS)
      const { names } = accounts
      const served = names === null ? access : access.filter(({ name }) => names.has(name))
      await this.#apply(served, context)
      this.#hasUnwrittenChange = false
      const allowed = access.filter(({ refusal }) => refusal === null).length
      this.#facts = { index: context.index, digest, users: users.length, allowed, problem: accounts.problem }
    } catch (error) {
      if (context.signal.aborted) throw error
      this.#hasUnwrittenChange = isOutOfSpace(error)
      this.#facts = { ...this.#facts, problem: (error as Error).message.slice(0, 300) }
      if (this.#hasUnwrittenChange) await revokeInPlace(this.#keyLinesFor(access).join(''), context.process(PROGRAM))
      throw error
    } finally {
      this.#checkSpace()
      const endpoint = this.#endpoint(context)
      context.publish(USERS, { users: this.#facts, targets: groupsWithTargets(context.config), endpoint })
    }
    this.#isServing = true
    if (context.before === null) this.#statistics.renew()
    await this.publishSessions(context)
  }

  /** Users go on expiring, as they would without the restart. Nothing else changes in what a running sshd permits. */
  async #awaitQuorum(users: readonly User[], now: number, context: ProxyContext): Promise<void> {
    const isRunning = (await context.process(PROGRAM).status()).pid !== null
    context.report(
      `waiting for a quorum to confirm the users; admitting ${isRunning ? 'the last known users' : 'nobody'}`
    )
    const refused = new Set(users.filter(user => !decideAdmission(user, null, now).admitted).map(({ name }) => name))
    const present = splitLines(readIfAny(FILES.authorizedKeys) ?? '')
    await this.#applyWithdrawals(
      present.filter(line => !refused.has(grantOf(line).user)),
      context
    )
  }

  /**
   * Handle the broadcast that users were disabled, by ending their sessions before the log arrives. Only a voter is
   * trusted, because a compromised proxy could otherwise lock users out.
   */
  onWithdrawn(value: unknown, from: Self, { view, again }: ProxyContext): void {
    if (!view.isVoter(from.id)) return
    const names = this.#withdrawals.receive(value, view.rows, steadyNow())
    if (names.size === 0) return
    for (const connection of readState()?.connections ?? []) if (names.has(connection.user)) endSession(connection)
    again(Date.now()) // Remove their keys too, so that they cannot log in again.
  }

  /** Handle a broadcast of allowances. Only a voter is trusted, because a compromised proxy could delay reports. */
  onAllowances(value: unknown, from: Self, { view }: ProxyContext): void {
    if (view.isVoter(from.id)) this.#statistics.allowances.receive(value, view.rows)
  }

  /** Publish how full the node is, once it serves its users. */
  async publishSessions(context: ProxyContext): Promise<void> {
    const { allowed, users } = this.#facts
    // After a restart on a full disk, the offer of the last process must be withdrawn.
    if (!this.#isServing && !this.#hasUnwrittenChange) return
    await this.#statistics.publishSessions(context, `${allowed} of ${users} users may log in`)
  }

  /** A node that stays behind would admit users who were disabled meanwhile. Its open sessions stay. */
  async checkLag({ behind, degraded, self, view, config: { port } }: ProxyContext): Promise<void> {
    const peers = (): readonly Address[] =>
      view
        .proxies()
        .filter(proxy => proxy.id !== self.id && isOpenToAll(proxy))
        .flatMap(({ endpoint }) => (endpoint?.host == null ? [] : { host: endpoint.host, port }))
    this.#lagGuard.update({ behind, degraded }, { peers, isCurrent: saysCurrent })
    const { stepsAside } = this.#lagGuard
    this.#statistics.stepsAside = stepsAside
    const state: NodeState = stepsAside ? 'aside' : behind || !this.#isConfirmed ? 'behind' : 'current'
    // The probe reports a listener that does not answer.
    await firstAnswer({ path: FILES.socket }, `node ${state}\n`).catch(() => {})
  }

  reportConnections(context: ProxyContext): void {
    if (this.#isServing) this.#statistics.reportConnections(context)
  }

  async publishUsage(context: ProxyContext): Promise<void> {
    this.#statistics.restore(context.view.keptCounts(), context)
    await this.#statistics.publishUsage(context, this.#isConfirmed && !context.degraded)
  }

  async probe(): Promise<void> {
    if (!this.#isServing) return
    this.#checkSpace()
    await this.#check.run(async () => await this.#probe.run())
  }

  #checkSpace(): void {
    this.#statistics.lacksSpace = this.#hasUnwrittenChange || !hasSpaceForLogins()
  }

  problems({ self, view, config }: ProxyContext): readonly Problem[] {
    const { load, lacksSpace, stepsAside } = this.#statistics
    const areAllFull = load !== null && !lacksSpace && !stepsAside && view.candidates(load).length === 0
    return proxyProblems({
      node: self.name,
      isWaiting: !this.#isConfirmed && !config.admitUnconfirmed,
      failure: this.#facts.problem,
      ...this.#sshd.problems,
      areAllFull,
      pool: areAllFull ? view.proxyPool() : undefined,
      probe: this.#check.failure,
      lacksTargets: view.users.length > 0 && allTargets(config).length === 0,
      partlyClosed: partlyClosed(allTargets(config), view.adminNetworks),
      isDraining: view.isDraining,
      hidden: !isHidden(config, self.name, view)
        ? undefined
        : {
            address: onlyAddressOf(config, self.name, view) ?? view.host ?? '',
            port: config.port,
            isOffered: !view.hasOpenProxy(),
            isChosen: onlyAddressOf(config, self.name, {}) !== undefined
          }
    })
  }

  metrics(): readonly Metric[] {
    return proxyMetrics(this.#statistics.load, this.#statistics.bytes)
  }

  /** The host key stays, so that clients see no warning when the role is enabled again. */
  async cleanUp(context: ProxyContext): Promise<void> {
    for (const file of [FILES.authorizedKeys, FILES.refusedKeys, FILES.settings, FILES.sshdConfig, FILES.socket])
      await rm(file, { force: true })
    await removePamService(FILES.sharedSshd)
    await removeAccounts()
    await this.#statistics.countUnreported(context)
  }

  #endpoint({ config, self, view }: ProxyContext): Endpoint | null {
    return (
      this.#sshd.identity && {
        ...this.#sshd.identity,
        host: onlyAddressOf(config, self.name, view) ?? view.host ?? null,
        isHidden: isHidden(config, self.name, view),
        isDraining: view.isDraining
      }
    )
  }

  /**
   * End what is not permitted any more, before accounts and sshd are prepared, which may take long or fail. Nobody gets
   * access here.
   */
  async #applyWithdrawals(lines: readonly string[], context: ProxyContext): Promise<void> {
    const present = readIfAny(FILES.authorizedKeys)
    const settings = readIfAny(FILES.settings)
    if (present === null || settings === null) return
    const left = linesOfPresentKeys(lines, present === this.#written.text ? this.#written.lines : splitLines(present))
    if (this.#textOf(left) === present || (await context.process(PROGRAM).status()).pid === null) return
    await this.#applyFiles(left, settings, context)
  }

  async #apply(access: readonly Access[], context: ProxyContext): Promise<void> {
    const { config, self, view } = context
    const address = addressOf(config, self.name, view.address ?? null)
    if (address === null)
      throw new Error(
        'address is "node", but this node advertises no IP address; set one with the role\'s "address" setting'
      )
    const { port, connectionsMax, pendingPerSource, sessionsPerSource, sessionsPerUser, deny, forwardLogDays } = config
    const sshd = await this.#sshd.write(refusedKeys(access), context)
    const settings: ListenerSettings = {
      port,
      address,
      connectionsMax,
      deny,
      forwardLogDays,
      ...sshd,
      adminNetworks: view.adminNetworks
    }
    const text = JSON.stringify({ ...settings, pendingPerSource, sessionsPerSource, sessionsPerUser })
    await this.#applyFiles(this.#keyLinesFor(access), text, context)
    const problem = readState()?.problem ?? ''
    if (problem !== '') throw new Error(problem)
  }

  #keyLinesFor(access: readonly Access[]): readonly string[] {
    return authorizedKeys(this.#sshd.problems.guard === '' ? access : withoutPatterns(access))
  }

  #textOf(lines: readonly string[]): string {
    if (this.#joined.lines !== lines) this.#joined = { text: lines.join(''), lines }
    return this.#joined.text
  }

  /** Resolves when the listener has the new files, and has ended the sessions that they do not permit any more. */
  async #applyFiles(lines: readonly string[], settings: string, context: ProxyContext): Promise<void> {
    const text = this.#textOf(lines)
    this.#written = { text, lines }
    const changed = (
      [
        [FILES.authorizedKeys, text],
        [FILES.settings, settings]
      ] as const
    ).filter(([path, content]) => readIfAny(path) !== content)
    for (const [path, content] of changed) replaceFileSync(path, content, { durable: false })
    const program = context.process(PROGRAM)
    const { pid } = await program.status()
    const started = await program.start()
    const digest = digestOf(text, settings)
    const state = readState()
    // On a full disk the state may be stale, so its digest alone does not prove that the listener has these files.
    const isApplied = changed.length === 0 && state?.applied === digest && state.problem === ''
    if (started.pid === pid && !isApplied) await program.signal('SIGHUP')
    const endMs = performance.now() + APPLY_MS
    while (readState()?.applied !== digest) {
      if (performance.now() > endMs)
        throw new Error(`the listener (pid ${started.pid}) did not read the users in ${APPLY_MS} ms`)
      await delay(POLL_MS, undefined, { signal: context.signal })
    }
  }
}

/**
 * Replace a listener of another version. SIGTERM would end its sessions, while SIGKILL leaves them to its successor.
 */
async function replaceOldListener({ process, signal }: ProxyContext): Promise<void> {
  const state = readState()
  if (state === null || state.version === LISTENER_VERSION) return
  const program = process(PROGRAM)
  if ((await program.status()).pid !== state.pid) return
  await program.signal('SIGKILL')
  while ((await program.status()).pid === state.pid) await delay(POLL_MS, undefined, { signal })
  await program.start()
}
