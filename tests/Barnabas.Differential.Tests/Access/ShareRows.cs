using Barnabas.Differential.Tests.Wire;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using static Barnabas.Differential.Tests.Wire.ShareRequests;

namespace Barnabas.Differential.Tests.Access;

/// <summary>The rows of the access matrix about share groups and their state. The groups exist only once one of these rows has run.</summary>
internal static class ShareRows
{
    /// <summary>Has a member that reads the topic.</summary>
    private const string Active = "known-shares";

    /// <summary>Has no member, and starts at the end of partition 0, so that a fetch acquires nothing.</summary>
    private const string Idle = "known-queue";

    /// <summary>Has neither a member nor state.</summary>
    private const string Bare = "known-bare";

    /// <summary>No such partition exists, so a request that gets past the authorizer changes nothing.</summary>
    private const int Absent = 9;

    public static Row[] All { get; } = Array.ConvertAll<Row, Row>(
    [
        Row.Of(cell => Heartbeat(GroupOf(cell, Active), "unknown", 1, cell.Topic)),
        Row.Of(cell => new ShareGroupDescribeRequest { GroupIds = [GroupOf(cell, Active), "other"], IncludeAuthorizedOperations = true }),
        Row.Of(cell => Offsets(GroupOf(cell, Idle), cell.Topic, 0), reduce: WithoutLeaderEpoch),
        Row.Of(cell => Offsets(GroupOf(cell, Idle)), "of all", WithoutLeaderEpoch),

        // One change of a group's state may be in flight. Kafka gives the id of a topic also to a client that may not see it.
        Row.Of(cell => Alter(Bare, cell.Topic, (Absent, 0)), reduce: altered => altered.Responses.ForEach(topic => topic.TopicId = default))
            with { IsConcurrent = false },
        Row.Of(cell => new DeleteShareGroupOffsetsRequest { GroupId = GroupOf(cell, Bare), Topics = [new() { TopicName = cell.Topic }] }),
        new("ShareFetch", ApiKey.ShareFetch, cell => cell.Peer.AskAsync(Fetch(cell), cell.Version, reduce: OnlyErrors)),
        new("ShareAcknowledge", ApiKey.ShareAcknowledge, async cell =>
        {
            await cell.Peer.PrepareAsync(Fetch(cell), cell.Version);
            ShareAcknowledgeRequest.AcknowledgePartition settled =
                new() { PartitionIndex = PartitionOf(cell), AcknowledgementBatches = [new() { AcknowledgeTypes = [1] }] };
            await cell.Peer.AskAsync(
                new ShareAcknowledgeRequest
                {
                    GroupId = Idle, MemberId = cell.Account.Name, ShareSessionEpoch = 1, Topics = [new() { TopicId = KnownId(cell), Partitions = [settled] }],
                },
                cell.Version);
        }),
        Row.Of(cell => new FindCoordinatorRequest { KeyType = 2, CoordinatorKeys = [$"{GroupOf(cell, Idle)}:AAAAAAAAAAAAAAAAAAAAAg:0"] }, "of share state")
            with { Lowest = 6 },
        Row.Of(cell => new InitializeShareGroupStateRequest
        {
            GroupId = Idle, Topics = [new() { TopicId = cell.TopicId, Partitions = [new() { Partition = Absent }] }],
        }),
        Row.Of(cell => new ReadShareGroupStateRequest
        {
            GroupId = Idle, Topics = [new() { TopicId = cell.TopicId, Partitions = [new() { Partition = Absent }] }],
        }),
        Row.Of(cell => new WriteShareGroupStateRequest
        {
            GroupId = Idle, Topics = [new() { TopicId = cell.TopicId, Partitions = [new() { Partition = Absent }] }],
        }),
        Row.Of(cell => new DeleteShareGroupStateRequest
        {
            GroupId = Idle, Topics = [new() { TopicId = cell.TopicId, Partitions = [new() { Partition = Absent }] }],
        }),
        Row.Of(cell => new ReadShareGroupStateSummaryRequest
        {
            GroupId = Idle, Topics = [new() { TopicId = cell.TopicId, Partitions = [new() { Partition = Absent }] }],
        }),
    ], static row => row with { Prepare = PrepareAsync });

    private static string GroupOf(Cell cell, string known) => cell.Exists ? known : "missing-shares";

    /// <summary>It changes when a leader first reads the state, so it depends on the rows before.</summary>
    private static void WithoutLeaderEpoch(DescribeShareGroupOffsetsResponse response) =>
        response.Groups.ForEach(group => group.Topics.ForEach(topic => topic.Partitions.ForEach(partition => partition.LeaderEpoch = 0)));

    /// <summary>Kafka leaves a partition out of the response while it loads its state.</summary>
    private static void OnlyErrors(ShareFetchResponse response) =>
        response.Responses.RemoveAll(static topic => topic.Partitions.TrueForAll(static partition => partition.ErrorCode == ErrorCode.None));

    /// <summary>With an authorizer, Kafka fails the whole request if a topic id is unknown. So the missing resource is a partition.</summary>
    private static Guid KnownId(Cell cell) => cell.Node.Admin.IdOf(Known.Topic);

    private static int PartitionOf(Cell cell) => cell.Exists ? 0 : Absent;

    private static ShareFetchRequest Fetch(Cell cell) => new()
    {
        GroupId = Idle,
        MemberId = cell.Account.Name,
        MaxRecords = 1,
        BatchSize = 1,
        Topics = [new() { TopicId = KnownId(cell), Partitions = [new() { PartitionIndex = PartitionOf(cell) }] }],
    };

    /// <summary>Creates the three groups, unless an earlier row has. So it uses a connection whose requests are not recorded.</summary>
    private static async Task PrepareAsync(SecuredNode node)
    {
        if (node.HasShareGroups)
        {
            return;
        }

        await using Peer admin = new(node.PortOf(Account.Super), Account.Super);
        await admin.PrepareAsync(Heartbeat(Active, "member", 0, Known.Topic), 1);
        await admin.AwaitStateAsync(Active, 2);
        await admin.PrepareAsync(Heartbeat(Active, "member", 0, Known.Topic), 1);
        await admin.PrepareAsync(Alter(Bare, Known.Topic, (Absent, 0)), 0);
        await admin.PrepareAsync(Alter(Idle, Known.Topic, (0, 1)), 0);
        await admin.AwaitStateAsync(Idle, 1);
        node.HasShareGroups = true;
    }
}
