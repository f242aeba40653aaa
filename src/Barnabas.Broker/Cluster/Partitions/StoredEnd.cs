using Barnabas.Protocol.OwnMessages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Partitions;

/// <summary>
/// How far a follower that fetches ahead of its flushes has a partition on its disk. Travels as a tagged field of that
/// partition's fetch, or in a <see cref="FlushConfirmation"/>. Immutable.
/// </summary>
/// <param name="Run">The follower's <c>FetchRun</c>. The offset says nothing about the log of another run.</param>
/// <param name="Offset">Every record below this offset is on the disk.</param>
internal sealed record StoredEnd(long Run, long Offset)
{
    /// <summary>Returns null if there is no such field.</summary>
    /// <exception cref="ProtocolException">The field is malformed.</exception>
    public static StoredEnd? In(List<RawTaggedField>? fields) =>
        fields is not null && ExtensionField.Find<FetchAheadReport>(ExtensionTags.FetchAhead, fields) is { } report
            ? new StoredEnd(report.Run, report.StoredEnd)
            : null;

    public List<RawTaggedField> ToFields() =>
        [ExtensionField.Of(ExtensionTags.FetchAhead, new FetchAheadReport { Run = Run, StoredEnd = Offset })];
}
