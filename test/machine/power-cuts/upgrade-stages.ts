/**
 * The moments at which an upgrade is cut, as scripts that end at that moment on the machine. A random time would hardly
 * ever hit the fraction of a second in which dpkg renames the files.
 */
import { draw, type RandomSource } from '@hivemind/base'
import { runSystem } from '../../rig/cleanup.ts'

export interface Stage {
  readonly name: string
  readonly script: string
}

const waitFor = (condition: string, seconds = 0.1): string => `until ${condition}; do sleep ${seconds}; done`

/** In the order in which an upgrade passes them. */
export function drawStages(debianPackage: string, count: number, chance: RandomSource): Stage[] {
  const files = runSystem('dpkg-deb', '--contents', debianPackage).match(/\/usr\/lib\/hivemind\/\S+\.js$/gm) ?? []
  return Array.from({ length: count }, (_, nth) => {
    const file = files[draw(chance, files.length)]
    const seconds = draw(chance, 100) / 100
    // An earlier cut leaves such files too.
    const unpacked = `${waitFor('dpkg=$(pgrep -f "^/usr/bin/dpkg .*--unpack")', 1)}
      ${waitFor(`find '${file}.dpkg-new' -cnewer /run/begun 2> /dev/null | grep -q .`)}`
    const stages = [
      {
        name: `${seconds} s after it has saved the backup`,
        script: `${waitFor('find /var/backups -name "*.hivebak" -newer /run/begun | grep -q .', 1)}; sleep ${seconds}`
      },
      { name: `when dpkg has unpacked ${file}`, script: unpacked },
      // The sync stands for that of any other program, which also commits the renames so far.
      {
        name: `when dpkg has renamed ${file}`,
        script: `${unpacked}; while [ -e '${file}.dpkg-new' ]; do :; done; kill -STOP $dpkg; sync`
      },
      { name: 'in postinst', script: `${unpacked}; ${waitFor('pgrep "^hivemind.postin"')}` },
      { name: `${seconds} s after dpkg`, script: `${unpacked}; ${waitFor('! pgrep -x apt-get', 1)}; sleep ${seconds}` }
    ]
    const { name, script } = stages[Math.floor(((nth + 0.5) * stages.length) / count)] as Stage
    return { name, script: `touch /run/begun; ${script}` }
  })
}
