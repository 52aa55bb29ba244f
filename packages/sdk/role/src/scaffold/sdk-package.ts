/**
 * Packs this SDK for `npm install` in the directory of a role: no registry has it. The agent provides its own copy when
 * it runs a role, so the packed one only serves editors, type checks and `npm test`.
 */
import { spawnSync } from 'node:child_process'
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync
} from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { type ErrorDetails, HivemindError } from '@hivemind/base'
import { errorOf } from '../errors.ts'

/** Packages with their compiled files and types. Both `src` and `dist` are right below the package. */
const ROLE = join(import.meta.dirname, '..', '..')
const BASE = join(fileURLToPath(import.meta.resolve('@hivemind/base')), '..', '..')

interface PackageManifest {
  readonly name: string
  readonly version: string
}

const manifestOf = (folder: string): PackageManifest =>
  JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as PackageManifest

/** File name of the packed SDK. */
export const sdkFileName = (): string => `hivemind-role-${manifestOf(ROLE).version}.tgz`

/**
 * Write the packed SDK.
 *
 * @throws {HivemindError} HIVE_ROLE_LOAD when this installation has no compiled files, or tar fails
 */
export function packSdk(path: string): void {
  if (!existsSync(join(ROLE, 'dist', 'index.d.ts')))
    throw new HivemindError(sdkError(`${ROLE} has no compiled files`, 'In a checkout, run: npm run build.'))
  mkdirSync(dirname(path), { recursive: true })
  const folder = mkdtempSync(join(dirname(path), '.pack-')) // The directory for temporary files may be read-only.
  try {
    copyPackage(ROLE, join(folder, 'package'), { bundleDependencies: ['@hivemind/base'] })
    copyPackage(BASE, join(folder, 'package', 'node_modules', '@hivemind', 'base'))
    const { status, stderr, error } = spawnSync('tar', ['-czf', path, '-C', folder, 'package'], { encoding: 'utf8' })
    if (status === 0) return
    const reason = error?.message ?? stderr.trim()
    throw new HivemindError(sdkError(`cannot pack the SDK: ${reason}`, 'Install tar, and check the free disk space.'))
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

const sdkError = (message: string, hint: string): ErrorDetails => errorOf('HIVE_ROLE_LOAD', message, { hint })

/**
 * Programs and types, without maps: the sources are not in the package. Folders are made anew, since those of a
 * read-only installation could not be deleted afterwards.
 */
function copyPackage(from: string, to: string, more: object = {}): void {
  const names = readdirSync(join(from, 'dist'), { recursive: true, encoding: 'utf8' })
  for (const name of names.filter(name => /\.(js|d\.ts)$/.test(name))) {
    mkdirSync(dirname(join(to, 'dist', name)), { recursive: true })
    copyFileSync(join(from, 'dist', name), join(to, 'dist', name))
  }
  writeFileSync(join(to, 'package.json'), `${JSON.stringify({ ...manifestOf(from), ...more }, null, 2)}\n`)
}
