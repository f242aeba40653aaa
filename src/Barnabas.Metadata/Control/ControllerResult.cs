using Barnabas.Metadata.Records;

namespace Barnabas.Metadata.Control;

/// <summary>
/// The controller's decision on a request: records to append, and the reply to send once they are committed. Nothing changes until the records are replayed.
/// Immutable.
/// </summary>
internal sealed record ControllerResult<T>(IReadOnlyList<VersionedRecord> Records, T Reply)
{
    /// <summary>
    /// Whether all records must be in one batch. If not, the state is consistent after each of them, and a long list can become several batches.
    /// </summary>
    public bool IsAtomic { get; init; } = true;
}
