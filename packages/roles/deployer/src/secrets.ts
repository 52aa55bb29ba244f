/** Reads and names the secrets of the deployer. A name is random, so it tells nothing about the values. */
import { randomBytes } from 'node:crypto'
import { DEPLOYER } from '@hivemind/contracts'
import type { Context } from '@hivemind/role'
import type { SecretUse } from './kinds.ts'

/** After these errors the secret counts as changed, so that applying the file again repairs it. */
const LOST = ['HIVE_SECRET_UNKNOWN', 'HIVE_SECRET_LOCKED', 'HIVE_SECRET_DENIED']

export type SecretStore = Pick<Context<unknown>, 'secret' | 'writeSecret'>

/** @returns undefined if it is lost. The error of `parse` is dropped, because it would quote the secret */
export async function readSecret<Content>(
  { secret }: SecretStore,
  name: string,
  parse: (text: string) => Content
): Promise<Content | undefined> {
  const text = await secret(name).catch((error: { readonly code?: string }) => {
    if (!LOST.includes(error.code ?? '')) throw error
    return ''
  })
  try {
    return parse(text)
  } catch {
    return undefined
  }
}

/** Choose the name of the secret for a text. An empty text needs none. */
export const newSecret = (text: string): SecretUse => ({
  secret: text && `${DEPLOYER}.${randomBytes(16).toString('hex')}`,
  secretBytes: Buffer.byteLength(text)
})
