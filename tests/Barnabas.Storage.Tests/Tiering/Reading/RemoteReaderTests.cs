using System.Buffers.Binary;
using System.Text;
using System.Text.Json.Nodes;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Records.Legacy;
using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Segments;
using Barnabas.Storage.Tiering.Catalog;
using Barnabas.Storage.Tiering.Layout;
using Barnabas.Storage.Tiering.Reading;
using Barnabas.Storage.Tiering.Stores;
using static Barnabas.Storage.Tests.Tiering.Reading.ReaderBench;

namespace Barnabas.Storage.Tests.Tiering.Reading;

/// <summary>Segments that a log of ours does not write: old, compacted, compressed in chunks, or damaged.</summary>
public sealed class RemoteReaderTests
{
    private static readonly byte[][] Log = Batches(0, 40, 700);

    [Theory]
    [InlineData(0, CompressionCodec.None)]
    [InlineData(1, CompressionCodec.None)]
    [InlineData(1, CompressionCodec.Gzip)]
    public void Old_message_formats_are_read_and_searched(sbyte magic, CompressionCodec codec)
    {
        int perBatch = codec == CompressionCodec.None ? 1 : 3;
        byte[][] messages = [.. Enumerable.Range(0, 300).Chunk(perBatch).Select(offsets => Legacy(magic, codec, offsets))];
        using var bench = new ReaderBench();
        bench.Upload(messages, start: 0);

        Assert.Equal(Join(messages), bench.ReadAll());
        Assert.Equal(messages[151 / perBatch], bench.Read(151));
        Assert.Equal(magic == 0 ? -1 : 151, bench.Find(151, 0, 300).Offset);
    }

    [Fact]
    public void Offsets_that_compaction_has_emptied_are_passed()
    {
        using var bench = new ReaderBench();
        bench.Upload([Log[3], Log[7]], start: 0, end: 9);
        bench.Upload([Log[15]], start: 10, end: 19);

        Assert.Equal([Log[3], Log[7], Log[15]], [bench.Read(0), bench.Read(4), bench.Read(8)]);
        Assert.Equal(new RemoteReadResult { NextOffset = 20, IsMissing = true }, bench.Finish(bench.BeginRead(16)));
    }

    [Fact]
    public void Gap_between_segments_is_never_passed()
    {
        using var bench = new ReaderBench();
        bench.Upload(Log[..10]);
        bench.Upload(Log[20..]);

        Assert.Equal(new RemoteReadResult { NextOffset = 10, IsMissing = true }, bench.Finish(bench.BeginRead(10)));
        Assert.Equal((false, 10), (bench.Aborted(0, 5).IsComplete, bench.Aborted(0, 5).SearchedEnd));
        Assert.Equal(StoreFault.Unavailable, Assert.Throws<ObjectStoreException>(() => bench.Find(25, 0, 40)).Fault);
    }

    [Theory]
    [InlineData(1000)]
    [InlineData(3 * Chunk)]
    public void Segment_in_zstd_chunks_is_read(int chunkBytes)
    {
        using var bench = new ReaderBench();
        RemoteSegment segment = bench.Upload(Log);
        CompressInChunks(bench, segment, chunkBytes);

        Assert.Equal(Log[33], bench.Read(33));
        Assert.Equal(Join(Log), bench.ReadAll());

        bench.Restart();
        bench.Stored(segment, ObjectSuffix.Log)[0] ^= 1;
        Assert.Contains("zstd frame is damaged", Unreadable(() => bench.Read(0)));
    }

    [Fact]
    public void Damaged_batch_is_never_served_and_hides_no_other_for_long()
    {
        using var bench = new ReaderBench();
        bench.Stored(bench.Upload(Log), ObjectSuffix.Log)[(2 * 700) + 300] ^= 1;

        Assert.Equal(Join(Log[..2]), bench.Read(0, Chunk));
        for (int i = 0; i < 10; i++)
        {
            Assert.Contains("position 1400 has a wrong CRC (offset 2)", Unreadable(() => bench.Read(2)));
        }

        Assert.Equal(Log[4], bench.Read(4));
        Assert.InRange(bench.Reader.Counters.DownloadedBytes, 0, 6 * Chunk);
    }

