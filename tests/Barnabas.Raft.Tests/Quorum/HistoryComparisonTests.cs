using System.Globalization;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Raft.Consensus;
using Barnabas.Raft.Log;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Snapshots;
using Barnabas.Raft.Voters;
using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Context;
using Barnabas.Storage.Disk;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Raft.Tests.Quorum;

/// <summary>
/// Each word is a batch: a letter for its epoch, and its time in seconds. A snapshot has replaced the batches before a bar. A
/// slash is a snapshot without a lineage, dated earlier by the seconds that follow. The batches after a dot are not committed.
/// A question mark stands for a log without a note of its commits, and a plus for a snapshot that has deleted nothing.
/// </summary>
public sealed class HistoryComparisonTests
{
    [Theory]
    [InlineData("a10 a20", "a10 a20 a30", "follows")]
    [InlineData("a10 a20 . a30 a40", "a10 a20 b50 b60 b70", "follows")]
    [InlineData("a10 a20 . a30 a40", "a10 a20 b50 b60 b70 |", "follows")]
    [InlineData("a10 a20 . b30", "a10 a20 a25 c50 |", "follows")]
    [InlineData("a10 a20", "a10 a20 a30 b40 |", "follows")]
    [InlineData("a10 | a20 |", "a10 | a20 a30 | b40 |", "follows")]
    [InlineData("a10 a20 |", "a10 a20 b30", "follows")]
    [InlineData("a10 a20 b30 |", "a10 a20 | b30 c40", "follows")] // The follower has forgotten the epoch before its last record.
    [InlineData("a9010 a9020 . b30", "a9010 a9020 | c9050", "follows")] // The clock of the second leader was hours behind.
    [InlineData("a10 a20 . c30 c40", "a10 a20 b9000 | d9050", "follows")]
    [InlineData("a9010 a9020 /0 . b30", "a9010 a9020 | c9050", "follows")]
    [InlineData("a10 a20", "a50 a60 a70", "stops")] // Founded again.
    [InlineData("a10 a20", "a50 a60 a70 |", "stops")]
    [InlineData("a10 a20 |", "a50 a60 a70", "stops")]
    [InlineData("a10 a20 |", "a50", "stops")]
    [InlineData("a10 a20 a30", "a10 a20 b50 b60", "pauses")] // Restored from a copy of a running node.
    [InlineData("a10 a20 a30", "a10 a20 b50 b60 |", "pauses")]
    [InlineData("a10 b20 b30 |", "a10 b50 b60 b70 |", "pauses")] // Restored from a copy of a stopped node.
    [InlineData("a10 b20 b30", "a10 b11 b12 b13 |", "pauses")] // Its clock has gone back too.
    [InlineData("a10 . b20 b30", "a10 b50 b60 b70 |", "pauses")]
    [InlineData("a10 a20 . b25 b30", "a10 a20 b9000 | c9010 c9020", "pauses")] // Epoch b has two elections.
    [InlineData("a10 a20 . a25 b30", "a10 a20 b50 | b60 b70", "pauses")]
    [InlineData("a10 a20 . a25 b30", "a10 a20 b50 b60 b70", "pauses")] // The ends agree by chance.
    [InlineData("a10 a20 . c30 c40", "a10 a20 b9000 | c9050 c9060 c9070", "pauses")]
    [InlineData("a10 a20 a30 |", "a10 a20 b50", "pauses")] // Only the lineage is left of the common records.
    [InlineData("a10 a20 | a30 a40", "a10 a20 a30", "pauses")]
    [InlineData("a10 b20 | c30", "a10 | b20", "pauses")]
    public void Batches_and_lineages_settle_the_question(string own, string offered, string outcome) =>
        Assert.Equal(outcome, Meet(own, offered));

