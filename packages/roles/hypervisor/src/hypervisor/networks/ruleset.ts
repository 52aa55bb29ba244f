/**
 * Spares the periodic repair from writing rules that are still in place, which is the dearest work of an idle node.
 *
 * The kernel counts the transactions of nftables in each network namespace. If only our last repair has added to that
 * *generation*, nobody has changed a rule. Unlike the events of `nft monitor`, this evidence cannot get lost.
 */
import { run } from '@hivemind/system'
import { applyNftScript } from './links.ts'

/** nft cannot print it without loading all rules. This is NFT_MSG_GETGEN on a socket of NETLINK_NETFILTER. */
const ASK_GENERATION = `
socket my $netlink, 16, 3, 12 or die "$!\\n";
send $netlink, pack('LSSx12', 20, 10 << 8 | 16, 1), 0 or die "$!\\n";
recv $netlink, my $answer, 4096, 0;
my ($type, $generation) = unpack 'x4Sx18N', $answer;
$type == (10 << 8 | 15) or die "refused\\n";
print $generation`

/** An unknown generation is NaN, which equals no other. */
const readGeneration = async (): Promise<number> =>
  await run('perl', ['-e', ASK_GENERATION], { timeoutMs: 10_000 }).then(
    ({ stdout }) => Number(stdout),
    () => NaN
  )

/** Its calls must not overlap. */
export class Ruleset {
  #generation = NaN
  /** The scripts of the last repair, in their order. */
  #inPlace: readonly string[] = []
  /** Those of the repair that is under way. */
  #repaired: string[] | null = null

  /** During this work, `apply` skips scripts for as long as they repeat those that are in place. */
  async repair(work: () => Promise<void>): Promise<void> {
    this.#repaired = []
    try {
      await work()
    } finally {
      this.#inPlace = this.#repaired
      this.#repaired = null
    }
  }

  async apply(script: readonly string[]): Promise<void> {
    const repaired = this.#repaired
    const text = script.join('\n')
    if (repaired === null) return await applyNftScript(script)
    if (repaired.length === 0) {
      const expected = this.#generation
      this.#generation = await readGeneration()
      if (this.#generation !== expected) this.#inPlace = []
    }
    if (text !== this.#inPlace[repaired.length]) {
      this.#inPlace = [] // It may undo a later script.
      await applyNftScript(script)
      this.#generation++
    }
    repaired.push(text)
  }
}
