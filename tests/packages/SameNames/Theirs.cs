using Confluent.Kafka;
using Shop.Models;

namespace Shop;

/// <summary>Each of these names is also that of a type of Barnabas.</summary>
public sealed record Theirs(TopicPartition Partition, Acks Acks, KafkaException Failure, Headers Headers, NewTopic Topic);