    [Theory]
    [InlineData("a10 a20 /0", "a10 a20 b30", "follows")]
    [InlineData("a10 a20 /0", "a10 a20 /0 b30", "follows")] // The rolling upgrade of an idle cluster.
    [InlineData("a10 a20 /0", "a10 a20 | b30", "follows")]
    [InlineData("a10 a20 /0 b30", "a10 a20 /0 b30 c40", "follows")]
    [InlineData("a10 a20 /0 b30", "a10 a20 /0 b30 c40 |", "follows")]
    [InlineData("a10 a20 a30 ?", "a10 a20 a30 b40 |", "follows")]
    [InlineData("a10 a20", "a10 a20 a30 /0", "copies and installs")]
    [InlineData("a10 a20", "a50 a60 b70 /0", "copies and installs")]
    [InlineData("a10 /0 a20", "a10 a20 a30 |", "copies and installs")]
    [InlineData("a10 /0 a20", "a9030 a9040 a9050 |", "copies and installs")] // Clocks prove nothing.
    [InlineData("a10 a20", "a10 /0 a20 a30 |", "copies and installs")] // The second batch does not start the epoch.
    [InlineData("a10 a20 /5", "a10 a20 /0", "copies and installs")]
    [InlineData("a10 a20 a30 ?", "a10 a20 b50 b60 |", "copies and installs")]
    [InlineData("a10 a20 /5", "a10 a20 a30", "copies")] // A slow decision.
    [InlineData("a10 a20 /0", "a30 a40 a50", "copies")]
    [InlineData("a10 a20 a30", "a10 /0 b50 b60", "pauses")]
    [InlineData("a10 a20 a30", "a10 a20 b50 b60 +", "pauses")]
    [InlineData("a10 b20", "a50 a60 a70 /0", "stops")]
    [InlineData("a10 a20 a30 /0", "a50 a60", "stops")]
    [InlineData("a10 a20 a30", "a10 b50 /0 b60", "stops")] // Nothing is left to show the common beginning.
    public void Without_a_lineage_the_log_changes_only_after_other_proof_or_a_copy(string own, string offered, string outcome) =>
        Assert.Equal(outcome, Meet(own, offered));

    [Theory]
    [InlineData("|", "|")]
    [InlineData("|", "/0")]
    [InlineData("/0", "|")]
    [InlineData("/0", "/0")]
    public void One_history_never_stops_a_follower_wherever_the_logs_are_trimmed(string ownSnapshot, string offeredSnapshot)
    {
        string[] history = ["a10", "a20", "b30", "c40", "c50"];
        var pairs =
            from end in Enumerable.Range(1, history.Length)
            from start in Enumerable.Range(0, end + 1)
            from leaderStart in Enumerable.Range(0, history.Length + 1)
            select (Own: Trim(start, end, ownSnapshot), Offered: Trim(leaderStart, history.Length, offeredSnapshot));
        string[] allowed = (ownSnapshot, offeredSnapshot) == ("|", "|") ? ["follows"] : ["follows", "copies", "copies and installs"];

        Assert.All(pairs, pair => Assert.Contains(Meet(pair.Own, pair.Offered), allowed));

        string Trim(int start, int end, string mark) => string.Join(' ', start == 0 ? history[..end] : [.. history[..start], mark, .. history[start..end]]);
    }

    [Fact]
    public void A_lineage_keeps_the_latest_epochs()
    {
        EpochEntry[] epochs = [.. Enumerable.Range(1, 1500).Select(static epoch => new EpochEntry(epoch, 10 * epoch))];

        Lineage lineage = Lineage.None.Extend(epochs, 9005, static start => start + 1).Extend(epochs[899..], 14_005, static start => start + 1);

        Assert.Equal(1000, lineage.Spans.Count);
        Assert.Equal(new EpochSpan(900, 9000, 9010, 9001), lineage.Floor(9009));
        Assert.Equal(new EpochSpan(1400, 14_000, 14_005, 14_001), lineage.Spans[^1]);
    }

    [Fact]
    public void A_log_is_copied_again_only_if_it_has_changed()
    {
        using var home = new TemporaryDirectory();
        using MetadataLog log = Create(home.Combine("node"), "a10 a20");
        string first = MetadataStrays.CopyOnce(FileDisk.Instance, log);

        Assert.Equal(first, MetadataStrays.CopyOnce(FileDisk.Instance, log));
        Append(log, 1, 30_000);
        Assert.NotEqual(first, MetadataStrays.CopyOnce(FileDisk.Instance, log));
    }

    private static string Meet(string own, string offered)
    {
        using var home = new TemporaryDirectory();
        using MetadataLog follower = Create(home.Combine("follower"), own);
        using MetadataLog leader = Create(home.Combine("leader"), offered);
        List<QuorumEffect> effects = [];
        try
        {
            if (RequestAfterProbe(follower, leader, effects) is FetchSnapshotRequest)
            {
                return "copies and installs";
            }

            return effects is [CopyLog, ..] ? "copies" : "follows";
        }
        catch (ConflictingLogException conflict) when (effects is [])
        {
            return conflict.HasSameBeginning ? "pauses" : "stops";
        }
    }

