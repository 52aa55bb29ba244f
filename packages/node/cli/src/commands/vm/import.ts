/** `hivemind vm import`: sends an archive of this machine to a hypervisor, and has `placement` define its guest. */
import { statSync } from 'node:fs'
import { shippedPermission } from '@hivemind/catalogue'
import { defineCommand, usageError } from '@hivemind/command'
import { reasonOption } from '@hivemind/command/output'
import { answerTextOf, sendCommand, showAnswer } from '@hivemind/command/roles'

const REQUEST = {
  name: 'vm import',
  ask: 'import',
  reads: false,
  fields: [],
  next: { role: 'placement', ask: 'vm-import', reads: false }
} as const

export const vmImport = defineCommand({
  name: 'vm import',
  role: 'placement',
  permission: shippedPermission('hypervisor', REQUEST.ask),
  about: 'Make a stopped guest, with its disks and volumes, from a file that vm export has written.',
  details: 'Under another name it is a clone: it gets new addresses, and its volumes have that name in front. ' +
    'A clone has no aliases, services or published ports. Under its old name, the guest keeps its addresses if they ' +
    'are free. An imported virtual machine has complete disks and no image, unless that is a kernel. With --replace, ' +
    'what runs is restarted on the imported data, also if its node is lost, and the data that this replaces is kept.',
  examples: [
    'hivemind vm import db.tar.gz', 'hivemind vm import db.tar.gz db-test --on b --network test',
    'hivemind vm import db.tar.gz --replace'
  ],
  operands: [
    { name: 'FILE', about: 'File on this machine.' },
    { name: 'NAME', about: 'Name of the guest; by default the one that it had.', optional: true }
  ],
  options: {
    on: { kind: 'text', value: 'NODE', about: 'Node that gets the guest; by default the hypervisor that answers.' },
    network: {
      kind: 'text',
      value: 'NETWORK',
      repeats: ',',
      about: 'Networks instead of those that it had; "" for none.'
    },
    storage: { kind: 'text', value: 'STORAGE', about: 'Storage instead of the one that it had.' },
    replace: {
      kind: 'flag', about: 'Take the place of the guest and volumes that exist, or return volumes to their application.'
    },
    reason: reasonOption
  },
  async run ({ operands: [archive = '', name], options: { on, network, storage, replace, reason } }, context) {
    if (statSync(archive, { throwIfNoEntry: false })?.isFile() !== true)
      throw usageError(`there is no file ${archive}`, 'Name a file that hivemind vm export has written.')
    if (replace && name !== undefined)
      throw usageError('with --replace, the guest has the name that is in the archive', 'Leave out the name.')
    const input = { name, storage, network: network?.split(',').filter(one => one !== ''), ...replace && { replace } }
    const reply = await sendCommand(context, 'hypervisor', REQUEST, input, { on, reason, files: { archive } })
    return await showAnswer(context, reply, { reason }, answerTextOf({ name: REQUEST.name, columns: ['message'] }))
  }
})
