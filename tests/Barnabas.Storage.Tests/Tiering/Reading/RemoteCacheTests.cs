using Barnabas.Memory;
using Barnabas.Storage.Tiering.Cache;
using Barnabas.Storage.Tiering.Reading;
using Barnabas.Storage.Tiering.Stores;
using static Barnabas.Storage.Tests.Tiering.Reading.ReaderBench;

namespace Barnabas.Storage.Tests.Tiering.Reading;

/// <summary>Downloads, limits and failures of the cache, as a reader sees them. Eight batches fill a chunk.</summary>
public sealed class RemoteCacheTests
{
    private static readonly byte[][] Log = Batches(0, 400);

    [Fact]
    public void Readers_of_a_chunk_share_one_download_which_outlives_them()
    {
        using var bench = new ReaderBench();
        bench.Upload(Log);
        bench.Store.Outcome = StallReads;
        using var impatient = new CancellationTokenSource();
        Task[] reads = [bench.BeginRead(0, 1, impatient.Token), bench.BeginRead(0, 1, impatient.Token)];
        bench.Threads.RunAll();

        impatient.Cancel();
        Assert.All(reads, read => Assert.ThrowsAny<OperationCanceledException>(() => bench.Finish(read)));
        Assert.False(bench.IsCached(0));
        bench.Store.Resume();
        bench.Threads.RunAll();

        Assert.True(bench.IsCached(0));
        Assert.Equal((1, 1), (bench.Store.Count(StoreCall.Get), bench.Store.Count(StoreCall.Read)));
        Assert.Equal((1, 2, Chunk), (bench.Reader.Counters.Hits, bench.Reader.Counters.Misses, bench.Reader.Counters.DownloadedBytes));
    }

    [Fact]
    public void Disposing_ends_running_and_waiting_downloads()
    {
        using var bench = new ReaderBench(static options => options with { MaxDownloads = 1 });
        bench.Upload(Log[..8]);
        bench.Upload(Log[8..16]);
        bench.Store.Outcome = static (_, _) => StoreOutcome.Stall;
        Task[] reads = [bench.BeginRead(0), bench.BeginRead(8)];
        bench.Threads.RunAll();

        bench.Finish(bench.Reader.DisposeAsync().AsTask());

        Assert.Equal(0, bench.Store.Stalled);
        Assert.All([.. reads, bench.BeginRead(0)], read => Assert.Contains("stopping", Failure(bench, read).Message));
    }

    [Theory]
    [InlineData(400)]
    [InlineData(20)]
    [InlineData(8)]
    public void Sequential_reader_soon_waits_no_more_and_nothing_is_downloaded_twice(int batchesPerSegment)
    {
        using var bench = new ReaderBench();
        Array.ForEach([.. Log.Chunk(batchesPerSegment)], segment => bench.Upload(segment));

        Assert.Equal(Join(Log), bench.ReadAll());

        Assert.Equal((1, Join(Log).Length), (bench.Reader.Counters.Misses, bench.Reader.Counters.DownloadedBytes));
    }

    [Fact]
    public void Single_read_downloads_only_the_index_and_its_chunk()
    {
        using var bench = new ReaderBench();
        bench.Upload(Log);

        Assert.Equal(Log[202], bench.Read(202));

        Assert.Equal((Log.Length * 8) + Chunk, bench.Reader.Counters.DownloadedBytes);
    }

    [Fact]
    public void Cached_records_are_sent_from_a_file_that_outlives_its_eviction()
    {
        using var bench = new ReaderBench();
        bench.Upload(Log);
        bench.Read(0);
        using RemoteRecords whole = bench.Finish(bench.BeginRead(0, 2048)).Records!;
        using RemoteRecords records = whole.Narrow(512, 1024);

        bench.Finish(bench.Reader.DisposeAsync().AsTask());

        byte[] sent = new byte[records.Length];
        RandomAccess.Read(records.Handle!, sent, records.Position);
        Assert.Equal(Join(Log[1..3]), sent);
        Assert.Empty(bench.Memory.Holdings());
    }

    [Theory]
    [InlineData(10 * Chunk, 1000)]
    [InlineData(1 << 30, 10)]
    public void Files_stay_within_their_bytes_and_their_count(int maxBytes, int maxFiles)
    {
        using var bench = new ReaderBench(options => options with { MaxBytes = maxBytes, MaxFiles = maxFiles });
        bench.Upload(Log);

        Assert.Equal(Join(Log), bench.ReadAll());

        Assert.Equal((10, 10), (bench.Disk.MostOpen, bench.CacheFiles.Length));
        Assert.Equal(Join(Log).Length, bench.Reader.Counters.DownloadedBytes);
    }

