/** Debian's `docker-registry` on a free port of 127.0.0.1. */
import { spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { findProgram, run } from '@hivemind/system'

export const lacksForRegistry = (): string | false =>
  ['docker-registry', 'skopeo', 'openssl'].some(name => findProgram(name) === undefined) &&
  'needs docker-registry, skopeo and openssl'

/** The user `ann` with the password `secret`. */
export const HTPASSWD = 'ann:$2y$04$abcdefghijklmnopqrstuu2r9OfJnfCsdneAXAGHnS4UpFFP8WIrW\n'

export interface Registry {
  readonly port: number
  readonly stop: () => void
}

/** All registries with the same directory have the same images, in `storage`. */
export async function startRegistry(
  directory: string,
  { http = {}, ...more }: Readonly<Record<string, object>> = {}
): Promise<Registry> {
  const file = join(directory, `${randomUUID()}.yml`)
  writeFileSync(
    file,
    JSON.stringify({
      version: '0.1',
      log: { accesslog: { disabled: true } },
      http: { addr: '127.0.0.1:0', ...http },
      storage: { filesystem: { rootdirectory: join(directory, 'storage') } },
      ...more
    })
  )
  const child = spawn('docker-registry', ['serve', file], { stdio: ['ignore', 'ignore', 'pipe'] })
  let said = ''
  return await new Promise((resolve, reject) => {
    child.once('close', () => reject(new Error(said)))
    child.stderr.on('data', chunk => {
      said = (said + String(chunk)).slice(-4_000)
      const port = /listening on \S+:(\d+)\D/.exec(said)?.[1]
      if (port !== undefined) resolve({ port: Number(port), stop: () => child.kill() })
    })
  })
}

/** @param from - as skopeo names it: `oci:DIRECTORY:TAG` */
export async function push(from: string, { port }: Registry, name: string, ...options: string[]): Promise<void> {
  const to = `docker://127.0.0.1:${port}/${name}`
  await run('skopeo', ['--insecure-policy', 'copy', '--quiet', '--dest-tls-verify=false', ...options, from, to])
}
