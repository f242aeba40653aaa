namespace Barnabas.Protocol.Copying;

/// <summary>How a topic remembers that a restore has lifted its <c>retention.ms</c> or <c>retention.bytes</c>.</summary>
internal static class LiftedLimit
{
    /// <summary>
    /// Every broker reads and reports this as -1, but the metadata keeps the spelling until someone sets the key. A key of its own
    /// would outlast that change, and Apache Kafka would refuse it.
    /// </summary>
    public const string Value = "-01";

    /// <summary>Begins the key's documentation in DescribeConfigs, which is how clients learn of the spelling.</summary>
    public const string Note = "A restore has lifted this limit.";
}
