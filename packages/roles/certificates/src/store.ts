/** Writes the resources of certificates. Their secrets are only read and removed here. */
import { CERTIFICATE, type CertificateDefinition } from '@hivemind/contracts'
import type { Context, ResourceRow, WriteOptions } from '@hivemind/role'
import { type Certificate, certificateNameFor, keySecret, NEW, orderSecret } from './certificate.ts'
import type { Config } from './config.ts'
import type { View } from './view.ts'

export type CertificatesContext = Context<Config, View>

/** Fields and tags that get another value; `undefined` removes one. */
export interface Change extends Partial<CertificateDefinition> {
  readonly tags?: Readonly<Record<string, string | undefined>>
}

export type Stored = CertificateDefinition & Pick<Certificate, 'tags'>

export const timeText = (at: number): string => new Date(at).toISOString()

const defined = <Value>(fields: Readonly<Record<string, Value | undefined>>): Record<string, Value> =>
  Object.fromEntries(Object.entries(fields).filter((entry): entry is [string, Value] => entry[1] !== undefined))

/** For a write that follows from the last change of a certificate. */
export const nextStep = (
  { id }: Pick<Certificate, 'id'>,
  { view }: Pick<CertificatesContext, 'view'>,
  reason: string
): WriteOptions => ({ cause: view.certificates.find(one => one.id === id)?.index || undefined, reason })

export async function change(
  { id }: Pick<Certificate, 'id'>,
  { resources }: Pick<CertificatesContext, 'resources'>,
  revise: Change | ((present: Stored) => Change),
  grounds?: WriteOptions
): Promise<ResourceRow> {
  return await resources.change(
    { id },
    row => {
      const present = { ...NEW, ...row.definition, tags: row.tags }
      const { tags, ...fields } = typeof revise === 'function' ? revise(present) : revise
      return { definition: defined({ ...row.definition, ...fields }), tags: defined({ ...row.tags, ...tags }) }
    },
    grounds
  )
}

export async function create(
  names: readonly string[],
  { tags = {}, ...more }: Change,
  { resources }: CertificatesContext,
  { name = certificateNameFor(names[0] ?? ''), ...grounds }: WriteOptions & { readonly name?: string } = {}
): Promise<ResourceRow> {
  const definition = { ...NEW, names, ...more }
  return await resources.create(CERTIFICATE.name, name, { definition, tags: defined(tags) }, grounds)
}

export async function remove(
  certificate: Certificate,
  { resources, removeSecret }: CertificatesContext,
  grounds?: WriteOptions
): Promise<void> {
  await resources.remove(certificate, grounds)
  await removeSecret(keySecret(certificate.name))
  await removeSecret(orderSecret(certificate.name))
}

/** @returns null when there is no such secret */
export async function readOptional(
  name: string,
  { secret }: Pick<CertificatesContext, 'secret'>
): Promise<string | null> {
  try {
    return await secret(name)
  } catch (error) {
    if ((error as { readonly code?: string }).code === 'HIVE_SECRET_UNKNOWN') return null
    throw error
  }
}
