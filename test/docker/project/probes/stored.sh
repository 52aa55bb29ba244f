# Mounts, and what is left of them in later runs. Its image has the name of a well-known database.
. /probes/probe.sh
stop () { [ "$run" != 1 ] || sleep 11; tell stored stops; exit 0; }
start stored

case $run in
  1)
    see 'mounts: a new volume has the files of the image' 'cat /seeded/file'
    see 'mounts: a new volume has the owners of the image' 'owner /seeded /seeded/file'
    see 'mounts: a volume of two services' 'cat /shared/file'
    try 'mounts: writing to a read-only volume' 'touch /shared/other'
    see 'mounts: a program in a volume' 'cp /site/program.sh /seeded && /seeded/program.sh'
    see 'mounts: a folder of the project' 'ls /site'
    see 'mounts: a program of the project' /site/program.sh
    see 'mounts: a link of the project' 'readlink /site/link'
    see 'mounts: owner and mode of a file of the project' 'owner /site/private.txt'
    try 'mounts: writing to a folder of the project' 'touch /site/written'
    see 'mounts: a single file' 'cat /etc/single.txt'
    try 'mounts: writing to a read-only file' 'echo >> /etc/single.txt'
    see 'mounts: a missing folder of the project' 'owner /missing; ls -A /missing'
    touch /mark /seeded/mark /anonymous/mark /missing/mark /data/mark
    rm /seeded/file
    sleep 3
    whether 'health: a disabled check runs' '[ -e /checked ]'
    answered stored ;;
  2)
    see 'update: a changed variable' 'echo $VERSION'
    whether 'update: keeps files outside volumes' '[ -e /mark ]'
    whether 'update: keeps a named volume' '[ -e /seeded/mark ]'
    whether 'update: fills a volume from the image again' '[ -e /seeded/file ]'
    whether 'update: keeps an anonymous volume' '[ -e /anonymous/mark ]'
    whether 'update: keeps a folder that was missing' '[ -e /missing/mark ]'
    whether 'update: keeps the VOLUME of a database' '[ -e /data/mark ]'
    touch /mark
    answered updated stored ;;
  3)
    whether 'update: the command restart keeps files outside volumes' '[ -e /mark ]'
    whether 'update: the command restart keeps the VOLUME of a database' '[ -e /data/mark ]'
    touch /mark /scratch/mark
    answered restarted stored ;;
  4)
    whether 'update: a crash keeps files outside volumes' '[ -e /mark ]'
    whether 'update: a crash keeps tmpfs' '[ -e /scratch/mark ]'
    answered crashed stored ;;
esac
exit_when_told 1
