/** Public keys made by ssh-keygen. Nobody has the private ones. */
export const ADA = 'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJFGIvFuYWVwPWIAz4jYMCoowl2LHN40CFMqW5lLZwrF ada@laptop'
export const BOB = 'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIM169e8d9yMuB4b1nZTA8vvw9VIatuKmjIWRSpklj8Ad bob@laptop'
export const ECDSA =
  'ecdsa-sha2-nistp256 AAAAE2VjZHNhLXNoYTItbmlzdHAyNTYAAAAIbmlzdHAyNTYAAABBBP2Cmy+PShQsNGmv3y5mIgedpWK97UiDdVS0' +
  'h4BX/IelyD2FqgmQbuqcALBUpJaB5+ExfwdG8LeT5CF4zwce0v4= ec'
export const RSA =
  'ssh-rsa AAAAB3NzaC1yc2EAAAADAQABAAABAQCjHv7tyEVUj6n9FfkMMGpCSPkjP1b4/OiQikUpcUPaQrBQxKTrdXpu08UorWUS7YHDOT0h' +
  'ik9Kk4Q8dW693ow4f6ekEMCH+5j0nBc2BzcQ84slfDPGrnpL3yyX5tSCXZ9zFfGP2qR1XiepztC6Lf6QKJ7V8DOS006MRaiPeCmBpN0+jr4G' +
  'NQfDTK+dugskvKdUoekim7ZbyW4rPVjEDRmLYgw7qipL4fNK/HdJzt2aDX1YC8LTJSzRkqVe0O29uuhX+oz98ayQeOHIot6QhH0n843z8E5C' +
  'pDJY3Mnz7HyKtkDjQILLPZGFWWpM+23sSMEedOlQCYackj8OaY01nkQl rsa'
export const FIDO =
  'sk-ssh-ed25519@openssh.com AAAAGnNrLXNzaC1lZDI1NTE5QG9wZW5zc2guY29tAAAAIJFGIvFuYWVwPWIAz4jYMCoowl2LHN40CFMqW' +
  '5lLZwrFAAAABHNzaDo= token'
