using System.Text;
using Barnabas.Protocol.Wire;
using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Tests.Support;
using Barnabas.Storage.Tiering.Catalog;
using Barnabas.Storage.Tiering.Layout;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Storage.Tests.Tiering.Layout;

/// <summary>The expected keys and bytes follow the classes of Aiven's plug-in that write them.</summary>
public sealed class RemoteSegmentsTests
{
    private const string Stem = "my-orders.v2-lZ6vvmajTWKDBUTV6SQAtQ/42/00000000000000001234--dh9f8BMS4anaUnD8KW_Wg";

    private const string Manifest = """
        {"version":"1",
        "chunkIndex":{"type":"fixed","originalChunkSize":4194304,"originalFileSize":30,"transformedChunkSize":4194304,
        "finalTransformedChunkSize":30},
        "segmentIndexes":{"offset":{"position":0,"size":2},"timestamp":{"position":2,"size":0},
        "producerSnapshot":{"position":2,"size":3},"leaderEpoch":{"position":5,"size":4},"transaction":{"position":9,"size":5}},
        "compression":false,
        "remoteLogSegmentMetadata":{"remoteLogSegmentId":{"topicIdPartition":{"topicId":"lZ6vvmajTWKDBUTV6SQAtQ",
        "topicPartition":{"topic":"my-orders.v2","partition":42}},"id":"-dh9f8BMS4anaUnD8KW_Wg"},
        "startOffset":1234,"endOffset":2000,"maxTimestampMs":1000000000,"brokerId":2,"eventTimestampMs":2000000000,
        "segmentLeaderEpochs":{"9":1234,"10":1500}}}
        """;

    private static readonly RemoteSegment Segment = new()
    {
        Partition = new RemotePartition("my-orders.v2", KafkaUuid.Parse("lZ6vvmajTWKDBUTV6SQAtQ"), 42),
        Id = KafkaUuid.Parse("-dh9f8BMS4anaUnD8KW_Wg"),
        StartOffset = 1234,
        EndOffset = 2000,
        Epochs = [new EpochEntry(9, 1234), new EpochEntry(10, 1500)],
        SizeInBytes = 30,
        MaxTimestampMs = 1_000_000_000,
        EventTimestampMs = 2_000_000_000,
        BrokerId = 2,
        State = RemoteSegmentState.CopyFinished,
    };

    private static readonly SegmentFiles Files = new()
    {
        Log = ObjectContent.Of(new byte[30]),
        OffsetIndex = "oo"u8.ToArray(),
        TimeIndex = default,
        TransactionIndex = "aaaaa"u8.ToArray(),
        EndState = new SegmentEndState("ppp"u8.ToArray(), "eeee"u8.ToArray()),
    };

    private readonly SimulatedStore _store = new();
    private readonly RemoteSegments _segments;

    public RemoteSegmentsTests() => _segments = new RemoteSegments(_store, "tiered/");

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Upload_writes_the_objects_of_Aivens_plugin_and_the_manifest_exists_only_while_the_others_do()
    {
        List<string> calls = [];
        _store.Outcome = (call, key) =>
        {
            calls.Add($"{call} {key[Stem.Length..]}");
            return StoreOutcome.Succeed;
        };

        await _segments.UploadAsync(Segment, Files, Cancellation);
        Assert.Equal(new byte[30], _store[$"{Stem}.log"]);
        Assert.Equal("oopppeeeeaaaaa"u8, _store[$"{Stem}.indexes"]!);
        Assert.Equal(Manifest.ReplaceLineEndings(""), Encoding.UTF8.GetString(_store[$"{Stem}.rsm-manifest"]!));

        await _segments.DeleteAsync(Segment, Cancellation);
        Assert.Equal(["Put .log", "Put .indexes", "Put .rsm-manifest", "Delete .rsm-manifest", "Delete .indexes", "Delete .log"], calls);
        Assert.Empty(_store.Keys);
    }

    [Theory]
    [InlineData(4 << 20, 4 << 20)]
    [InlineData((4 << 20) + 1, 1)]
    public void Manifest_has_the_size_of_the_last_chunk_and_null_for_no_transactions(int size, int lastChunk)
    {
        ReadOnlyMemory<byte> json = ManifestWriter.Write(Segment with { SizeInBytes = size }, Files with { TransactionIndex = default });

        Assert.Contains($"\"finalTransformedChunkSize\":{lastChunk}}}", Encoding.UTF8.GetString(json.Span));
        Assert.Contains("\"transaction\":null}", Encoding.UTF8.GetString(json.Span));
        Assert.True(ManifestReader.ReadSegment(json).TxnIndexEmpty);
    }

