using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Partitions;

/// <summary>
/// An empty tagged field with which a follower asks whether it may fetch ahead of its flushes, in the request that opens
/// a fetch session. A leader that repeats the field in its response allows that for the session. Any other leader would
/// count the fetched records as stored. Stateless.
/// </summary>
internal static class FetchAheadOffer
{
    public static List<RawTaggedField> ToFields() => [new RawTaggedField(ExtensionTags.FetchAhead, ReadOnlyMemory<byte>.Empty)];

    public static bool IsIn(List<RawTaggedField>? fields) => fields is not null && ExtensionField.Has(ExtensionTags.FetchAhead, fields);
}
