/**
 * Goal: the web console is live, and only those who may can use it. Method: Chromium on the host of the voter `a`,
 * through its HTTPS port and through `hivemind ui`; a member `b` runs a container. It prints how long changes take.
 *
 * Roles: all.
 */
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { connect } from '@hivemind/api'
import { newAccessToken } from '@hivemind/api/internal'
import type { Browser, Locator, Page } from 'playwright-core'
import t, { type Test } from 'tap'
import { IMAGE, writeImage } from '../../packages/tools/lab/src/demos/shop.ts'
import { banner, button, confirm, heading, show, statusFrom, text, tokenOf, Visitor } from '../rig/clients/visitor.ts'
import { enterOwnNetwork, expectOk, freePort, run, startCommand, until } from '../rig/index.ts'
import { NO_BROWSER, openBrowser } from '../rig/programs/browser.ts'
import { openProvider, signInAs } from '../rig/programs/openid-provider.ts'
import { applyFile, appSite, appStatus, appsUnavailable } from '../rig/steps/applications.ts'

const skip = NO_BROWSER || appsUnavailable()
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const HTML = '<img src=//other.test/x onerror=alert(1)><script>alert(2)</script>'
const HOUR_MS = 3_600_000

// Chromium drops its connections when an interface of its host changes, so containers run on another one.
const site = appSite({ t, own: 'a' })
const laptop = { HOME: site.path('laptop') }
let browser: Browser
/** The address of the HTTPS port, and the link of `hivemind ui` as root on `a`. */
const links = { https: '', readOnly: '' }

const linkOf = async (person: string): Promise<string> => (await site.run('person link', person)).trim()
const isDraining = async (): Promise<boolean> =>
  (await site.a.client.members()).some(({ draining }) => draining === true)

/** @returns the link that it prints */
async function startUi(words: readonly string[], env = {}): Promise<string> {
  const { written } = startCommand(['ui', ...words], 'pipe', env) // It ends with the network of this test.
  return await until('the link of hivemind ui', async () => /^http:\S+(?=\n)/m.exec(written())?.[0])
}

/** Of an operator on a laptop. It works once. */
const laptopLink = async (): Promise<string> => await startUi(['--write'], laptop)

/** Somebody whose pages must have behaved well when the test ends. */
async function visit(t: Test, steps: (visitor: Visitor) => Promise<unknown>): Promise<void> {
  const visitor = await Visitor.of(browser)
  try {
    await steps(visitor)
  } finally {
    t.same(await visitor.leave(), [], 'no violation, reload or foreign request')
  }
}

/** Wait until the page shows something, and print how long after it was true. */
async function appears(t: Test, what: string, shown: Locator, isTrue: () => Promise<unknown>): Promise<void> {
  const timeOf = async (look: () => Promise<unknown>): Promise<number> =>
    await until(what, async () => Boolean(await look()) && performance.now())
  const [trueAt, shownAt] = await Promise.all([timeOf(isTrue), timeOf(async () => await shown.count())])
  t.comment(`${what}: shown after ${Math.max(0, Math.round(shownAt - trueAt))} ms`)
}

/** @param volumes - of the file; its service mounts each */
async function apply(version: number, volumes = {}): Promise<void> {
  const file = site.path('compose.yaml')
  const command = ['sh', '-c', `trap 'exit 0' TERM; echo '${HTML} ${version}'; httpd -f -p 8000 & wait`]
  const deploy = { resources: { limits: { memory: '32M' } } }
  const mounts = Object.keys(volumes).map(name => `${name}:/${name}`)
  const web = { image: IMAGE, command, storage_opt: { size: '64M' }, deploy, volumes: mounts }
  writeFileSync(file, JSON.stringify({ name: 'shop', services: { web }, volumes }))
  expectOk(await applyFile(site, file, ['--yes']))
}

t.before(async () => {
  const { client, dataDir } = await site.init('a')
  await site.join('b', 'a')
  const body = { on: true, listen: '127.0.0.1:0' }
  links.https = (await client.call('https-set', { body }, { deadlineMs: 60_000 })).item.url
  for (const [name, permission] of [
    ['vera', 'viewer'],
    ['otto', 'operator']
  ] as const)
    await client.call('resource-create', { body: { kind: 'person', name, definition: { permission } } })
  await site.run('role enable hypervisor --on b --set reservedMiB=0')
  await site.run('image import', IMAGE, await writeImage(site.directory))
  await apply(1)
  expectOk(await run(['context', 'add', 'prod', await linkOf('otto')], undefined, { env: laptop }))
  links.readOnly = await startUi(['--data-dir', dataDir])
  browser = await openBrowser()
})
t.teardown(async () => await browser?.close())