    [Fact]
    public void Any_flipped_bit_of_a_batch_offset_or_length_gives_the_right_batch_or_an_error()
    {
        using var bench = new ReaderBench(static options => options with { LogDirectories = [] });
        byte[] stored = bench.Stored(bench.Upload(Log), ObjectSuffix.Log);
        for (int bit = 40; bit < 96; bit++)
        {
            stored[(21 * 700) + (bit / 8)] ^= (byte)(1 << (bit % 8));
            foreach ((int offset, int maxBytes) in new[] { (20, 1400), (20, Chunk), (21, 1), (22, 1), (23, 1) })
            {
                bench.Restart();
                byte[] read = [];
                Exception? failure = Xunit.Record.Exception(() => read = bench.Read(offset, maxBytes));
                Assert.True(failure is ObjectStoreException { Fault: StoreFault.Unreadable } || (failure is null && read.Length > 0));
                Assert.Equal(Join(Log[offset..])[..read.Length], read);
            }

            stored[(21 * 700) + (bit / 8)] ^= (byte)(1 << (bit % 8));
        }
    }

    [Fact]
    public void Damaged_offset_and_time_indexes_change_no_result()
    {
        using var bench = new ReaderBench(static options => options with { LogDirectories = [] });
        byte[] stored = bench.Stored(bench.Upload(Log), ObjectSuffix.Indexes);
        byte[] intact = [.. stored];
        var random = new Random(1);
        for (int round = 0; round < 60; round++)
        {
            intact.CopyTo(stored, 0);
            for (int damages = 1 << random.Next(10); damages > 0; damages--)
            {
                stored[random.Next(stored.Length)] ^= (byte)(1 << random.Next(8));
            }

            bench.Restart();
            foreach (int offset in Enumerable.Range(0, 8).Select(_ => random.Next(Log.Length)))
            {
                Assert.Equal(Log[offset], bench.Read(offset));
                Assert.Equal(offset, bench.Find(offset, 0, Log.Length).Offset);
            }
        }
    }

    [Fact]
    public void Search_by_time_downloads_only_the_chunk_that_the_index_names()
    {
        using var bench = new ReaderBench();
        bench.Upload(Batches(0, 200));
        bench.Upload(Batches(200, 200));

        Assert.Equal(396, bench.Find(396, 0, 400).Offset);
        Assert.Equal((200 * (8 + 12)) + Chunk, bench.Reader.Counters.DownloadedBytes);
    }

    [Fact]
    public void Search_by_time_knows_the_epoch_below_the_log_start_of_the_uploader()
    {
        using var bench = new ReaderBench();
        RemoteSegment segment = bench.Upload(Log);
        bench.Replace(segment, segment with { Epochs = [new EpochEntry(3, 20)] });
        bench.History = new EpochHistory([new EpochEntry(1, 0), new EpochEntry(3, 10)], 40);

        Assert.Equal([1, 3], [bench.Find(9, 0, 40).LeaderEpoch, bench.Find(10, 0, 40).LeaderEpoch]);
    }

    [Fact]
    public void Object_that_is_too_short_or_missing_is_named()
    {
        using var bench = new ReaderBench();
        RemoteSegment segment = bench.Upload(Log);
        string key = ObjectKeys.Of(segment, ObjectSuffix.Log);
        bench.Store[key] = bench.Store[key]![..^700];
        Assert.Contains($"{key} in simulated://store: it ends before", Unreadable(() => bench.Read(39)));

        bench.Store[key] = null;
        Assert.Equal(StoreFault.NoSuchObject, Assert.Throws<ObjectStoreException>(() => bench.Read(0)).Fault);
    }

    [Theory]
    [InlineData(1, 7, 2, 5, 6)]
    [InlineData(0, -1, 2, 5, 6)]
    [InlineData(0, 7, 6, 5, 6)]
    [InlineData(0, 7, 2, 40, 6)]
    [InlineData(0, 7, 2, 5, -1)]
    [InlineData(0, 0, 0, 0, 0)]
    public void Impossible_aborted_transaction_is_an_error(short version, long producer, long first, long marker, long stable)
    {
        using var bench = new ReaderBench();
        bench.Upload(Log, transactions: [.. Aborted(0, 3, 0, 1, 2), .. Aborted(version, producer, first, marker, stable)]);

        Assert.Contains("entry 1 of its aborted transactions is damaged", Unreadable(() => bench.Aborted(0, 10)));
    }

    [Fact]
    public void Stable_offset_that_a_follower_of_Apache_Kafka_has_noted_beyond_its_marker_hides_no_transaction()
    {
        using var bench = new ReaderBench();

        // One fetch had the marker of producer 7, its next record, and the first record of another producer.
        bench.Upload(Log, transactions: [.. Aborted(0, 7, 2, 5, 7), .. Aborted(0, 7, 6, 9, 7)]);

        Assert.Equal([2, 6], bench.Aborted(0, 7).Transactions.Select(static aborted => aborted.FirstOffset));
    }

