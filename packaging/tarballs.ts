/** The tarballs of a release, for `npm install`. Runs `npm pack`. */
import { execFileSync } from 'node:child_process'
import { cpSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { copyPackage, ROOT } from './assemble.ts'
import { readManifest } from './dependencies.ts'
import { installedManual } from './manual.ts'

/** Of installed packages. A checkout brings its own Node, so its packages require none: npm would warn about each. */
const ENGINES = { node: '>=26.3.1' } // Earlier ones put the password of an HTTP proxy into errors.

/** @returns path of the tarball */
function pack(folder: string, release: string): string {
  const words = ['pack', '--ignore-scripts', '--silent', '--pack-destination', release]
  return join(release, basename(execFileSync('npm', words, { cwd: folder, encoding: 'utf8' }).trim()))
}

/**
 * Both commands, the agent, the shipped roles and the manual, to which errors point. Installation fetches nothing.
 * It names no `os`: on Windows npm would only refuse it, while the command says what to use instead.
 *
 * @param assembled - the folder that `assemble` filled
 */
export function packHivemind(assembled: string, release: string): string {
  const { name, version, description, license, bin } = readManifest(ROOT)
  const folder = join(release, '.hivemind')
  mkdirSync(folder)
  cpSync(assembled, join(folder, 'package'), { recursive: true })
  for (const name of ['bin', 'LICENSE']) cpSync(join(ROOT, name), join(folder, name), { recursive: true })
  for (const [path, content] of installedManual(ROOT)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true })
    writeFileSync(join(folder, path), content)
  }
  const files = [...readdirSync(folder), 'package/node_modules']
  const manifest = { name, version, description, license, type: 'module', engines: ENGINES, bin, files }
  writeFileSync(join(folder, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`)
  const tarball = pack(folder, release)
  rmSync(folder, { recursive: true })
  return tarball
}

/** `@hivemind/api` or `@hivemind/role` with `@hivemind/base` in it, which no registry has. */
export function packLibrary(name: string, release: string): string {
  const folder = join(release, `.${name}`)
  copyPackage(name, folder)
  copyPackage('base', join(folder, 'node_modules', '@hivemind', 'base'))
  const manifest = { ...readManifest(folder), engines: ENGINES, bundleDependencies: ['@hivemind/base'] }
  writeFileSync(join(folder, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`)
  const tarball = pack(folder, release)
  rmSync(folder, { recursive: true })
  return tarball
}
