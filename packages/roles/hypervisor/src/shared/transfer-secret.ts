/**
 * The secret from which hypervisors derive the keys for what they exchange. `placement` writes it, and replaces it when
 * a node that has had it is removed or shut out.
 */
import { randomBytes } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import type { Context, MemberRow } from '@hivemind/role'

export const TRANSFER_SECRET = 'placement.transfer'
/** The nodes that may have the present value. It is kept as a secret, because no operator can change one. */
const HOLDERS_SECRET = 'placement.transfer-holders'

const BYTES = 32
const RETRY_MS = 10_000

type SecretContext = Pick<
  Context<unknown>,
  'secretBytes' | 'writeSecret' | 'refresh' | 'degraded' | 'log' | 'again' | 'signal'
>

interface Nodes {
  /** The hypervisors, by id. */
  readonly hosts: ReadonlyMap<string, unknown>
  readonly members: ReadonlyMap<string, Pick<MemberRow, 'isShutOut'>>
}

/** The short ids of the members that are not shut out, and of the hypervisors among them. */
interface Admitted {
  readonly members: readonly string[]
  readonly hosts: readonly string[]
}

/** With only the ends of their ids, the nodes of the largest cluster fit into a secret. */
const shortIds = (ids: readonly string[]): string[] => ids.map(id => id.slice(-12)).sort()

function admittedIn({ hosts, members }: Nodes): Admitted {
  const ids = [...members].flatMap(([id, { isShutOut }]) => (isShutOut === true ? [] : id))
  return { members: shortIds(ids), hosts: shortIds(ids.filter(id => hosts.has(id))) }
}

export class TransferSecret {
  #nextAtMs = 0
  #admitted: Admitted = { members: [], hosts: [] }
  /** The nodes for which the secrets are up to date. */
  #written: Admitted | null = null
  #failure: string | null = null

  get failure(): string | null {
    return this.#failure
  }

  /** Bring the secret up to date, without waiting for that: nothing else depends on it. */
  ensure(nodes: Nodes, context: SecretContext): void {
    this.#admitted = admittedIn(nodes)
    if (context.degraded || performance.now() < this.#nextAtMs) return
    this.#nextAtMs = Number.POSITIVE_INFINITY
    void this.#catchUp(context).catch((error: Error) => {
      this.#nextAtMs = performance.now() + RETRY_MS
      if (context.signal.aborted) return
      this.#failure = error.message
      context.again(Date.now() + RETRY_MS)
      context.log('warn', `the key that hypervisors use to move guests is missing or outdated: ${error.message}`)
    })
  }

  async #catchUp(context: SecretContext): Promise<void> {
    while (!isDeepStrictEqual(this.#written, this.#admitted)) {
      await context.refresh() // An earlier holder may have written the secrets just now.
      const admitted = this.#admitted
      await update(admitted, context)
      this.#written = admitted
    }
    this.#failure = null
    this.#nextAtMs = 0
  }
}

/** The key is written before its holders, so that a crash between the two only replaces it once more. */
async function update({ members, hosts }: Admitted, { secretBytes, writeSecret }: SecretContext): Promise<void> {
  const key = await secretBytes(TRANSFER_SECRET).catch(nullFor('HIVE_SECRET_UNKNOWN'))
  // After a restore without the recovery key, an admin has set a new key, and the old holders cannot be read.
  const record = await secretBytes(HOLDERS_SECRET).catch(nullFor('HIVE_SECRET_UNKNOWN', 'HIVE_SECRET_LOCKED'))
  const before = record?.toString().match(/\S+/g) ?? []
  const isReplaced = key === null || before.some(id => !members.includes(id))
  if (isReplaced) await writeSecret(TRANSFER_SECRET, randomBytes(BYTES), ['hypervisor'])
  const holders = `${[...new Set([...(isReplaced ? [] : before), ...hosts])].join(' ')}\n`
  if (holders !== record?.toString()) await writeSecret(HOLDERS_SECRET, holders)
}

const nullFor =
  (...codes: readonly string[]) =>
  (error: { readonly code?: string }): null => {
    if (codes.includes(error.code ?? '')) return null
    throw error
  }