    private static QuorumRequest RequestAfterProbe(MetadataLog follower, MetadataLog leader, List<QuorumEffect> effects)
    {
        var epoch = new LeaderAndEpoch(1, 3);
        var self = new ReplicaKey(2, Guid.Empty);
        var voters = new VoterHistory(VoterSet.Of([1]));
        List<QuorumEffect> answers = [];
        var leadership = new Leadership(epoch, new QuorumNode(voters.Current.Voters.Voters[0]), leader.Outline(), voters, new(), 0, answers);
        var following = new Following(epoch, follower.Outline(), voters, effects);
        var comparison = new HistoryComparison(follower, NullLogger.Instance);
        for (int round = 0; ; round++)
        {
            Assert.InRange(round, 0, 12);
            bool isProbe = following.IsProbing;
            QuorumRequest request = following.NextFetch(self, 0);
            if (request is FetchRequest fetch)
            {
                Fetch(round, fetch);
            }
            else if (isProbe)
            {
                byte[] bytes = File.ReadAllBytes(Path.Combine(leader.Directory, SnapshotFileName.Of(((FetchSnapshotRequest)request).Snapshot)));
                var part = new FetchSnapshotResponse(ErrorCode.None, epoch, bytes.Length, 0, bytes);
                following.OnFetched((FetchSnapshotResponse)comparison.Compare(follower.Outline(), request, part));
            }

            if (!isProbe && !following.IsProbing)
            {
                return request;
            }
        }

        void Fetch(int round, FetchRequest request)
        {
            leadership.OnFetch(0, round, request);
            leadership.Tick(0, new PendingRequests(new(), []));
            FetchResponse fetched = answers[^1] is AnswerWithBatches answer
                ? answer.Response with { Batches = leader.ReadReplicated(answer.Offset, 1) }
                : (FetchResponse)((Answer)answers[^1]).Response;
            fetched = (FetchResponse)comparison.Compare(follower.Outline(), request, fetched);
            if (fetched.Error == ErrorCode.None)
            {
                following.OnFetched(fetched);
            }
            else
            {
                following.OnRefused(fetched.Error);
            }
        }
    }

    private static MetadataLog Create(string directory, string text)
    {
        var log = MetadataLog.Open(new() { LogDirectory = directory, Storage = new StorageContext(TimeProvider.System, new Random(1)) });
        long? committed = null;
        long now = 0;
        foreach (string word in text.Split(' '))
        {
            var end = new OffsetAndEpoch(log.EndOffset, log.LastEpoch);
            long ms = word.Length > 1 ? 1000 * long.Parse(word[1..], CultureInfo.InvariantCulture) : 0;
            switch (word[0])
            {
                case '.':
                    committed = end.Offset;
                    break;
                case '?':
                    return log;
                case '+':
                    WriteWithoutLineage(log.Directory, end, now);
                    log.AddSnapshot(end);
                    break;
                case '|':
                    log.WriteSnapshot(end, now, VoterSetState.Static, []);
                    log.RestartAfter(log.ReadSnapshot(end));
                    break;
                case '/':
                    WriteWithoutLineage(log.Directory, end, now - ms);
                    log.RestartAfter(log.ReadSnapshot(end));
                    break;
                default:
                    now = ms;
                    Append(log, word[0] - 'a' + 1, now);
                    break;
            }
        }

        log.UpdateHighWatermark(committed ?? log.EndOffset);
        return log;
    }

    private static void WriteWithoutLineage(string directory, OffsetAndEpoch id, long timestamp)
    {
        using var writer = new SnapshotWriter(FileDisk.Instance, directory, SnapshotFileName.Of(id), id, timestamp, VoterSetState.Static, 0);
        writer.Freeze();
    }

    private static void Append(MetadataLog log, int epoch, long now)
    {
        using var batch = new RecordBatchBuilder(new RecordBatchOptions { BaseOffset = log.EndOffset, PartitionLeaderEpoch = epoch });
        batch.Append(now, default(ReadOnlyMemory<byte>?), (ReadOnlyMemory<byte>)new byte[1]);
        var election = new AppendLeaderChange(log.EndOffset, epoch, [1], null);
        log.Append(epoch > log.LastEpoch ? ControlBatches.LeaderChange(1, [1], election, now) : batch.ToArray());
    }
}
