using Barnabas.Protocol.Messages;
using Barnabas.Protocol.OwnMessages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Partitions;

/// <summary>
/// A follower's reason for confirming records late, as a tagged field of its fetch request. Apache Kafka ignores the field.
/// </summary>
/// <param name="WaitMs">How long a partition has waited for its flush.</param>
/// <param name="SyncStepMs">The disk's time from one completed sync to the next.</param>
internal readonly record struct FlushDelay(int WaitMs, int SyncStepMs)
{
    /// <summary>Returns null if there is no such field.</summary>
    /// <exception cref="ProtocolException">The field is malformed.</exception>
    public static FlushDelay? In(List<RawTaggedField>? fields) =>
        ExtensionField.Find<FlushDelayReport>(ExtensionTags.FlushDelay, fields) is { } report
            ? new FlushDelay(report.WaitMs, report.SyncStepMs)
            : null;

    /// <summary>The field goes first, because the protocol requires rising tags, and a fetch has no lower one.</summary>
    public void AddTo(FetchRequest request)
    {
        var report = new FlushDelayReport { WaitMs = WaitMs, SyncStepMs = SyncStepMs };
        request.UnknownTaggedFields = [ExtensionField.Of(ExtensionTags.FlushDelay, report), .. request.UnknownTaggedFields ?? []];
    }
}
