using System.Text;
using Barnabas.Cli.Restoring;

namespace Barnabas.Tools.Tests.Restoring;

/// <summary>What a revert appends. The timestamp of each record is its offset, unless a test says otherwise.</summary>
public sealed class KeyChangesTests
{
    private readonly List<KeyedRecord> _log = [];

    [Fact]
    public async Task Keys_that_do_not_fit_in_memory_are_found_in_several_ranges_each_once()
    {
        string[] keys = [.. Enumerable.Range(0, 500).Select(static number => $"key-{number}")];
        Array.ForEach(keys, key => Append(key, $"good {key}"));
        Array.ForEach(keys, key => Append(key, "bad"));

        List<KeyChanges> ranges = await FindAsync(TimeCut.At([500]), maxBytes: 20_000);

        Assert.All(ranges, static range => Assert.InRange(range.Fates.Count(), 0, 50));
        Assert.Equal(keys.Select(static key => $"{key}=good {key}").Order(), ranges.SelectMany(static range => range.Corrections).Select(Text).Order());
    }

    [Fact]
    public async Task A_write_that_a_correction_overtakes_is_appended_again()
    {
        Append("a", "good");
        Append("a", "bad");
        KeyChanges changes = Assert.Single(await FindAsync(TimeCut.At([1])));
        KeyedRecord correction = Assert.Single(changes.Corrections);

        Append("a", "newer");
        changes.OnAppended(correction, Append("a", "good"));
        _log[2..].ForEach(changes.Add);

        Assert.Equal("a=newer", Text(correction = Assert.Single(changes.Corrections)));
        changes.OnAppended(correction, Append("a", "newer"));
        changes.Add(_log[^1]);
        Assert.Empty(changes.Corrections);
    }

    [Fact]
    public async Task A_repeated_run_appends_only_what_is_missing()
    {
        Append("a", "good");
        Append("b", "");
        Array.ForEach(["a", "c", "d"], key => Append(key, "bad"));
        Append("b", null);
        Append("a", "good");
        Append("c", null);

        KeyChanges changes = Assert.Single(await FindAsync(TimeCut.At([2])));

        Assert.Equal(["b=", "d=null"], changes.Corrections.Select(Text).Order());
    }

    [Fact]
    public async Task Timestamps_count_only_between_the_restore_points_around_the_time()
    {
        Append("a", "from the future", timestamp: 1000);
        Append("b", "good");
        Append("a", "bad", timestamp: 1000);
        Append("b", "from the past", timestamp: 0);

        KeyChanges changes = Assert.Single(await FindAsync(new TimeCut(timeMs: 100, [new AppendWindow(1, 3)])));

        Assert.Equal(["a=from the future", "b=good"], changes.Corrections.Select(Text).Order());
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(2, 1)]
    [InlineData(4, 2)]
    [InlineData(6, 0)]
    public async Task A_key_is_doubtful_if_a_record_is_missing_between_its_earlier_value_and_the_time(int removed, int doubtful)
    {
        Append("a", "replaced before the restore point");
        Append("a", "good");
        Append("a", "recent");
        Append("b", "good");
        Append("spared", "good");
        Array.ForEach(["a", "b", "b", "spared"], key => Append(key, "bad"));
        Append("spared", "later");
        _log[removed + 1] = _log[removed + 1] with { GapStart = removed };
        _log.RemoveAt(removed);

        var since = new TimeCut(timeMs: 5, [new AppendWindow(2, 10)]);
        var ranges = KeyChanges.FindAsync(() => _log.ToAsyncEnumerable(), since, TimeCut.At([9]), long.MaxValue);

        Assert.Equal(doubtful, Assert.Single(await ranges.ToListAsync()).Doubtful);
    }

    [Theory]
    [InlineData(null, 2, "sure=good")]
    [InlineData(false, 0, "sure=good")]
    [InlineData(true, 0, "changed=good new=null sure=good")]
    public async Task An_early_timestamp_leaves_a_key_undecided_if_the_decision_changes_its_value(
        bool? areWrong, int undecided, string corrections)
    {
        Array.ForEach(["changed", "same", "spared", "sure"], key => Append(key, "good"));
        Array.ForEach(["changed", "new", "spared"], key => Append(key, "bad"));
        Append("same", "good");
        Append("sure", "bad", timestamp: 100);
        Append("spared", "later");
        var since = new TimeCut(timeMs: 100, [new AppendWindow(4, 10)]) { AreUncertainAfter = areWrong };

        KeyChanges changes = await FindAsync(since, TimeCut.At([9]));

        Assert.Equal(undecided, changes.UndecidedAtStart);
        Assert.Equal(corrections, string.Join(' ', changes.Corrections.Select(Text).Order()));
    }

    [Theory]
    [InlineData(null, 1, "fixed=good sure=good")]
    [InlineData(false, 0, "fixed=good sure=good")]
    [InlineData(true, 0, "sure=good")]
    public async Task A_correct_write_with_an_early_timestamp_at_the_end_is_undecided(bool? areCorrect, int undecided, string corrections)
    {
        Array.ForEach(["fixed", "sure"], key => Append(key, "good"));
        Array.ForEach(["fixed", "sure"], key => Append(key, "bad"));
        Append("fixed", "better");
        var until = new TimeCut(timeMs: 100, [new AppendWindow(4, 5)]) { AreUncertainAfter = areCorrect };

        KeyChanges changes = await FindAsync(TimeCut.At([2]), until);

        Assert.Equal(undecided, changes.UndecidedAtEnd);
        Assert.Equal(corrections, string.Join(' ', changes.Corrections.Select(Text).Order()));
    }