    [Fact]
    public void Search_for_a_distant_marker_downloads_only_its_index_and_goes_the_way_once()
    {
        using var bench = new ReaderBench();
        byte[][] batches = Batches(0, 301, 100);
        Array.ForEach(batches[..300], batch => bench.Upload([batch]));
        bench.Upload([batches[300]], transactions: Aborted(0, 7, 2, 300, 301));
        Assert.False(bench.Reader.TryAbortedTransactions(bench.Log, bench.History, 0, 5, out _));

        RemoteAborted found = bench.Aborted(0, 5);

        Assert.Equal([new AbortedTransaction(7, 2, 300, 301)], found.Transactions);
        Assert.True(found.IsComplete);
        Assert.Equal((1, 1), (bench.Store.Count(StoreCall.Get), bench.Store.Count(StoreCall.Read)));
        Assert.True(bench.Reader.TryAbortedTransactions(bench.Log, bench.History, 5, 9, out RemoteAborted again));
        Assert.Equal(found.Transactions, again.Transactions);
    }

    [Fact]
    public void Offsets_without_markers_in_one_history_are_searched_again_in_another()
    {
        using var bench = new ReaderBench();
        bench.Upload(Log[..10]);
        bench.Upload(Log[10..20]);
        Assert.Empty(bench.Aborted(0, 5).Transactions);

        RemoteSegment other = bench.Upload(Log[10..20], transactions: Aborted(0, 7, 2, 15, 16));
        bench.Replace(other, other with { Epochs = [new EpochEntry(1, 10)] });
        bench.History = new EpochHistory([new EpochEntry(0, 0), new EpochEntry(1, 10)], 20);

        Assert.Equal([new AbortedTransaction(7, 2, 15, 16)], bench.Aborted(0, 5).Transactions);
    }

    private static string Unreadable(Action read)
    {
        ObjectStoreException failure = Assert.Throws<ObjectStoreException>(read);
        Assert.Equal(StoreFault.Unreadable, failure.Fault);
        return failure.Message;
    }

    private static byte[] Aborted(short version, params long[] fields)
    {
        byte[] entry = new byte[34];
        BinaryPrimitives.WriteInt16BigEndian(entry, version);
        for (int i = 0; i < fields.Length; i++)
        {
            BinaryPrimitives.WriteInt64BigEndian(entry.AsSpan(2 + (8 * i)), fields[i]);
        }

        return entry;
    }

    private static byte[] Legacy(sbyte magic, CompressionCodec codec, int[] offsets)
    {
        using var bytes = new PooledBuffer();
        using var writer = new LegacyMessageSetWriter(magic, codec, null, bytes);
        foreach (int offset in offsets)
        {
            writer.Append(offset, offset, null, Encoding.UTF8.GetBytes($"value {offset}"));
        }

        writer.Complete();
        return bytes.WrittenSpan.ToArray();
    }

    /// <summary>Stores the segment as Aiven's plug-in does with <c>compression.enabled</c>.</summary>
    private static void CompressInChunks(ReaderBench bench, RemoteSegment segment, int chunkBytes)
    {
        byte[][] frames = [.. bench.Stored(segment, ObjectSuffix.Log).Chunk(chunkBytes).Select(Zstd)];
        int smallest = frames[..^1].Min(static frame => frame.Length);
        IEnumerable<byte[]> differences = frames[..^1].Select(frame => BigEndian(frame.Length - smallest)[2..]);
        byte[] sizes = [.. BigEndian(frames.Length), .. BigEndian(smallest), 2, .. Join(differences), .. BigEndian(frames[^1].Length)];
        JsonNode manifest = JsonNode.Parse(bench.Stored(segment, ObjectSuffix.Manifest))!;
        manifest["compression"] = true;
        manifest["chunkIndex"] = new JsonObject
        {
            ["type"] = "variable",
            ["originalChunkSize"] = chunkBytes,
            ["originalFileSize"] = segment.SizeInBytes,
            ["transformedChunks"] = Convert.ToBase64String(Zstd(sizes)),
        };
        bench.Store[ObjectKeys.Of(segment, ObjectSuffix.Log)] = Join(frames);
        bench.Store[ObjectKeys.Of(segment, ObjectSuffix.Manifest)] = Encoding.UTF8.GetBytes(manifest.ToJsonString());

        static byte[] BigEndian(int value) => [(byte)(value >> 24), (byte)(value >> 16), (byte)(value >> 8), (byte)value];
    }

    private static byte[] Zstd(byte[] bytes)
    {
        using var frame = new PooledBuffer();
        Compression.Compress(CompressionCodec.Zstd, bytes, frame);
        return frame.WrittenSpan.ToArray();
    }
}