    [Fact]
    public async Task Manifest_leads_to_the_segment_and_its_indexes()
    {
        _store[$"{Stem}.rsm-manifest"] = Encoding.UTF8.GetBytes(Manifest);
        _store[$"{Stem}.indexes"] = "oopppeeeeaaaaa"u8.ToArray();

        (RemoteSegment read, SegmentManifest layout) = await _segments.ReadManifestAsync($"{Stem}.rsm-manifest", Cancellation);
        SegmentEndState state = await _segments.ReadEndStateAsync(Segment, Cancellation);

        Assert.Equal((Segment.SizeInBytes, 14), (layout.StoredLogBytes, layout.StoredIndexBytes));
        Assert.Equal(Segment.Epochs.AsEnumerable(), read.Epochs);
        Assert.Equal(Segment, read with { Epochs = Segment.Epochs });
        Assert.Equal("ppp"u8, state.ProducerSnapshot.Span);
        Assert.Equal("eeee"u8, state.LeaderEpochs.Span);
        Assert.Equal(new IndexRange(9, 5), layout.TransactionIndex);
    }

    [Fact]
    public void Manifest_of_a_compressed_segment_is_read_as_Aivens_plugin_wrote_it_on_Kafka_4_4()
    {
        ReadOnlySpan<byte> json = """
            {"version":"1","chunkIndex":{"type":"variable","originalChunkSize":100000,"originalFileSize":350000,
            "transformedChunks":"KLUv/SAWsQAAAAAABAAAASwDARBEAAAAAYVzAAAABw=="},
            "segmentIndexes":{"offset":{"position":0,"size":2},"timestamp":{"position":2,"size":0},
            "producerSnapshot":{"position":2,"size":3},"leaderEpoch":{"position":5,"size":4},"transaction":null},"compression":true,
            "remoteLogSegmentMetadata":{"remoteLogSegmentId":{"topicIdPartition":{"topicId":"lZ6vvmajTWKDBUTV6SQAtQ",
            "topicPartition":{"topic":"my-orders.v2","partition":42}},"id":"-dh9f8BMS4anaUnD8KW_Wg"},
            "startOffset":1234,"endOffset":2000,"maxTimestampMs":1000000000,"brokerId":2,"eventTimestampMs":2000000000,
            "segmentLeaderEpochs":{"9":1234,"10":1500},"txnIdxEmpty":false}}
            """u8;

        CompressedChunks chunks = ManifestReader.Read(json.ToArray()).Compression!;

        Assert.Equal([70_000, 300, 99_999, 7], Enumerable.Range(0, 4).Select(i => chunks.StoredRange(i * 100_000, 1).Length));
        Assert.Equal(
            Segment with { SizeInBytes = 350_000, TxnIndexEmpty = true },
            ManifestReader.ReadSegment(json.ToArray()) with { Epochs = Segment.Epochs });
    }

    [Fact]
    public void Fixed_chunk_index_of_a_compressed_segment_gives_the_stored_ranges()
    {
        string json = Manifest.Replace("\"compression\":false", "\"compression\":true")
            .Replace("originalChunkSize\":4194304", "originalChunkSize\":8")
            .Replace("transformedChunkSize\":4194304", "transformedChunkSize\":20");

        CompressedChunks chunks = ManifestReader.Read(Encoding.UTF8.GetBytes(json)).Compression!;

        Assert.Equal([(0, 20), (40, 50)], [chunks.StoredRange(0, 8), chunks.StoredRange(16, 14)]);
    }

