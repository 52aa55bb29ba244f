/** What the two paths of a copy mean. The rules are those of `docker cp`. */
import { basename, dirname, join } from 'node:path'
import { type FileTree, statusOf } from './file-tree.ts'

/** The name of the file or folder in the archive. It is fixed, so the sender has no say in where the copy goes. */
export const ROOT = 'content'

const namesFolder = (path: string): boolean => /(^|\/)\.{0,2}$/.test(path)

/** The name that a copy gets in an existing folder; `.` if only the content of the source is copied. */
export const nameOfCopy = (source: string): string => (['', '..'].includes(basename(source)) ? '.' : basename(source))

export function findSource(tree: FileTree, path: string, followsLink: boolean): string {
  const source =
    followsLink || namesFolder(path) ? tree.resolve(path) : join(tree.resolve(dirname(path)), basename(path))
  const found = statusOf(tree, source)
  if (found === undefined) throw Object.assign(new Error(`${path}: no such file or directory`), { code: 'ENOENT' })
  if (namesFolder(path) && !found.isDirectory()) throw new Error(`${path} is no folder`)
  return source
}

/** @param name - from `nameOfCopy` */
export function findTarget(tree: FileTree, path: string, name: string, isFolder: boolean): string {
  const target = tree.resolve(path)
  if (statusOf(tree, target)?.isDirectory() === true) return join(target, name)
  if (namesFolder(path) && !isFolder) throw new Error(`${path} is no folder`)
  return target
}

/** Whether the copy goes into a folder of its own name, as when the command that made this folder is repeated. */
export const nestsInNamesake = (tree: FileTree, path: string, name: string): boolean =>
  name !== '.' && basename(path) === name && statusOf(tree, tree.resolve(path))?.isDirectory() === true