t.test('a login link signs a person in once, until signing out or a revocation', t =>
  visit(t, async visitor => {
    const link = await linkOf('vera')
    const page = await visitor.open(link)
    await heading(page, 'Overview').waitFor()
    t.notMatch(page.url(), /hml_/)
    t.same(await visitor.cookies(), [])
    const token = await tokenOf(page)
    const client = connect({ dataDirectory: site.a.dataDir, token })
    t.teardown(() => client.close())
    const sessionOf = async () => (await client.call('access-show')).item.token
    t.ok(Date.parse((await sessionOf())?.expiresAt ?? '') <= Date.now() + 12 * HOUR_MS, 'not the 90 days of the link')
    await button(page, 'Sign out').click()
    await until('the end of the token', async () => (await sessionOf()) === null)
    const signIn = async (given: string): Promise<void> => {
      await page.getByLabel('Login link or access token').fill(given)
      await button(page, 'Sign in').click()
    }
    await signIn(link)
    await text(page, /was already used, has expired/).waitFor()
    await signIn(await linkOf('vera'))
    await heading(page, 'Overview').waitFor()
    await site.run('access-token revoke --person vera')
    await text(page, 'Your session has ended').waitFor()
  })
)

t.test('a node that does not vote has a session revoked, but nobody ends the token of a program', async t => {
  const { client } = site.a
  for (const [name, owner, revoked] of [
    ['session', 'vera', 'session'],
    ['shared', '', null]
  ] as const) {
    const { text: token, hash } = newAccessToken(name)
    const definition = { hash, permission: 'viewer', owner, expiresAt: Date.now() + HOUR_MS }
    await client.call('resource-create', { body: { kind: 'access-token', name, definition } })
    for (const [shown, expected] of [
      [newAccessToken(name).text, null],
      [token, revoked]
    ] as const) {
      const onMember = connect({ dataDirectory: site.b.dataDir, token: shown })
      t.teardown(() => onMember.close())
      t.equal((await onMember.call('logout', { body: {} }, { deadlineMs: 60_000 })).item.revoked, expected)
    }
  }
  const { items } = await client.call('resource-list', { query: { kind: 'access-token' } })
  t.same(
    items.map(({ name }) => name).filter(name => !name.startsWith('otto')),
    ['shared']
  )
})

t.test('people sign on at a real OpenID provider, and the error for a stranger is text', async t => {
  const provider = await openProvider(await freePort(), { sam: ['ops'] }, { eve: HTML })
  t.teardown(provider.close)
  await site.run('auth provider', provider.issuer, '--groups', 'ops=operator')
  await visit(t, async visitor => {
    const page = await visitor.open(links.https)
    for (const [person, outcome] of [
      ['eve', `${HTML} is in none of the groups`],
      ['sam', 'operator on a']
    ] as const) {
      await button(page, 'Single sign-on').click()
      await signInAs(person, (await page.getByRole('link', { name: 'provider' }).getAttribute('href')) ?? '')
      await page.getByText(outcome).waitFor()
    }
  })
})

t.test('a viewer changes nothing, nor does root through a read-only console', t =>
  visit(t, async visitor => {
    for (const link of [await linkOf('vera'), links.readOnly]) {
      const page = await visitor.open(link)
      await heading(page, 'Overview').waitFor()
      await Promise.all([page.waitForResponse('**/v1/access?route=member-drain'), show(page, 'nodes/b')])
      await text(page, 'Membership').waitFor()
      t.equal(await button(page, 'Drain').count(), 0)
      await show(page, 'applications/shop/logs')
      await text(page, 'Only operators can see logs').waitFor()
      const logs = `/v1/roles/hypervisor/asks/logs?on=b&input=${encodeURIComponent('{"vm":"shop"}')}`
      t.same(
        [
          await statusFrom(page, 'POST', '/v1/members/b/drain', { draining: true }),
          await statusFrom(page, 'POST', '/v1/roles/hivemind-deployer/asks/app-rollback', { input: { name: 'shop' } }),
          await statusFrom(page, 'DELETE', '/v1/resources/otto?reason=x', {}),
          await statusFrom(page, 'GET', '/v1/backup'),
          await statusFrom(page, 'GET', logs)
        ],
        [403, 403, 403, 403, 403]
      )
      const order = `/v1/roles/hivemind-deployer/asks/app-restart?input=${encodeURIComponent('{"name":"shop"}')}`
      t.ok((await statusFrom(page, 'GET', order)) >= 400, 'an order is no read')
    }
    t.equal(await isDraining(), false)
    t.equal((await appStatus(site, 'shop')).releases.length, 1)
  })
)

