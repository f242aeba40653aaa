using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Storage;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Records;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Apache.Tests.Logs;

/// <summary>Apache Kafka's dump-log reads the files of our partitions.</summary>
public sealed class DumpLogTests(SharedTools tools) : IClassFixture<SharedTools>
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Dump_log_reads_every_file_that_we_write(bool recovered)
    {
        using var fixture = new LogFixture(new LogConfig { SegmentBytes = 20_000, IndexIntervalBytes = 500 });
        int records = Fill(fixture);
        PartitionLog log = recovered ? fixture.OpenAfterKill(recoveryPoint: 0, damage: DeleteIndexes) : fixture.Log;
        Assert.Equal(ErrorCode.None, log.Close());
        string[] files = [.. Directory.GetFiles(log.DirectoryPath).Where(file => file.EndsWith(".log", StringComparison.Ordinal)
            || file.EndsWith("index", StringComparison.Ordinal) || file.EndsWith(".snapshot", StringComparison.Ordinal))];

        string dump = await DumpLogAsync(files, "--print-data-log");

        Assert.DoesNotContain("mismatch", dump, StringComparison.OrdinalIgnoreCase);
        Assert.DoesNotContain("Found", dump, StringComparison.Ordinal);
        Assert.DoesNotContain("invalid bytes", dump, StringComparison.OrdinalIgnoreCase);
        Assert.Equal(records, Count(dump, "| offset: "));
        Assert.Equal(2, Count(dump, "version: 0 producerId: 21"));
        Assert.Contains("producerId: 20 ", dump);
        Assert.Equal(files.Length, Count(dump, "Dumping "));
    }

    [Fact]
    public async Task Dump_log_finds_nothing_wrong_with_our_indexes()
    {
        using var fixture = new LogFixture(new LogConfig { SegmentBytes = 20_000, IndexIntervalBytes = 500 });
        Fill(fixture);
        Assert.Equal(ErrorCode.None, fixture.Log.Close());
        string[] indexes = Directory.GetFiles(fixture.Path, "*0.index");

        string dump = await DumpLogAsync(indexes, "--index-sanity-check");

        Assert.Equal(indexes.Length, Count(dump, "passed sanity check."));
    }

    [Fact]
    public async Task Dump_log_reads_what_compaction_writes()
    {
        using var fixture = new LogFixture(KeyedLog.Config with { SegmentBytes = 20_000, IndexIntervalBytes = 500 });
        PartitionLog log = fixture.Log;
        for (int i = 0; i < 300; i++)
        {
            log.Add(KeyedLog.BatchOf(new RecordBatchOptions { Codec = (CompressionCodec)(i % 5) }, Batch.Time + i, ($"k{i % 50}", i % 9 == 0 ? null : $"{i}"), ("all", $"{i}")));
        }

        var idempotent = new RecordBatchOptions { ProducerId = 7, ProducerEpoch = 0, BaseSequence = 0 };
        log.Add(KeyedLog.BatchOf(idempotent, Batch.Time, ("all", "from a producer")));
        log.Add(KeyedLog.BatchOf(idempotent with { ProducerId = 8, IsTransactional = true }, Batch.Time, ("aborted", "1")));
        log.Add(Batch.Marker(commit: false, 8, 0), AppendOrigin.Coordinator);
        log.Put(Batch.Time, ("all", "last"));
        Assert.True(log.RollAndCompact(fixture.Now));
        Assert.True(log.Put(Batch.Time, ("k0", "x")).BaseOffset > 600 && log.RollAndCompact(fixture.Now));
        int records = log.Committed().Count;
        Assert.Equal(ErrorCode.None, log.Close());
        string[] files = [.. Directory.GetFiles(log.DirectoryPath).Where(static file => file.EndsWith(".log", StringComparison.Ordinal) || file.EndsWith("index", StringComparison.Ordinal))];

        string dump = await DumpLogAsync(files, "--print-data-log");

        Assert.DoesNotContain("mismatch", dump, StringComparison.OrdinalIgnoreCase);
        Assert.DoesNotContain("invalid bytes", dump, StringComparison.OrdinalIgnoreCase);
        Assert.Equal(51, records);
        Assert.Equal(records, Count(dump, "| offset: ") - Count(dump, "endTxnMarker: ABORT"));
        Assert.Contains("deleteHorizonMs: OptionalLong[", dump);
    }

    private static void DeleteIndexes(string directory)
    {
        foreach (string file in Directory.GetFiles(directory, "*index"))
        {
            File.Delete(file);
        }
    }

    /// <summary>Plain, idempotent and compressed batches, several epochs, committed and aborted transactions; returns the number of records.</summary>
    private static int Fill(LogFixture fixture)
    {
        int records = 0;
        void Append(byte[] batch, int epoch, AppendOrigin origin = AppendOrigin.Client)
        {
            AppendResult result = fixture.Append(batch, epoch, origin);
            Assert.Equal((ErrorCode.None, null), (result.ErrorCode, result.ErrorMessage));
            records += (int)(result.LastOffset - result.BaseOffset) + 1;
        }

        for (int i = 0; i < 200; i++)
        {
            int epoch = i / 50;
            Append(Batch.Of(5, Batch.Time + (i * 10), producerId: 20, epoch: 0, sequence: i * 5, codec: i % 3 == 0 ? CompressionCodec.Gzip : CompressionCodec.None, valueSize: 60), epoch);
            if (i % 50 == 10)
            {
                Append(Batch.Of(2, Batch.Time + (i * 10), producerId: 21, epoch: 0, sequence: i / 50 * 2, transactional: true), epoch);
                Append(Batch.Marker(commit: i / 50 % 2 == 0, 21, 0, timestamp: Batch.Time + (i * 10)), epoch, AppendOrigin.Coordinator);
            }
        }

        return records;
    }

    private static int Count(string text, string part) => text.Split(part).Length - 1;

    /// <summary>With standard error, where the tool lists mismatches in the indexes.</summary>
    private async Task<string> DumpLogAsync(string[] files, string option) => (await tools.RunAsync("dump-log", $"--files {string.Join(',', files)} {option}")).Succeeded().All;
}
