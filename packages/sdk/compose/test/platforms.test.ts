/** Goal: `platform` and `build.platforms` say for which processors an image may be. */
import t from 'tap'
import { read, refusal, web } from './project.ts'

const build = (platforms: string): string => `build: { dockerfile_inline: FROM scratch, platforms: [${platforms}] }`

t.test('platform chooses one of the platforms of a build', async t => {
  const table = [
    [build(''), undefined],
    ['platform: linux', undefined],
    ['platform: linux/x86_64', 'amd64'],
    ['platform: aarch64', 'arm64'],
    [build('linux/amd64, windows/amd64, linux/arm64/v8'), 'amd64,arm64'],
    [`platform: linux/arm64\n${build('linux/amd64, linux/arm64')}`, 'arm64']
  ] as const
  for (const [keys, expected] of table)
    t.equal(
      read(web(keys))
        .services[0]?.image.platforms?.map(one => one.architecture)
        .join(),
      expected,
      keys
    )
})

t.test('a platform that is not listed, or not of Linux, is refused', async t => {
  t.match(refusal(web(`platform: linux/arm64\n${build('linux/amd64')}`)), /one of build.platforms: linux\/amd64$/)
  t.match(refusal(web('platform: windows/amd64')), /expected a Linux platform/)
})