    [Theory]
    [InlineData("bad", "1 a=null, 0 a=good")]
    [InlineData(null, "0 a=good")]
    public async Task A_key_that_the_period_wrote_to_another_partition_is_not_new_and_gets_its_value_last(string? wrong, string appended)
    {
        Append("a", "good");
        Append("a", wrong, partition: 1);

        KeyChanges changes = await FindAsync(TimeCut.At([1, 1]), TimeCut.At([2, 2]));

        Assert.Equal([(1, KeyFate.Reverted)], changes.Fates);
        Assert.Equal(appended, Revert(changes));
        Assert.Equal("", Revert(await FindAsync(TimeCut.At([1, 1]), TimeCut.At([2, 2]))));
    }

    [Fact]
    public async Task A_run_that_was_interrupted_after_the_tombstone_of_a_moved_key_is_completed_by_the_next()
    {
        Append("a", "good");
        Append("a", "bad", partition: 1);
        KeyedRecord tombstone = Assert.Single((await FindAsync(TimeCut.At([1, 1]), TimeCut.At([2, 2]))).Corrections);
        _log.Add(tombstone with { Offset = 2, Timestamp = 2 });

        KeyChanges changes = await FindAsync(TimeCut.At([1, 1]), TimeCut.At([2, 2]));

        Assert.Equal([(1, KeyFate.Reverted)], changes.Fates);
        Assert.Equal("0 a=good", Revert(changes));
    }

    [Theory]
    [InlineData(0, "later", "1 a=null, 0 a=later")]
    [InlineData(0, null, "1 a=null")]
    [InlineData(1, "later", "")]
    [InlineData(1, null, "")]
    public async Task A_moved_key_keeps_what_was_written_after_the_period(int partition, string? later, string appended)
    {
        Append("a", "good");
        Append("a", "bad", partition: 1);
        Append("a", later, partition: partition);

        Assert.Equal(appended, Revert(await FindAsync(TimeCut.At([1, 1]), TimeCut.At([2, 2]))));
    }

    [Fact]
    public async Task A_write_that_the_repeated_value_has_overtaken_is_appended_again_although_another_partition_has_a_newer_one()
    {
        Append("a", "good");
        Append("a", null, partition: 1);
        KeyChanges changes = await FindAsync(TimeCut.At([1, 1]), TimeCut.At([2, 2]));
        KeyedRecord repeated = Assert.Single(changes.Corrections);

        Append("a", "overtaken");
        changes.OnAppended(repeated, Append("a", "good"));
        Append("a", "newest", partition: 1);
        _log[2..].ForEach(changes.Add);

        Assert.Equal("0 a=overtaken, 1 a=newest", Revert(changes));
    }

    [Fact]
    public async Task A_timestamp_from_the_future_does_not_make_a_revert_append_forever()
    {
        Append("a", "good");
        Append("a", null, timestamp: 1000, partition: 1);

        Assert.Equal("0 a=good", Revert(await FindAsync(TimeCut.At([1, 1]), TimeCut.At([2, 2]))));
    }

    [Theory]
    [InlineData(0, false, "")]
    [InlineData(0, true, "0 a=null")]
    [InlineData(1, false, "")]
    [InlineData(1, true, "0 a=null")]
    public async Task A_key_that_the_period_has_deleted_does_not_get_its_earlier_value(int partition, bool isWrittenAgain, string appended)
    {
        Append("a", "personal");
        Append("a", null, partition: partition);
        if (isWrittenAgain)
        {
            Append("a", "bad");
        }

        var ranges = KeyChanges.FindAsync(() => _log.ToAsyncEnumerable(), TimeCut.At([1, 1]), TimeCut.At([3, 3]), long.MaxValue, keepsTombstones: true);
        KeyChanges changes = Assert.Single(await ranges.ToListAsync());

        Assert.Equal([KeyFate.Erased], changes.Fates.Select(static one => one.Fate).Distinct());
        Assert.Equal(isWrittenAgain ? 1 : 0, changes.ErasedAgain);
        Assert.Equal(appended, Revert(changes));
    }

    private static string Text(KeyedRecord record) =>
        $"{Encoding.UTF8.GetString(record.Key)}={(record.Value is null ? "null" : Encoding.UTF8.GetString(record.Value))}";

    private long Append(string key, string? value, long? timestamp = null, int partition = 0)
    {
        byte[]? bytes = value is null ? null : Encoding.UTF8.GetBytes(value);
        _log.Add(new KeyedRecord(partition, _log.Count, timestamp ?? _log.Count, Encoding.UTF8.GetBytes(key), bytes, []));
        return _log.Count - 1;
    }

    /// <summary>Appends and reads back until nothing is left, and returns the partition and the text of each record.</summary>
    private string Revert(KeyChanges changes)
    {
        int start = _log.Count;
        while (_log.Count < start + 10 && changes.Corrections.FirstOrDefault() is { } correction)
        {
            changes.OnAppended(correction, _log.Count);
            _log.Add(correction with { Offset = _log.Count, Timestamp = _log.Count });
            changes.Add(_log[^1]);
        }

        return string.Join(", ", _log[start..].Select(static record => $"{record.Partition} {Text(record)}"));
    }

    private async Task<KeyChanges> FindAsync(TimeCut since, TimeCut until) =>
        Assert.Single(await KeyChanges.FindAsync(() => _log.ToAsyncEnumerable(), since, until, long.MaxValue).ToListAsync());

    private async Task<List<KeyChanges>> FindAsync(TimeCut since, long maxBytes = long.MaxValue) =>
        await KeyChanges.FindAsync(() => _log.ToAsyncEnumerable(), since, TimeCut.At([_log.Count]), maxBytes).ToListAsync();
}
