/** Sets up its node from the node's `host` resource: it writes an environment file for local services. */
import { rename, rm, writeFile } from 'node:fs/promises'
import { HOST } from '@hivemind/example-provisioning'
import { defineRole } from '@hivemind/role'
import { z } from 'zod'

export const role = defineRole({
  name: 'host-setup',
  version: '1.0.0',
  holders: 'every',
  degraded: 'continue',
  config: z.object({ file: z.string().default('host.env') }),
  watches: { resources: [HOST] },

  select: ({ resources, self }) => resources.find(({ name }) => name === self.id)?.definition ?? null,

  async reconcile(host, { config: { file }, report }) {
    if (host === null) return report('waiting for the inventory')
    await writeFile(`${file}.new`, `SERVER_ID=${host.serverId}\n`, { flush: true })
    await rename(`${file}.new`, file)
    report(`server ${host.serverId}`)
  },

  async release(_reason, { config }, { isNodeRemoved }) {
    if (isNodeRemoved) await rm(config.file, { force: true }) // Another node may get the number.
  }
})
