"""Writes one record with each login. Arguments: the client's module and a topic. Standard input: a JSON list of librdkafka's properties."""
import base64
import json
import sys
import time


class UnsignedTokens:
    def token(self):
        parts = [{"alg": "none"}, {"sub": "alice", "exp": time.time() + 3600}]
        return "".join(base64.urlsafe_b64encode(json.dumps(part).encode()).decode().rstrip("=") + "." for part in parts)


def with_kafka_python(topic, login):
    from kafka import KafkaProducer

    producer = KafkaProducer(
        api_version=(2, 5, 0),
        bootstrap_servers=login["bootstrap.servers"],
        security_protocol=login["security.protocol"],
        ssl_cafile=login["ssl.ca.location"],
        sasl_mechanism=login["sasl.mechanisms"],
        sasl_plain_username=login.get("sasl.username"),
        sasl_plain_password=login.get("sasl.password"),
        sasl_oauth_token_provider=UnsignedTokens(),
    )
    producer.send(topic, b"value").get(30)
    producer.close()


def with_confluent(topic, login):
    from confluent_kafka import Producer

    producer = Producer(login)
    producer.list_topics(topic, 30)
    producer.produce(topic, b"value")
    assert producer.flush(30) == 0


write = with_kafka_python if sys.argv[1] == "kafka" else with_confluent
for each in json.load(sys.stdin):
    print(each["security.protocol"], each["sasl.mechanisms"], flush=True)
    write(sys.argv[2], each)
