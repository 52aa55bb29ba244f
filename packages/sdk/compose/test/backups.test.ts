/** What a file says about backups outside the specs of its services. */
import t from 'tap'
import { notesOf, read, refusal, web } from './project.ts'

const backup = (schedule: string): string => `x-hivemind: { backup: ${schedule} }`
const bind = (schedule: string): string =>
  `volumes: [{ type: bind, source: /srv/pg, target: /a/, ${backup(schedule)} }]`
const DEVICE = 'driver_opts: { o: bind, device: /srv/pg }'

const CHOICES = [
  ['volumes: [data:/a]', `data: { ${backup('daily')} }`, {}],
  ['volumes: [data:/a]', `data: { ${backup('none')} }`, { data: 'none' }],
  ['volumes: [./data:/a]', `dir.data: { ${backup('hourly')} }`, { 'dir.data': 'hourly' }],
  ['scale: 1', `web.data: { ${backup('none')} }`, { 'web.data': 'none' }],
  [bind('none'), '', { '/srv/pg': 'none' }],
  ['volumes: [data:/a]', `data: { ${DEVICE}, ${backup('none')} }`, { '/srv/pg': 'none' }],
  [
    `volumes: [{ type: volume, source: data, target: /a, ${backup('none')} }]`,
    'data: { external: true }',
    { 'external/data': 'none' }
  ]
] as const
for (const [keys, volumes, expected] of CHOICES) {
  t.test(`${keys} with { ${volumes} } chooses ${JSON.stringify(expected)}`, async t => {
    const project = read(web(keys, `volumes: { ${volumes} }`))
    t.strictSame(project.backups, expected)
    t.notMatch(notesOf(project), 'no service uses it')
  })
}

const REFUSALS = [
  [bind('daily'), '', /expected none; the schedule of a volume/],
  ['volumes: [data:/a]', `data: { ${DEVICE}, ${backup('daily')} }`, /a path on a node cannot be backed up/],
  ['scale: 1', `web.data: { ${backup('often')} }`, /expected hourly, daily/],
  [
    `volumes: [{ type: volume, source: data, target: /a, ${backup('none')} }]`,
    `data: { ${backup('daily')} }`,
    /has a schedule/
  ]
] as const
for (const [keys, volumes, reason] of REFUSALS) {
  t.test(`${keys} with { ${volumes} } is refused`, async t => {
    t.match(refusal(web(keys, `volumes: { ${volumes} }`)), reason)
  })
}
