using System.Buffers.Binary;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Wire;

namespace Barnabas.Protocol.Copying;

/// <summary>
/// Turns a partition's records in a produce request into a copy request: batches that keep their offsets. It looks like a batch
/// of a format that does not exist, so Apache Kafka refuses it instead of assigning offsets.
/// Layout (big-endian): expected log end 8, length of the rest 4, <see cref="MirrorSetting.Id"/> 4, signature 5, batches. Stateless.
/// </summary>
internal static class CopyEnvelope
{
    /// <summary>The number of bytes before the batches.</summary>
    public const int Size = 21;

    /// <summary>The expected end of a request without batches that asks where the log ends.</summary>
    public const long AnyEnd = -1;

    /// <summary>The client id of a restore. No quota applies to it if its user may change the quotas.</summary>
    public const string RestoreClientId = "barnabas-restore";

    private const int SettingIdOffset = 12;
    private const int SupportTag = ExtensionTags.CopySupport;

    private static ReadOnlySpan<byte> Signature => [0xBA, (byte)'C', (byte)'O', (byte)'P', (byte)'Y'];

    public static bool Is(ReadOnlySpan<byte> records) =>
        records.Length >= Size
        && records[RecordBatchHeader.MagicOffset] == Signature[0]
        && records[RecordBatchHeader.MagicOffset..Size].SequenceEqual(Signature);

    public static long ExpectedEnd(ReadOnlySpan<byte> envelope) => BinaryPrimitives.ReadInt64BigEndian(envelope);

    public static uint SettingId(ReadOnlySpan<byte> envelope) => BinaryPrimitives.ReadUInt32BigEndian(envelope[SettingIdOffset..]);

    /// <summary>Fills in the first <see cref="Size"/> bytes. The rest of the span are the batches.</summary>
    public static void Write(Span<byte> envelope, long expectedEnd, MirrorSetting setting)
    {
        int length = envelope.Length - RecordBatchHeader.LogOverhead;
        BinaryPrimitives.WriteInt64BigEndian(envelope, expectedEnd);
        BinaryPrimitives.WriteInt32BigEndian(envelope[RecordBatchHeader.BatchLengthOffset..], length);
        BinaryPrimitives.WriteUInt32BigEndian(envelope[SettingIdOffset..], setting.Id);
        Signature.CopyTo(envelope[RecordBatchHeader.MagicOffset..]);
    }

    /// <summary>A batch that takes up an offset, and that no consumer shows: a transaction marker without producer and timestamp.</summary>
    public static byte[] Marker(long offset)
    {
        var marker = new EndTransactionMarker(ControlRecordType.Commit, CoordinatorEpoch: 0);
        using var builder = new RecordBatchBuilder(new RecordBatchOptions { BaseOffset = offset, IsControl = true });
        builder.AppendControl(timestamp: -1, marker.Type, marker.EncodeValue());
        return builder.ToArray();
    }

    /// <summary>Whether a control batch is a <see cref="Marker"/>. Another replica of the source may have a record at its offset.</summary>
    public static bool IsFiller(RecordBatchHeader control) => control.MaxTimestamp < 0;

    /// <summary>The tagged field of an ApiVersions request that asks whether the broker takes copies, and of the response that says so.</summary>
    /// <param name="quota">In a response, the bytes a second that the client may produce.</param>
    public static List<RawTaggedField> SupportField(double? quota = null)
    {
        byte[] data = new byte[sizeof(double)];
        BinaryPrimitives.WriteDoubleBigEndian(data, quota ?? 0);
        return [new RawTaggedField(SupportTag, data.AsMemory(0, quota is null ? 0 : data.Length))];
    }

    /// <summary>The quota in a response: infinite without one, and null if the broker takes no copies.</summary>
    public static double? QuotaIn(List<RawTaggedField>? fields) => fields?.Find(static field => field.Tag == SupportTag) switch
    {
        { Tag: SupportTag, Data: { Length: >= sizeof(double) } data } => BinaryPrimitives.ReadDoubleBigEndian(data.Span),
        { Tag: SupportTag } => double.PositiveInfinity,
        _ => null,
    };

    public static bool HasSupportField(List<RawTaggedField>? fields) => fields?.Exists(static field => field.Tag == SupportTag) == true;
}
