name: noisy
x-base: &base { image: tiny, network_mode: none, stop_signal: SIGKILL }
services:
  steady:
    <<: *base
    mem_limit: 32m
    command: ["sh", "-c", "echo started >> /starts; dd if=/dev/zero bs=24M count=1 | sleep 1d"]
  hog:
    <<: *base
    command: ["sh", "-c", "until [ -e /go ]; do sleep 1; done; exec tail /dev/zero"]
