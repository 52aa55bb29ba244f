/**
 * First deployments of five real stacks (test/docker/stacks), each of which must work at the first try: postgres,
 * wordpress, redis, nginx and memory. Options: --stacks NAME,NAME (all), --engine hivemind|docker, --rounds N (20).
 *
 * Images are built once, and kept in node_modules/.cache/docker/images. Needs root, the packages of the long tests, and
 * also php-fpm, php-mysql and redis-tools; for Docker, iptables and micromamba.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { Docker, installDocker } from '../../test/docker/engines/docker.ts'
import type { Engine } from '../../test/docker/engines/engine.ts'
import { Hivemind, startEngineSite } from '../../test/docker/engines/hivemind.ts'
import { deployStack, projectOf, STACKS, type Stack } from '../../test/docker/stacks/stacks.ts'
import { buildImage } from '../../test/rig/fixtures/images/debian-images.ts'
import { Cleanup, enterOwnNetwork } from '../../test/rig/index.ts'
import { CACHE } from '../../test/rig/programs/debian-packages.ts'
import { loadAverageText } from '../measure/comparison.ts'

const ALL = STACKS.map(({ name }) => name).join()
const { values } = parseArgs({
  options: {
    stacks: { type: 'string', default: ALL },
    engine: { type: 'string', default: 'hivemind' },
    rounds: { type: 'string', default: '20' }
  }
})
const names = values.stacks.split(',')
const rounds = Number(values.rounds)
const stacks = STACKS.filter(({ name }) => names.includes(name))
if (stacks.length !== names.length) throw new Error(`--stacks: expected some of ${ALL}`)
if (!['hivemind', 'docker'].includes(values.engine)) throw new Error('--engine: expected hivemind or docker')
if (!Number.isInteger(rounds) || rounds < 1) throw new Error('--rounds: expected a whole number from 1')

async function works(engine: Engine, stack: Stack, round: number): Promise<boolean> {
  const project = projectOf(stack, round)
  const startMs = performance.now()
  try {
    await deployStack(engine, stack, project)
    console.log(`${project.name} works after ${((performance.now() - startMs) / 1_000).toFixed(1)} s`)
    return true
  } catch (error) {
    console.log(String(error))
    return false
  } finally {
    await engine.down(project)
    await engine.deleteVolumes(project)
  }
}

const archives = new Map(stacks.flatMap(({ images }) => images).map(name => [name, join(CACHE, `images/${name}.tar`)]))
// Both download packages, which needs the network of the machine.
for (const [image, archive] of archives) if (!existsSync(archive)) buildImage(image, archive)
if (values.engine === 'docker') installDocker()
enterOwnNetwork()
const cleanup = new Cleanup()
try {
  const engine =
    values.engine === 'docker' ? await Docker.start(cleanup) : new Hivemind(await startEngineSite({ cleanup }))
  for (const [image, archive] of archives) await engine.importImage(image, archive)
  // The stacks run side by side, since a deployment mostly waits.
  const counts = await Promise.all(
    stacks.map(async stack => {
      let count = 0
      for (let round = 1; round <= rounds; round++) if (await works(engine, stack, round)) count++
      return count
    })
  )
  for (const [at, { name }] of stacks.entries()) console.log(`${name}: ${counts[at]} of ${rounds}`)
  console.log(loadAverageText())
  process.exitCode = counts.every(count => count === rounds) ? 0 : 1
} finally {
  cleanup.run()
}
