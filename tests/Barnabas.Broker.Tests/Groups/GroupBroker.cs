using Barnabas.Broker.Tests.Embedding;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Tests.Groups;

/// <summary>The requests that tests of groups send most.</summary>
internal static class GroupBroker
{
    /// <summary>Has the coordinator of a group created and loaded.</summary>
    public static async Task PrepareAsync(this EmbeddedBroker broker, string group)
    {
        // FindCoordinator waits only five seconds for the topic, and may name the broker before a slow disk has the logs.
        var error = ErrorCode.None;
        await Wait.UntilAsync(async () =>
        {
            error = (await broker.CallAsync(new FindCoordinatorRequest { Key = group }, 0)).ErrorCode;
            return error != ErrorCode.CoordinatorNotAvailable;
        });
        Assert.Equal(ErrorCode.None, error);
        await Wait.UntilAsync(async () =>
        {
            error = (await broker.CallAsync(new OffsetFetchRequest { GroupId = group, Topics = null }, 7)).ErrorCode;
            return error is not (ErrorCode.CoordinatorLoadInProgress or ErrorCode.NotCoordinator);
        });
        Assert.Equal(ErrorCode.None, error);
    }

    public static JoinGroupRequest Join(string group, string memberId = "") => new()
    {
        GroupId = group,
        SessionTimeoutMs = 30_000,
        RebalanceTimeoutMs = 30_000,
        MemberId = memberId,
        ProtocolType = "consumer",
        Protocols = [new() { Name = "range", Metadata = new byte[] { 0, 1, 0, 0, 0, 0, 0xFF, 0xFF, 0xFF, 0xFF } }],
    };

    /// <summary>A member of a group that is alone in it, and has its assignment.</summary>
    public static async Task<(string MemberId, int Generation)> JoinAloneAsync(this EmbeddedBroker broker, string group)
    {
        var joined = await broker.CallAsync(Join(group), 3);
        Assert.Equal(ErrorCode.None, joined.ErrorCode);
        var synced = await broker.CallAsync(
            new SyncGroupRequest
            {
                GroupId = group,
                GenerationId = joined.GenerationId,
                MemberId = joined.MemberId,
                Assignments = [new() { MemberId = joined.MemberId, Assignment = new byte[] { 7 } }],
            },
            2);
        Assert.Equal(ErrorCode.None, synced.ErrorCode);
        Assert.Equal([7], synced.Assignment.ToArray());
        return (joined.MemberId, joined.GenerationId);
    }

    public static async Task<ErrorCode> CommitAsync(this EmbeddedBroker broker, string group, string topic, int partition, long offset, string memberId = "", int generation = -1)
    {
        var response = await broker.CallAsync(
            new OffsetCommitRequest
            {
                GroupId = group,
                MemberId = memberId,
                GenerationIdOrMemberEpoch = generation,
                Topics = [new() { Name = topic, Partitions = [new() { PartitionIndex = partition, CommittedOffset = offset }] }],
            },
            7);
        return response.Topics[0].Partitions[0].ErrorCode;
    }

    public static async Task<long> CommittedAsync(this EmbeddedBroker broker, string group, string topic, int partition)
    {
        var response = await broker.CallAsync(new OffsetFetchRequest { GroupId = group, Topics = [new() { Name = topic, PartitionIndexes = [partition] }] }, 7);
        Assert.Equal(ErrorCode.None, response.ErrorCode);
        return response.Topics[0].Partitions[0].CommittedOffset;
    }
}
