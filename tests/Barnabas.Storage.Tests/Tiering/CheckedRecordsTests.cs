using Barnabas.Protocol.Records;
using Barnabas.Storage.Logs;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Storage.Tests.Tiering;

public sealed class CheckedRecordsTests
{
    [Theory]
    [InlineData(1, false)]
    [InlineData(50, false)]
    [InlineData(50, true)]
    [InlineData(1000, false)]
    public async Task Damage_is_found_however_the_store_reads(int pieceBytes, bool readsBackwards)
    {
        byte[] segment = [.. BatchAt(8), .. BatchAt(12)];
        await UploadAsync(segment);
        for (int i = 0; i < segment.Length; i++)
        {
            // Nothing covers a batch's leader epoch.
            if (i % (segment.Length / 2) is < RecordBatchHeader.PartitionLeaderEpochOffset or >= RecordBatchHeader.MagicOffset)
            {
                byte[] damaged = [.. segment];
                damaged[i] ^= 2;
                await Assert.ThrowsAsync<ObjectStoreException>(() => UploadAsync(damaged));
            }
        }

        await Assert.ThrowsAsync<ObjectStoreException>(() => UploadAsync(segment[..^1]));
        await Assert.ThrowsAsync<ObjectStoreException>(() => UploadAsync([.. segment, 0]));

        async Task UploadAsync(byte[] bytes)
        {
            var records = new CheckedRecords(ObjectContent.Of(bytes), startOffset: 8, endOffset: 15);
            IEnumerable<int[]> pieces = Enumerable.Range(0, bytes.Length).Chunk(pieceBytes);
            foreach (int[] piece in readsBackwards ? pieces.Reverse() : pieces)
            {
                await records.ReadAsync(piece[0], new byte[piece.Length], CancellationToken.None);
            }

            await records.FinishAsync(CancellationToken.None);
        }
    }

    private static byte[] BatchAt(long offset)
    {
        using var builder = new RecordBatchBuilder(new RecordBatchOptions { BaseOffset = offset });
        for (int i = 0; i < 4; i++)
        {
            builder.Append(0, key: null, new byte[] { 1, 2, 3 });
        }

        return builder.ToArray();
    }
}
