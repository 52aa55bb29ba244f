/**
 * Before a member listens, it asks the voters whether another process already runs with its identity
 * (docs/internals/membership.md). copy-guard.ts answers.
 *
 * Peers cannot tell the connections of two such processes apart. So the question goes out under a throw-away identity,
 * and a refused copy has disturbed nobody.
 */
import { existsSync, readFileSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import { errorFactory, HivemindError, type NodeId } from '@hivemind/base'
import type { Member } from '@hivemind/control'
import { errors, type Kernel, stamp } from '@hivemind/kernel'
import { createIdentity, type Identity, libp2pNet, type Net, signBytes } from '@hivemind/net'
import { decodeIdentityReply, encodeIdentityCheck, type IdentityReply, startingBytes } from '@hivemind/wire'
import { NO_HANDLERS } from '../membership/join-preflight.ts'
import type { DataDirectory } from '../storage/data-directory.ts'
import { ANSWER_MS } from './copy-guard.ts'
import type { DiskStamp } from './disk-stamp.ts'

/** Says why this copy was refused. While it exists, the copy does not start, even if the original has fallen silent. */
const REFUSED_FILE = 'refused-copy'
/** A voter first waits for the earlier process. */
const VOTER_MS = ANSWER_MS + 1_500
/** After one voter has answered, a node that has not moved waits only this long for the others, which may be down. */
const OTHER_VOTERS_MS = 200

interface StartCheckOptions {
  readonly kernel: Readonly<Kernel>
  readonly identity: Identity
  readonly directory: DataDirectory
  readonly diskStamp: Pick<DiskStamp, 'compare'>
}

export class StartCheck {
  readonly #options: StartCheckOptions
  /** The addresses that a voter has accepted. An agent that waits for its port need not ask again. */
  #accepted: string | null = null

  constructor(options: StartCheckOptions) {
    this.#options = options
  }

  /**
   * If nobody answers, the node starts: all voters may be starting too.
   *
   * @param addresses - those that this process is about to advertise
   * @throws {HivemindError} HIVE_AGENT_CLONED
   */
  async run(addresses: readonly string[]): Promise<void> {
    const { kernel, directory, diskStamp } = this.#options
    const mark = directory.file(REFUSED_FILE)
    if (existsSync(mark)) throw copyError(readFileSync(mark, 'utf8').trim(), mark)
    const me = kernel.control.members.get(kernel.self)
    if (me === undefined || !directory.wasMember() || this.#accepted === addresses.join()) return
    const replies = await this.#askAll(me, addresses)
    const [original] = replies.flatMap(({ runsAt }) => runsAt)
    if (original !== undefined) {
      const why = `this is a copy of node "${me.name}", whose agent answered at ${original}`
      directory.writeFile(REFUSED_FILE, `${why}\n`)
      throw copyError(why, mark)
    }
    diskStamp.compare(Math.max(0, ...replies.map(reply => reply.diskStamp)))
    if (replies.length > 0) this.#accepted = addresses.join()
  }

  /** The member's own address in the log is asked too: the original may be the only voter. */
  async #askAll(me: Member, addresses: readonly string[]): Promise<readonly IdentityReply[]> {
    const { members, voters } = this.#options.kernel.control
    const targets = new Set([me.id, ...voters].flatMap(id => members.get(id)?.addresses ?? []))
    const net = libp2pNet({ identity: await createIdentity(), listen: [] })(NO_HANDLERS)
    const question = this.#question(addresses, net.self)
    const replies: IdentityReply[] = []
    const enough = Promise.withResolvers<void>()
    await net.start()
    const asked = [...targets].map(async address => {
      const reply = await this.#ask(net, address, question)
      if (reply === null) return
      replies.push(reply)
      if (addresses.join() === me.addresses.join()) enough.resolve(delay(OTHER_VOTERS_MS))
    })
    await Promise.race([Promise.all(asked), enough.promise]).finally(() => net.stop())
    return replies
  }

  #question(addresses: readonly string[], sender: NodeId): Uint8Array {
    const {
      kernel,
      kernel: { self: member, boot, version },
      identity
    } = this.#options
    const advertised = { cluster: stamp(kernel).cluster, member, boot, addresses, version }
    const signature = signBytes(identity, startingBytes(advertised, sender))
    return encodeIdentityCheck({ type: 'starting', start: { advertised, signature } })
  }

  /** @returns null unless a voter or the original answers there */
  async #ask(net: Net, address: string, question: Uint8Array): Promise<IdentityReply | null> {
    const {
      self,
      control: { voters }
    } = this.#options.kernel
    let isOriginal = false
    try {
      const { from, reply } = await net.requestJoin(
        address,
        peer => {
          isOriginal = peer === self // The handshake is proof enough.
          return question
        },
        VOTER_MS
      )
      if (!isOriginal && voters.includes(from)) return decodeIdentityReply(reply)
    } catch (error) {
      if (!(error instanceof HivemindError)) throw error
    }
    return isOriginal ? { runsAt: [address], diskStamp: 0, own: null } : null
  }
}

function copyError(why: string, mark: string): HivemindError {
  const hint =
    'To make this machine a new node, run hivemind agent reset, and join it. If the original is permanently gone ' +
    `and you want this copy, with its older data, to replace it, delete ${mark}, and start the agent again.`
  return new HivemindError(errorFactory(errors)('HIVE_AGENT_CLONED', why, { hint }))
}
