/** Goal: each machine gets its package, and a lack is found without a change. Method: the real apt, in a folder. */
import { execFileSync } from 'node:child_process'
import { readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { findProgram } from '@hivemind/system'
import t from 'tap'
import { loadPackages } from '../src/debian-package.ts'
import { parseShortage, shortageScript } from '../src/machine/apt.ts'
import { ARM_SOURCE, empty, SOURCE } from './machines.ts'

t.test('only the packages that machines need are loaded, each once', async t => {
  const loaded: string[] = []
  const sources = [SOURCE, { ...SOURCE, origin: 'spare.deb' }, ARM_SOURCE].map(facts => ({
    ...facts,
    async load() {
      loaded.push(facts.origin)
      return Buffer.from(facts.origin)
    }
  }))
  const machines = [empty('a'), empty('b', { architecture: 'arm64' }), empty('c')]
  t.strictSame(machines.map(await loadPackages(machines, sources)).map(String), ['new.deb', 'arm.deb', 'new.deb'])
  t.strictSame(loaded, ['new.deb', 'arm.deb'])
})

const PACKAGES = `Package: present
Version: 1
Architecture: all
Provides: virtual
Suggests: dropped
Filename: present.deb
Size: 1
`

const skip = findProgram('apt-get') === undefined && 'needs apt'
t.test('an apt without lists names what its sources lack, and stays as it was', { skip }, async t => {
  const root = t.testdir({
    mirror: { Packages: PACKAGES },
    etc: { apt: { 'apt.conf.d': {}, 'preferences.d': {} } },
    var: { lib: { apt: { lists: {} }, dpkg: { status: '' } } }
  })
  const env = { ...process.env, LC_ALL: 'C', APT_CONFIG: join(root, 'apt.conf') }
  writeFileSync(env.APT_CONFIG, `Dir "${root}"; APT::Update::Pre-Invoke { "touch ${root}/var/hook"; };\n`)
  const ask = (mirror: string, ...packages: string[]) => {
    writeFileSync(join(root, 'etc/apt/sources.list'), `deb [trusted=yes] file:${root}/${mirror} ./\n`)
    return parseShortage(execFileSync('sh', ['-euc', shortageScript(packages)], { env, encoding: 'utf8' }))
  }
  const files = () => readdirSync(join(root, 'var'), { recursive: true })
  const before = files()
  t.strictSame(ask('mirror', 'present', 'virtual'), { packages: [], fetchError: '' })
  t.strictSame(ask('mirror', 'dropped', 'present', 'unknown'), { packages: ['dropped', 'unknown'], fetchError: '' })
  t.match(ask('nowhere', 'present').fetchError, /^Failed to fetch/)
  t.strictSame(files(), before)
})
