namespace Barnabas.Client.Configuration.Librdkafka;

/// <summary>A configuration key that librdkafka, and so Confluent.Kafka, has but Kafka's own clients do not. Immutable.</summary>
internal sealed record LibrdkafkaKey(string Name, ClientKind Clients)
{
    /// <summary>Kafka's key with the same meaning; null if there is none.</summary>
    public string? Kafka { get; init; }

    /// <summary>Converts a value to the unit of <see cref="Kafka"/>; returns null if the value is malformed.</summary>
    public Func<string, string?> Convert { get; init; } = static value => value;

    /// <summary>
    /// Whether Kafka's key wins if both are set: librdkafka has both as separate keys, and Kafka's is only the closest match for this one.
    /// </summary>
    public bool Yields { get; init; }

    /// <summary>The value that requests nothing special, so that it can be ignored.</summary>
    public string Default { get; init; } = "";

    /// <summary>What to use instead in this client; null if there is nothing, and ignoring the key does no harm.</summary>
    public string? Instead { get; init; }

    /// <summary>Whether to reject the key, because ignoring it would lose records or send them to other partitions.</summary>
    public bool IsRefused { get; init; }
}
