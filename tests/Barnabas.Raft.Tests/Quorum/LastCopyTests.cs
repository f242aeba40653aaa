using Barnabas.Raft.Log;
using Barnabas.Raft.Tests.Support;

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
        await using (ControllerNode lost = await FoundAsync("lost", topics: 2))
        await using (ControllerNode follower = ControllerNode.Start(2, [1], home.Combine("copy"), network, seed: 2))
        {
            await Poll.UntilAsync("the follower has the topics", Bound, () => follower.Image.Topics.ById.Count == 2);
        }

        string log = MetadataLog.PathIn(home.Combine("copy"));
        Assert.Single(Directory.GetFiles(log, "*.committed.deleted"));
        Array.ForEach(hasNotes ? [] : Directory.GetFiles(log, "*.deleted"), File.Delete);
        string segment = Directory.GetFiles(log, "*.log").Single();
        byte[] before = await File.ReadAllBytesAsync(segment);

        await using (ControllerNode founder = await FoundAsync("new", newTopics))
        await using (ControllerNode follower = ControllerNode.Start(2, [1], home.Combine("copy"), network, seed: 3))
        {
            Exception stop = await Assert.ThrowsAnyAsync<Exception>(() => follower.Started.WaitAsync(Bound));
            Assert.Contains("recover-quorum", stop.ToString(), StringComparison.Ordinal);
        }

        Assert.Equal(before, await File.ReadAllBytesAsync(segment));

        async Task<ControllerNode> FoundAsync(string name, int topics)
        {
            var node = ControllerNode.Start(1, [1], home.Combine(name), network, seed: 1);
            await node.Started.WaitAsync(Bound);
            await node.RegisterBrokerAsync(11);
            for (int i = 0; i < topics; i++)
            {
                await node.CreateAsync($"{name}-{i}");
            }

            return node;
        }
    }
}
