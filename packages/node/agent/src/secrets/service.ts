/** The part of the agent that handles secrets: keeps the keys of a voter, and finds a voter for everything else. */
import { clusterStatus, isDegraded } from '@hivemind/kernel'
import { AuditLog } from '../audit/audit-log.ts'
import type { VoterAccess } from '../calls/peer-calls.ts'
import type { AgentContext } from '../runtime/runtime.ts'
import { type KeyDirectory, Keyring } from './keyring.ts'
import { Secrets } from './secrets.ts'
import { type AskVoter, connectVoters } from './voter-requests.ts'

export class SecretService {
  readonly ask: AskVoter
  /** How to reach a voter. */
  readonly peers: VoterAccess
  /** Who used secrets here, and which calls were refused. */
  readonly audit: AuditLog
  readonly #secrets: Secrets
  readonly #keyring: Keyring

  /** @throws {HivemindError} HIVE_AGENT_KEY_OPEN, HIVE_AGENT_SETTINGS when the file of the keys cannot be used */
  constructor ({ kernel, runtime, calls, log }: AgentContext, directory: KeyDirectory) {
    this.#keyring = new Keyring(directory)
    this.audit = new AuditLog(directory, log)
    const { self } = kernel
    const control = () => kernel.control
    const leader = () => clusterStatus(kernel).leader?.id ?? null
    this.#secrets = new Secrets({
      self, control, calls, log, leader, keyring: this.#keyring,
      request: async (request, deadlineMs) => await runtime.request(request, deadlineMs),
      catchUp: async timeoutMs => {
        if (isDegraded(kernel)) return false
        const answer = await runtime.request({ type: 'read-index' }, timeoutMs)
        return answer.type === 'read-index' && await runtime.appliedIndex.waitFor(answer.index, timeoutMs)
      }
    })
    this.peers = { calls, leader, voters: () => control().voters }
    this.ask = connectVoters(this.#secrets, { self, control, calls, leader, audit: this.audit })
    runtime.appliedIndex.onStateChanged(() => {
      this.#secrets.keys.reconcile()
      this.#secrets.rotation.reconcile()
    })
  }

  recoveryKeys (): readonly string[] { return this.#secrets.recoveryKeys() }

  /**
   * Give the keys to the other voters, before this voter leaves the cluster.
   *
   * @throws {HivemindError} HIVE_SECRET_LOCKED when others lack the keys
   */
  async handOver (): Promise<void> { await this.#secrets.keys.leave() }

  /** Delete the keys of a node that is no member any more. */
  forgetKeys (): void { this.#keyring.clear() }

  stop (): void {
    this.#secrets.keys.stop()
    this.#secrets.rotation.stop()
    void this.audit.close()
  }
}
