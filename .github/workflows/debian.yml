# Runs one command as root on Debian 12, whose packages the tests install. GitHub offers Debian only as a container.
name: Debian
on:
  workflow_call:
    inputs:
      command: { type: string, required: true }
permissions:
  contents: read
jobs:
  run:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    container:
      # The tests of the launchers need an old Node. The clone brings Node 26.
      image: node:20-bookworm
      # Tests create network namespaces, control groups and loop devices, and use ::1.
      options: --privileged --init --cgroupns=host --sysctl net.ipv6.conf.all.disable_ipv6=0
      # They also mount overlays, which cannot write to the container's own overlay.
      volumes: ['/dev:/dev', /srv, /tmp, /var/tmp]
    steps:
      # The upgrade tests build earlier releases from the history.
      - uses: actions/checkout@v6
        with: { fetch-depth: 0, persist-credentials: false }
      - uses: mamba-org/setup-micromamba@add3a49764cedee8ee24e82dfde87f5bc2914462 # v2.0.7
        with: { micromamba-binary-path: /usr/local/bin/micromamba, init-shell: none }
      - run: npm install --global npm@11
      # hivemind refuses the code of a role that another account can change, such as the runner's.
      - run: cp -R . /srv/hivemind
      - name: ${{ inputs.command }}
        run: cd /srv/hivemind && HOME=/root bash -ec "$COMMAND"
        env:
          COMMAND: ${{ inputs.command }}
