/**
 * `npm run record:docker`: runs the conformance suite under the real Docker, and writes `recorded.json`. Needs root.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Cleanup, enterOwnNetwork } from '../rig/index.ts'
import { Docker, installDocker } from './engines/docker.ts'
import { Observer } from './observations.ts'
import { Surroundings } from './surroundings.ts'

installDocker()
enterOwnNetwork()
const cleanup = new Cleanup()
const directory = mkdtempSync(join(tmpdir(), 'hm-conformance-'))
cleanup.add(() => rmSync(directory, { recursive: true }))
try {
  const docker = await Docker.start(cleanup)
  const observations = await new Observer(docker, await Surroundings.create(cleanup, directory)).observe()
  const engine = await docker.version()
  writeFileSync(join(import.meta.dirname, 'recorded.json'), `${JSON.stringify({ engine, observations }, null, 2)}\n`)
  process.stdout.write(`${Object.keys(observations).length} observations of ${engine}\n`)
} finally {
  cleanup.run()
}
