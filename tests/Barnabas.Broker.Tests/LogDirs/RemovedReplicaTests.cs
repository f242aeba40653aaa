using System.Collections.Immutable;
using Barnabas.Broker.Tests.Embedding;
using Barnabas.Broker.Tests.ZooKeeperMode;
using Barnabas.Client;
using Barnabas.Storage.Loading;

namespace Barnabas.Broker.Tests.LogDirs;

/// <summary>A broker finds a replica that the metadata does not assign to it. Only a proven removal lets that stray expire.</summary>
[Slow]
public sealed class RemovedReplicaTests : TwoDisksBench
{
    private const string MetadataLog = "/a/__cluster_metadata-0";

    private string Stray => $"/a/{Assert.Single(StraysIn("/a"), static name => name.StartsWith(Topic, StringComparison.Ordinal))}";

    private bool Expires => Disk.Files(Stray).Contains(Salvage.ExpiryMarker);

    [Theory]
    [InlineData("verified", true)]
    [InlineData("wiped", false)]
    [InlineData("copied", false)]
    [InlineData("paused", false)]
    public async Task Replica_of_a_deleted_topic_expires_only_under_verified_metadata(string metadata, bool expires)
    {
        await (metadata == "paused" ? PauseCleanupAsync() : Task.CompletedTask);
        await DeleteTopicMeanwhileAsync();
        if (metadata == "wiped")
        {
            Disk.DeleteDirectory(MetadataLog);
        }
        else if (metadata == "copied")
        {
            await CopyAsync(MetadataLog, $"{MetadataLog}.{Guid.Empty:N}-stray");
        }

        await StartAsync();

        Assert.Equal(expires, Expires);
    }

    [Fact]
    public async Task Replica_that_was_moved_away_expires()
    {
        await using var admin = ZooKeeperSite.AdminOf(await Site.StartBrokerAsync(2, "other", settings: Heartbeats));
        await ReassignAsync(1, 2);
        await Node.StopAsync();
        await ReassignAsync(2);

        await StartAsync();

        Assert.True(Expires);

        async Task ReassignAsync(params ImmutableArray<int> replicas)
        {
            Dictionary<TopicPartition, ImmutableArray<int>?> move = new() { [new TopicPartition(Topic, 0)] = replicas };
            (await admin.AlterPartitionReassignmentsAsync(move)).EnsureSuccess();
            await QuorumSite.UntilAsync(() => Site.PartitionOf(Topic) is var state && state.Replicas.SequenceEqual(replicas) && state.AddingReplicas.IsEmpty);
        }
    }

    /// <summary>After a restore of older metadata, the node's own history lacks the topic too.</summary>
    [Fact]
    public async Task Stray_that_is_renamed_back_does_not_expire_because_the_metadata_no_longer_knows_it()
    {
        await DeleteTopicMeanwhileAsync();
        await StartAsync();
        await Node.StopAsync();
        Disk.MoveDirectory(Stray, $"/a/{Topic}-0");

        await StartAsync();

        Assert.False(Expires);
        Assert.NotEqual(0, Disk.FileLength($"{Stray}/00000000000000000000.log"));
    }

    private async Task DeleteTopicMeanwhileAsync()
    {
        await using var admin = ZooKeeperSite.AdminOf(await Site.StartBrokerAsync(2, "other", settings: Heartbeats));
        await Node.StopAsync();
        (await admin.DeleteTopicsAsync([Topic])).EnsureSuccess();
    }
}
