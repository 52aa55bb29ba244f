/** Tells into which field of a compiled service each variable goes that is not set. Pure. */
import type { UnsetVariable } from '@hivemind/contracts'
import type { UsedGap } from '../loading/variable-uses.ts'
import { shortLabelOf } from './definitions.ts'

/** By the keys of a service that are still valid when a part of their text is missing. */
const FIELDS = new Map(
  Object.entries({
    command: ['container', 'command'],
    entrypoint: ['container', 'entrypoint'],
    healthcheck: ['container', 'healthCheck'],
    hostname: ['container', 'hostname'],
    user: ['container', 'runAs'],
    working_dir: ['container', 'workdir'],
    image: ['imageSource'],
    volumes: ['rights', 'hostPaths'],
    'x-hivemind': ['routes']
  })
)

export function unsetVariableOf({ name, path: [section, owner = '', key = '', entry = ''] }: UsedGap): UnsetVariable {
  if (section === 'secrets') return { name, field: ['private', 'secrets', owner] }
  if (section === 'configs') return { name, field: ['private', 'secrets', `config.${owner}`] }
  if (section !== 'services') return { name }
  const service = shortLabelOf(owner)
  const field = FIELDS.get(key)
  if (key === 'environment') return { name, service, field: ['private', 'environment', entry] }
  if (key === 'build') return { name }
  return field === undefined ? { name, service } : { name, service, field: ['spec', ...field] }
}
