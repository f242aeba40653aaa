using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Interop.Tests.Durability;

/// <summary>
/// Offsets that are committed with and without membership, request by request: written through one broker, found and continued through another.
/// The hash of the group without members is negative, which decides its partition of <c>__consumer_offsets</c>.
/// </summary>
internal static class SharedOffsets
{
    public const string Simple = "simple";
    private const string Topic = "shared-1";
    private const string Members = "members";
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);

    /// <summary>Commits of a client without membership, some of them over others or deleted; and of a member of a generation. Returns the member's id.</summary>
    public static async Task<string> WriteAsync(Peer peer)
    {
        await peer.BeginAsync("shared");
        Assert.Equal(Topic, await peer.NewTopicAsync(4));
        await AwaitCoordinatorsAsync(peer);
        await CommitAsync(peer, Commit(Simple, (0, 10), (1, 11)).Topics, Simple);
        var again = Commit(Simple, (0, 3));
        (again.Topics[0].Partitions[0].CommittedMetadata, again.Topics[0].Partitions[0].CommittedLeaderEpoch) = ("note", 0);
        await CommitAsync(peer, again.Topics, Simple);
        var expiring = Commit(Simple, (2, 70));
        expiring.RetentionTimeMs = 3_600_000;
        Assert.Equal(ErrorCode.None, (await peer.PrepareAsync(expiring, 4)).Topics.Single().Partitions.Single().ErrorCode);
        await DeleteOffsetAsync(peer, Simple, 1);

        var joined = await peer.PrepareAsync(
            new JoinGroupRequest
            {
                GroupId = Members,
                SessionTimeoutMs = 300_000,
                RebalanceTimeoutMs = 300_000,
                ProtocolType = "consumer",
                Protocols = [new() { Name = "range", Metadata = Subscriptions.Of(Topic) }],
            },
            3);
        Assert.Equal((ErrorCode.None, 1), (joined.ErrorCode, joined.GenerationId));
        var synced = await peer.PrepareAsync(
            new SyncGroupRequest { GroupId = Members, GenerationId = 1, MemberId = joined.MemberId, Assignments = [new() { MemberId = joined.MemberId, Assignment = new byte[] { 1, 2 } }] },
            3);
        Assert.Equal(ErrorCode.None, synced.ErrorCode);
        await CommitAsync(peer, Commit(Members, (0, 1), (1, 2)).Topics, Members, joined.MemberId, 1);
        return joined.MemberId;
    }

    /// <summary>What <see cref="WriteAsync"/> left is there, and the member goes on as if nothing had happened.</summary>
    public static async Task GoOnAsync(Peer peer, string member)
    {
        await AwaitCoordinatorsAsync(peer);
        Assert.Equal(["0: 3 note", "2: 70 "], await FetchAsync(peer, Simple));
        Assert.Equal(["0: 1 ", "1: 2 "], await FetchAsync(peer, Members));
        var heartbeat = await peer.PrepareAsync(new HeartbeatRequest { GroupId = Members, MemberId = member, GenerationId = 1 }, 4);
        Assert.Equal(ErrorCode.None, heartbeat.ErrorCode);
        await CommitAsync(peer, Commit(Members, (1, 22)).Topics, Members, member, 1);
        await CommitAsync(peer, Commit(Simple, (3, 33)).Topics, Simple);
        await DeleteOffsetAsync(peer, Simple, 2);
    }

    /// <summary>What <see cref="GoOnAsync"/> left is there, and the group still has its member.</summary>
    public static async Task ShowsAsync(Peer peer, string member)
    {
        await AwaitCoordinatorsAsync(peer);
        Assert.Equal(["0: 3 note", "3: 33 "], await FetchAsync(peer, Simple));
        Assert.Equal(["0: 1 ", "1: 22 "], await FetchAsync(peer, Members));
        var described = (await peer.PrepareAsync(new DescribeGroupsRequest { Groups = [Members] }, 5)).Groups.Single();
        Assert.Equal(("Stable", "range", member), (described.GroupState, described.ProtocolData, described.Members.Single().MemberId));
    }

    private static async Task AwaitCoordinatorsAsync(Peer peer)
    {
        foreach (string group in (string[])[Simple, Members])
        {
            await Poll.UntilAsync($"the coordinator of {group}", Bound, async () =>
            {
                await peer.PrepareAsync(new FindCoordinatorRequest { Key = group, KeyType = 0 }, 3);
                return (await peer.PrepareAsync(new OffsetFetchRequest { GroupId = group }, 7)).ErrorCode == ErrorCode.None;
            });
        }
    }

    private static OffsetCommitRequest Commit(string group, params (int Partition, long Offset)[] offsets) => new()
    {
        GroupId = group,
        GenerationIdOrMemberEpoch = -1,
        Topics =
        [
            new()
            {
                Name = Topic,
                Partitions = [.. offsets.Select(o => new OffsetCommitRequest.OffsetCommitRequestPartition { PartitionIndex = o.Partition, CommittedOffset = o.Offset, CommittedMetadata = "" })],
            },
        ],
    };

    private static async Task CommitAsync(Peer peer, List<OffsetCommitRequest.OffsetCommitRequestTopic> topics, string group, string member = "", int generation = -1)
    {
        var committed = await peer.PrepareAsync(new OffsetCommitRequest { GroupId = group, MemberId = member, GenerationIdOrMemberEpoch = generation, Topics = topics }, 8);
        Assert.All(committed.Topics.Single().Partitions, partition => Assert.Equal(ErrorCode.None, partition.ErrorCode));
    }

    public static async Task DeleteOffsetAsync(Peer peer, string group, int partition)
    {
        var deleted = await peer.PrepareAsync(
            new OffsetDeleteRequest { GroupId = group, Topics = [new() { Name = Topic, Partitions = [new() { PartitionIndex = partition }] }] },
            0);
        Assert.Equal(ErrorCode.None, deleted.Topics.Single().Partitions.Single().ErrorCode);
    }

    private static async Task<string[]> FetchAsync(Peer peer, string group)
    {
        var fetched = (await peer.PrepareAsync(new OffsetFetchRequest { Groups = [new() { GroupId = group, Topics = null }] }, 8)).Groups.Single();
        return [.. fetched.Topics.Single().Partitions.OrderBy(p => p.PartitionIndex).Select(p => $"{p.PartitionIndex}: {p.CommittedOffset} {p.Metadata}")];
    }
}
