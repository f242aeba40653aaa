using Barnabas.Client;
using Barnabas.Protocol.Copying;
using Barnabas.Tools.Mirroring;
using Barnabas.Tools.Mirroring.Clusters;
using Barnabas.Tools.Mirroring.Copying;

namespace Barnabas.Tools.Tests.Mirroring;

public sealed class MirrorRulesTests
{
    private static readonly TopicPartition Orders = new("orders", 0);

    [Theory]
    [InlineData(5, null, null, 5L)]
    [InlineData(5, null, 3, 5L)]
    [InlineData(5, null, 5, null)]
    [InlineData(5, null, 8, null)]
    [InlineData(5, 5, 8, null)]
    [InlineData(5, 8, 8, 5L)]
    [InlineData(50, null, 3, 10L)]
    public void An_offset_is_written_if_it_is_missing_higher_or_changed(int source, int? previous, int? here, long? written)
    {
        GroupFacts changes = GroupCopy.ChangesOf(At(source)!, At(previous), At(here), new Dictionary<TopicPartition, long> { [Orders] = 10 });
        Assert.Equal(written, changes.Offsets.TryGetValue(Orders, out GroupOffset offset) ? offset.Offset : null);

        static GroupFacts? At(int? offset) =>
            offset is null ? null : new GroupFacts("billing", IsShare: false, new Dictionary<TopicPartition, GroupOffset> { [Orders] = new(offset.Value) });
    }

    [Theory]
    [InlineData(true, 7)]
    [InlineData(false, 2)]
    public void A_share_group_without_lag_starts_at_the_end_of_the_round_before(bool isDrained, long start)
    {
        var copy = new PartitionCopy(Orders, new TopicPlan("orders", null, null), new MirrorTiming());
        var queue = new GroupFacts("jobs", IsShare: true, new Dictionary<TopicPartition, GroupOffset> { [Orders] = new(2) { Lag = isDrained ? 0 : 1 } });
        var before = GroupSnapshot.Of([], new Dictionary<PartitionCopy, long> { [copy] = 7 }, nowMs: 0, previous: null);
        var after = GroupSnapshot.Of([queue], new Dictionary<PartitionCopy, long> { [copy] = 9 }, nowMs: 1, before);
        Assert.Equal(start, after.Groups[0].Offsets[Orders].Offset);
    }

    [Theory]
    [InlineData("delete", true)]
    [InlineData("compact,delete", false)]
    public void Settings_are_those_that_we_accept_and_only_uncompacted_topics_are_tiered(string policy, bool isTiered)
    {
        var source = new TopicFacts("orders", Guid.Empty, [])
        {
            Settings = new Dictionary<string, string>
            {
                ["cleanup.policy"] = policy,
                ["retention.ms"] = "5",
                ["segment.bytes"] = "100",
                ["min.insync.replicas"] = "3",
                ["vendor.key"] = "x",
            },
        };
        var settings = CopiedSettings.Of(source, new SettingFlags(new Dictionary<string, string> { ["remote.storage.enable"] = "true" }, []))!;
        Assert.Equal(isTiered, settings.Remove("remote.storage.enable"));
        Assert.Equal(
            [$"cleanup.policy={policy}", "retention.bytes=-1", "retention.ms=5", "segment.bytes=1048576"], settings.Select(static pair => $"{pair.Key}={pair.Value}"));
    }

    [Fact]
    public void An_empty_copy_is_held_if_its_source_was_short_and_has_grown_past_it()
    {
        var topic = new TopicFacts("orders", Guid.NewGuid(), [new Leader(1, 0)]);
        var copy = new PartitionCopy(Orders, new TopicPlan("orders", topic, topic) { Action = TopicAction.Copy }, new MirrorTiming());
        copy.Merge(new MirrorProgress(topic.Id, 0, SinceMs: 1) { End = 100, WasComplete = true });
        var check = new PartitionCheck(copy, new Moment(0, 2), new Leader(1, 0), Connection: 1) { CopyStart = 100, CopyEnd = 100 };

        Assert.False(copy.Accept(check with { SourceStableEnd = 5, SourceEnd = 5 }));
        Assert.False(copy.Accept(check with { SourceStableEnd = 200, SourceEnd = 200 }));
        Assert.StartsWith("the clusters no longer have any record in common", copy.Hold);
    }

    [Theory]
    [InlineData("1000", 32)]
    [InlineData("8388608", 4)]
    [InlineData("2147483647", 2)]
    public void Few_partitions_with_large_batches_are_checked_at_once(string maxBytes, int atOnce)
    {
        var topic = new TopicFacts("orders", Guid.Empty, []) { Settings = new Dictionary<string, string> { ["max.message.bytes"] = maxBytes } };
        Assert.Equal(atOnce, new TopicPlan("orders", topic, null).ChecksAtOnce);
    }

    [Fact]
    public void Progress_is_read_as_it_was_written_and_only_a_later_epoch_lifts_a_hold()
    {
        var copying = new MirrorProgress(Guid.NewGuid(), 1, 2) { WasComplete = true, End = 3, Lag = 4, Missed = 5, MissedEnd = 6, Note = "a|b", IsPaused = true };
        MirrorProgress held = copying with { LastingHold = "it differs", Note = null, IsPaused = false };
        Assert.Equal(copying, MirrorProgress.Parse(copying.ToString()));
        Assert.Equal(held, MirrorProgress.Parse(held.ToString()));
        Assert.All((string?[])[null, "", "1|2|3", copying.ToString().Replace("|4|", "|x|")], static text => Assert.Null(MirrorProgress.Parse(text)));

        Assert.Equal("it differs", copying.Merge(held).LastingHold);
        Assert.Equal("it differs", held.Merge(copying).LastingHold);
        Assert.Null(held.Merge(copying with { Epoch = 2 }).LastingHold);
    }

    [Fact]
    public void A_doubt_is_recorded_and_replaces_what_was_seen_of_the_source_before_it()
    {
        var before = new MirrorProgress(Guid.NewGuid(), 1, 2) { OffsetsMs = 3, SourceEpoch = 7, SourceEnd = 20, Doubt = 4, ClearedDoubt = 4 };
        MirrorProgress after = MirrorProgress.Parse($"{before with { SourceEpoch = -1, SourceEnd = 10, Doubt = 5 }}")!;
        Assert.All([before.Merge(after), after.Merge(before)], static merged =>
            Assert.True(merged is { SourceEpoch: -1, SourceEnd: 10, ClearedDoubt: 4, NeedsKeyComparison: true }));

        MirrorProgress earlier = MirrorProgress.Parse($"{before}".Replace(" 8 20 4 4\t", "\t"))!;
        Assert.True(earlier is { OffsetsMs: 3, SourceEpoch: -1, NeedsKeyComparison: false });
    }

    [Fact]
    public void More_differences_than_fit_into_the_progress_still_fail_the_checks_of_every_topic()
    {
        MirrorDifference[] missing = [.. Enumerable.Range(0, 1000).Select(static n => new MirrorDifference(DifferenceKind.Missing, $"t{n}", "It is | missing."))];
        var progress = new MirrorProgress(Guid.NewGuid(), 1, 2) { OffsetsMs = 3, Differences = [.. RecordedDifferences.Spread(missing, [Orders])[Orders]] };
        Assert.InRange($"{progress}".Length, 0, 4096);

        var read = MirrorVerdict.Of(Orders.Topic, [MirrorProgress.Parse($"{progress}")], nowMs: 4, maxAgeSeconds: null);
        Assert.Equal(missing[..50], read[..50]);
        Assert.True(read[^1] is { Topic: "", IsAccepted: false });
    }
}
