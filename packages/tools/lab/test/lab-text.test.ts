import t from 'tap'
import { nextCommands } from '../src/cluster/status.ts'

const lab = { whole: true, startedAt: '', agents: [] }

t.test('the commands to try begin with npx only if npm has started the lab', async t => {
  t.match(nextCommands('lab', lab, { npm_execpath: 'npm-cli.js' }), /^ {2}npx hivemind status /m)
  t.match(nextCommands('lab', lab, {}), /^ {2}hivemind status /m)
  t.notMatch(nextCommands('lab', lab, {}), /npx/)
})
