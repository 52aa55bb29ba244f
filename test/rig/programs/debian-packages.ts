/** Unpacks packages of Debian whose installation would start services. Runs apt-get, and writes to the cache. */
import { hash } from 'node:crypto'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { runSync } from '@hivemind/system'

export const CACHE = join(import.meta.dirname, '../../../node_modules/.cache/docker')

/** @param release - its code name, which need not be that of this machine @returns the folder with their files */
export function unpackPackages(release: string, packages: readonly string[]): string {
  const root = join(CACHE, [release, packages[0], hash('sha256', packages.join()).slice(0, 12)].join('+'))
  if (existsSync(root)) return root
  mkdirSync(CACHE, { recursive: true })
  const cwd = mkdtempSync(join(CACHE, 'download-'))
  try {
    runSync('apt-get', [...fetchLists(release, cwd), 'download', ...packages], { cwd })
    for (const file of readdirSync(cwd).filter(name => name.endsWith('.deb')))
      runSync('dpkg-deb', ['--extract', file, 'root'], { cwd })
    renameSync(join(cwd, 'root'), root)
    return root
  } finally {
    rmSync(cwd, { recursive: true })
  }
}

/** From the mirror of this machine, whose own lists stay as they are. @returns the options with which apt uses them */
function fetchLists(release: string, folder: string): readonly string[] {
  const [mirror] = runSync('apt-get', ['indextargets', '--format=$(REPO_URI)', 'Label: Debian']).stdout.split('\n')
  const keys = '/usr/share/keyrings/debian-archive-keyring.gpg'
  writeFileSync(join(folder, 'sources.list'), `deb [signed-by=${keys}] ${mirror} ${release} main\n`)
  mkdirSync(join(folder, 'lists/partial'), { recursive: true })
  const options = [
    `Etc::SourceList=${folder}/sources.list`,
    'Etc::SourceParts=-',
    `State::Lists=${folder}/lists`,
    `Cache=${folder}`
  ].map(setting => `--option=Dir::${setting}`)
  runSync('apt-get', [...options, 'update'])
  return options
}
