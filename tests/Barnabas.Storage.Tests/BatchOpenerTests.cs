using Barnabas.Memory;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Records;
using Barnabas.Storage.Tests.Support;
using Barnabas.Threading;

namespace Barnabas.Storage.Tests;

public sealed class BatchOpenerTests
{
    private const int Ordinary = 10_000;

    [Fact]
    [Slow]
    public void Of_batches_that_unfold_to_much_one_is_open_at_a_time()
    {
        const int Threads = 6;
        var opener = OpenerOf(Ordinary);
        byte[] large = Batch.Of(1, codec: CompressionCodec.Gzip, valueSize: 10 * Ordinary);
        Assert.InRange(large.Length, 1, Ordinary);
        int open = 0;
        int most = 0;
        int records = 0;
        using var together = new Barrier(Threads);
        void Read()
        {
            together.SignalAndWait();
            for (int i = 0; i < 100; i++)
            {
                using BatchOpener.OpenBatch batch = opener.Open(large);
                most = Math.Max(most, Interlocked.Increment(ref open));
                foreach (Protocol.Records.Record record in batch)
                {
                    records += record.ValueSpan.Length / (10 * Ordinary);
                }

                Thread.Yield();
                Interlocked.Decrement(ref open);
            }
        }

        Thread[] threads = [.. Enumerable.Range(0, Threads).Select(_ => new Thread(Read))];
        Array.ForEach(threads, static thread => thread.Start());
        Array.ForEach(threads, static thread => thread.Join());

        Assert.Equal((1, 100 * Threads), (most, records));
    }

    [Fact]
    public void Ordinary_batches_wait_for_nobody()
    {
        var opener = OpenerOf(Ordinary);
        byte[] ordinary = Batch.Of(3, codec: CompressionCodec.Gzip);
        using BatchOpener.OpenBatch large = opener.Open(Batch.Of(1, codec: CompressionCodec.Gzip, valueSize: 10 * Ordinary));

        int records = 0;
        var other = new Thread(() =>
        {
            using BatchOpener.OpenBatch batch = opener.Open(ordinary);
            foreach (Protocol.Records.Record _ in batch)
            {
                records++;
            }
        });
        other.Start();

        Assert.True(other.Join(TimeSpan.FromSeconds(30)));
        Assert.Equal(3, records);
    }

    [Fact]
    public void Batch_that_cannot_be_read_keeps_nobody_out()
    {
        var opener = OpenerOf(0);
        byte[] broken = Batch.Of(1, codec: CompressionCodec.Gzip);
        broken[^1] ^= 0xFF;
        Assert.Throws<InvalidRecordsException>(() => opener.Open(broken).Dispose());

        var other = new Thread(() => opener.Open(Batch.Of(1, codec: CompressionCodec.Gzip)).Dispose());
        other.Start();

        Assert.True(other.Join(TimeSpan.FromSeconds(30)));
    }

    private static BatchOpener OpenerOf(int ordinaryBytes) => new(new MemoryBudget(128L * ordinaryBytes, Threads.System, TimeProvider.System));
}