t.test('another site can use neither the HTTPS port nor the proxy', t =>
  visit(t, async visitor => {
    const cookies: unknown[] = []
    const foreign = createServer(({ headers }, response) => {
      if (headers.cookie !== undefined) cookies.push(headers.cookie)
      response.setHeader('content-type', 'text/html').end('<form method=post enctype=text/plain><button>Win')
    })
    await once(foreign.listen(0, '127.0.0.1'), 'listening')
    t.teardown(() => {
      foreign.close().closeAllConnections()
    })
    const other = await visitor.openOther()
    const proxied = await laptopLink()
    for (const link of [await linkOf('otto'), proxied]) {
      await heading(await visitor.open(link), 'Overview').waitFor()
      const { origin } = new URL(link)
      for (const host of ['127.0.0.1', 'other.test']) {
        await other.goto(`http://${host}:${(foreign.address() as AddressInfo).port}/`)
        t.equal(await other.evaluate('localStorage.length'), 0)
        await t.rejects(other.evaluate(`fetch('${origin}/v1/status', { credentials: 'include' })`), /Failed to fetch/)
        await other.evaluate(`new Promise(onload => document.body.append(
        Object.assign(document.createElement('iframe'), { src: '${origin}/ui/', onload }))).then(() => {})`)
        // Playwright hears of a frame in another process apart from the page.
        await until(
          'the address of the frame',
          async () => !['', 'about:blank'].includes(other.frames()[1]?.url() ?? '')
        )
        t.same(
          other
            .frames()
            .slice(1)
            .map(frame => frame.url()),
          ['chrome-error://chromewebdata/'],
          'no frame'
        )
        await other.evaluate(`document.forms[0].action = '${origin}/v1/members/b/drain'`)
        const [answer] = await Promise.all([other.waitForResponse('**/drain'), button(other, 'Win').click()])
        t.equal(answer.status(), link === proxied ? 403 : 401)
      }
    }
    const [rebound] = await Promise.all([
      other.waitForResponse(/other\.test/),
      other.goto(proxied.replace('127.0.0.1', 'other.test')).catch(() => {})
    ])
    t.equal(rebound.status(), 403, 'a name that leads to 127.0.0.1')
    t.same([cookies, await isDraining()], [[], false])
  })
)

t.test('HTML in logs, reasons, events and addresses stays text; names and tags cannot have any', async t => {
  const { client } = site.a
  const params = { name: 'b' }
  await t.rejects(client.call('member-rename', { params, body: { name: '<b>x</b>' } }), /invalid|expected/)
  await t.rejects(client.call('member-tag', { params, body: { put: { zone: HTML } } }), /invalid|expected/)
  const { index } = await client.log.append({ type: 'note', payload: { [HTML]: HTML } })
  await visit(t, async visitor => {
    const page = await visitor.open(await laptopLink())
    await heading(page, 'Overview').waitFor()
    await show(page, 'nodes/a')
    await confirm(page, 'Drain', { Reason: HTML })
    await confirm(page, 'End drain')
    const name = encodeURIComponent(HTML)
    for (const [view, title] of Object.entries({
      '': 'Overview',
      [`log?object=${name}`]: 'Log',
      'applications/shop/logs': 'shop',
      [`nodes/${name}`]: HTML,
      log: 'Log'
    })) {
      await show(page, view)
      await heading(page, title).waitFor()
      await text(page, HTML).waitFor()
      t.equal(await page.locator('main img, main script').count(), 0, `#/${view}`)
    }
    await button(page, `Entry ${index}`).click()
    await page.locator('pre', { hasText: HTML }).waitFor()
    // The policy would stop a page that forgets it, and the visitor would notice.
    await t.rejects(page.evaluate(`document.body.innerHTML = ${JSON.stringify(HTML)}`), /TrustedHTML/)
    t.match(await until('the report', async () => visitor.faults.pop()), /require-trusted-types-for/)
  })
  const { items } = await client.call('log-search', { query: { actor: 'person:otto' } })
  t.ok(
    items.some(({ reason }) => reason === HTML),
    'the log names the person at the laptop'
  )
})

