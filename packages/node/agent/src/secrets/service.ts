/** The part of the agent that handles secrets: keeps the keys of a voter, and finds a voter for everything else. */
import { HivemindError } from '@hivemind/base'
import { clusterStatus, isDegraded } from '@hivemind/kernel'
import { AuditLog } from '../audit/audit-log.ts'
import type { VoterAccess } from '../calls/peer-calls.ts'
import type { CallsNamed, Handlers, Input, Output } from '../calls/table.ts'
import { askVoters } from '../calls/voters.ts'
import { errorOf } from '../errors.ts'
import type { AgentContext } from '../runtime/runtime.ts'
import { type KeyDirectory, Keyring } from './keyring.ts'
import { Secrets } from './secrets.ts'

/** Ask a voter: this node, then the leader, then the others. @throws {HivemindError} also HIVE_SECRET_NO_VOTER */
export type AskVoter = <Name extends CallsNamed<'secret-'>>(
  name: Name,
  input: Input<Name>,
  deadlineMs: number
) => Promise<Output<Name>>

/** Error codes after which the next voter is tried. */
const ELSEWHERE: ReadonlySet<string> = new Set(['HIVE_SECRET_LOCKED', 'HIVE_SECRET_NO_VOTER', 'HIVE_BUSY'])

const unreached = (cause: HivemindError | null): HivemindError =>
  new HivemindError(
    errorOf(
      'HIVE_SECRET_NO_VOTER',
      cause === null ? 'the cluster has no voter' : `no voter can be reached: ${cause.message}`
    )
  )

export class SecretService {
  readonly askVoter: AskVoter
  /** How to reach a voter. */
  readonly peers: VoterAccess
  /** Who used secrets here, and which calls were refused. */
  readonly audit: AuditLog
  readonly #secrets: Secrets
  readonly #keyring: Keyring

  /** @throws {HivemindError} HIVE_AGENT_KEY_OPEN, HIVE_AGENT_SETTINGS when the file of the keys cannot be used */
  constructor({ kernel, runtime, calls, log }: AgentContext, directory: KeyDirectory) {
    this.#keyring = new Keyring(directory)
    this.audit = new AuditLog(directory, log)
    const { self } = kernel
    const control = () => kernel.control
    const leader = () => clusterStatus(kernel).leader?.id ?? null
    this.#secrets = new Secrets({
      self,
      control,
      calls,
      log,
      leader,
      keyring: this.#keyring,
      request: async (request, deadlineMs) => await runtime.request(request, deadlineMs),
      catchUp: async timeoutMs => !isDegraded(kernel) && (await runtime.tryCatchUp(timeoutMs))
    })
    this.peers = { calls, leader, voters: () => control().voters.filter(id => id !== self) }
    this.askVoter = async (name, input, deadlineMs) => {
      const signal = AbortSignal.timeout(deadlineMs)
      const search = { voters: control().voters, first: [self, leader()], unreached, elsewhere: ELSEWHERE }
      try {
        return await askVoters(search, async id => await calls.ask(id, name, input, signal))
      } catch (error) {
        if (error instanceof HivemindError || !signal.aborted) throw error
        const message = `no voter answered within ${deadlineMs} ms`
        throw new HivemindError(errorOf('HIVE_SECRET_NO_VOTER', message, { changed: 'unknown' }))
      }
    }
    runtime.appliedIndex.onStateChanged(() => {
      this.#secrets.keys.reconcile()
      this.#secrets.rotation.reconcile()
    })
  }

  readonly handlers: Handlers<CallsNamed<'secret-'>> = {
    'secret-set': request => this.#secrets.set(request),
    'secret-rotate': request => this.#secrets.rotate(request),
    'secret-found': () => this.#secrets.found(),
    'secret-unlock': request => this.#secrets.unlock(request),
    'secret-readable': () => this.#secrets.readable(),
    'secret-read': (request, from) => this.#secrets.read(request, from),
    'secret-write': (request, from) => this.#secrets.write(request, from),
    'secret-keys': request => this.#secrets.keys.give(request),
    'secret-keys-take': (request, from) => this.#secrets.keys.take(request, from)
  }

  recoveryKeys(): readonly string[] {
    return this.#secrets.recoveryKeys()
  }

  /**
   * Give the keys to the other voters, before this voter leaves the cluster.
   *
   * @throws {HivemindError} HIVE_SECRET_LOCKED when others lack the keys
   */
  async handOver(): Promise<void> {
    await this.#secrets.keys.leave()
  }

  /** Delete the keys of a node that is no member any more. */
  forgetKeys(): void {
    this.#keyring.clear()
  }

  stop(): void {
    this.#secrets.keys.stop()
    this.#secrets.rotation.stop()
    void this.audit.close()
  }
}
