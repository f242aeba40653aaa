using Barnabas.Protocol.MetadataRecords;
using Barnabas.Protocol.Wire;

namespace Barnabas.Metadata.Records;

/// <summary>
/// Encodes metadata records as the values of log records: frame version (1), record type and record version, each an unsigned varint, then the
/// message (KIP-631). Stateless.
/// </summary>
internal static class MetadataRecordCodec
{
    private const uint FrameVersion = 1;

    public static byte[] Encode(VersionedRecord record)
    {
        using var writer = new MessageWriter();
        Encode(writer, record);
        return writer.WrittenSpan.ToArray();
    }

    public static void Encode(MessageWriter writer, VersionedRecord record)
    {
        writer.WriteUnsignedVarint(FrameVersion);
        writer.WriteUnsignedVarint((uint)record.Message.Type);
        writer.WriteUnsignedVarint((uint)record.Version);

        // The controller refuses new strings above the limit. Those of earlier releases go into snapshots, and into the records that remove them.
        LongStrings before = writer.LongStrings;
        writer.LongStrings = LongStrings.Keep;
        try
        {
            record.Message.Encode(writer, record.Version);
        }
        finally
        {
            writer.LongStrings = before;
        }
    }

    /// <summary>Decodes a record. Its byte fields are slices of <paramref name="value"/>.</summary>
    /// <exception cref="MetadataRecordException">The bytes are not a metadata record, or its type or version is unknown.</exception>
    public static VersionedRecord Decode(ReadOnlyMemory<byte> value)
    {
        try
        {
            var reader = new MessageReader(value);
            uint frame = reader.ReadUnsignedVarint();
            if (frame != FrameVersion)
            {
                throw new MetadataRecordException($"A metadata record has frame version {frame}; only {FrameVersion} is known.");
            }

            uint type = reader.ReadUnsignedVarint();
            uint version = reader.ReadUnsignedVarint();
            if (version > (uint)short.MaxValue)
            {
                throw new MetadataRecordException($"A metadata record of type {type} has version {version}.");
            }

            IMetadataRecord message = (type <= (uint)short.MaxValue ? MetadataRecordTable.Create((MetadataRecordType)type) : null)
                ?? throw new MetadataRecordException($"A metadata record has type {type}, which is not known.");
            message.Decode(ref reader, (short)version);
            reader.RequireEnd();
            return new VersionedRecord(message, (short)version);
        }
        catch (ProtocolException e)
        {
            throw new MetadataRecordException($"A metadata record cannot be read: {e.Message}", e);
        }
    }
}
