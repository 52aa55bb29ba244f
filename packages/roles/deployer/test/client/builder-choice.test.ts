/** Goal: a project keeps its builder, and a new one gets a working Docker. Method: scripts answer the probes. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { chooseBuilder } from '../../src/client/images/builder-choice.ts'

const SCRIPTS = {
  'has the image': 'echo buildx',
  'is empty': '[ "$1" != inspect ] && echo buildx',
  'has no engine': '[ "$1" = buildx ] && echo buildx'
}

for (const [docker, buildah, expected] of [
  ['is empty', 'is empty', 'docker'],
  ['has no engine', 'is empty', 'buildah'],
  ['has the image', 'is empty', 'docker'],
  ['has the image', 'has the image', 'buildah']
] as const) {
  t.test(`if docker ${docker} and buildah ${buildah}, ${expected} builds`, async t => {
    const PATH = t.testdir()
    for (const [name, state] of Object.entries({ docker, buildah }))
      writeFileSync(join(PATH, name), `#!/bin/sh\n${SCRIPTS[state]}\n`, { mode: 0o755 })
    t.equal(await chooseBuilder(undefined, ['shop-web'], { PATH }), expected)
  })
}
