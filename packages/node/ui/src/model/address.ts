/** The address of each view, such as `#/nodes/px-1` or `#/log?object=vm/db`. Pure. */

export const SECTIONS = [
  '', 'problems', 'nodes', 'applications', 'guests', 'traffic', 'services', 'roles', 'pools', 'users', 'log'
] as const
export type Section = typeof SECTIONS[number]
export type Parameters = Readonly<Record<string, string>>

export interface Address {
  /** Null if the address names a section that the console does not have. */
  readonly section: Section | null
  /** The name of one object; empty for the section's list. */
  readonly name: string
  readonly parameters: Parameters
}

export function parseAddress (hash: string): Address {
  const [, first = '', name = '', search = ''] = /^#?\/?([^/?]*)\/?([^?]*)\??(.*)$/s.exec(hash) ?? []
  const parameters = Object.fromEntries(new URLSearchParams(search))
  try {
    return { section: SECTIONS.find(one => one === first) ?? null, name: decodeURIComponent(name), parameters }
  } catch {
    return { section: null, name: '', parameters }
  }
}

/** Empty parameters are left out. */
export function hrefOf (section: Section, name = '', parameters: Parameters = {}): string {
  const search = String(new URLSearchParams(Object.entries(parameters).filter(([, value]) => value !== '')))
  return `#/${section}${name && `/${encodeURIComponent(name)}`}${search && `?${search}`}`
}

const SECTION_OF_KIND: ReadonlyMap<string, Section> = new Map([
  ['node', 'nodes'], ['app', 'applications'], ['hivemind-app', 'applications'], ['vm', 'guests'], ['route', 'traffic'],
  ['pool', 'pools'], ['user', 'users'], ['role', 'roles'], ['service', 'services']
])

/** The page of an object such as `route/shop`. One without a section has a page with its problems and their history. */
export function hrefOfObject (object: string): string {
  const [, kind = '', name = ''] = /^([^/]+)\/(.+)$/.exec(object) ?? []
  const section = SECTION_OF_KIND.get(kind)
  // A volume is stored with the same kind as a guest, but has no page among the guests.
  if (section === undefined || object.startsWith('vm/volume.')) return hrefOf('problems', object)
  // A service, such as `app/shop/web`, is on the page of its application.
  return hrefOf(section, section === 'applications' ? name.split('/')[0] : name)
}

/** Some problems are about an object that is gone or unreadable, which its section cannot show. */
export const hrefOfProblem = ({ type, object }: { readonly type: string, readonly object: string }): string =>
  type === 'kept-disks' || type.startsWith('invalid-') ? hrefOf('problems', object) : hrefOfObject(object)
