<?php
echo json_encode([
  'version' => getenv('VERSION'),
  'hostname' => gethostname(),
  'address' => gethostbyname(gethostname()),
  'mac' => trim(file_get_contents('/sys/class/net/eth0/address'))
]);
