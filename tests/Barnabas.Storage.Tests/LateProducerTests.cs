using Barnabas.Storage.Configuration;
using Barnabas.Storage.Context;
using Barnabas.Storage.Management;
using Barnabas.Storage.Producers;
using Barnabas.Storage.Tests.Support;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Storage.Tests;

/// <summary>A producer of last week's records is remembered by its last append, whatever has happened to the log since.</summary>
public sealed class LateProducerTests
{
    private const long Hour = TimeSpan.MillisecondsPerHour;
    private const long Day = TimeSpan.MillisecondsPerDay;
    private const long LastWeek = Batch.Time - (7 * Day);

    [Theory]
    [InlineData(1)]
    [InlineData(7)]
    public void Restarts_neither_shorten_nor_lengthen_its_time(int batches)
    {
        using var fixture = new LogFixture();
        for (int sequence = 0; sequence < batches; sequence++)
        {
            fixture.Append(Sent(sequence));
        }

        IReadOnlyList<ActiveProducer> before = fixture.Log.ActiveProducers();
        for (int restart = 0; restart < 2; restart++)
        {
            fixture.Clock.Advance(TimeSpan.FromHours(1));
            fixture.Add();
            fixture.ReopenAfterCleanStop();
        }

        Assert.Equal(before, fixture.Log.ActiveProducers());
        for (int sequence = Math.Max(batches - ProducerStateEntry.BatchesKept, 0); sequence < batches; sequence++)
        {
            Assert.True(fixture.Append(Sent(sequence)).IsDuplicate);
        }

        AssertExpiresAt(Batch.Time + Day, fixture.Log);
    }

    [Fact]
    public void After_a_crash_it_counts_from_the_start_and_the_next_start_remembers_that()
    {
        using var fixture = new LogFixture();
        fixture.Append(Sent(0));
        fixture.Clock.Advance(TimeSpan.FromHours(1));
        PartitionLog recovered = fixture.OpenAfterKill();
        recovered.Close();
        fixture.Clock.Advance(TimeSpan.FromHours(1));

        PartitionLog log = fixture.Open(clean: true, directory: recovered.DirectoryPath);

        AssertExpiresAt(Batch.Time + Hour + Day, log);
        log.CloseHandles();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Replica_that_cuts_its_log_keeps_it(bool isInSnapshot)
    {
        using var fixture = new LogFixture();
        fixture.Append(Sent(0));
        if (isInSnapshot)
        {
            fixture.Log.Roll();
        }

        fixture.Add();
        fixture.Log.TruncateTo(1);

        AssertExpiresAt(Batch.Time + Day, fixture.Log);
    }

    [Theory]
    [InlineData(true, Batch.Time)]
    [InlineData(false, Batch.Time + Hour)]
    public void Resume_point_has_its_time_unless_the_point_is_of_format_10(bool hasTimes, long expected)
    {
        using var fixture = new LogFixture();
        var producers = new ProducerStateManager(fixture.Context.Producers);
        producers.Apply(Sent(0), out _, appendedAt: Batch.Time);
        byte[] exported = producers.Export();

        producers.Import(hasTimes ? exported : exported[..^sizeof(long)], offset: 1);
        producers.EndReplay(Batch.Time + Hour);

        Assert.Equal(expected, Assert.Single(producers.Producers.Values).LastAppended);
    }

    [Fact]
    public void After_a_long_downtime_it_has_an_hour_to_retry()
    {
        using var files = new TemporaryDirectory();
        var clock = new FakeTimeProvider(DateTimeOffset.FromUnixTimeMilliseconds(Batch.Time));
        using (LogManager earlier = Start())
        {
            LogOf(earlier).AppendAsLeader(Sent(0), 0);
            earlier.Shutdown(brokerEpoch: 1);
        }

        clock.Advance(TimeSpan.FromDays(3));
        using LogManager logs = Start();

        Wait(minutes: 59);
        Assert.True(LogOf(logs).AppendAsLeader(Sent(0), 0).IsDuplicate);
        Wait(minutes: 11);
        Assert.Empty(LogOf(logs).ActiveProducers());

        LogManager Start() => LogManager.Open(new LogManagerOptions
        {
            LogDirectories = [files.Path],
            Context = new StorageContext(clock, new Random(1)) { Background = static work => work() },
        });

        void Wait(int minutes)
        {
            clock.Advance(TimeSpan.FromMinutes(minutes));
            logs.Tick(clock.GetUtcNow().ToUnixTimeMilliseconds());
        }

        static PartitionLog LogOf(LogManager manager) => manager.GetOrCreate(LogFixture.Partition, Guid.AllBitsSet, new LogConfig());
    }

    private static byte[] Sent(int sequence) => Batch.Of(1, timestamp: LastWeek, producerId: 7, epoch: 0, sequence: sequence);

    private static void AssertExpiresAt(long time, PartitionLog log)
    {
        log.ExpireProducers(time - 1);
        Assert.Single(log.ActiveProducers());
        log.ExpireProducers(time);
        Assert.Empty(log.ActiveProducers());
    }
}
