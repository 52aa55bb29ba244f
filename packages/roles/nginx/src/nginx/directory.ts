/**
 * Prepares and cleans the directory in which nginx works: its permissions, the copy of the Lua code, and the access
 * log.
 */
import { createHash } from 'node:crypto'
import { chmodSync, existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, statSync } from 'node:fs'
import { hostname } from 'node:os'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { readIfAny, replaceFileSync, runSync } from '@hivemind/system'
import { type Config, portOf } from '../config.ts'
import { FILES } from '../files.ts'
import { hasHttp2Directive, installedVersion } from './config-test.ts'
import type { Settings } from './config-text.ts'

const LUA = fileURLToPath(new URL('../../lua/', import.meta.url))

/** The account and group of the workers if nginx runs as root. */
const WORKERS = 'www-data'

/** @returns settings with which nginx can test routes on any node; `listeners/` chooses where it really listens */
export function prepareDirectory(config: Config, node: string, version = installedVersion()): Settings {
  const isRoot = process.getuid?.() === 0
  restoreDirectory()
  mkdirSync('temp', { recursive: true })
  // nginx lets every account write to its sockets, so the control socket needs a private directory.
  mkdirSync(dirname(FILES.control), { recursive: true, mode: 0o700 })
  if (isRoot) for (const directory of ['.', 'temp']) letWorkersEnter(directory)
  const { cacheMiB, trustedProxies, proxyProtocol } = config
  return {
    listen: [`127.0.0.1:${portOf(config)}`],
    grpcListen: [],
    user: isRoot ? WORKERS : null,
    lua: copyLua(),
    cacheMiB,
    trustedProxies,
    proxyProtocol,
    loopName: loopNameOf(node),
    // While the installed program is broken, the running one keeps the syntax that it has.
    hasHttp2Directive:
      version === '' ? /^ +http2 on;$/m.test(readIfAny(FILES.config) ?? '') : hasHttp2Directive(version)
  }
}

/** Make the working directory again if it was deleted. Node remembers its path. */
function restoreDirectory(): void {
  const path = process.cwd()
  if (statSync(path, { throwIfNoEntry: false })?.ino === statSync('.').ino) return
  mkdirSync(path, { recursive: true, mode: 0o700 })
  process.chdir(path)
}

/** The name of this balancer in `CDN-Loop`. The hash differs between clusters, and reveals nothing to instances. */
const loopNameOf = (node: string): string =>
  `hivemind-${createHash('sha256').update(`${hostname()} ${process.cwd()} ${node}`).digest('hex').slice(0, 16)}`

/**
 * Let the workers of nginx enter a directory. That needs their group, because the agent closes it to all other
 * accounts.
 */
export function letWorkersEnter(directory: string): void {
  const { gid, mode } = statSync(directory)
  if (gid !== 0 && (mode & 0o777) === 0o710) return
  runSync('chgrp', [WORKERS, directory])
  chmodSync(directory, 0o710)
}

/**
 * Copy the Lua code into a folder that is named after its digest. nginx reads the code again at each reload, so an
 * upgrade of the package must not change it underneath. Each file is compared, because a power cut can leave a copy
 * incomplete.
 */
function copyLua(): string {
  const files = readdirSync(LUA)
    .sort()
    .map(name => ({ name, code: readFileSync(join(LUA, name), 'utf8') }))
  const digest = createHash('sha256')
  for (const { name, code } of files) digest.update(`${name}\0`).update(code)
  const directory = `lua-${digest.digest('hex').slice(0, 12)}`
  mkdirSync(directory, { recursive: true })
  for (const { name, code } of files) {
    const copy = join(directory, name)
    if (readIfAny(copy) !== code) replaceFileSync(copy, code, { mode: 0o644 })
  }
  return directory
}

/** Remove the code of earlier versions, which nginx does not need any more when it has loaded its configuration. */
export function removeOldLua({ lua }: Pick<Settings, 'lua'>): void {
  for (const name of readdirSync('.'))
    if (name.startsWith('lua-') && name !== lua) rmSync(name, { recursive: true, force: true })
}

/** Rename the access log if it is too large. @returns whether nginx must open a new one */
export function renameLargeLog({ accessLogMiB }: Pick<Config, 'accessLogMiB'>): boolean {
  if (!existsSync(FILES.accessLog) || statSync(FILES.accessLog).size < accessLogMiB * 1024 * 1024) return false
  renameSync(FILES.accessLog, `${FILES.accessLog}.1`)
  return true
}

/** Remove the files of nginx when the role is removed. The logs and the history of routes stay. */
export function cleanUp(): void {
  const made = readdirSync('.').filter(name => /^(temp$|cache|lua-)|\.conf$/.test(name))
  const { instances, baselines, certificates, defaultCertificate, defaultKey } = FILES
  const written = [
    dirname(FILES.control),
    FILES.users,
    instances,
    baselines,
    certificates,
    defaultCertificate,
    defaultKey,
    FILES.shadows,
    FILES.targetRule,
    FILES.handover,
    FILES.trial,
    FILES.masterLog
  ]
  for (const name of [...made, ...written]) rmSync(name, { recursive: true, force: true })
}
