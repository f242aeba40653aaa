using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;
using Barnabas.Raft.Log;
using Barnabas.Raft.Snapshots;
using Barnabas.Raft.Tests.Support;
using Barnabas.Storage.Disk;

namespace Barnabas.Raft.Tests.Quorum;

/// <summary>Node 2 has the last copy of the metadata, because the only voter has founded the cluster again.</summary>
public sealed class LastCopyTests
{
    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(1);

    [Theory]
    [InlineData(0, true)]
    [InlineData(0, false)]
    [InlineData(5, true)] // By epochs and offsets, the new log continues the old one.
    public async Task Restarted_node_stops_and_keeps_its_log(int newTopics, bool hasNotes)
    {
        using var home = new TemporaryDirectory();
        var network = new PeerNetwork();
        await using (ControllerNode lost = await FoundAsync(home.Combine("lost"), network, topics: 2))
        await using (ControllerNode follower = ControllerNode.Start(2, [1], home.Combine("copy"), network, seed: 2))
        {
            await Poll.UntilAsync("the follower has the topics", Bound, () => follower.Image.Topics.ById.Count == 2);
        }

        string log = MetadataLog.PathIn(home.Combine("copy"));
        Assert.Single(Directory.GetFiles(log, "*.committed.deleted"));
        Array.ForEach(hasNotes ? [] : Directory.GetFiles(log, "*.deleted"), File.Delete);
        string segment = Directory.GetFiles(log, "*.log").Single();
        byte[] before = await File.ReadAllBytesAsync(segment);

        await using (ControllerNode founder = await FoundAsync(home.Combine("new"), network, newTopics))
        await using (ControllerNode follower = ControllerNode.Start(2, [1], home.Combine("copy"), network, seed: 3))
        {
            Exception stop = await Assert.ThrowsAnyAsync<Exception>(() => follower.Started.WaitAsync(Bound));
            Assert.Contains("recover-quorum", stop.ToString(), StringComparison.Ordinal);
        }

        Assert.Equal(before, await File.ReadAllBytesAsync(segment));
    }

    [Theory]
    [InlineData(long.MaxValue)]
    [InlineData(1)]
    public async Task Snapshot_of_another_history_does_not_replace_the_log(long bytesBetweenSnapshots)
    {
        using var home = new TemporaryDirectory();
        var network = new PeerNetwork();
        long end;
        await using (ControllerNode lost = ControllerNode.Start(1, [1], home.Combine("lost"), network, seed: 1))
        await using (ControllerNode follower = ControllerNode.Start(2, [1], home.Combine("copy"), network, seed: 2, bytesBetweenSnapshots))
        {
            await follower.Started.WaitAsync(Bound);
            await GrowAsync(lost, () => bytesBetweenSnapshots > 1 || HasOnlySnapshotsBeyond(home.Combine("copy"), 20));
            await Poll.UntilAsync("the follower has a topic", Bound, () => follower.Image.Topics.ById.Count > 0);
            end = lost.Quorum.Describe().HighWatermark;
        }

        string[] before = Metadata();
        await using ControllerNode founder = ControllerNode.Start(1, [1], home.Combine("new"), network, seed: 4, maxBytesBetweenSnapshots: 1);
        await GrowAsync(founder, () => HasOnlySnapshotsBeyond(home.Combine("new"), end + 20));
        for (int start = 0; start < 2; start++)
        {
            await using (ControllerNode follower = ControllerNode.Start(2, [1], home.Combine("copy"), network, seed: 3))
            {
                Exception stop = await Assert.ThrowsAnyAsync<Exception>(() => follower.Started.WaitAsync(Bound));
                Assert.Contains("recover-quorum", stop.ToString(), StringComparison.Ordinal);
            }

            Assert.Equal(before, Metadata());
        }

        string[] Metadata() =>
        [
            .. Files(home.Combine("copy"), "*.log").Concat(Files(home.Combine("copy"), "*.checkpoint*")).Order()
                .Select(static file => Convert.ToHexString(File.ReadAllBytes(file))),
        ];
    }

