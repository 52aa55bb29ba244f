/** The secret from which hypervisors derive the keys for what they exchange. `placement` writes it once. */
import { randomBytes } from 'node:crypto'
import type { Context } from '@hivemind/role'

export const TRANSFER_SECRET = 'placement.transfer'

const BYTES = 32
const RETRY_MS = 10_000

type SecretContext = Pick<
  Context<unknown>, 'secretBytes' | 'writeSecret' | 'refresh' | 'degraded' | 'log' | 'again' | 'signal'
>

export class TransferSecret {
  #nextAtMs = 0

  /** Write the secret if there is none, without waiting for that: nothing else depends on it. */
  ensure (context: SecretContext): void {
    if (context.degraded || performance.now() < this.#nextAtMs) return
    this.#nextAtMs = Number.POSITIVE_INFINITY
    void writeIfMissing(context).catch((error: Error) => {
      this.#nextAtMs = performance.now() + RETRY_MS
      if (context.signal.aborted) return
      context.again(Date.now() + RETRY_MS)
      context.log('warn', `no guest can move until hypervisors have a key: ${error.message}`)
    })
  }
}

async function writeIfMissing ({ refresh, secretBytes, writeSecret }: SecretContext): Promise<void> {
  await refresh() // An earlier holder may have written it just now.
  try {
    await secretBytes(TRANSFER_SECRET)
  } catch (error) {
    if ((error as { readonly code?: string }).code !== 'HIVE_SECRET_UNKNOWN') throw error
    await writeSecret(TRANSFER_SECRET, randomBytes(BYTES), ['hypervisor'])
  }
}
