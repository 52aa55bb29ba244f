/**
 * The names, releases and order of the additions are written into the hashed state. A replay of stored data uses few of
 * them, so this list pins them all. Only add to it.
 */
import t from 'tap'
import { ADDITIONS } from '../src/stored.ts'

const PINNED = [
  '0.1.1 distributing the code of a role',
  '0.1.1 feeds with a declared size',
  '0.1.1 secrets',
  '0.1.1 enabling a role on nodes with certain tags, also later ones',
  '0.1.1 returning the use of a token after a failed join',
  '0.1.1 limiting what members write',
  '0.1.1 join tokens with tags',
  '0.1.1 join tokens for the successor of a node',
  '0.1.2 a role that protects kinds, or has actions for admins',
  '0.1.3 choosing who may use hivemind-lite',
  '0.1.4 shutting out absent nodes',
  '0.1.6 a role that consumes events',
  '0.1.6 the failover of tasks',
  '0.1.6 recording who has set the access rules of a route',
  '0.1.7 several instances of a service on one node',
  '0.1.7 counting replicas by their present memory',
  '0.1.7 recording the space that a backup needs',
  '0.1.8 long arguments of containers',
  '0.1.8 runs that share memory',
  '0.1.8 removing the node of a machine before its deletion',
  '0.1.9 keeping what services write outside volumes',
  '0.1.9 tearing down the node of a machine',
  '0.1.9 new backup folders for a new key',
  '0.1.9 storing commands as secrets',
  '0.1.7 a role with defineEvent, a store or a short definition',
  '0.1.8 a schema with text()',
  '0.1.8 a role that uses new features of the SDK',
  '0.1.8 finishing the upgrade',
  '0.1.8 a consumer with each',
  '0.1.8 the usage events of ssh users',
  '0.1.8 updating a process',
  '0.1.8 a producer token',
  '0.1.8 taking over an event type',
  '0.1.9 finishing the upgrade to 0.1.9',
  '0.1.9 keeping the settings of a disabled role',
  '0.1.9 the successor of a consumer',
  '0.1.9 the setup and teardown of nodes'
]

t.test('every addition keeps its release, its name and its place', async t => {
  t.strictSame(
    ADDITIONS.map(({ since, name }) => `${since} ${name}`),
    PINNED
  )
})
