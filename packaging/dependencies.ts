/** Finds the installed dependencies of packages, as Node resolves them. Reads `node_modules`. */
import { existsSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

export interface Manifest {
  readonly name: string
  readonly version: string
  readonly description?: string
  readonly license?: string
  readonly os?: readonly string[]
  readonly bin?: Readonly<Record<string, string>>
  readonly files?: readonly string[]
  readonly dependencies?: Readonly<Record<string, string>>
  readonly devDependencies?: Readonly<Record<string, string>>
  readonly optionalDependencies?: Readonly<Record<string, string>>
}

export const readManifest = (folder: string): Manifest =>
  JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as Manifest

/**
 * @param modules - the folder `node_modules` of a checkout
 * @param except - dependencies that are not followed
 * @returns folders of these packages and of all that they need, except those for other platforms, which are not there
 */
export function withDependencies(modules: string, names: readonly string[], except: readonly string[] = []): string[] {
  const folders = new Set(names.map(name => join(modules, name)))
  for (const folder of folders) {
    const { dependencies = {}, optionalDependencies = {} } = readManifest(folder)
    for (const name of [...Object.keys(dependencies), ...Object.keys(optionalDependencies)]) {
      const found = resolve(name, folder, dirname(modules))
      if (found !== null && !except.includes(name)) folders.add(found)
    }
  }
  return [...folders]
}

function resolve(name: string, from: string, root: string): string | null {
  for (let folder = from; folder.startsWith(root); folder = dirname(folder)) {
    const found = join(folder, 'node_modules', name)
    if (existsSync(join(found, 'package.json'))) return found
  }
  return null
}
