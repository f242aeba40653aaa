namespace Barnabas.Differential.Tests.Access;

/// <summary>The resources that exist on a secured broker.</summary>
internal static class Known
{
    public const string Topic = "known-topic";
    public const string Group = "known-group";
    public const string Consumers = "known-consumers";
    public const string Transaction = "known-transaction";

    /// <summary>Of the topic. Rows produce only to this partition, and read only partition 0, so their order does not matter.</summary>
    public const int WrittenPartition = 1;
}
