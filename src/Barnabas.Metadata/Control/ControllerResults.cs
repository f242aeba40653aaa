using Barnabas.Metadata.Records;

namespace Barnabas.Metadata.Control;

/// <summary>Creates instances of <see cref="ControllerResult{T}"/>.</summary>
internal static class ControllerResults
{
    public static ControllerResult<T> Reply<T>(T reply) => new([], reply);

    public static ControllerResult<T> Of<T>(IReadOnlyList<VersionedRecord> records, T reply) => new(records, reply);

    /// <summary>A decision that may change any number of partitions, each independently.</summary>
    public static ControllerResult<T> InBatches<T>(IReadOnlyList<VersionedRecord> records, T reply) => new(records, reply) { IsAtomic = false };
}
