/**
 * Where the packages are: `packages/LAYER/FOLDER`.
 *
 * A package's name here is its name on npm without `@hivemind/`. It equals the folder, except that a role's
 * package has the prefix `role-`.
 */
import { globSync } from 'node:fs'
import { dirname, join } from 'node:path'

/** The folders of all packages, from the root of the repository. */
export const PACKAGE_FOLDERS: readonly string[] = globSync('packages/*/*/package.json', {
  cwd: join(import.meta.dirname, '..')
})
  .map(dirname)
  .sort()

export interface Workspace {
  readonly name: string
  readonly layer: string
  readonly folder: string
}

/** @returns the package that contains a path, which is relative to the root; undefined outside the packages */
export function workspaceAt(path: string): Workspace | undefined {
  const [folder, layer = '', name = ''] = /^packages\/([^/]+)\/([^/]+)/.exec(path) ?? []
  return folder === undefined ? undefined : { name: layer === 'roles' ? `role-${name}` : name, layer, folder }
}

/** All packages by their names. */
export const WORKSPACES: ReadonlyMap<string, Workspace> = new Map(
  PACKAGE_FOLDERS.flatMap(folder => workspaceAt(folder) ?? []).map(workspace => [workspace.name, workspace])
)

/** @throws {Error} when there is no such package */
export function folderOfPackage(name: string): string {
  const workspace = WORKSPACES.get(name)
  if (workspace === undefined) throw new Error(`there is no package ${name}`)
  return workspace.folder
}
