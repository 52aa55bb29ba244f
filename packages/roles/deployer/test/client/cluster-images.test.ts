/** The advice after a pull has failed. */
import t from 'tap'
import { grantHint } from '../../src/client/images/cluster-images.ts'

t.test('the grant is named only to a token that lacks it, for a name that an import can have', async t => {
  for (const name of ['box', 'box@sha256:00']) t.match(grantHint(name, { grants: [] }), /^If box is .*--grant images/)
  for (const name of ['box:1', 'team/box']) t.equal(grantHint(name, { grants: [] }), undefined)
  t.equal(grantHint('box', { grants: ['images'] }), undefined)
  t.equal(grantHint('box', undefined), undefined)
})
