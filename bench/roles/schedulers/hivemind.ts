/** Three voters with default settings, and a role with one holder. */
import { randomUUID } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expectOk, Site, until } from '../../../test/rig/index.ts'
import type { Scheduler } from './scheduler.ts'

/** Each text differs from the earlier ones, because nodes keep the code that they have unpacked. */
const role = (markFile: string): string => `// ${randomUUID()}
import { writeFileSync } from 'node:fs'
import { defineRole } from '@hivemind/role'
export const role = defineRole({
  name: 'program', version: '1.0.0', holders: 'one',
  reconcile: (_, { self }) => writeFileSync(${JSON.stringify(markFile)}, self.name + ' ' + Date.now())
})`

export async function startHivemind(): Promise<Scheduler> {
  const site = new Site()
  const [source, markFile] = [site.path('program'), site.path('mark')]
  mkdirSync(source)
  await site.voters(3)
  const type = async (...words: readonly string[]): Promise<void> => void expectOk(await site.a.try(words))
  async function run(): Promise<void> {
    writeFileSync(join(source, 'index.ts'), role(markFile))
    await type('role', 'enable', source)
  }
  const { hivemind, dataDir } = site.a
  return {
    name: 'hivemind',
    markFile,
    listing: { name: 'hivemind', command: process.execPath, args: [hivemind, 'node', 'list', '--data-dir', dataDir] },
    ownsProcess: name => /^(agent|role |node$|pages of Node)/.test(name),
    run,
    async runOn(node) {
      await run()
      await type('role', 'move', 'program', node)
    },
    remove: async () => await type('role', 'disable', 'program', '--yes'),
    leader: async () => (await site.leader()).name,
    cutPower: async node => await site.node(node).kill(),
    async boot(node) {
      await site.node(node).start()
      await until(`${node} to be back`, async () => (await site.node(node).try('status')).code === 0)
    },
    stop: async () => await site.stop()
  }
}
