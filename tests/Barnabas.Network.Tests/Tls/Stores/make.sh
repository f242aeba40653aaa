#!/usr/bin/env bash
# Makes the stores of this folder again: one throwaway key with a self-signed certificate, in every form that operators have.
set -euo pipefail
cd "$(dirname "$0")"
rm -f ./*.jks ./*.p12 ./*.pem ./*.der
keytool -genkeypair -keystore keytool.p12 -storepass store-secret -alias node -keyalg RSA -dname CN=localhost -ext san=dns:localhost,ip:127.0.0.1 \
    -startdate 2020/01/01 -validity 36500
keytool -importkeystore -srckeystore keytool.p12 -srcstorepass store-secret -srcalias node -destkeystore keytool.jks -deststoretype JKS \
    -deststorepass store-secret -destkeypass key-secret
openssl pkcs12 -in keytool.p12 -passin pass:store-secret -passout pass:key-secret -out encrypted.pem
{ openssl rsa -in encrypted.pem -passin pass:key-secret -traditional; openssl x509 -in encrypted.pem; } >pkcs1.pem
openssl pkcs12 -export -legacy -in pkcs1.pem -passout pass:store-secret -out legacy.p12
openssl x509 -in pkcs1.pem -outform DER -out trust.der
keytool -importcert -noprompt -file trust.der -keystore trust.jks -storetype JKS -storepass store-secret
keytool -importcert -noprompt -file trust.der -keystore trust.p12 -storepass store-secret

# A second key, whose chain ends in the first certificate.
openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=issued -CA pkcs1.pem -days 36000 -keyout - >issued.pem
openssl pkcs12 -export -in issued.pem -certfile pkcs1.pem -passout pass:store-secret -out chain.p12
rm issued.pem
keytool -importkeystore -srckeystore chain.p12 -srcstorepass store-secret -destkeystore chain.jks -deststoretype JKS -deststorepass store-secret
cp chain.p12 chain-and-trust.p12
keytool -importcert -noprompt -file trust.der -keystore chain-and-trust.p12 -storepass store-secret
keytool -J-Dkeystore.pkcs12.legacy -importkeystore -srckeystore chain-and-trust.p12 -srcstorepass store-secret -destkeystore chain-and-trust-legacy.p12 \
    -deststorepass store-secret

# The issuer twice, which does not make it an entry; and the issuer alone.
openssl pkcs12 -in chain.p12 -passin pass:store-secret -nodes -out issued.pem
openssl pkcs12 -export -in issued.pem -certfile pkcs1.pem -passout pass:store-secret -out chain-twice.p12
openssl pkcs12 -export -legacy -in issued.pem -certfile pkcs1.pem -passout pass:store-secret -out chain-twice-legacy.p12
openssl pkcs12 -export -nokeys -in pkcs1.pem -passout pass:store-secret -out no-key.p12

# Sound keys that .NET cannot use.
for kind in rsa-pss ed25519; do
    openssl req -x509 -newkey $kind -nodes -subj /CN=issued -CA pkcs1.pem -days 36000 -keyout - >issued.pem
    openssl pkcs12 -export -in issued.pem -certfile pkcs1.pem -passout pass:store-secret -out $kind.p12
done
{ openssl pkcs8 -topk8 -in issued.pem -passout pass:key-secret; openssl x509 -in issued.pem; } >ed25519.pem
{ openssl pkcs8 -topk8 -scrypt -in pkcs1.pem -passout pass:key-secret; openssl x509 -in pkcs1.pem; } >scrypt.pem
rm issued.pem

# A chain in PKCS #7, and the label that Windows gives it in Base64.
openssl crl2pkcs7 -nocrl -certfile pkcs1.pem -outform der -out trust.p7b
openssl pkcs7 -inform der -in trust.p7b | sed s/PKCS7/CERTIFICATE/ >trust-windows.p7b
