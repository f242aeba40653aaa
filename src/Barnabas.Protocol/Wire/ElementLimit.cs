namespace Barnabas.Protocol.Wire;

/// <summary>
/// The maximum number of array elements and unknown tagged fields in one request, at all levels together. An element can take one byte in a request and
/// hundreds in memory and in the response, so the size of a request does not bound its cost.
/// </summary>
internal static class ElementLimit
{
    public const int Ordinary = 1_000_000;

    /// <summary>For the requests between nodes that list the replicas of every partition, at about eight elements per partition.</summary>
    public const int WithReplicas = 5_000_000;
}
