/** Keeps the values of stored variables and the templates of releases in secrets of the cluster. */
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib'
import { type ReleaseTemplates, releaseTemplates } from '@hivemind/contracts'
import * as z from 'zod'
import type { Release, VariableSet } from '../kinds.ts'
import { readSecret, type SecretStore } from '../secrets.ts'

export interface Variables extends Pick<VariableSet, 'changes'> {
  /** It lacks the values that cannot be read, as after a restore without the recovery key. */
  readonly values: ReadonlyMap<string, string>
}

const pairs = z.array(z.tuple([z.string(), z.string()]))

export const encodeValues = ({ values }: Variables): string => (values.size === 0 ? '' : JSON.stringify([...values]))

export async function readVariables(set: VariableSet | undefined, context: SecretStore): Promise<Variables> {
  const { secret = '', changes = [] } = set ?? {}
  const values = secret === '' ? [] : await readSecret(context, secret, text => pairs.parse(JSON.parse(text)))
  return { changes, values: new Map(values) }
}

/** The default quality would take seconds for the largest request. */
const COMPRESSION = { params: { [constants.BROTLI_PARAM_QUALITY]: 5 } }

/** Services mostly repeat each other's environment, so compression lets all of them fit into one secret. */
export const encodeTemplates = (templates: ReleaseTemplates): string =>
  Object.keys(templates).length === 0
    ? ''
    : brotliCompressSync(JSON.stringify(templates), COMPRESSION).toString('base64')

/** @returns undefined if the release has none, or if they cannot be read */
export async function readTemplates(
  release: Release | undefined,
  context: SecretStore
): Promise<ReleaseTemplates | undefined> {
  if (release?.templates === undefined) return undefined
  if (release.templates.secret === '') return {}
  return await readSecret(context, release.templates.secret, text =>
    releaseTemplates.parse(JSON.parse(brotliDecompressSync(Buffer.from(text, 'base64')).toString()))
  )
}