    /// <summary>An idle cluster writes no records, so in time its snapshots hold all of them.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(5)] // By epochs and offsets, the new log continues the snapshot.
    public async Task Node_that_has_only_a_snapshot_stops(int newTopics)
    {
        using var home = new TemporaryDirectory();
        var network = new PeerNetwork();
        await using (ControllerNode lost = await FoundAsync(home.Combine("lost"), network, topics: 2))
        await using (ControllerNode follower = ControllerNode.Start(2, [1], home.Combine("copy"), network, seed: 2))
        {
            await Poll.UntilAsync("the follower has the topics", Bound, () => follower.Image.Topics.ById.Count == 2);
            WriteSnapshot(follower);
        }

        DeleteSegments(home.Combine("copy"));

        await using ControllerNode founder = await FoundAsync(home.Combine("new"), network, newTopics);
        await using ControllerNode survivor = ControllerNode.Start(2, [1], home.Combine("copy"), network, seed: 3);
        Exception stop = await Assert.ThrowsAnyAsync<Exception>(() => survivor.Started.WaitAsync(Bound));
        Assert.Contains("recover-quorum", stop.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(true, true)]
    [InlineData(false, true)]
    public async Task Node_sets_its_log_aside_for_a_leader_from_an_older_copy_of_its_disk(bool hasOnlySnapshot, bool leaderTrims)
    {
        using var home = new TemporaryDirectory();
        var network = new PeerNetwork();
        await (await FoundAsync(home.Combine("leader"), network, topics: 1)).DisposeAsync();
        var backup = Files(home.Combine("leader"), "*").ToDictionary(static file => file, File.ReadAllBytes);
        await using (ControllerNode leader = ControllerNode.Start(1, [1], home.Combine("leader"), network, seed: 5))
        await using (ControllerNode follower = ControllerNode.Start(2, [1], home.Combine("copy"), network, seed: 2))
        {
            await GrowAsync(leader, static () => true);
            await Poll.UntilAsync("the follower has the topics", Bound, () => follower.Image.Topics.ById.Count == 2);
            WriteSnapshot(follower);
        }

        if (hasOnlySnapshot)
        {
            DeleteSegments(home.Combine("copy"));
        }

        Array.ForEach(Files(home.Combine("leader"), "*"), File.Delete);
        await Task.WhenAll(backup.Select(static file => File.WriteAllBytesAsync(file.Key, file.Value)));
        await using ControllerNode restored = ControllerNode.Start(1, [1], home.Combine("leader"), network, seed: 6, leaderTrims ? 1 : long.MaxValue);
        await GrowAsync(restored, () => leaderTrims ? HasOnlySnapshotsBeyond(home.Combine("leader"), 50) : restored.Image.Topics.ById.Count > 5);

        await using (ControllerNode survivor = ControllerNode.Start(2, [1], home.Combine("copy"), network, seed: 3))
        {
            Assert.True((await Assert.ThrowsAsync<RaftStorageException>(() => survivor.Started.WaitAsync(Bound))).MayStartAgain);
        }

        string stray = Assert.Single(MetadataStrays.In(FileDisk.Instance, home.Combine("copy")));
        Assert.True(File.Exists(Path.Combine(stray, MetadataStrays.Findings)));
        await using ControllerNode refilled = ControllerNode.Start(2, [1], home.Combine("copy"), network, seed: 4);
        await Poll.UntilAsync("the node has the leader's topics", Bound, () => refilled.Image.Topics.ById.Count == restored.Image.Topics.ById.Count);
    }

    [Fact]
    public async Task Log_without_a_note_of_its_commits_is_copied_before_a_truncation()
    {
        using var home = new TemporaryDirectory();
        var network = new PeerNetwork();
        await using (ControllerNode leader = await FoundAsync(home.Combine("leader"), network, topics: 1))
        await using (ControllerNode follower = ControllerNode.Start(2, [1], home.Combine("copy"), network, seed: 2))
        {
            string log = Directory.CreateDirectory(MetadataLog.PathIn(home.Combine("backup"))).FullName;
            string segment = Files(home.Combine("leader"), "*.log").Single();
            await File.WriteAllBytesAsync(Path.Combine(log, Path.GetFileName(segment)), FileDisk.Instance.ReadFile(segment));
            await leader.CreateAsync("lost");
            await Poll.UntilAsync("the follower has the topics", Bound, () => follower.Image.Topics.ById.Count == 2);
        }

        Array.ForEach(Files(home.Combine("copy"), "*.deleted"), File.Delete);
        byte[] before = await File.ReadAllBytesAsync(Files(home.Combine("copy"), "*.log").Single());
        await using ControllerNode restored = ControllerNode.Start(1, [1], home.Combine("backup"), network, seed: 6);
        await using ControllerNode upgraded = ControllerNode.Start(2, [1], home.Combine("copy"), network, seed: 3);
        await upgraded.Started.WaitAsync(Bound);

        string stray = Assert.Single(Directory.GetDirectories(home.Combine("copy"), "*-stray"));
        Assert.Equal(before, await File.ReadAllBytesAsync(Directory.GetFiles(stray, "*.log").Single()));
    }

    [Fact]
    public async Task Node_that_has_only_a_snapshot_follows_a_leader_that_has_the_whole_log()
    {
        using var home = new TemporaryDirectory();
        var network = new PeerNetwork();
        await using ControllerNode leader = await FoundAsync(home.Combine("leader"), network, topics: 2);
        await using (ControllerNode follower = ControllerNode.Start(2, [1], home.Combine("copy"), network, seed: 2))
        {
            await Poll.UntilAsync("the follower has the topics", Bound, () => follower.Image.Topics.ById.Count == 2);
            WriteSnapshot(follower);
        }

        DeleteSegments(home.Combine("copy"));
        await leader.CreateAsync("later");

        await using ControllerNode restarted = ControllerNode.Start(2, [1], home.Combine("copy"), network, seed: 3);
        await Poll.UntilAsync("the follower has the new topic", Bound, () => restarted.Image.Topics.ById.Count == 3);
    }

    [Fact]
    public async Task Snapshots_of_the_same_history_pass_its_lineage_on_across_restarts()
    {
        using var home = new TemporaryDirectory();
        var network = new PeerNetwork { MaxFetchBytes = 150 };
        long end = 0;
        for (int round = 0; round < 3; round++)
        {
            await using (ControllerNode leader = ControllerNode.Start(1, [1], home.Combine("leader"), network, round, maxBytesBetweenSnapshots: 1))
            {
                await GrowAsync(leader, () => HasOnlySnapshotsBeyond(home.Combine("leader"), end + 20));
                await using ControllerNode follower = ControllerNode.Start(2, [1], home.Combine("copy"), network, seed: 10 + round);
                await Poll.UntilAsync("the follower has the topics", Bound, () => follower.Image.Topics.ById.Count == leader.Image.Topics.ById.Count);
                end = leader.Quorum.Describe().HighWatermark;
            }

            string latest = Files(home.Combine("copy"), "*.checkpoint").Order().Last();
            Assert.Equal(round + 1, Snapshot.Read(FileDisk.Instance, latest, default).Lineage.Spans.Count);
        }

        Assert.Empty(Directory.GetDirectories(home.Combine("copy"), "*-stray"));
    }

    /// <summary>Apache Kafka, and releases up to 0.5.0, write such snapshots.</summary>
    [Theory]
    [InlineData("old", 1, false)]
    [InlineData("old", 1, true)]
    [InlineData("new", 4, false)]
    public async Task Snapshot_without_a_lineage_replaces_the_log_only_after_a_copy(string leaderName, int seed, bool isDamaged)
    {
        using var home = new TemporaryDirectory();
        var network = new PeerNetwork { MaxFetchBytes = 70 };
        await using (ControllerNode old = await FoundAsync(home.Combine("old"), network, topics: 2))
        await using (ControllerNode follower = ControllerNode.Start(2, [1], home.Combine("copy"), network, seed: 2))
        {
            await Poll.UntilAsync("the follower has the topics", Bound, () => follower.Image.Topics.ById.Count == 2);
        }

        byte[] before = await File.ReadAllBytesAsync(Files(home.Combine("copy"), "*.log").Single());
        string directory = home.Combine(leaderName);
        await using (ControllerNode growing = ControllerNode.Start(1, [1], directory, network, 10 + seed, maxBytesBetweenSnapshots: 1))
        {
            await GrowAsync(growing, () => HasOnlySnapshotsBeyond(directory, 50));
        }

        KeepOnlySnapshotWithoutLineage(directory);
        await using ControllerNode leader = ControllerNode.Start(1, [1], directory, network, 20 + seed);
        await leader.Started.WaitAsync(Bound);
        if (isDamaged)
        {
            using IDiskFile file = FileDisk.Instance.Open(Files(directory, "*.checkpoint").Single(), create: false);
            file.Write("damage"u8, file.Length / 2);
        }

        await using ControllerNode survivor = ControllerNode.Start(2, [1], home.Combine("copy"), network, seed: 3);

        if (!isDamaged)
        {
            await Poll.UntilAsync("the follower has the topics", Bound, () => survivor.Image.Topics.ById.Count == leader.Image.Topics.ById.Count);
            string stray = Assert.Single(Directory.GetDirectories(home.Combine("copy"), "*-stray"));
            Assert.Equal(before, await File.ReadAllBytesAsync(Directory.GetFiles(stray, "*.log").Single()));
        }
        else
        {
            Exception stop = await Assert.ThrowsAnyAsync<Exception>(() => survivor.Started.WaitAsync(Bound));
            Assert.Contains("is damaged", stop.ToString(), StringComparison.Ordinal);
            Assert.Empty(Files(home.Combine("copy"), "*.checkpoint*"));
        }
    }

    /// <summary>The timestamp is a little off, as on a node that was the leader.</summary>
    private static void WriteSnapshot(ControllerNode node)
    {
        MetadataProvenance end = node.Image.Provenance;
        var records = ImageWriter.Write(node.Image).Select(static record => (ReadOnlyMemory<byte>)MetadataRecordCodec.Encode(record));
        node.Quorum.WriteSnapshot(end.LastOffset, end.LastEpoch, end.LastTimestamp - 1, records);
    }

    private static void DeleteSegments(string node) => Array.ForEach([.. Files(node, "0*").Except(Files(node, "*.checkpoint"))], File.Delete);

    private static void KeepOnlySnapshotWithoutLineage(string node)
    {
        string name = Path.GetFileName(Files(node, "*.checkpoint").Order().Last());
        Assert.True(SnapshotFileName.TryParse(name, out OffsetAndEpoch id));
        Snapshot snapshot = Snapshot.Read(FileDisk.Instance, Files(node, name).Single(), id);
        Array.ForEach(Files(node, "0*"), File.Delete);
        using var writer = new SnapshotWriter(FileDisk.Instance, MetadataLog.PathIn(node), name, id, snapshot.Timestamp, snapshot.Voters, now: 0);
        foreach (ReadOnlyMemory<byte> record in snapshot.Records)
        {
            writer.Append(record);
        }

        writer.Freeze();
    }

    private static string[] Files(string node, string pattern) => Directory.GetFiles(MetadataLog.PathIn(node), pattern);

    private static bool HasOnlySnapshotsBeyond(string node, long offset) => Files(node, "*.checkpoint") is [_, ..] files
        && files.All(file => SnapshotFileName.TryParse(Path.GetFileName(file), out OffsetAndEpoch id) && id.Offset > offset);

    private static async Task<ControllerNode> FoundAsync(string directory, PeerNetwork network, int topics)
    {
        // Two clusters do not draw the same ids.
        var node = ControllerNode.Start(1, [1], directory, network, seed: 100 + topics);
        await node.Started.WaitAsync(Bound);
        await node.RegisterBrokerAsync(11);
        for (int i = 0; i < topics; i++)
        {
            await node.CreateAsync($"{Path.GetFileName(directory)}-{i}");
        }

        return node;
    }

    private static async Task GrowAsync(ControllerNode leader, Func<bool> isEnough)
    {
        await leader.Started.WaitAsync(Bound);
        await leader.RegisterBrokerAsync(11);
        using var limit = new CancellationTokenSource(Bound);
        do
        {
            limit.Token.ThrowIfCancellationRequested();
            await leader.CreateAsync($"topic-{Guid.NewGuid()}");
        }
        while (!isEnough());
    }
}
