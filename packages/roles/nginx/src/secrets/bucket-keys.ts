/** Reads the access keys of private buckets from a secret, and sends them to nginx. They are never written to disk. */
import type { Context } from '@hivemind/role'
import * as z from 'zod'
import { askNginx } from '../control/client.ts'
import type { View } from '../view.ts'

export const BUCKET_KEYS = 'bucket-keys'

/** By the host of the bucket, with a port if it is not the default one. */
const bucketKeys = z.record(
  z.string().max(300),
  z.strictObject({
    accessKeyId: z.string().regex(/^[\w-]{1,128}$/),
    secretAccessKey: z.string().min(1).max(256),
    region: z
      .string()
      .regex(/^[a-z0-9-]{1,64}$/)
      .default('us-east-1')
  })
)

/** Parse the secret. @throws with what is wrong, never with a key */
export function parseBucketKeys(text: string): z.output<typeof bucketKeys> {
  let value: unknown
  try {
    value = JSON.parse(text)
  } catch {
    throw new Error(`secret ${BUCKET_KEYS}: expected JSON`)
  }
  const read = bucketKeys.safeParse(value)
  if (read.success) return read.data
  const [issue] = read.error.issues
  throw new Error(`secret ${BUCKET_KEYS}: ${issue?.path.join('.')}: expected ${EXPECTED}`)
}
const EXPECTED = '{"HOST":{"accessKeyId":"...","secretAccessKey":"...","region":"..."}}'

/** A missing secret is no error: it means that all buckets are public. */
const NOT_SET = 'HIVE_SECRET_UNKNOWN'
/** Reading a secret needs a voter, so a failed read is repeated after this time. */
const RETRY_MS = 10_000

export class BucketKeySender {
  #sent = ''

  /**
   * Send the keys to nginx if any route needs them, and it does not have them yet.
   *
   * @returns why that is not possible; empty when it is
   */
  async send({ view, secret, again }: Context<unknown, View>, nginxPid: number | null): Promise<string> {
    if (!view.routes.some(({ targets }) => targets.some(({ type }) => type === 'bucket'))) return ''
    try {
      const text = await secret(BUCKET_KEYS).catch((error: Error & { readonly code?: string }) => {
        if (error.code === NOT_SET) return '{}'
        throw error
      })
      const sent = `${nginxPid} ${text}`
      if (sent === this.#sent) return ''
      await askNginx('PUT', '/bucket-keys', JSON.stringify(parseBucketKeys(text)))
      this.#sent = sent
      return ''
    } catch (error) {
      again(Date.now() + RETRY_MS)
      return (error as Error).message
    }
  }
}
