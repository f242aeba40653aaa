using Barnabas.Protocol.Records;
using Barnabas.Protocol.Records.Legacy;
using Barnabas.Storage.Segments;

namespace Barnabas.Cli.Restoring.Backups;

/// <summary>Takes apart batches from the store, whose checksums have been checked. Pure.</summary>
internal static class SavedBatches
{
    private const int MaxUncompressedBytes = 256 << 20;

    /// <summary>Converts messages of formats 0 and 1.</summary>
    public static IEnumerable<ReadOnlyMemory<byte>> Each(ReadOnlyMemory<byte> batches)
    {
        while (BatchFrame.TryParse(batches.Span, out BatchFrame frame))
        {
            ReadOnlyMemory<byte> batch = batches[..(int)frame.Size];
            batches = batches[batch.Length..];
            yield return frame.IsLegacy ? LegacyConverter.UpConvert(batch, MaxUncompressedBytes) : batch;
        }
    }

    public static BatchRecords Open(ReadOnlyMemory<byte> batch) => BatchRecords.Open(batch, MaxUncompressedBytes);
}
