/** Which guests a deployer's token may enter. */
import { ADMIN_ONLY_TAG, APPLICATION_TAG } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import t from 'tap'
import { requireEntry } from '../../src/hypervisor/commands/entry.ts'
import { trackView } from '../../src/hypervisor/view.ts'

const scope = { apps: ['shop', 'blog'], hosts: [], grants: ['exec'], memoryMiB: 1, diskMiB: 1 }

const row = (kind: string, name: string, definition: object, tags = {}) =>
  ({ id: name, kind, name, definition, tags, parent: '' }) as ResourceRow
const replica = (name: string, fields = {}, networks = ['lan']) =>
  row('vm', name, {
    replica: { application: 'shop', service: name, revision: '1', image: 'a'.repeat(64), ...fields },
    networks: networks.map(network => ({ network }))
  })
const network = (app: string, tags = {}) => row('network', 'lan', {}, { [APPLICATION_TAG]: app, ...tags })

const WEB = replica('web')
const LAN = network('shop')
const MARK = { [ADMIN_ONLY_TAG]: 'true' }
const FOREIGN = /only for the applications shop/
const CLOSED = /only an admin may do this in shop/
const SHARED = /an application that this token does not cover shares a network with shop/

const CASES: ReadonlyArray<readonly [title: string, resources: ResourceRow[], refusal?: RegExp]> = [
  ['its own replica', [WEB, LAN]],
  ['its replica in a network of its other application', [WEB, network('blog')]],
  ['its replica in the network of somebody else', [WEB, network('bank')], SHARED],
  ['its replica in a network that a stranger has joined', [WEB, replica('db', { application: 'bank' }), LAN], SHARED],
  ['a replica beside one in a foreign network', [replica('web', {}, []), replica('db'), network('bank')], SHARED],
  ['the replica of another application', [replica('web', { application: 'bank' }), LAN], FOREIGN],
  ['a guest that only has the tag', [row('vm', 'web', {}, { [APPLICATION_TAG]: 'shop' }), LAN], FOREIGN],
  ['a guest that does not exist', [LAN], FOREIGN],
  ['an application with a marked network', [replica('web', {}, []), network('shop', MARK)], CLOSED],
  ['a replica in the marked network of another application', [WEB, network('bank', MARK)], CLOSED],
  ['a replica beside a privileged one', [WEB, replica('vpn', { rights: { privileged: true } }), LAN], CLOSED],
  ['an application without any network', [replica('web', {}, [])], CLOSED]
]

for (const [title, put, refusal] of CASES) {
  t.test(`a deployer ${refusal ? 'does not enter' : 'enters'} ${title}`, async t => {
    const tracker = trackView()
    const none = { put: [], drop: [] }
    tracker.apply({ members: none, feeds: none, resources: { put, drop: [] } })
    const view = tracker.view({ self: { id: 'a' } } as never)
    const enter = (): void => requireEntry('web', { caller: { scope }, view })
    if (refusal === undefined) t.doesNotThrow(enter)
    else t.throws(enter, refusal)
  })
}
