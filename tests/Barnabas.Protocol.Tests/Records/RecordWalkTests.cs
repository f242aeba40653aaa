using Barnabas.Memory;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Records.Walking;
using Barnabas.Threading;
using Record = Barnabas.Protocol.Records.Record;

namespace Barnabas.Protocol.Tests.Records;

public sealed class RecordWalkTests
{
    private static readonly WalkOptions Options = new(int.MaxValue) { KeptHeaders = [[.. "id"u8]] };

    public static TheoryData<CompressionCodec> Codecs => [CompressionCodec.Gzip, CompressionCodec.Snappy, CompressionCodec.Lz4, CompressionCodec.Zstd];

    [Theory]
    [MemberData(nameof(Codecs))]
    public void A_walk_sees_the_records_of_the_opened_batch(CompressionCodec codec)
    {
        byte[] batch = Build(codec, [0, 70_000, 300_000, .. Enumerable.Range(0, 1000), 140_000, 5]);
        Assert.Equal(Opened(batch), Walked(batch, Options));
    }

    [Theory]
    [MemberData(nameof(Codecs))]
    public void A_walk_and_an_opened_batch_agree_on_damaged_bytes(CompressionCodec codec)
    {
        byte[] batch = Build(codec, [3, 140_000, 20], static size => new byte[size]);
        foreach (int at in Enumerable.Range(RecordBatchHeader.Size - 4, 80).Concat(Enumerable.Range(batch.Length - 80, 80)))
        {
            byte[] damaged = [.. batch];
            damaged[at] ^= (byte)(1 << (at % 8));
            Assert.Equal(OrNull(() => Opened(damaged)), OrNull(() => Walked(damaged, Options)));
        }
    }

    [Theory]
    [MemberData(nameof(Codecs))]
    public void A_large_record_takes_no_memory(CompressionCodec codec)
    {
        byte[] batch = Build(codec, [33 << 20], static size => new byte[size]);
        long before = GC.GetAllocatedBytesForCurrentThread();
        Assert.Single(Walked(batch, Options));
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 2 << 20);

        Assert.Throws<DecompressionLimitException>(() => Walked(batch, new WalkOptions(1 << 20)));
        var refused = Assert.Throws<InvalidRecordsException>(() => Walked(batch, new WalkOptions(1 << 20) { MaxRecordBytes = 1000 }));
        Assert.Contains("max.decompressed.message.bytes", refused.Message);
    }

    [Fact]
    public void Work_on_a_whole_batch_takes_its_turn_if_it_is_large_or_there_is_no_room()
    {
        var memory = MemoryBudget.OfHeap(384 << 20, Threads.System, TimeProvider.System);
        Assert.False(TakesTurn(1 << 20));
        Assert.True(TakesTurn(48 << 20));
        Assert.Equal(ErrorCode.MessageTooLarge, Assert.Throws<InvalidRecordsException>(() => TakesTurn(49 << 20)).ErrorCode);
        Assert.Empty(memory.Holdings());

        memory.Open("bob", MemoryUse.Requests).ForceGrow(memory.Limit);
        Assert.True(TakesTurn(1 << 20));

        bool TakesTurn(int size) => memory.Rewrite(
            "alice",
            100,
            int.MaxValue,
            limit => size <= limit ? memory.LargeBatchTurn.IsHeldByCurrentThread : throw new DecompressionLimitException(limit));
    }

    [Theory]
    [MemberData(nameof(Codecs))]
    public void A_large_batch_is_opened_in_little_more_than_its_size(CompressionCodec codec)
    {
        byte[] batch = Build(codec, [33 << 20], static size => new byte[size]);
        long before = GC.GetAllocatedBytesForCurrentThread();
        using var records = BatchRecords.OpenLarge(batch, Options);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, records.Size, 40 << 20);
    }

    private static byte[] Build(CompressionCodec codec, int[] sizes, Func<int, byte[]>? value = null)
    {
        using var builder = new RecordBatchBuilder(new RecordBatchOptions { Codec = codec });
        RecordHeader[] headers = [new("id", new byte[] { 1 }), new("id", new byte[] { 2 }), new("other", new byte[300])];
        foreach (int size in sizes)
        {
            byte[]? key = size % 3 == 0 ? null : [7];
            builder.Append(TestBatches.Timestamp + size, key, value?.Invoke(size) ?? TestBatches.Text(size, size), headers);
        }

        return builder.ToArray();
    }

    private static List<string> Opened(byte[] batch)
    {
        List<string> seen = [];
        using var records = BatchRecords.Open(batch, int.MaxValue);
        foreach (Record record in records)
        {
            seen.Add(Describe(record));
        }

        return seen;
    }

    private static List<string> Walked(byte[] batch, WalkOptions options)
    {
        List<string> seen = [];
        foreach (Record record in new RecordWalk(batch, options))
        {
            seen.Add(Describe(record));
        }

        return seen;
    }

    private static List<string>? OrNull(Func<List<string>> read)
    {
        try
        {
            return read();
        }
        catch (InvalidRecordsException)
        {
            return null;
        }
    }

    private static string Describe(Record record)
    {
        string? id = null;
        foreach (var header in record.Headers)
        {
            id = header.KeyUtf8.Span.SequenceEqual("id"u8) ? Start(header.Value) : id;
        }

        return $"{record.Offset} {record.Timestamp} {Start(record.Key)} {Start(record.Value)} {id}";

        static string Start(ReadOnlyMemory<byte>? field) =>
            field is { } bytes ? Convert.ToHexString(bytes.Span[..Math.Min(bytes.Length, RecordAbridger.KeptBytes)]) : "null";
    }
}
