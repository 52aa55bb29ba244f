/** Copies installed packages of Debian, with the libraries of their programs, as the root of a container. */
import { spawnSync } from 'node:child_process'
import { chmodSync, copyFileSync, existsSync, mkdirSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { runSystem } from './cleanup.ts'

const UNNEEDED = /\/(doc|man|LC_MESSAGES|bitcode|__pycache__)\/|llvmjit|sitecustomize|\/django\/contrib\//

export function copyPackages(root: string, packages: readonly string[]): void {
  for (const name of ['bin', 'sbin', 'lib', 'lib64']) {
    mkdirSync(join(root, 'usr', name), { recursive: true })
    symlinkSync(`usr/${name}`, join(root, name))
  }
  const files = runSystem('dpkg-query', '--listfiles', 'busybox-static', ...packages)
    .split('\n')
    .filter(
      path => /^\/(usr|bin|lib)\//.test(path) && !UNNEEDED.test(path) && existsSync(path) && statSync(path).isFile()
    )
  // ldd fails for scripts, and goes on with the next file.
  const { stdout } = spawnSync(
    'ldd',
    files.filter(path => /\/s?bin\/|\.so/.test(path)),
    { encoding: 'utf8' }
  )
  for (const path of new Set([...files, ...(stdout.match(/(?<=[\t ])\/\S+(?= \()/g) ?? [])])) {
    mkdirSync(dirname(join(root, path)), { recursive: true })
    copyFileSync(path, join(root, path))
  }
  for (const name of runSystem('busybox', '--list').match(/\S+/g) ?? [])
    if (!existsSync(join(root, 'bin', name))) symlinkSync('busybox', join(root, 'bin', name))
  for (const folder of ['etc', 'tmp']) mkdirSync(join(root, folder))
  chmodSync(join(root, 'tmp'), 0o1777)
  writeFileSync(join(root, 'etc', 'passwd'), 'root:x:0:0::/:/bin/sh\npostgres:x:999:999::/:/bin/sh\n')
  writeFileSync(join(root, 'etc', 'group'), 'root:x:0:\npostgres:x:999:\n')
}
