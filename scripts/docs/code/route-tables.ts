/**
 * Makes the files that follow from the definitions of the API's routes: the tables for programs that must not load
 * zod, and the lists that collect the definitions and the handlers of all nouns.
 *
 * The order of routes is public, in the OpenAPI document and in messages. So each list keeps the order that it has in
 * its present file, and a new name is added at the end.
 */
import { globSync, readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import type { Route } from '../../../packages/sdk/api/src/schemas/route.ts'

const API = 'packages/sdk/api/src'
const AGENT = 'packages/node/agent/src'
const PATHS_FILE = `${API}/generated/paths.ts`
const ROUTES_FILE = `${API}/routes/index.ts`
const MADE_BY = `// Made by \`npm run fix\` from the definitions in ${API}/routes; edit there.`

type NamedRoute = Route & { readonly name: string }

interface Noun {
  /** The path of its file, which is the same below the API's `routes` and the agent's `handlers`. */
  readonly file: string
  /** The name under which the lists import that file. */
  readonly variable: string
  readonly routes: readonly NamedRoute[]
}

/** The text of each file by its path. */
export async function routeTables(root: string): Promise<Map<string, string>> {
  const textOf = (path: string): string => readFileSync(join(root, path), 'utf8')
  const nouns = await readNouns(join(root, API, 'routes'))
  const orderedNouns = inOrderOf(textOf(ROUTES_FILE), nouns, ({ variable }) => `...${variable},`)
  const routes = orderedNouns.flatMap(noun => noun.routes)
  const orderedRoutes = inOrderOf(textOf(PATHS_FILE), routes, ({ name }) => `'${name}':`)
  return new Map([
    [ROUTES_FILE, routesFile(nouns, orderedNouns)],
    [PATHS_FILE, pathsFile(orderedRoutes, routes)],
    [`${API}/generated/permissions.ts`, permissionsFile(routes)],
    [`${AGENT}/generated/routes.ts`, agentFile(nouns, routes)],
    [`${AGENT}/http/handlers/index.ts`, handlersFile(nouns)]
  ])
}

async function readNouns(folder: string): Promise<readonly Noun[]> {
  return await Promise.all(
    globSync('*/*.ts', { cwd: folder })
      .sort()
      .map(async file => {
        const { routes } = (await import(join(folder, file))) as { readonly routes?: Readonly<Record<string, Route>> }
        if (routes === undefined) throw new Error(`${join(folder, file)} must export its definitions as "routes"`)
        const variable = basename(file, '.ts').replace(/-(.)/g, (_, first: string) => first.toUpperCase())
        return { file, variable, routes: Object.entries(routes).map(([name, route]) => ({ ...route, name })) }
      })
  )
}

/** Sort items by the place at which a text mentions them. Those that it does not mention come last. */
function inOrderOf<Item>(text: string, items: readonly Item[], mentionOf: (item: Item) => string): readonly Item[] {
  const placeOf = (item: Item): number => (text.includes(mentionOf(item)) ? text.indexOf(mentionOf(item)) : text.length)
  return items.toSorted((one, other) => placeOf(one) - placeOf(other))
}

const lines = <Item>(items: readonly Item[], lineOf: (item: Item) => string): string => items.map(lineOf).join('\n')

const setOf = (routes: readonly NamedRoute[], isIncluded: (route: Route) => unknown): string =>
  `new Set([\n${lines(routes.filter(isIncluded), ({ name }) => `  '${name}',`)}\n])`

const routesFile = (nouns: readonly Noun[], ordered: readonly Noun[]): string => `${MADE_BY}
${lines(nouns, ({ variable, file }) => `import { routes as ${variable} } from './${file}'`)}

type AllRoutes =
${lines(nouns, ({ variable }) => `  & typeof ${variable}`)}

/** The definitions of all routes, in the order of the OpenAPI document. */
export const ROUTES: AllRoutes = {
${lines(ordered, ({ variable }) => `  ...${variable},`)}
}
`

/** A GET that viewers may not call counts as a write, so the agent logs it and the client never repeats it. */
function pathOf({ method, path, permission }: Route): string {
  if (method !== 'GET') return `${method === 'POST' ? 'post' : 'remove'}('${path}')`
  return permission === 'viewer' ? `get('${path}')` : `get('${path}', '${permission === 'none' ? 'probe' : 'write'}')`
}

const pathsFile = (ordered: readonly NamedRoute[], routes: readonly NamedRoute[]): string => `${MADE_BY}
import type { Access, RoutePath } from '../paths.ts'

const get = (path: RoutePath['path'], access: Access = 'read') => ({ method: 'GET', path, access }) as const
const post = (path: RoutePath['path']) => ({ method: 'POST', path, access: 'write' }) as const
const remove = (path: RoutePath['path']) => ({ method: 'DELETE', path, access: 'write' }) as const

export const PATHS = {
${lines(ordered, route => `  '${route.name}': ${pathOf(route)},`)}
} as const satisfies Record<string, RoutePath>

export type RouteName = keyof typeof PATHS

/** Media types of routes with a text response, which is only available by HTTP. */
export const TEXT_ROUTES: ReadonlyMap<RouteName, string> = new Map([
${lines(
  routes.filter(({ media }) => media !== undefined),
  ({ name, media }) => `  ['${name}', '${media}'],`
)}
])

/** Routes that always respond with a stream. */
export const STREAM_ROUTES: ReadonlySet<RouteName> = ${setOf(routes, ({ stream }) => stream?.when === 'always')}
`

const permissionsFile = (routes: readonly NamedRoute[]): string => `${MADE_BY}
import type { RouteName } from './paths.ts'

export const PERMISSIONS = {
${lines(routes, ({ name, permission }) => `  '${name}': '${permission}',`)}
} as const

export const DEPLOYER_ROUTES: ReadonlySet<RouteName> = ${setOf(routes, route => route.openToDeployers)}
`

const unionOf = (routes: readonly NamedRoute[]): string => routes.map(({ name }) => `'${name}'`).join(' | ')

const agentFile = (nouns: readonly Noun[], routes: readonly NamedRoute[]): string => `${MADE_BY}
import type { RouteName } from '@hivemind/api'

/** The routes that the file of each noun defines. */
export interface RoutesByNoun {
${lines(nouns, noun => `  '${basename(noun.file, '.ts')}': ${unionOf(noun.routes)}`)}
}

/** The routes with \`openToMonitors\`. */
export const MONITOR_ROUTES: ReadonlySet<RouteName> = ${setOf(routes, route => route.openToMonitors)}

/** The routes with \`needsNoVoter\`. */
export const WRITES_WITHOUT_VOTER: ReadonlySet<RouteName> = ${setOf(routes, route => route.needsNoVoter)}
`

const handlersFile = (nouns: readonly Noun[]): string => `${MADE_BY}
import type { Handlers } from '../call/call.ts'
import { withCurrentState } from '../call/current-state.ts'
${lines(nouns, ({ variable, file }) => `import { handlers as ${variable} } from './${file}'`)}

/** The handlers of all routes. */
export const HANDLERS: Handlers = withCurrentState({
${lines(nouns, ({ variable }) => `  ...${variable},`)}
})
`