    [Fact]
    public void Manifests_and_chunks_share_one_limit_of_memory_within_the_budget()
    {
        const int Limit = 16 * Chunk;
        using var bench = new ReaderBench(static options => options with { LogDirectories = [], MaxMemoryBytes = Limit });
        Array.ForEach([.. Log.Chunk(4)], segment => bench.Upload(segment));
        long most = 0;
        bench.Store.Outcome = (_, _) =>
        {
            most = Math.Max(most, bench.Reader.Counters.MemoryBytes);
            return StoreOutcome.Succeed;
        };

        Assert.Equal(Join(Log), bench.ReadAll());

        Assert.InRange(most, Limit / 2, Limit);
        Assert.Equal(bench.Reader.Counters.MemoryBytes, bench.Memory.UsedOf(BudgetPool.Work));
    }

    [Fact]
    public void Many_readers_finish_with_room_for_less_than_one_chunk()
    {
        using var bench = new ReaderBench(static options => options with { LogDirectories = [], MaxMemoryBytes = 100 });
        byte[][] large = Batches(0, 20, 3 * Chunk);
        bench.Upload(large);

        Task<RemoteReadResult>[] reads = [.. Enumerable.Range(0, 20).Select(offset => bench.BeginRead(offset))];

        Assert.Equal(large, reads.Select(read => BytesOf(bench.Finish(read))));
    }

    [Fact]
    public void Budget_without_room_fails_the_read_by_name_and_takes_back_what_is_idle()
    {
        using var bench = new ReaderBench(static options => options with { LogDirectories = [] }, budget: 4 << 20);
        bench.Upload(Log);
        bench.Read(0);
        using MemoryLease others = bench.Memory.Open("others", MemoryUse.Requests);
        others.ForceGrow(bench.Memory.Limit);

        Task read = bench.BeginRead(200);
        bench.Threads.RunAll();
        bench.Pass(MemoryBudget.MaxWait);

        Assert.Contains("memory budget", Failure(bench, read).Message);
        Assert.InRange(bench.Reader.Counters.MemoryBytes, 0, Chunk - 1);
    }

    [Fact]
    public void Downloads_are_limited_and_so_are_those_that_wait()
    {
        using var bench = new ReaderBench(static options => options with { MaxDownloads = 2, MaxWaitingDownloads = 3 });
        Array.ForEach(Log[..6], batch => bench.Upload([batch]));
        bench.Store.Outcome = static (_, _) => StoreOutcome.Stall;

        Task<RemoteReadResult>[] reads = [.. Enumerable.Range(0, 6).Select(offset => bench.BeginRead(offset))];

        Assert.Contains("3 downloads are waiting", Failure(bench, reads[5]).Message);
        Assert.Equal((2, 5), (bench.Store.Stalled, bench.Reader.Counters.Downloads));
        bench.Store.Heal();
        Assert.Equal(Log[..5], reads[..5].Select(read => BytesOf(bench.Finish(read))));
    }

    [Fact]
    public void Failure_reaches_later_readers_until_a_growing_backoff_has_passed()
    {
        using var bench = new ReaderBench();
        bench.Upload(Log);
        bench.Store.Fault = StoreFault.AccessDenied;
        bench.Store.Outcome = static (call, _) => call == StoreCall.Read ? StoreOutcome.Fail : StoreOutcome.Succeed;

        for (int tenth = 0; tenth < 100; tenth++)
        {
            Assert.Equal(StoreFault.AccessDenied, Failure(bench, bench.BeginRead(0)).Fault);
            bench.Pass(TimeSpan.FromSeconds(0.1));
        }

        // After 0, 0.3, 0.8, 1.8, 3.8 and 7.8 seconds.
        Assert.Equal((6, 6), (bench.Store.Count(StoreCall.Read), bench.Reader.Counters.FailedDownloads));
        bench.Store.Heal();
        bench.Pass(RemoteCache.MaxBackoff);
        Assert.Equal(Log[0], bench.Read(0));
    }

    [Fact]
    public void Failure_that_nobody_waited_for_reaches_the_next_reader_after_the_backoff_too()
    {
        using var bench = new ReaderBench();
        bench.Upload(Log);
        bench.Store.Outcome = static (_, _) => StoreOutcome.Fail;
        Assert.ThrowsAny<OperationCanceledException>(() => bench.Finish(bench.BeginRead(0, 1, new CancellationToken(canceled: true))));
        bench.Store.Heal();
        bench.Pass(2 * RemoteCache.MaxBackoff);

        Assert.Contains("as the test asked", Failure(bench, bench.BeginRead(0)).Message);
        Assert.Equal(Log[0], bench.Read(0));
    }

    [Theory]
    [InlineData("full")]
    [InlineData("broken")]
    [InlineData("unreadable")]
    [InlineData("out of files")]
    public void Disk_that_fails_stops_no_read_and_is_used_again_later(string fault)
    {
        using var bench = new ReaderBench();
        bench.Upload(Log);
        int reads = 0;

        byte[] read = bench.ReadAll(afterEach: () => SetFault(++reads > 20));

        Assert.Equal(Join(Log), read);
        Assert.Contains("Remote reads go on", Assert.Single(bench.Lines.Texts));
        bench.Pass(TimeSpan.FromSeconds(1));
        Assert.Empty(bench.CacheFiles);
        SetFault(false);
        bench.Pass(CacheFiles.FailureBackoff + TimeSpan.FromSeconds(1));
        Assert.NotEmpty(bench.CacheFiles);

        void SetFault(bool isOn)
        {
            bench.Disk.Free = isOn && fault == "full" ? 100 : long.MaxValue;
            bench.Disk.Broken = isOn && fault == "broken";
            bench.Disk.Unreadable = isOn && fault == "unreadable";
            bench.Disk.MayBeOpen = isOn && fault == "out of files" ? 0 : int.MaxValue;
        }
    }

