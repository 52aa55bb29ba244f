/** Goal: commands find an application or a service by the name that `apply` was given, and by no accident. */
import t from 'tap'
import { normalizeOperands } from '../../src/client/names.ts'

for (const [name, usage, given, expected] of [
  ['app remove', 'NAME', 'Shop-feature/New_Cart.2', 'shop-featurenew-cart2'],
  ['app remove', 'NAME', 'shop-', 'shop-'],
  ['app remove', 'NAME', 'shop-*', 'shop-*'],
  ['app exec', 'NAME SERVICE COMMAND', 'My_Shop my_db echo A_B', 'my-shop my-db echo A_B'],
  ['app scale', 'NAME SERVICE=COUNT', 'shop my_web=2 api.v2=1.5', 'shop my-web=2 api-v2=1.5'],
  ['app env', 'ACTION APP NAME', 'set My_Shop API_KEY', 'set my-shop API_KEY'],
  ['app backup', 'APP', 'shop_data', 'shop_data'],
  ['app backup', 'APP', 'app/shop', 'app/shop'],
  ['app backup', 'APP', 'volume/shop.data', 'volume/shop.data']
] as const) {
  const operands = usage.split(' ').map(name => ({ name, about: '' }))
  t.equal(normalizeOperands({ name, operands }, given.split(' ')).join(' '), expected, `${name} ${given}`)
}
