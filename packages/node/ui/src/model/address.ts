/** The address of each view, such as `#/nodes/px-1`, `#/applications/shop/logs` or `#/log?object=vm/db`. Pure. */

export const SECTIONS = [
  '',
  'problems',
  'nodes',
  'applications',
  'guests',
  'traffic',
  'services',
  'roles',
  'events',
  'pools',
  'users',
  'log'
] as const
export type Section = (typeof SECTIONS)[number]
/** The tabs of an application's page. */
export const TABS = ['overview', 'logs', 'releases', 'jobs', 'data', 'variables'] as const
export type Tab = (typeof TABS)[number]
export type Parameters = Readonly<Record<string, string>>

export interface Address {
  /** Null if the address names a section or a tab that the console does not have. */
  readonly section: Section | null
  /** The name of one object; empty for the section's list. */
  readonly name: string
  /** Set for the page of an application. */
  readonly tab?: Tab
  readonly parameters: Parameters
}

export function parseAddress(hash: string): Address {
  const [, first = '', name = '', search = ''] = /^#?\/?([^/?]*)\/?([^?]*)\??(.*)$/s.exec(hash) ?? []
  const parameters = Object.fromEntries(new URLSearchParams(search))
  try {
    if (first === 'applications' && name !== '') return parseApplication(name, parameters)
    return { section: SECTIONS.find(one => one === first) ?? null, name: decodeURIComponent(name), parameters }
  } catch {
    return { section: null, name: '', parameters }
  }
}

function parseApplication(path: string, parameters: Parameters): Address {
  const [name = '', ...rest] = path.split('/')
  // An address that names a replica and no tab means the logs of that replica.
  const wanted = rest.join('/') || (parameters['replica'] ? 'logs' : 'overview')
  const tab = TABS.find(one => one === wanted)
  return tab === undefined
    ? { section: null, name: '', parameters }
    : { section: 'applications', name: decodeURIComponent(name), tab, parameters }
}

/** Empty parameters are left out. */
function searchOf(parameters: Parameters): string {
  const search = String(new URLSearchParams(Object.entries(parameters).filter(([, value]) => value !== '')))
  return search && `?${search}`
}

export const hrefOf = (section: Section, name = '', parameters: Parameters = {}): string =>
  `#/${section}${name && `/${encodeURIComponent(name)}`}${searchOf(parameters)}`

/** The log, with this entry opened at its top. */
export const hrefOfEntry = (index: number | string): string => hrefOf('log', '', { entry: String(index) })

export const hrefOfTab = (app: string, tab: Tab, parameters: Parameters = {}): string =>
  `${hrefOf('applications', app)}${tab === 'overview' ? '' : `/${tab}`}${searchOf(parameters)}`

const SECTION_OF_KIND: ReadonlyMap<string, Section> = new Map([
  ['node', 'nodes'],
  ['app', 'applications'],
  ['hivemind-app', 'applications'],
  ['vm', 'guests'],
  ['route', 'traffic'],
  ['pool', 'pools'],
  ['user', 'users'],
  ['role', 'roles'],
  ['service', 'services']
])

/** The page of an object such as `route/shop`. One without a section has a page with its problems and their history. */
export function hrefOfObject(object: string): string {
  const [, kind = '', name = ''] = /^([^/]+)\/(.+)$/.exec(object) ?? []
  const section = SECTION_OF_KIND.get(kind)
  // A volume is stored with the same kind as a guest, but has no page among the guests.
  if (section === undefined || object.startsWith('vm/volume.')) return hrefOf('problems', object)
  // A service, such as `app/shop/web`, is on the page of its application, and a consumer on that of its role.
  // An instance with an ID is on the page of its service.
  return hrefOf(section, ['applications', 'roles', 'services'].includes(section) ? name.split('/')[0] : name)
}

/** Some problems are about an object that is gone or unreadable, which its section cannot show. */
export const hrefOfProblem = ({ type, object }: { readonly type: string; readonly object: string }): string =>
  type === 'kept-disks' || type.startsWith('invalid-') ? hrefOf('problems', object) : hrefOfObject(object)
