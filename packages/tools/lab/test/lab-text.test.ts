import t from 'tap'
import { labCommand, nextCommands } from '../src/cluster/status.ts'

const lab = { whole: true, startedAt: '', agents: [] }

t.test('the commands to try begin with a PATH only if npm has started the lab', async t => {
  const bin = `${t.testdir({ node_modules: { '.bin': { hivemind: '' } } })}/node_modules/.bin`
  const env = { PATH: `/absent/node_modules/.bin:${bin}:/usr/bin` }
  const underNpm = { ...env, npm_execpath: 'npm-cli.js' }
  t.equal(/^ {2}(.*?) +#/m.exec(nextCommands('lab', lab, underNpm))?.[1], `export PATH=${bin}:"$PATH"`)
  t.match(nextCommands('lab', lab, underNpm), /^ {2}hivemind status /m)
  t.notMatch(nextCommands('lab', lab, env), /PATH|npx/)
  t.equal(labCommand('down', 'lab', underNpm), `${bin}/hivemind lab down --dir lab`)
  t.equal(labCommand('down', 'lab', env), 'hivemind lab down --dir lab')
})
