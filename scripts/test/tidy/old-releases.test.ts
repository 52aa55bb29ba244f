/** The rule about code for old releases. */
import { OLDEST_NEIGHBOUR } from '@hivemind/base'
import t from 'tap'
import { oldReleaseProblems } from '../../tidy/old-releases.ts'

const linesIn = (file: string, text: string): readonly number[] =>
  oldReleaseProblems({ path: `packages/roles/dns/${file}`, text: `\n${text}` }).map(({ line }) => line)

t.test('only stored.ts and tests may check for a release before the oldest neighbour', async t => {
  const check = "isOlder(version, '0.1.7')"
  const files = ['src/zone.ts', 'src/previous.ts', 'src/stored.ts', 'test/zone.ts']
  t.strictSame(
    files.map(file => linesIn(file, check)),
    [[2], [2], [], []]
  )
  t.strictSame(linesIn('src/manifest.ts', "sdk: '0.1.7'"), [])
  t.strictSame(linesIn('src/previous.ts', `isOlder(version, '${OLDEST_NEIGHBOUR}')`), [])
})

t.test('no package has a compat.ts', async t => {
  t.strictSame(linesIn('src/compat.ts', ''), [0])
})