t.test('a rollout and a new problem appear without a reload', t =>
  visit(t, async visitor => {
    const page = await visitor.open(await laptopLink())
    await heading(page, 'Overview').waitFor()
    await show(page, 'applications/shop/releases')
    await text(page, 'Release 1').waitFor()
    const second = page.getByRole('listitem').filter({ hasText: /^Release 2/ })
    const stateOfSecond = async () =>
      (await appStatus(site, 'shop')).releases.find(({ release }) => release === 2)?.state
    await Promise.all([
      apply(2),
      appears(t, 'the start of a rollout', second, stateOfSecond).then(
        async () =>
          await appears(
            t,
            'the end of a rollout',
            second.getByText(/^serving$/i),
            async () => (await stateOfSecond()) === 'serving'
          )
      )
    ])
    await show(page, '')
    const { client } = site.a
    await site.b.client.call('debug-set', { body: { logLevel: 'debug' } })
    await appears(t, 'a problem of another node', text(page, /the log level is debug/i), async () =>
      (await client.call('problem-list')).items.some(({ type }) => type === 'log-level-changed')
    )
  })
)

t.test('an operator makes a backup, and restores it', t =>
  visit(t, async visitor => {
    const { recoveryKey } = (await site.json('secret rotate')).item
    const repository = site.path('backups')
    mkdirSync(repository)
    await apply(3, { data: { 'x-hivemind': { backup: 'daily', size: '64M' } } })
    await site.a.run('backup enable', repository, '--recovery-key-file', '-', { input: recoveryKey })
    const inShop = async (line: string): Promise<string> => await site.a.run('app exec shop web -- sh -c', line)
    const page = await visitor.open(await laptopLink())
    await heading(page, 'Overview').waitFor()
    await show(page, 'applications/shop/data')
    await page.getByRole('table', { name: '1 backup' }).waitFor()
    await inShop('echo saved > /data/note')
    await confirm(page, 'Back up now')
    await page.getByRole('table', { name: '2 backups' }).waitFor()
    await inShop('echo spoilt > /data/note')
    await button(page, 'Restore data').first().click()
    await button(page.getByRole('dialog'), 'Restore data').click()
    await text(page, 'Last restore').waitFor()
    await until('the saved note', async () => (await inShop('read note < /data/note; echo $note')) === 'saved\n')
  })
)

t.test('ten tabs share one stream, and survive a restart of the agent', t =>
  visit(t, async visitor => {
    const first = await visitor.open(await linkOf('vera'))
    await heading(first, 'Overview').waitFor()
    await until('the first stream', async () => visitor.streams.size === 1)
    const tabs: Page[] = []
    while (tabs.length < 10) tabs.push(await visitor.open(`${links.https}/ui/#/nodes`))
    await first.close() // It has read the stream for all.
    await until('one stream', async () => visitor.streams.size === 1)
    await visit(t, async other => {
      const viaProxy = await other.open(await laptopLink())
      const onMember = await other.open(await startUi(['--data-dir', site.b.dataDir]))
      for (const page of [viaProxy, onMember]) await heading(page, 'Overview').waitFor()
      await show(viaProxy, 'nodes')
      await site.a.kill()
      for (const page of [...tabs, viaProxy]) await banner(page, /agent does not answer/).waitFor()
      await banner(onMember, /quorum/).waitFor()
      await site.a.start()
      await until('the quorum', async () => !(await site.a.client.status()).degraded)
      await site.a.client.call('member-tag', { params: { name: 'b' }, body: { put: { after: 'restart' } } })
      for (const page of [...tabs, viaProxy]) await text(page, 'after=restart').waitFor()
      for (const page of [...tabs, viaProxy, onMember]) await banner(page, /./).waitFor({ state: 'detached' })
    })
    await until('one stream', async () => visitor.streams.size === 1)
    const [last = first] = tabs.slice(-1)
    const stateOfB = (page: Page): Locator =>
      page
        .getByRole('row')
        .filter({ hasText: 'after=restart' })
        .getByText(/suspect|unreachable/i)
    await site.b.kill()
    await appears(t, 'a killed node, from the kill', stateOfB(last), async () => true)
    for (const page of tabs) await stateOfB(page).waitFor()
  })
)

t.test('an application shows its standby, and what promoting it would lose', t =>
  visit(t, async visitor => {
    await site.b.start()
    await site.join('c', 'a')
    await site.run('role update hypervisor --on b,c')
    await apply(3, { data: { 'x-hivemind': { backup: 'daily', standby: '5s', size: '64M' } } })
    const page = await visitor.open(await linkOf('vera'))
    await heading(page, 'Overview').waitFor()
    await show(page, 'applications/shop/data')
    await page
      .getByRole('table', { name: '1 volume' })
      .getByText(/^c, \d+ s old$/)
      .waitFor()
    await site.b.kill()
    await text(page, /lose the data written after .*: hivemind volume promote shop_data/)
      .getByRole('button', { name: 'Copy hivemind volume promote shop_data', exact: true })
      .waitFor()
    await text(page, /^c, .* old, behind$/).waitFor()
  })
)
