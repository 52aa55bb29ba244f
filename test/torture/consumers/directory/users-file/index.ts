/** Writes the present users to a JSON file on its node. */
import { rename, rm, writeFile } from 'node:fs/promises'
import { ACCOUNT } from '@hivemind/example-directory'
import { defineRole } from '@hivemind/role'
import { z } from 'zod'

export const role = defineRole({
  name: 'users-file',
  version: '1.0.0',
  holders: 'every',
  degraded: 'continue',
  config: z.object({ file: z.string().default('users.json') }),
  watches: { resources: [ACCOUNT] },
  protects: { admin: [ACCOUNT.name] }, // The protection must also hold while the user-directory role is disabled.

  select: ({ resources }) =>
    resources
      .flatMap(({ definition: { name, publicKey } }) => (publicKey === undefined ? [] : [{ name, publicKey }]))
      .sort((one, other) => (one.name < other.name ? -1 : 1)),

  async reconcile(users, { config: { file }, report }) {
    await writeFile(`${file}.new`, `${JSON.stringify(users, null, 2)}\n`, { flush: true })
    await rename(`${file}.new`, file) // Readers never see half a file.
    report(`users: ${users.length}`)
  },

  async release(reason, { config }) {
    if (reason === 'removed') await rm(config.file, { force: true }) // A stale file would still admit removed users.
  }
})
