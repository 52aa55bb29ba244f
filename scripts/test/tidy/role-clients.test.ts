/** The rules that keep the shipped roles out of the core, and their clients out of their processes. */
import t from 'tap'
import { roleClientProblems } from '../../tidy/imports/role-clients.ts'
import { source } from '../../tidy/source.ts'

const check = (path: string, text: string): string =>
  roleClientProblems(source(`packages/${path}`, text), ['dns', 'host', 'nginx'])
    .map(({ reason }) => reason)
    .join()

t.test('the core may name no role by a text, a constant or a package', async t => {
  const mentions = [
    "role === 'nginx'",
    'const ROLE = `nginx`',
    "explain('role/nginx')",
    "await import('@hivemind/role-nginx/client')",
    "import.meta.resolve('@hivemind/role-nginx')",
    "import { DEPLOYER as NAME } from '@hivemind/contracts'"
  ]
  for (const folder of ['node/agent', 'node/cli', 'sdk/command'])
    for (const text of mentions) t.match(check(`${folder}/src/a.ts`, text), /names a role/, `${folder}: ${text}`)
})

t.test('examples, types, generated files and tests may name a role', async t => {
  t.equal(check('node/cli/src/a.ts', "const examples = ['hivemind role enable nginx']; type Host = Facts['host']"), '')
  t.equal(check('node/cli/src/generated/a.ts', "import { client } from '@hivemind/role-nginx/client'"), '')
  t.equal(check('node/cli/test/a.test.ts', "enable('nginx')"), '')
})

t.test('a file in which one name has another meaning may still name no other role', async t => {
  t.equal(check('node/cli/src/menu.ts', "const words = ['dns']"), '')
  t.match(check('node/cli/src/menu.ts', "const words = ['nginx']"), /names a role/)
})

t.test('a client may import the code of its role, but the role may not import its client', async t => {
  t.equal(check('roles/dns/src/client/section.ts', "import { TTL } from '../defaults.ts'"), '')
  t.equal(check('roles/dns/src/zone/a.ts', "import { send } from './client/update.ts'"), '')
  for (const module of ['../client/section.ts', '@hivemind/role-dns/client'])
    t.match(check('roles/dns/src/zone/a.ts', `await import('${module}')`), /must not load its client/, module)
})

t.test('the index of a client loads its parts only when they are used', async t => {
  const index = 'roles/dns/src/client/index.ts'
  t.equal(check(index, "import type { A } from './a.ts'; const load = () => import('./a.ts')"), '')
  for (const verb of ['import', 'export']) t.match(check(index, `${verb} { a } from './a.ts'`), /use import\(\)/)
})
