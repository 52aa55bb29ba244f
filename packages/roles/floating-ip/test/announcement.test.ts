/** Frames that announce an address, compared with those that other programs send. */
import t from 'tap'
import { announcement } from '../src/announcement.ts'

t.test('gratuitous ARP is a request for the own address', async t => {
  t.equal(
    announcement('198.18.0.100', '52:54:00:12:34:56'),
    [
      'ffffffffffff',
      '525400123456',
      '0806', // to all, from the interface
      '0001',
      '0800',
      '06',
      '04',
      '0001', // Ethernet, IPv4, a request
      '525400123456',
      'c6120064',
      '000000000000',
      'c6120064'
    ].join('')
  )
})

t.test('an unsolicited neighbour advertisement has a valid checksum', async t => {
  const frame = announcement('2001:db8::10', '52:54:00:12:34:56')
  t.equal(frame.slice(0, 28), '33330000000152540012345686dd')
  const source = frame.slice(44, 76)
  const target = frame.slice(76, 108)
  const message = frame.slice(108)
  t.equal(source, '20010db8000000000000000000000010')
  t.equal(target, 'ff020000000000000000000000000001')
  t.match(message, /^8800....20000000/)
  t.ok(message.endsWith(`${source}0201525400123456`))
  const summed = `${source}${target}${'00000020'}0000003a${message}`
  let sum = 0
  for (const word of summed.match(/.{4}/g) ?? []) sum += Number.parseInt(word, 16)
  t.equal((sum & 0xffff) + (sum >>> 16), 0xffff, 'with the checksum, the sum is all ones (RFC 1071)')
})
