# Writes to every byte of a GiB before it listens.
use IO::Socket::INET;
my $held = 'x';
$held x= 2 ** 30;
my $server = IO::Socket::INET->new(LocalPort => 8000, Listen => 5) or die $!;
while (my $client = $server->accept) { print $client 'it holds ', length $held, " bytes\n" }
