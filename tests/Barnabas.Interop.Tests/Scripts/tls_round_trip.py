"""tls_round_trip.py LIBRARY BOOTSTRAP STORES TOPIC: writes standard input as one record over TLS, as alice, and prints what it reads back."""
import sys

library, bootstrap, stores, topic = sys.argv[1:]
ca, certificate, key = (f"{stores}/{name}" for name in ("ca.crt", "alice.crt", "alice.key"))
value = sys.stdin.buffer.read()

if library == "kafka":
    from kafka import KafkaConsumer, KafkaProducer

    settings = dict(bootstrap_servers=bootstrap, api_version=(2, 5), security_protocol="SSL", ssl_cafile=ca, ssl_certfile=certificate, ssl_keyfile=key)
    KafkaProducer(**settings).send(topic, value).get()
    print(next(KafkaConsumer(topic, auto_offset_reset="earliest", **settings)).value.decode())
else:
    from confluent_kafka import Consumer, Producer, TopicPartition

    settings = {"bootstrap.servers": bootstrap, "security.protocol": "ssl", "ssl.ca.location": ca, "ssl.certificate.location": certificate, "ssl.key.location": key}
    producer = Producer(settings)
    producer.produce(topic, value)
    producer.flush()
    consumer = Consumer({**settings, "group.id": topic, "enable.auto.commit": False})
    consumer.assign([TopicPartition(topic, 0, 0)])
    print(consumer.poll().value().decode())
