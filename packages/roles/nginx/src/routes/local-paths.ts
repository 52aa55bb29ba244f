/** Which files and sockets of a node routes may use. An admin decides that, and an operator writes routes. Pure. */
import type { Config } from '../config.ts'
import type { Route } from './route.ts'

export type LocalPaths = Pick<Config, 'directories' | 'sockets'>

const isIn = (path: string, allowed: readonly string[]): boolean =>
  allowed.some(one => path === one || path.startsWith(`${one}/`))

/** Why a route must not use its directory or socket, by the settings of the role; null when it may. */
export function pathProblem ({ targets: [target] }: Pick<Route, 'targets'>, paths: LocalPaths): string | null {
  const setting = (name: keyof LocalPaths): string =>
    `the setting "${name}" of the role has ${paths[name].join(', ') || 'none'}`
  if (target?.type === 'files' && !isIn(target.directory, paths.directories))
    return `files of ${target.directory} are not served: ${setting('directories')}`
  if (target?.type === 'socket' && !isIn(target.path, paths.sockets))
    return `${target.path} gets no requests: ${setting('sockets')}`
  return null
}
