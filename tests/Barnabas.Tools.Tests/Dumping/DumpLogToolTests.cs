using System.Text.Json;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.StorageRecords;
using Barnabas.Protocol.Wire;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Dumping;

public sealed class DumpLogToolTests : IDisposable
{
    private const string First = "00000000000000000000";
    private const string Second = "00000000000000000008";

    private static readonly string Segments = SampleSegments.Folder;

    private readonly string _directory = Directory.CreateTempSubdirectory("barnabas-dump-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("dump-log-shallow", $"--files {{directory}}/orders-0/{First}.log,{{directory}}/orders-0/{Second}.log")]
    [InlineData("dump-log-deep", $"--deep-iteration --files {{directory}}/orders-0/{First}.log")]
    [InlineData("dump-log-data", $"--print-data-log --files {{directory}}/orders-0/{First}.log")]
    [InlineData("dump-log-data-only", $"--print-data-log --skip-record-metadata --files {{directory}}/orders-0/{First}.log")]
    [InlineData("dump-log-max-bytes", $"--max-bytes 200 --files {{directory}}/orders-0/{First}.log")]
    [InlineData("dump-log-indexes", $"--files {{directory}}/orders-0/{First}.index,{{directory}}/orders-0/{First}.timeindex,{{directory}}/orders-0/{Second}.txnindex,{{directory}}/orders-0/{Second}.snapshot,{{directory}}/orders-0/00000000000000000011.snapshot")]
    [InlineData("dump-log-verify", $"--verify-index-only --files {{directory}}/orders-0/{First}.index,{{directory}}/orders-0/{First}.timeindex")]
    [InlineData("dump-log-sanity", $"--index-sanity-check --files {{directory}}/orders-0/{First}.index,{{directory}}/orders-0/{First}.timeindex,{{directory}}/__consumer_offsets-0/{First}.index")]
    [InlineData("dump-log-groups", $"--offsets-decoder --files {{directory}}/__consumer_offsets-0/{First}.log")]
    [InlineData("dump-log-transactions", $"--transaction-log-decoder --files {{directory}}/__transaction_state-0/{First}.log")]
    [InlineData("dump-log-metadata", $"--cluster-metadata-decoder --files {{directory}}/__cluster_metadata-0/{First}.log,{{directory}}/__cluster_metadata-0/bootstrap.checkpoint")]
    [InlineData("dump-log-legacy", $"--files {{directory}}/old-0/{First}.log")]
    [InlineData("dump-log-unknown", "--files {directory}/README.md")]
    public async Task Dump_log_says_what_apaches_tool_says(string name, string arguments) => await Comparison.SameAsync(Segments, name, "dump-log", arguments);

    [Fact]
    public async Task Share_state_is_decoded_like_apaches_tool_does()
    {
        string[][] records =
        [
            .. File.ReadLines(Path.Combine(Repository.Root, "tests/data/share-state/transcript.txt"))
                .Select(static line => line.Split('|')[2].Split(' ', StringSplitOptions.RemoveEmptyEntries)).Where(static record => record.Length > 0),
        ];
        using var builder = new RecordBatchBuilder(new() { PartitionLeaderEpoch = 0 });
        foreach (string[] record in records[..7].Append(records.First(static record => record[1] == "null")))
        {
            builder.Append(1_700_000_000_000, Convert.FromHexString(record[0]), record[1] == "null" ? null : Convert.FromHexString(record[1]));
        }

        await File.WriteAllBytesAsync(Path.Combine(_directory, $"{First}.log"), builder.ToArray(), TestContext.Current.CancellationToken);
        await Comparison.SameAsync(_directory, "dump-log-share-state", "dump-log", $"--share-group-state-decoder --files {{directory}}/{First}.log");
    }

    [Fact]
    public async Task Remote_log_metadata_are_told_in_apaches_words()
    {
        var partition = new RemoteLogSegmentMetadataRecord.TopicIdPartitionEntry { Name = "orders", Id = new Guid("0d1bc9f5-21ca-4b2e-8d3b-0b5b6a2f1c11"), Partition = 3 };
        var segment = new Guid("7a1bc9f5-21ca-4b2e-8d3b-0b5b6a2f1c12");
        using var builder = new RecordBatchBuilder();
        builder.Reset(new RecordBatchOptions { BaseOffset = 0, PartitionLeaderEpoch = 0 });
        IMessage[] messages =
        [
            new RemoteLogSegmentMetadataRecord
            {
                RemoteLogSegmentId = new() { TopicIdPartition = partition, Id = segment }, StartOffset = 10, EndOffset = 19, BrokerId = 1, MaxTimestampMs = 1_700_000_000_001, EventTimestampMs = 1_700_000_000_002,
                SegmentLeaderEpochs = [new() { LeaderEpoch = 0, Offset = 10 }, new() { LeaderEpoch = 2, Offset = 15 }], SegmentSizeInBytes = 4096, RemoteLogSegmentState = 0, TxnIndexEmpty = true,
            },
            new RemoteLogSegmentMetadataUpdateRecord
            {
                RemoteLogSegmentId = new() { TopicIdPartition = new() { Name = "orders", Id = partition.Id, Partition = 3 }, Id = segment }, BrokerId = 1, EventTimestampMs = 1_700_000_000_003,
                CustomMetadata = new byte[] { 1, 2, 3 }, RemoteLogSegmentState = 1,
            },
            new RemotePartitionDeleteMetadataRecord { TopicIdPartition = new() { Name = "orders", Id = partition.Id, Partition = 3 }, BrokerId = 1, EventTimestampMs = 1_700_000_000_004, RemotePartitionDeleteState = 2 },
            new RemoteLogSegmentMetadataSnapshotRecord
            {
                SegmentId = segment, StartOffset = 10, EndOffset = 19, BrokerId = 1, MaxTimestampMs = 1_700_000_000_001, EventTimestampMs = 1_700_000_000_005,
                SegmentLeaderEpochs = [new() { LeaderEpoch = 0, Offset = 10 }], SegmentSizeInBytes = 4096, RemoteLogSegmentState = 3,
            },
        ];
        for (uint i = 0; i < messages.Length; i++)
        {
            using var writer = new MessageWriter();
            writer.WriteUnsignedVarint(1);
            writer.WriteUnsignedVarint(i);
            writer.WriteUnsignedVarint(0);
            messages[i].Encode(writer, 0);
            builder.Append(1_700_000_000_000, default(ReadOnlyMemory<byte>?), writer.WrittenSpan.ToArray());
        }

        await File.WriteAllBytesAsync(Path.Combine(_directory, $"{First}.log"), builder.ToArray(), TestContext.Current.CancellationToken);
        await Comparison.SameAsync(_directory, "dump-log-remote", "dump-log", $"--remote-log-metadata-decoder --files {{directory}}/{First}.log");
    }

    [Fact]
    public async Task Markers_of_transactions_are_told()
    {
        string[] lines = (await RunAsync($"--deep-iteration --files {Path.Combine(Segments, "orders-0", Second)}.log")).Succeeded().Lines;
        Assert.EndsWith("sequence: -1 headerKeys: [] endTxnMarker: COMMIT coordinatorEpoch: 0", lines[3]);
        Assert.EndsWith("endTxnMarker: ABORT coordinatorEpoch: 0", lines[7]);
    }

    [Fact]
    public async Task Records_of_the_formats_before_kafka_0_11_are_shown()
    {
        string[] lines = (await RunAsync($"--print-data-log --files {Path.Combine(Segments, "old-0", First)}.log")).Succeeded().Lines;
        Assert.Equal(
            [
                "| offset: 0 NoTimestampType: -1 keySize: 2 valueSize: 8 isValid: true crc: 4145684237 key: k0 payload: format 0",
                "| offset: 1 CreateTime: 1500000000000 keySize: -1 valueSize: 8 isValid: true crc: 1679889180 payload: format 1",
                "| offset: 2 LogAppendTime: 1500000001000 keySize: 2 valueSize: -1 isValid: true crc: 3355555163 key: k2",
                "| offset: 3 CreateTime: 1500000002000 keySize: 1 valueSize: 9 key: k payload: in gzip 0",
                "| offset: 4 CreateTime: 1500000003000 keySize: 1 valueSize: 9 key: k payload: in gzip 1",
            ],
            lines.Where(static line => line.StartsWith('|')));
    }

    [Fact]
    public async Task A_flipped_bit_is_told_and_makes_the_exit_code_1()
    {
        string log = Copy($"{First}.log");
        byte[] bytes = await File.ReadAllBytesAsync(log);
        bytes[150] ^= 1;
        await File.WriteAllBytesAsync(log, bytes);
        var result = (await RunAsync($"--print-data-log --files {log}")).Failed();
        Assert.Single(result.Lines, static line => line.EndsWith("isvalid: false", StringComparison.Ordinal));
        Assert.Equal(5, result.Lines.Count(static line => line.EndsWith("isvalid: true", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_torn_end_is_told_and_makes_the_exit_code_1()
    {
        string log = Copy($"{First}.log");
        byte[] bytes = await File.ReadAllBytesAsync(log);
        await File.WriteAllBytesAsync(log, bytes[..^10]);
        Assert.Equal($"Found 68 invalid bytes at the end of {First}.log", (await RunAsync($"--files {log}")).Failed().Lines[^1]);
    }

    [Fact]
    public async Task An_index_that_leads_elsewhere_is_told_and_makes_the_exit_code_1()
    {
        string index = Copy($"{First}.index");
        string time = Copy($"{First}.timeindex");
        _ = Copy($"{First}.log");
        Overwrite(index, 7, 79);
        Overwrite(time, 7, 1);
        var result = (await RunAsync($"--files {index},{time} --verify-index-only")).Failed();
        Assert.Contains($"Mismatches in :{index}", result.Error);
        Assert.Contains("  Index offset: 2, log offset: 1", result.Error);
        Assert.Contains($"Found timestamp mismatch in :{time}", result.Error);
        // A place before the beginning of the file.
        Overwrite(index, 4, 0xFF);
        Assert.Contains("  Index offset: 2, log offset: -1", (await RunAsync($"--files {index} --verify-index-only")).Failed().Error);
        File.WriteAllBytes(index, new byte[9]);
        Assert.Contains("found 9 bytes which is neither positive nor a multiple of 8", (await RunAsync($"--files {index} --index-sanity-check")).Failed().Error);
    }

    [Fact]
    public async Task A_corrupt_snapshot_is_told_and_makes_the_exit_code_1()
    {
        string snapshot = Copy($"{Second}.snapshot");
        Overwrite(snapshot, 20, 99);
        Assert.Contains("Snapshot is corrupt (CRC is no longer valid).", (await RunAsync($"--files {snapshot}")).Failed().Error);
    }

    [Fact]
    public async Task Contents_are_a_document_in_json()
    {
        var rows = JsonDocument.Parse((await RunAsync($"--print-data-log --files {Path.Combine(Segments, "orders-0", First)}.log --output json")).Succeeded().Out).RootElement.EnumerateArray().ToArray();
        Assert.Equal(6, rows.Count(static row => row.GetProperty("kind").GetString() == "batch"));
        var record = rows.First(static row => row.GetProperty("kind").GetString() == "record").GetProperty("properties");
        Assert.Equal("key0", record.GetProperty("key").GetString());
        Assert.Equal(0, record.GetProperty("offset").GetInt64());
        Assert.Equal(JsonValueKind.Null, rows[0].GetProperty("properties").GetProperty("deleteHorizonMs").ValueKind);
    }

    [Theory]
    [InlineData("", "--files is missing")]
    [InlineData("--files /nowhere/00000000000000000000.log", "/nowhere/00000000000000000000.log cannot be read")]
    [InlineData("--files /nowhere/some.log", "is not named by its first offset")]
    [InlineData("--files a.log --offsets-decoder --transaction-log-decoder", "Only one of --offsets-decoder, --transaction-log-decoder")]
    [InlineData("--files a.log --value-decoder-class com.example.Mine", "Java classes cannot be loaded here")]
    public async Task A_wrong_flag_gets_a_sentence_and_exit_code_1(string arguments, string sentence) => Assert.Contains(sentence, (await RunAsync(arguments)).Failed().Error);

    private string Copy(string name)
    {
        string copy = Path.Combine(_directory, name);
        File.Copy(Path.Combine(Segments, "orders-0", name), copy);
        return copy;
    }

    private static void Overwrite(string path, int at, byte value)
    {
        byte[] bytes = File.ReadAllBytes(path);
        bytes[at] = value;
        File.WriteAllBytes(path, bytes);
    }

    private static Task<ToolResult> RunAsync(string arguments) => OurTool.RunAsync("dump-log", arguments);
}
