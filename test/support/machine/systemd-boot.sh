#!/bin/sh
# Runs as the first process of new namespaces, and becomes systemd. Its root is in memory, and borrows only /usr,
# Node.js and the package, all read-only. The arguments: an empty folder, the prefix of Node.js, and the package.
set -eu
root=$1 node=$2 package=$3
PATH=$PATH:/usr/sbin:/sbin

# The shipped configuration binds all addresses, so the agent needs a private one to advertise.
ip link set lo up
ip link add eth0 type veth peer name eth1
ip address add 10.0.0.5/24 dev eth0
ip link set eth0 up
ip link set eth1 up

umask 022
mount -t tmpfs -o mode=755 none "$root"
cd "$root"
mkdir -p dev etc/folkmoot etc/systemd/system home old opt/folkmoot/dist opt/folkmoot/node_modules opt/node \
  proc root run sys usr var/lib
mkdir -m 1777 tmp var/tmp
for link in /bin /sbin /lib /lib64; do if [ -L $link ]; then cp -P $link .; fi; done
cp -a /etc/alternatives /etc/ld.so.cache etc
echo 'root:x:0:0::/root:/bin/sh' > etc/passwd
echo 'root:x:0:' > etc/group
tr -d - < /proc/sys/kernel/random/uuid > etc/machine-id

mount -o bind,ro /usr usr
mount -o bind,ro "$node" opt/node
for part in dist node_modules; do mount -o bind,ro "$package/$part" opt/folkmoot/$part; done
cat "$package/package.json" > opt/folkmoot/package.json
mount -t tmpfs -o mode=755 none usr/local
mkdir usr/local/bin
ln -s /opt/node/bin/node usr/local/bin/node
printf '#!/bin/sh\nexec node /opt/folkmoot/dist/agent/main.js "$@"\n' > usr/local/bin/folkmoot
chmod 755 usr/local/bin/folkmoot

# systemd must change no setting of the real kernel, and see no real device.
mount -t proc none proc
mount -o bind,ro proc/sys proc/sys
mount -t sysfs -o ro none sys
mount -t cgroup2 none sys/fs/cgroup
mount -t tmpfs -o mode=755 none dev
cp -a /dev/null /dev/zero /dev/full /dev/random /dev/urandom dev
mkdir dev/pts
mount -t devpts -o newinstance,ptmxmode=666 none dev/pts
ln -s pts/ptmx dev/ptmx

# It gets none of the distribution's units, which would set up a whole machine.
units=etc/systemd/system
for target in sysinit basic shutdown network-online; do
  printf '[Unit]\nDefaultDependencies=no\n' > $units/$target.target
done
cp /usr/lib/systemd/system/systemd-journald.socket $units
cat > $units/systemd-journald.service <<UNIT
[Unit]
DefaultDependencies=no
Requires=systemd-journald.socket
After=systemd-journald.socket
[Service]
Type=notify
ExecStart=/usr/lib/systemd/systemd-journald
StandardOutput=null
UNIT
printf '[Journal]\nReadKMsg=no\nAudit=\n' > etc/systemd/journald.conf
cp "$package/packaging/folkmoot.service" $units
install -m 644 "$package"/packaging/config/*.json etc/folkmoot

pivot_root . old
umount -l /old
mount --make-rshared /
exec env -i container=other SYSTEMD_UNIT_PATH=/etc/systemd/system SYSTEMD_GENERATOR_PATH=/none \
  /usr/bin/setpriv --bounding-set=-sys_boot,-sys_module,-sys_time,-sys_rawio,-syslog,-audit_control \
  /usr/lib/systemd/systemd --unit=systemd-journald.service
