using Barnabas.Memory;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using static Barnabas.Coordination.Sharing.AcknowledgeType;

namespace Barnabas.Broker.Tests.Sharing;

public sealed class BatchExcerptsTests : IDisposable
{
    private const int JobBytes = 90;

    private readonly SharingBench _bench = new();
    private readonly List<byte[]> _jobs = [];
    private readonly Random _random = new(1);

    public void Dispose() => _bench.Dispose();

    [Theory]
    [InlineData(CompressionCodec.None, 1000, 1)]
    [InlineData(CompressionCodec.Gzip, 1000, 7)]
    [InlineData(CompressionCodec.Zstd, 12, 1)]
    public async Task A_small_delivery_has_only_its_own_records(CompressionCodec codec, int perBatch, int perFetch)
    {
        Append(codec, perBatch);
        Append(codec, perBatch);
        var member = _bench.Member("a");
        for (int next = 0; next < _jobs.Count;)
        {
            int first = next;
            var bytes = (await FetchAsync(member, perFetch)).Memory;
            Assert.InRange(bytes.Length, 1, 2 * JobBytes * perFetch);
            for (int size; !bytes.IsEmpty; bytes = bytes[size..])
            {
                Assert.Equal(RecordBatchFault.None, RecordBatchValidator.Check(bytes.Span, out size));
                using var records = BatchRecords.Open(bytes, int.MaxValue);
                foreach (var record in records)
                {
                    Assert.Equal((next, 1000L + next, 1), ((int)record.Offset, record.Timestamp, record.Headers.Count));
                    Assert.True(record.ValueSpan.SequenceEqual(_jobs[next++]));
                }
            }

            Assert.Equal(ErrorCode.None, await member.AcknowledgeAsync(first, next - 1, Accept));
        }
    }

    [Fact]
    public async Task Without_memory_the_whole_batch_is_sent_unless_it_is_unpacked_already()
    {
        Append(CompressionCodec.Gzip, 1000);
        var first = _bench.Member("a");
        await FetchAsync(first, 1);
        using var others = _bench.Memory.Open("others", MemoryUse.Decompression);
        others.ForceGrow(1L << 30);

        Assert.Null((await FetchAsync(first, 1)).Source);
        using var whole = Assert.IsAssignableFrom<FileRegionSource>((await FetchAsync(_bench.Member("b", "other"), 1)).Source);
    }

    private static async Task<RecordData> FetchAsync(ShareMember member, int records)
    {
        var response = await member.SendAsync(request =>
        {
            request.MaxRecords = records;
            request.ShareAcquireMode = 1;
        });
        return response.Responses[0].Partitions[0].Records;
    }

    private void Append(CompressionCodec codec, int count)
    {
        using var batch = new RecordBatchBuilder(new RecordBatchOptions { Codec = codec });
        for (int i = 0; i < count; i++)
        {
            byte[] job = new byte[JobBytes];
            _random.NextBytes(job);
            batch.Append(1000 + _jobs.Count, null, job, new RecordHeader("h", new byte[1]));
            _jobs.Add(job);
        }

        Assert.Equal(ErrorCode.None, _bench.Partition.Append(batch.ToArray()).ErrorCode);
    }
}
