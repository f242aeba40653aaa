using Barnabas.Protocol.Errors;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Journaling;
using Barnabas.Storage.Tests.CrashStates;

namespace Barnabas.Storage.Tests.Journaling;

/// <summary>A round that runs while an earlier one waits for the disk. <see cref="CrashSearchTests"/> has all crashes of that.</summary>
public sealed class OverlappingRoundsTests
{
    private readonly JournalBench _bench = JournalBench.Busy(JournalBench.Small with { MinOverlap = 2 });

    [Fact]
    public void A_round_that_overtakes_another_waits_for_it()
    {
        Task<ErrorCode> later = Overtake(meanwhile: static later => Assert.False(later.IsCompleted));

        Assert.Equal(ErrorCode.None, JournalBench.ResultOf(later));
        _bench.AssertPowerCutLosesNothing();
    }

    [Fact]
    public void A_round_fails_with_the_one_before_it()
    {
        // The fifth step is the sync of the first round.
        Task<ErrorCode> later = Overtake(fault: new Fault(FaultKind.IoError, 5), expected: ErrorCode.KafkaStorageError);

        Assert.Equal(ErrorCode.KafkaStorageError, JournalBench.ResultOf(later));
        Assert.Equal(3, _bench.Logs[1].DurableEnd);
    }

    [Fact]
    public void A_torn_round_before_one_that_overlaps_it_is_no_damage()
    {
        Overtake();

        JournalBench next = StartWithFirstRoundSpoilt();

        Assert.Empty(next.JournalFiles);
        Assert.DoesNotContain(next.Logs, static log => log.IsLost);
    }

    [Fact]
    public void A_bad_round_is_damage_once_a_later_one_has_seen_it_durable()
    {
        Overtake();
        _bench.Write(_bench.Logs[2..3]);

        Assert.EndsWith(".damaged", Assert.Single(StartWithFirstRoundSpoilt().JournalFiles));
    }

    [Theory]
    [InlineData(0.2, 64, 1)]
    [InlineData(2, 64, 4)]
    [InlineData(19, 1, 1)]
    [InlineData(8, 2, 2)]
    public void Rounds_overlap_as_far_as_that_shortens_the_wait(double syncMs, int syncsAtOnce, int expected)
    {
        var overlap = new RoundOverlap(min: 1);

        List<int> limits = Saturate(overlap, syncMs, syncsAtOnce);

        Assert.InRange(limits.Count(limit => limit == expected), limits.Count * 0.9, limits.Count);
    }

    [Theory]
    [InlineData(64, 1, 1)]
    [InlineData(1, 64, 4)]
    public void The_overlap_follows_a_volume_that_changes(int before, int after, int expected)
    {
        var overlap = new RoundOverlap(min: 1);
        Saturate(overlap, syncMs: 2, before);

        List<int> limits = Saturate(overlap, syncMs: 10, after)[2000..];

        Assert.InRange(limits.Count(limit => limit == expected), limits.Count * 0.9, limits.Count);
    }

    /// <summary>Keeps as many rounds running as the limit allows, on a volume that queues the rest. Returns the limit at each round.</summary>
    private static List<int> Saturate(RoundOverlap overlap, double syncMs, int syncsAtOnce)
    {
        List<int> limits = [];
        for (int round = 0; round < 4000; round++)
        {
            int running = overlap.Limit;
            limits.Add(running);
            overlap.OnRound(TimeSpan.FromMilliseconds(syncMs * Math.Max((double)running / syncsAtOnce, 1)), hasOverlapped: running > 1);
        }

        return limits;
    }

    /// <summary>Flushes the first log, and runs a round of the second between the write and the sync of that.</summary>
    private Task<ErrorCode> Overtake(Action<Task<ErrorCode>>? meanwhile = null, Fault fault = default, ErrorCode expected = ErrorCode.None)
    {
        Task<ErrorCode>? later = null;
        Exception? failure = null;
        _bench.Disk.BeforeSync = _ =>
        {
            _bench.Disk.BeforeSync = null;
            later = JournalBench.BeginWrite(_bench.Logs[1]);
            _bench.RunFlushes();
            failure = Record.Exception(() => meanwhile?.Invoke(later));
        };

        string[] steps = _bench.Write(_bench.Logs[..1], fault: fault, expected: expected);

        Assert.Null(failure);
        Assert.Equal(["Write journal", "Write .log", "Write journal", "SyncFile journal", "SyncFile journal"], steps);
        return later!;
    }

    private JournalBench StartWithFirstRoundSpoilt()
    {
        CrashDisk disk = _bench.AfterPowerCut();
        foreach (string name in _bench.JournalFiles)
        {
            using IDiskFile file = disk.Open(Path.Combine(JournalBench.Directory, name), create: false);
            file.Write("rotten"u8, 100);
        }

        return new JournalBench(disk.State);
    }
}
