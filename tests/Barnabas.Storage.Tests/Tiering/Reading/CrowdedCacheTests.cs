using System.Runtime.ExceptionServices;
using Barnabas.Memory;
using Barnabas.Storage.Tiering.Layout;
using Barnabas.Storage.Tiering.Reading;
using static Barnabas.Storage.Tests.Tiering.Reading.ReaderBench;

namespace Barnabas.Storage.Tests.Tiering.Reading;

/// <summary>More readers than the cache and the memory budget have room for, each in a segment of its own.</summary>
public sealed class CrowdedCacheTests
{
    private const int Readers = 12;
    private const int Large = 64 << 10;

    [Theory]
    [InlineData(512, 20, 2)]
    [InlineData(3 * Chunk, 0, 3)]
    public void Read_downloads_none_of_its_ranges_twice(int batchBytes, int offset, int ranges)
    {
        using var bench = new ReaderBench(static options => options with { LogDirectories = [], MaxMemoryBytes = 100 });
        Upload(bench, offset + 1, batchBytes);

        Finish(bench, BeginReads(bench, offset));

        Assert.Equal(Readers * ranges, bench.Store.Count(StoreCall.Read));
    }

    [Theory]
    [InlineData(14)]
    [InlineData(30)]
    public void Sequential_readers_download_little_more_than_they_read(int readers)
    {
        const int Count = 1000;
        using var bench = new ReaderBench(static options =>
            options with { LogDirectories = [], ChunkBytes = Large, ReadAheadBytes = 4 * Large, MaxMemoryBytes = 16 * Large });
        long[] offsets = [.. Enumerable.Range(0, readers).Select(static i => 2L * Count * i)];
        byte[][] logs = [.. offsets.Select(start => bench.Stored(bench.Upload(Batches(start, Count, 1000)), ObjectSuffix.Log))];
        int[] positions = new int[readers];

        while (positions.Min() < logs[0].Length)
        {
            Task<RemoteReadResult>[] reads = [.. offsets.Select(offset => bench.BeginRead(offset, Large / 4))];
            for (int i = 0; i < readers; i++)
            {
                RemoteReadResult read = bench.Finish(reads[i]);
                byte[] bytes = BytesOf(read);
                Assert.True(logs[i].AsSpan(positions[i]).StartsWith(bytes));
                positions[i] += bytes.Length;
                offsets[i] = read.NextOffset;
            }
        }

        Assert.InRange((double)bench.Reader.Counters.DownloadedBytes / positions.Sum(), 1, 1.25);
    }

    [Fact]
    public void Chunks_do_not_displace_manifests()
    {
        using var bench = new ReaderBench(
            static options => options with { LogDirectories = [], ChunkBytes = Large, MaxMemoryBytes = 6 * Large });
        Upload(bench, 1, Large);

        Finish(bench, BeginReads(bench));
        Finish(bench, BeginReads(bench));

        Assert.Equal(Readers, bench.Store.Count(StoreCall.Get));
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(2, 4)]
    public void Downloads_wait_for_the_disk_rather_than_drop_chunks_unless_it_hangs(int seconds, int running)
    {
        using var bench = new ReaderBench(static options => options with { ChunkBytes = Large, MaxMemoryBytes = 6 * Large });
        Upload(bench, 1, Large);
        bench.Store.Outcome = static (call, _) => call == StoreCall.Read ? StoreOutcome.Stall : StoreOutcome.Succeed;
        Task<RemoteReadResult>[] reads = BeginReads(bench);
        bench.Threads.Hanging.Add("remote cache");

        bench.Store.Resume();
        bench.Threads.RunAll();
        bench.Pass(TimeSpan.FromSeconds(seconds));

        int stalled = bench.Store.Stalled;
        bench.Store.Heal();
        Finish(bench, reads);
        Assert.Equal(running, stalled);
    }

    [Fact]
    public void Records_that_a_consumer_does_not_take_leave_room_for_producers()
    {
        using var bench = new ReaderBench(
            static options => options with { LogDirectories = [], ChunkBytes = Large }, budget: 32 * Large);
        Upload(bench, 1, Large);

        Task<RemoteReadResult>[] reads = BeginReads(bench);

        bool hasRoom = bench.Memory.HasRoom(MemoryOwners.Node, MemoryUse.Requests, 4 * Large);
        int held = bench.Finish(reads[0]).Records!.MemoryBytes;
        Finish(bench, reads);
        Assert.Equal((true, Large), (hasRoom, held));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Miss_costs_no_exception(bool hasManifest)
    {
        using var bench = new ReaderBench();
        bench.Upload(Batches(0, 300));
        if (hasManifest)
        {
            bench.Read(0);
        }

        int thread = Environment.CurrentManagedThreadId;
        int thrown = 0;

        AppDomain.CurrentDomain.FirstChanceException += Count;
        bool isCached = bench.IsCached(290);
        AppDomain.CurrentDomain.FirstChanceException -= Count;

        Assert.Equal((false, 0), (isCached, thrown));
        bench.Read(290);
        Assert.True(bench.IsCached(290));

        void Count(object? sender, FirstChanceExceptionEventArgs e) => thrown += Environment.CurrentManagedThreadId == thread ? 1 : 0;
    }

    private static void Upload(ReaderBench bench, int batches, int batchBytes)
    {
        for (int i = 0; i < Readers; i++)
        {
            bench.Upload(Batches(100 * i, batches, batchBytes));
        }
    }

    private static Task<RemoteReadResult>[] BeginReads(ReaderBench bench, int offset = 0)
    {
        Task<RemoteReadResult>[] reads = [.. Enumerable.Range(0, Readers).Select(i => bench.BeginRead((100 * i) + offset))];
        bench.Threads.RunAll();
        return reads;
    }

    private static void Finish(ReaderBench bench, Task<RemoteReadResult>[] reads) =>
        Assert.All(reads, read => Assert.NotEmpty(BytesOf(bench.Finish(read))));
}
