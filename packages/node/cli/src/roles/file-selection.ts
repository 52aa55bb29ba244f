/** Which files of a directory belong to a role: what `npm pack` would take, but no secrets. */
import { type Dirent, readdirSync } from 'node:fs'
import { join, relative } from 'node:path'
import { manifestIn } from './dependencies.ts'

interface Selection {
  /** Paths below the directory. */
  readonly files: readonly string[]
  readonly leftOut: readonly string[]
}

const SECRET = /^(\.env(\..+)?|\.npmrc|\.netrc|.+\.key|id_(rsa|dsa|ecdsa|ed25519))$/
const FOR_DEVELOPMENT = /^(\.git|\.hg|\.svn|\.idea|\.vscode|\.DS_Store|.+\.swp|npm-debug\.log)$/

/** The files of a role, or of a package of its workspace. */
export async function selectFiles (directory: string): Promise<Selection> {
  const manifest = manifestIn(directory)
  if (manifest === null) return selectAll(directory)
  // @ts-expect-error: it has no types
  const { default: packlist } = await import('npm-packlist') as { default: (tree: object) => Promise<string[]> }
  const files = await packlist({ path: directory, package: manifest, isProjectRoot: true, edgesOut: new Map() })
  const isSecret = (path: string): boolean => path.split('/').some(name => SECRET.test(name))
  return { files: files.filter(path => !isSecret(path)), leftOut: files.filter(isSecret) }
}

/** A directory without a package.json has no rules of its own. */
function selectAll (directory: string): Selection {
  const isLeftOut = ({ name }: Dirent): boolean => SECRET.test(name) || FOR_DEVELOPMENT.test(name)
  return walk(directory, entry => isLeftOut(entry) || !(entry.isFile() || entry.isDirectory()))
}

/** All files of an installed package. Its dependencies have their own places. */
export const selectInstalled = (directory: string): readonly string[] =>
  walk(directory, ({ name, parentPath }) => name === 'node_modules' && parentPath === directory).files

function walk (directory: string, isLeftOut: (entry: Dirent) => boolean): Selection {
  const [files, leftOut]: [string[], string[]] = [[], []]
  const folders = [directory]
  for (const folder of folders) {
    for (const entry of readdirSync(folder, { withFileTypes: true })) {
      const path = join(folder, entry.name)
      if (isLeftOut(entry)) leftOut.push(relative(directory, path))
      else if (entry.isDirectory()) folders.push(path)
      else if (entry.isFile()) files.push(relative(directory, path))
    }
  }
  return { files, leftOut }
}
