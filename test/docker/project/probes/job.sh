# A job between a healthy service and the one that awaits its end.
. /probes/probe.sh
start job

if [ "$run" = 1 ]; then
  see 'order: a healthy dependency answers at once' 'page the_peer'
  see 'mounts: owner and files of a new volume' 'owner /shared; ls -A /shared'
  whether 'limits: 8 MiB fit into storage_opt.size' 'fallocate -l 8M /small'
  whether 'limits: 100 MiB fit into storage_opt.size' 'fallocate -l 100M /large 2> /dev/null'
  rm -f /small /large
  echo 'of the job' > /shared/file
  seq 500 | sed 's/^/row /' | more
  printf '%10000s\n' '' | tr ' ' x
  answered job
fi
tell job ends
printf unfinished
