#!/bin/sh
# Makes the certificates of the tests anew: a CA, a server (localhost) and a client. Valid from 2024 on,
# for 100 years, whatever the clock of the machine says.
set -eu
cd "$(dirname "$0")"
place=$(mktemp -d)
trap 'rm -rf "$place"' EXIT
touch "$place/index"
cat >"$place/ca.conf" <<'CONF'
[ca]
default_ca = own
[own]
database = $ENV::PLACE/index
new_certs_dir = $ENV::PLACE
rand_serial = yes
unique_subject = no
default_md = sha256
policy = any
[any]
commonName = supplied
[root]
basicConstraints = critical,CA:TRUE
subjectKeyIdentifier = hash
[leaf]
basicConstraints = CA:FALSE
subjectAltName = DNS:localhost,IP:127.0.0.1
CONF
export PLACE="$place"
request() {
  openssl ecparam -name prime256v1 -genkey -noout -out "$2"
  openssl req -new -key "$2" -subj "/CN=$1" -out "$place/$1.csr"
}
sign() {
  name=$1
  shift
  openssl ca -batch -notext -config "$place/ca.conf" -startdate 20240101000000Z \
    -enddate 21240101000000Z -in "$place/$name.csr" -out "$name.pem" -keyfile "$place/ca-key.pem" "$@"
}
request ca "$place/ca-key.pem"
sign ca -selfsign -extensions root
for name in server client; do
  request $name $name-key.pem
  sign $name -cert ca.pem -extensions leaf
done
# The server's key, with a certificate that is over.
openssl req -new -key server-key.pem -subj /CN=expired -out "$place/expired.csr"
sign expired -cert ca.pem -extensions leaf -enddate 20240201000000Z
# Authorities for the warnings about expiry: a root and an intermediate that are over, and that intermediate renewed.
request retired "$place/retired-key.pem"
sign retired -selfsign -keyfile "$place/retired-key.pem" -extensions root -enddate 20250101000000Z
request intermediate "$place/intermediate-key.pem"
sign intermediate -cert ca.pem -extensions root -enddate 20250101000000Z
cp "$place/intermediate.csr" "$place/renewed.csr"
sign renewed -cert ca.pem -extensions root