    [Theory]
    [InlineData("\"compression\":false", "\"compression\":false,\"encryption\":{\"dataKey\":\"k:AAAA\",\"aad\":\"CgsMDQ==\"}", "encrypted")]
    [InlineData("{\"version\"", "PFA1", "Iceberg")]
    [InlineData("\"version\":\"1\"", "\"version\":\"2\"", "version is not 1")]
    [InlineData("fixed", "other", "neither fixed nor variable")]
    [InlineData("\"compression\":false", "\"compression\":false,\"compression\":true", "not valid JSON")]
    [InlineData("\"transaction\"", "\"transaktion\"", "member transaction")]
    [InlineData("\"position\":5", "\"position\":2147483647", "member leaderEpoch")]
    [InlineData("\"size\":4", "\"size\":-4", "member size")]
    [InlineData("\"endOffset\":2000", "\"endOffset\":1000", "member endOffset")]
    [InlineData("\"10\":1500", "\"10\":1000", "member segmentLeaderEpochs")]
    [InlineData("\"9\":1234,\"10\":1500", "", "member segmentLeaderEpochs")]
    [InlineData("\"partition\":42", "\"partition\":43", "another segment")]
    public async Task Manifest_that_cannot_be_used_is_refused_by_name(string part, string replacement, string cause)
    {
        _store[$"{Stem}.rsm-manifest"] = Encoding.UTF8.GetBytes(Manifest.Replace(part, replacement));

        var failure = await Assert.ThrowsAsync<ObjectStoreException>(() => _segments.ReadManifestAsync($"{Stem}.rsm-manifest", Cancellation));

        Assert.Equal(StoreFault.Unreadable, failure.Fault);
        Assert.Contains(cause, failure.Message);
        Assert.Contains(Stem, failure.Message);
    }

    [Theory]
    [InlineData("\"originalFileSize\":30", "\"originalFileSize\":29", "the segment has 30")]
    [InlineData("\"size\":3", "\"size\":2000000000", "the limit is")]
    [InlineData("\"size\":4", "\"size\":40", "it ends before")]
    public async Task Manifest_that_does_not_fit_its_objects_is_refused(string part, string replacement, string cause)
    {
        await _segments.UploadAsync(Segment, Files, Cancellation);
        _store[$"{Stem}.rsm-manifest"] = Encoding.UTF8.GetBytes(Manifest.Replace(part, replacement));

        Assert.Contains(cause, (await Assert.ThrowsAsync<ObjectStoreException>(() => _segments.ReadEndStateAsync(Segment, Cancellation))).Message);
    }

    [Fact]
    public void Key_is_parsed_back()
    {
        Assert.True(ObjectKeys.TryParse($"{Stem}.indexes", out SegmentKey key));
        Assert.Equal(new SegmentKey(Segment.Partition, 1234, Segment.Id, ObjectSuffix.Indexes), key);
    }

    [Theory]
    [InlineData(".log", ".log.part")]
    [InlineData("my-", "other/my-")]
    [InlineData("my-orders.v2", "")]
    [InlineData("my-", "my ")]
    [InlineData("/42/", "/042/")]
    [InlineData("/000000000", "/999999999")]
    [InlineData("1234-", "1234_")]
    [InlineData("Wg.", "Wh.")]
    public void Key_of_another_shape_is_not_parsed(string part, string replacement) =>
        Assert.False(ObjectKeys.TryParse($"{Stem}.log".Replace(part, replacement), out _));

    [Theory]
    [InlineData("", Stem)]
    [InlineData("\u0001\u0000\u0001x", Stem)]
    [InlineData("\u0001\u0001\u0008\u0008tiered/", Stem)]
    [InlineData("\u0001\u0001\u000a\u000atiered/a/", $"a/{Stem}")]
    [InlineData("\u0003\u0000\u0001x\u0001\u0008\u0008tiered/\u0002\u0004\u0004a/b", "a/b")]
    public void Recorded_prefix_and_key_override_the_standard_ones(string metadata, string stem) =>
        Assert.Equal($"{stem}.log", _segments.KeyOf(Segment with { CustomMetadata = Encoding.ASCII.GetBytes(metadata) }, ObjectSuffix.Log));

    [Theory]
    [InlineData("\u0001\u0001\u0005\u0005old/", "uploaded as old/my-orders")]
    [InlineData("\u0001\u0002\u0005\u0005../b", "outside the key prefix 'tiered/'")]
    [InlineData("\u0001\u0001\u0009\u0005old/", "custom metadata")]
    [InlineData("bucket=other", "custom metadata")]
    public async Task Recorded_key_outside_the_prefix_is_neither_read_nor_deleted(string metadata, string cause)
    {
        RemoteSegment segment = Segment with { CustomMetadata = Encoding.ASCII.GetBytes(metadata) };

        var reading = await Assert.ThrowsAsync<ObjectStoreException>(() => _segments.ReadEndStateAsync(segment, Cancellation));
        await Assert.ThrowsAsync<ObjectStoreException>(() => _segments.DeleteAsync(segment, Cancellation));

        Assert.Contains(cause, reading.Message);
        Assert.Equal((StoreFault.Unreadable, 0, 0), (reading.Fault, _store.Count(StoreCall.Get), _store.Count(StoreCall.Delete)));
    }
}
