using Barnabas.Storage.Tiering.Cache;
using Barnabas.Storage.Tiering.Reading;
using static Barnabas.Storage.Tests.Tiering.Reading.ReaderBench;

namespace Barnabas.Storage.Tests.Tiering.Reading;

/// <summary>Long sequential reads. The memory holds 16 chunks, and a segment has 50.</summary>
public sealed class StreamedChunksTests
{
    private const int Count = 400;
    private const int BatchBytes = 500;

    private static readonly byte[][] Log = Batches(0, Count, BatchBytes);

    [Fact]
    public void Long_read_writes_only_its_beginning_and_a_second_one_writes_the_rest()
    {
        using var bench = new ReaderBench(Configure);
        bench.Upload(Log);

        Assert.Equal(Join(Log), bench.ReadAll());
        Assert.Equal((1, Count * BatchBytes), (bench.Reader.Counters.Misses, bench.Reader.Counters.DownloadedBytes));
        Assert.InRange(bench.CacheFiles.Length, 2, 7);

        Assert.Equal(Join(Log), bench.ReadAll());
        long downloaded = bench.Reader.Counters.DownloadedBytes;
        Assert.Equal(Join(Log), bench.ReadAll());
        Assert.Equal(downloaded, bench.Reader.Counters.DownloadedBytes);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(8)]
    [InlineData(20)]
    [Slow]
    public void Readers_beyond_the_memory_download_no_more_than_if_every_chunk_had_a_file(int readers)
    {
        Assert.InRange(Downloaded(2 * Chunk), 1, Downloaded(long.MaxValue));

        long Downloaded(long streamingAfter)
        {
            using var bench = new ReaderBench(options => Configure(options) with { StreamingAfterBytes = streamingAfter });
            long[] offsets = [.. Enumerable.Range(0, readers).Select(static i => 2L * Count * i)];
            Array.ForEach(offsets, start => bench.Upload(Batches(start, 130, BatchBytes)));
            ReadInTurns(bench, offsets, 130);
            return bench.Reader.Counters.DownloadedBytes;
        }
    }

    [Theory]
    [InlineData(40, 1.0)]
    [InlineData(200, 1.5)]
    public void Second_reader_downloads_at_most_its_distance_again(int distance, double factor)
    {
        using var bench = new ReaderBench(Configure);
        bench.Upload(Log);
        ReadInTurns(bench, [0], distance);

        ReadInTurns(bench, [distance, 0], Count - distance);
        ReadInTurns(bench, [Count - distance], distance);

        Assert.InRange(bench.Reader.Counters.DownloadedBytes, Count * BatchBytes, Count * BatchBytes * factor);
    }

    private static RemoteCacheOptions Configure(RemoteCacheOptions options) =>
        options with { StreamingAfterBytes = 2 * Chunk, MaxMemoryBytes = 16 * (Chunk + CacheTable.EntryBytes) };

    private static void ReadInTurns(ReaderBench bench, long[] starts, int batches)
    {
        for (int i = 0; i < batches; i++)
        {
            Task<RemoteReadResult>[] reads = [.. starts.Select(start => bench.BeginRead(start + i))];
            Assert.All(reads, read => Assert.Equal(BatchBytes, BytesOf(bench.Finish(read)).Length));
        }
    }
}
