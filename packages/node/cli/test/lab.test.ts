/** The lab commands without agents; test/ starts a whole lab. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { directory } from './directory.ts'
import { ran } from './running.ts'

t.test('lab down and lab status exit 5 without a lab', async t => {
  const dir = directory(t)
  for (const words of [
    ['lab', 'down'],
    ['lab', 'status']
  ]) {
    const { exit, err } = await ran([...words, '--dir', dir])
    t.equal(exit, 5)
    t.match(err, /HIVE_CLI_NO_LAB/)
  }
})

t.test('lab status lists the agents of a stopped lab and exits 3', async t => {
  const dir = directory(t)
  const agents = [{ name: 'a', part: 'voter', dataDir: join(dir, 'a'), listen: '127.0.0.1:1' }]
  writeFileSync(join(dir, 'lab.json'), JSON.stringify({ whole: true, startedAt: '', agents }))
  writeFileSync(join(dir, 'lab.json.new'), 'left behind')
  const { exit, out } = await ran(['lab', 'status', '--dir', dir])
  t.equal(exit, 3)
  t.match(out, /a +voter +stopped/)
})
