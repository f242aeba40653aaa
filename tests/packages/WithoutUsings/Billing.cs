namespace Shop;

/// <summary>Uses a type of each implicit namespace.</summary>
public abstract class Billing : IBatchHandler<string, string>
{
    public abstract Task HandleAsync(ConsumerRecords<string, string> records, CancellationToken cancellation);

    public abstract void Use(TopicPartition partition, AdminClient admin, NewTopic topic, KafkaException failure, Acks acks, Headers headers, ISerializer value);

    public abstract Header Own();
}

/// <summary>A type in the enclosing namespace wins over ours, so it costs no using.</summary>
public sealed record Header(string Title);
