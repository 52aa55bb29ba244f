/**
 * Goal: what `npm test` installs takes nothing from a developer's computer, and leaves nothing listening. Method: the
 * real apt in a container with systemd, which runs an sshd, and has a package that declares what Docker's does.
 */
import { join } from 'node:path'
import t from 'tap'
import { Container, prepareContainers } from '../rig/hosts/container.ts'
import { prepareSshRoot } from '../rig/hosts/ssh-machines.ts'

const SETUP = join(import.meta.dirname, '../../scripts/setup')
const CONTAINERD = `Package: containerd.io
Version: 1.7
Architecture: all
Maintainer: none
Description: stands for the package of Docker CE
Provides: containerd, runc
Conflicts: containerd, runc
`

t.test('on a computer with Docker and sshd', { skip: prepareContainers() }, async t => {
  const mounts = [`--bind-ro=${SETUP}:/opt/setup`, `--bind-ro=${process.execPath}:/usr/bin/node`]
  const machine = new Container(prepareSshRoot('bookworm'), mounts)
  t.teardown(async () => await machine.remove())
  machine.write('/opt/docker/DEBIAN/control', CONTAINERD)
  await machine.boot()
  machine.run('apt-get install --yes libatomic1') // Node needs it.
  machine.run('dpkg-deb --build /opt/docker && dpkg --install /opt/docker.deb')
  const call = (code: string): string =>
    machine.try(`node --no-warnings -e 'const setup = await import("/opt/setup/debian.js"); ${code}' 2>&1`)
  const hasDocker = (): boolean => machine.try('dpkg --status containerd.io').includes('install ok installed')
  const stateOf = (service: string): string =>
    machine.try(`systemctl is-active ${service}; systemctl is-enabled ${service}`)

  await t.test('the printed line keeps both, and turns off the service that it installs', async t => {
    const line = call('console.log(setup.installLine(setup.missingPackages(["runc", "nginx", "openssh-server"])))')
    machine.run(`sudo() { "$@"; }; ${line}`)
    t.ok(hasDocker())
    t.strictSame(['nginx', 'ssh'].map(stateOf), ['inactive\ndisabled', 'active\nenabled'])
  })

  await t.test('an installation that would remove a package is refused', async t => {
    t.match(call('await setup.installPackages(["runc", "tini"])'), /would remove: containerd\.io\n/)
    t.ok(hasDocker())
    t.equal(call('console.log(...setup.missingPackages(["tini"]))'), 'tini')
  })
})
