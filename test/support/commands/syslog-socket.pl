# Takes datagrams at the Unix socket that is named, as /dev/log does, and prints each as a line. (Node.js cannot.)
use strict;
use warnings;
use Socket;
socket(my $log, PF_UNIX, SOCK_DGRAM, 0) or die "socket: $!";
bind($log, sockaddr_un($ARGV[0])) or die "bind: $!";
$| = 1;
print "listening\n";
while (defined recv($log, my $text, 65536, 0)) {
  print "$text\n";
}
