/** Reads a project that is given as texts, from a temporary folder. */
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { formatRemark, type Project, type ReadOptions, RefusedFile, readProject } from '../src/index.ts'

export type Files = Readonly<Record<string, string | Uint8Array>>

/** The folder is `shop`. One text is its `compose.yaml`. */
export function read(files: Files | string, options: Partial<ReadOptions> = {}): Project {
  const parent = realpathSync(mkdtempSync(join(tmpdir(), 'hive-')))
  const directory = join(parent, 'shop')
  try {
    for (const [name, content] of Object.entries(typeof files === 'string' ? { 'compose.yaml': files } : files)) {
      mkdirSync(dirname(join(directory, name)), { recursive: true })
      writeFileSync(join(directory, name), content)
    }
    return readProject({ directory, ...options, environment: { HOME: parent, PWD: directory, ...options.environment } })
  } finally {
    rmSync(parent, { recursive: true })
  }
}

/** A line for each reason; empty if the project is accepted. */
export function refusal(files: Files | string, options: Partial<ReadOptions> = {}): string {
  try {
    read(files, options)
    return ''
  } catch (error) {
    if (error instanceof RefusedFile) return error.reasons.map(formatRemark).join('\n')
    throw error
  }
}

/** A file whose service `web` has these keys, from line 4 on. */
export const web = (keys: string, rest = ''): string =>
  `services:\n  web:\n    image: app\n${keys.replace(/^/gm, '    ')}\n${rest}\n`

export const notesOf = ({ notes }: Project): string => notes.map(formatRemark).join('\n')
