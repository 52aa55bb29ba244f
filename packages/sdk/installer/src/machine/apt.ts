/** Asks the apt of a machine whether its sources have some packages. It changes nothing there. */
import { type Machine, onEach } from './machine.ts'
import { quoted } from './ssh.ts'

export interface Shortage {
  /** Packages that no source of apt has. */
  readonly packages: readonly string[]
  /** Why a list of packages could not be fetched, or an empty text. */
  readonly fetchError: string
}

/**
 * The lists of a new machine are often empty or old. If they lack a package, the script fetches new lists into a
 * temporary directory, without the hooks of `apt-get update`. A simulation, unlike a look-up, resolves virtual
 * packages.
 */
export const shortageScript = (packages: readonly string[]): string => String.raw`unset LANGUAGE
work=$(mktemp -d -p /var/tmp)
trap 'rm -rf "$work"' EXIT
chmod 755 "$work"
mkdir -p "$work/lists/partial"
printf '#clear APT::Update;\nDir::Cache "%s"; Dir::Log "%s";\n' "$work" "$work" > "$work/apt.conf"
lacking() {
  apt-get -c "$work/apt.conf" --simulate --no-install-recommends install ${quoted(...packages)} 2>&1 |
    sed -n "s/^E: Unable to locate package /lacks /p; s/^E: Package '\(.*\)' has no installation candidate/lacks \1/p"
}
[ -n "$(lacking)" ] || exit 0
echo "Dir::State::Lists \"$work/lists\"; Acquire::Languages none;" >> "$work/apt.conf"
apt-get -c "$work/apt.conf" --error-on=any update 2>&1 | sed -n 's/^E: /error /p'
lacking`

export const parseShortage = (text: string): Shortage => ({
  packages: text.match(/(?<=^lacks ).+/gm) ?? [],
  fetchError: /^error (.+)/m.exec(text)?.[1] ?? ''
})

/** Asks each machine that has something to install. @returns the answers by destination */
export async function findShortages(
  machines: readonly Machine[],
  packagesFor: (machine: Machine) => readonly string[]
): Promise<Map<string, Shortage>> {
  const lacking = machines.filter(machine => packagesFor(machine).length > 0)
  return new Map(
    await onEach(lacking, async machine => {
      const output = await machine.run(shortageScript(packagesFor(machine)))
      return [machine.destination, parseShortage(output.toString())] as const
    })
  )
}
