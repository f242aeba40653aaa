#!/bin/sh
# make_stores.sh DIRECTORY: stores as operators make them. The broker's are JKS. Alice's certificate comes from an intermediate authority that only she has.
set -eu
cd "$1"
issue() { # name subject openssl-flags...
    name=$1 subject=$2
    shift 2
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout "$name.key" -out "$name.crt" -subj "$subject" "$@"
}
issue ca /CN=ca -addext keyUsage=keyCertSign
issue team /CN=team -CA ca.crt -CAkey ca.key -addext keyUsage=keyCertSign
issue broker /CN=broker -CA ca.crt -CAkey ca.key -addext basicConstraints=CA:FALSE -addext subjectAltName=IP:127.0.0.1
issue alice "/C=DE/O=Shop, Inc./CN=alice/emailAddress=a@b.c" -CA team.crt -CAkey team.key -addext basicConstraints=CA:FALSE
cat team.crt >>alice.crt
for name in broker alice; do
    openssl pkcs12 -export -name $name -inkey $name.key -in $name.crt -passout pass:store-secret -out $name.p12
done
keytool -importkeystore -srckeystore broker.p12 -srcstorepass store-secret -srcalias broker -destkeystore broker.jks -deststoretype JKS \
    -deststorepass store-secret -destkeypass key-secret
keytool -importcert -noprompt -file ca.crt -keystore trust.jks -storetype JKS -storepass store-secret
echo store=store-secret >secrets.properties
cat >alice.properties <<END
security.protocol=SSL
config.providers=file
config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider
ssl.truststore.location=$1/trust.jks
ssl.keystore.location=$1/alice.p12
ssl.keystore.password=\${file:$1/secrets.properties:store}
END
