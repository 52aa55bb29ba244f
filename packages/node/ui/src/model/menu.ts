/** Which sections the menu has. The others keep their addresses. Pure. */
import type { Kind, Role } from '@hivemind/api'
import { SECTIONS, type Section } from './address.ts'

/** The only sections that a deployer's token may read. */
export const SCOPED_SECTIONS: readonly Section[] = ['applications', 'problems']

interface Content {
  readonly kinds: ReadonlyArray<Pick<Kind, 'name' | 'resources'>>
  readonly roles: ReadonlyArray<Pick<Role, 'name' | 'consumes' | 'eventTypes'>>
  readonly services: number
}

const SOURCES: Readonly<Partial<Record<Section, { readonly kinds: readonly string[]; readonly role: string }>>> = {
  applications: { kinds: ['hivemind-app'], role: 'hivemind-deployer' },
  guests: { kinds: ['vm'], role: 'placement' },
  traffic: { kinds: ['route', 'certificate'], role: 'nginx' },
  pools: { kinds: ['pool'], role: 'fleet' },
  users: { kinds: ['user'], role: 'ssh-proxy' }
}

function hasContent(section: Section, { kinds, roles, services }: Content): boolean {
  if (section === 'roles') return roles.length > 0
  if (section === 'events') return roles.some(({ consumes, eventTypes }) => Boolean(consumes ?? eventTypes?.length))
  if (section === 'services') return services > 0
  const source = SOURCES[section]
  if (source === undefined) return true
  // The agent counts only the resources of kinds that have a schema.
  const counted = kinds.filter(({ name }) => source.kinds.includes(name))
  return counted.length > 0 ? counted.some(kind => kind.resources > 0) : roles.some(role => role.name === source.role)
}

export const menuOf = (content: Content, shown: Section | null): readonly Section[] =>
  SECTIONS.filter(section => section === shown || hasContent(section, content))
