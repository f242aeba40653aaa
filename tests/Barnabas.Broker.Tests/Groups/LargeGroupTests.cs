using Barnabas.Broker.Tests.Embedding;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Tests.Groups;

/// <summary>Changes of a group whose records exceed <c>max.message.bytes</c>.</summary>
public sealed class LargeGroupTests
{
    private const int Partitions = 10;

    [Fact]
    public async Task Large_changes_are_stored_and_those_that_cannot_be_name_their_limit()
    {
        await using var broker = await EmbeddedBroker.StartAsync(("message.max.bytes", "20000"));
        await broker.CreateTopicAsync("t", Partitions);
        await broker.PrepareAsync("g");
        var random = new Random(1);
        string Noise(int length) => random.GetString("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789", length);

        Assert.Equal(ErrorCode.None, await CommitAsync(broker, 42, static () => new string('m', 4000)));
        Assert.Equal(ErrorCode.InvalidCommitOffsetSize, await CommitAsync(broker, 43, () => Noise(4000)));
        Assert.Equal(ErrorCode.None, await JoinAsync(broker, "a", static n => $"company.department.events-{n}"));
        Assert.Equal(ErrorCode.GroupMaxSizeReached, await JoinAsync(broker, "b", _ => Noise(30)));

        await broker.RestartAsync();
        await broker.PrepareAsync("g");
        Assert.Equal(42, await broker.CommittedAsync("g", "t", Partitions - 1));
        var described = await broker.CallAsync(new ConsumerGroupDescribeRequest { GroupIds = ["g"] }, 0);
        Assert.Equal(2000, Assert.Single(described.Groups[0].Members).SubscribedTopicNames.Count);
    }

    private static async Task<ErrorCode> JoinAsync(EmbeddedBroker broker, string member, Func<int, string> topic)
    {
        var request = new ConsumerGroupHeartbeatRequest
        {
            GroupId = "g",
            MemberId = member,
            RebalanceTimeoutMs = 30_000,
            SubscribedTopicNames = [.. Enumerable.Range(0, 2000).Select(topic)],
            TopicPartitions = [],
        };
        return (await broker.CallAsync(request, 1)).ErrorCode;
    }

    private static async Task<ErrorCode> CommitAsync(EmbeddedBroker broker, long offset, Func<string> metadata)
    {
        var request = new OffsetCommitRequest { GroupId = "g", GenerationIdOrMemberEpoch = -1, Topics = [new() { Name = "t" }] };
        for (int partition = 0; partition < Partitions; partition++)
        {
            request.Topics[0].Partitions.Add(new() { PartitionIndex = partition, CommittedOffset = offset, CommittedMetadata = metadata() });
        }

        return (await broker.CallAsync(request, 7)).Topics[0].Partitions[0].ErrorCode;
    }
}
