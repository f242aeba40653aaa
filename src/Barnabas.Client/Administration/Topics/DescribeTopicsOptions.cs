namespace Barnabas.Client.Administration.Topics;

/// <summary>Options for describing topics. Immutable.</summary>
public sealed record DescribeTopicsOptions : CallOptions
{
    public bool IncludeAuthorizedOperations { get; init; }

    /// <summary>The maximum number of partitions in one response. Larger topics take several.</summary>
    public int PartitionsPerAnswer { get; init; } = 2000;
}