    [Fact]
    public void Mount_point_without_its_disk_stays_empty_and_the_next_directory_is_used()
    {
        using var empty = new TemporaryDirectory();
        using var bench = new ReaderBench(options => options with { LogDirectories = [empty.Path, .. options.LogDirectories] });
        bench.Upload(Log);

        Assert.Equal(Log[0], bench.Read(0));
        Assert.Equal(Log[8], bench.Read(8));
        bench.Pass(CacheFiles.FailureBackoff + TimeSpan.FromSeconds(1));

        Assert.Empty(Directory.GetFileSystemEntries(empty.Path));
        Assert.NotEmpty(bench.CacheFiles);
    }

    [Fact]
    public void Disk_that_hangs_stops_no_read()
    {
        using var bench = new ReaderBench(static options => options with { MaxMemoryBytes = 16 * Chunk });
        bench.Upload(Log);
        bench.Read(0);
        bench.Threads.Hanging.Add("remote cache");

        Assert.Equal(Join(Log), bench.ReadAll());
    }

    [Fact]
    public void Cold_file_is_read_on_another_thread_and_given_up_if_that_hangs()
    {
        using var bench = new ReaderBench();
        bench.Upload(Log);
        bench.Read(0);
        bench.Disk.HasRead = static _ => Storage.Disk.DiskWaits.Announce();
        Assert.False(bench.IsCached(0));
        Assert.Equal(Log[0], bench.Read(0));
        Assert.Equal(1, bench.Store.Count(StoreCall.Read));

        bench.Threads.Hanging.Add("remote reads");
        Task<RemoteReadResult> read = bench.BeginRead(0);
        bench.Pass(RemoteCache.DiskTimeout);

        Assert.Equal(Log[0], BytesOf(bench.Finish(read)));
        Assert.Equal(2, bench.Store.Count(StoreCall.Read));
    }

    [Fact]
    public void Files_make_room_for_growing_logs_without_any_read()
    {
        const long Margin = 1L << 30;
        using var bench = new ReaderBench();
        bench.Upload(Log);
        bench.ReadAll();
        Assert.Equal(50, bench.CacheFiles.Length);

        bench.Disk.Usable = Margin + (30 * Chunk);
        bench.Pass(TimeSpan.FromSeconds(1));
        Assert.Equal((50 + 30) / 4, bench.CacheFiles.Length);

        bench.Disk.Usable = Margin / 2;
        bench.Pass(TimeSpan.FromSeconds(1));
        Assert.Empty(bench.CacheFiles);
        Assert.Equal(Join(Log), bench.ReadAll());
        Assert.Empty(bench.CacheFiles);
    }

    [Fact]
    public void Idle_cache_empties_itself()
    {
        using var bench = new ReaderBench();
        bench.Upload(Log);
        bench.Read(100);

        bench.Pass(RemoteCache.MaxIdleTime);
        Assert.Empty(bench.Memory.Holdings());
        Assert.NotEmpty(bench.CacheFiles);

        bench.Pass(RemoteCache.MaxIdleTimeOfFile);
        Assert.Empty(bench.CacheFiles);
    }

    [Fact]
    public void Files_have_the_ending_that_Apache_Kafka_deletes_and_a_start_deletes_all()
    {
        using var bench = new ReaderBench();
        bench.Upload(Log);
        bench.Read(0);
        Assert.EndsWith(".tmp", Assert.Single(bench.CacheFiles));
        File.WriteAllText(Path.Combine(bench.CacheDirectory, "chunk2.tmp"), "left by a crash");
        File.WriteAllText(Path.Combine(bench.CacheDirectory, "0_adh9f8BMS4anaUnD8KWfWg.index"), "left by Apache Kafka");

        bench.Restart();
        bench.Threads.RunAll();

        Assert.Empty(bench.CacheFiles);
    }

    [Fact]
    public void Damaged_file_is_downloaded_again()
    {
        using var bench = new ReaderBench();
        bench.Upload(Log);
        bench.Read(0);
        bench.Pass(RemoteCache.MaxBackoff);
        using (var file = File.OpenHandle(bench.CacheFiles[0], FileMode.Open, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete))
        {
            RandomAccess.Write(file, "rot"u8, 300);
        }

        Assert.Equal(Log[0], bench.Read(0));
    }

    private static StoreOutcome StallReads(StoreCall call, string key) => call == StoreCall.Read ? StoreOutcome.Stall : StoreOutcome.Succeed;

    private static ObjectStoreException Failure(ReaderBench bench, Task read) => Assert.Throws<ObjectStoreException>(() => bench.Finish(read));
}
