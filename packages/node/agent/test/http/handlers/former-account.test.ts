/** Which account a role would give up by getting a new name. */
import { start } from '@hivemind/control'
import t from 'tap'
import { formerAccount } from '../../../src/http/handlers/workloads/role-changes/kept-setup.ts'

t.test('a role from another folder has the account of the disabled role whose consumer it continues', async t => {
  const control = start()
  const disabled = { id: 'mailer', source: { type: 'path', at: '/old' }, user: 'nobody' }
  control.disabledRoles.set('mailer', disabled as never)
  const accountWith = (consumer: object) =>
    formerAccount(control, 'post', { source: { type: 'path', at: '/new' }, consumes: [consumer] } as never)
  t.equal(accountWith({ name: 'mail', formerly: 'mailer/mail' }), 'nobody')
  t.equal(accountWith({ name: 'mail' }), undefined)
})
